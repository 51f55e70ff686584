#include <criterion/criterion.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/control/local/services/local_fixture.h"

#define MANY    (6 * EDGE_BATCH + 1)
#define HALF    "{\"dataplane\":{\"panic_share\":0.5}}"
#define HOUR_MS UINT64_C(3600000)

// Each test has a process of its own. They drive turns and ticks themselves, so the loop's clock
// stands still.
static struct local_fixture f;
static struct local_check_entry *entries[MANY];
static uint64_t elapsed_ms;
static char told[128];

static void stop(void)
{
        local_fixture_stop(&f);
}

TestSuite(edges, .fini = stop);

static void add(unsigned i, const char *name)
{
        char text[160];

        snprintf(text, sizeof(text),
                 "{\"Name\":\"%s\",\"ID\":\"w%u\",\"Check\":{\"CheckID\":\"c%u\","
                 "\"TTL\":\"1h\",\"Status\":\"passing\"}}",
                 name, i, i);
        local_fixture_service(&f, text);
}

static void start(const char *settings, unsigned count)
{
        char id[16];

        f.with_catalog = true;
        local_fixture_start(&f, settings);
        for (unsigned i = 0; i < count; i++) {
                add(i, i % 2 == 0 ? "web" : "Web");
                snprintf(id, sizeof(id), "c%u", i);
                cr_assert_eq(local_delegate_ttl(f.local, id, i, &entries[i]), 0);
        }
}

static void settle(void)
{
        while (uv_is_active((uv_handle_t *)&f.local->edges.idle))
                edges_turn(f.local, uv_now(&f.loop) + elapsed_ms);
}

static void pass_time(unsigned ms)
{
        for (unsigned i = 0; i < ms; i += 10) {
                elapsed_ms += 10;
                edges_tick(f.local, uv_now(&f.loop) + elapsed_ms);
                settle();
        }
}

static void expire(unsigned count)
{
        for (unsigned i = 0; i < count; i++)
                local_report_expiry(f.local, entries[i], uv_hrtime());
}

static void revive(unsigned first, unsigned end)
{
        for (unsigned i = first; i < end; i++)
                local_report_edge(f.local, entries[i], CHECK_PASSING, "", uv_hrtime());
        settle();
}

// Own checks that are critical in the catalog.
static unsigned critical(void)
{
        const struct check_record *record;
        struct store_iter it;
        unsigned count = 0;

        store_checks_of_node(f.store, "node1", &it);
        while ((record = store_next_check(&it)) != NULL)
                count += strcmp(record->check.status, "critical") == 0;
        return count;
}

static struct local_edge_metrics figures(void)
{
        struct local_edge_metrics out;

        local_edge_metrics(f.local, &out);
        return out;
}

static void on_renewed(void *arg, uint32_t slot, enum check_health health)
{
        snprintf(arg, sizeof(told), "renewed %u %s", slot, check_health_text(health));
}

static void on_redefined(void *arg, uint32_t slot, int64_t ttl_ns)
{
        snprintf(arg, sizeof(told), "redefined %u %d", slot, (int)(ttl_ns / 1000000));
}

static void on_removed(void *arg, uint32_t slot)
{
        snprintf(arg, sizeof(told), "removed %u", slot);
}

Test(edges, the_owner_keeps_the_deadline_and_hears_of_every_change)
{
        struct local_check_entry *entry;
        uint32_t slot;

        start("{}", 3);
        local_set_ttl_owner(f.local,
                            &(struct local_ttl_owner){on_renewed, on_redefined, on_removed, told});
        local_update_ttl(f.local, "c1", "warning", "", NULL, NULL);
        cr_expect_str_eq(told, "renewed 1 warning");
        local_fixture_check(&f, "{\"Name\":\"c1\",\"TTL\":\"300ms\"}");
        cr_expect_str_eq(told, "redefined 1 300");
        cr_expect_null(timer_heap_first(&f.local->deadlines));
        local_fixture_check(&f, "{\"Name\":\"c1\",\"AliasService\":\"w0\"}");
        cr_expect_str_eq(told, "removed 1");
        local_deregister_service(f.local, "w2", NULL, NULL);
        cr_expect_str_eq(told, "removed 2");
        cr_expect_eq(local_delegate_ttl(f.local, "c0", 9, &entry), -EEXIST);
        cr_expect_eq(local_delegate_ttl(f.local, "c1", 9, &entry), -EINVAL);
        cr_expect_eq(local_delegate_ttl(f.local, "c2", 9, &entry), -ENOENT);
        cr_expect(local_delegated_slot(f.local, "c0", &slot) && slot == 0);
        local_reclaim_ttl(f.local, entries[0]);
        local_run_deadlines(f.local, f.local->now_ms + HOUR_MS);
        cr_expect_str_eq(local_fixture_catalog(&f, "c0"), "critical");
}

Test(edges, many_share_commands_and_lines_of_the_log_and_each_is_measured)
{
        char *text = NULL;
        size_t len = 0;
        uint64_t index;

        start("{}", MANY);
        f.log = (struct log){.stream = open_memstream(&text, &len), .level = LOG_LEVEL_INFO};
        index = store_applied_index(f.store);
        expire(MANY);
        edges_turn(f.local, uv_now(&f.loop));
        cr_expect_eq(critical(), EDGE_BATCH);
        pass_time(1100);
        cr_expect_eq(critical(), MANY);
        cr_expect_str_eq(local_check(f.local, "c0")->check.output, "TTL expired");
        cr_expect_eq(local_edge_to_answer(f.local)->count, MANY);
        expire(MANY);
        local_push_all(f.local);
        pass_time(10);
        cr_expect_eq(store_applied_index(f.store), index + 7,
                     "what changes nothing is not proposed");
        cr_expect_not(uv_is_active((uv_handle_t *)&f.local->edges.idle));
        fclose(f.log.stream);
        f.log.stream = stderr;
        cr_expect_not_null(strstr(text, "passing=0 warning=0 critical=759"), "%s", text);
        cr_expect_lt(len, 3000);
        free(text);
}

Test(edges, ordinary_ttls_beyond_one_burst_share_commands_and_are_never_held)
{
        uint64_t index;

        start(HALF, 0);
        for (unsigned i = 0; i < MANY; i++)
                add(i, "web");
        index = store_applied_index(f.store);
        while (timer_heap_first(&f.local->deadlines) != NULL)
                local_run_deadlines(f.local, uv_now(&f.loop) + HOUR_MS);
        settle();
        cr_expect_eq(critical(), MANY);
        cr_expect_eq(store_applied_index(f.store), index + LOCAL_DEADLINE_BURST + 6);
}

Test(edges, one_that_waits_gives_way_to_a_later_one_a_renewal_or_a_removal)
{
        start("{}", 4);
        expire(4);
        cr_expect_eq(local_entry_health(entries[0]), CHECK_CRITICAL);
        local_update_ttl(f.local, "c1", "passing", "", NULL, NULL);
        local_deregister_service(f.local, "w2", NULL, NULL);
        revive(0, 1);
        cr_expect_eq(figures().applied, 1);
        cr_expect_str_eq(local_fixture_catalog(&f, "c3"), "critical");
}

Test(edges, those_that_the_catalog_refused_are_batched_again)
{
        uint64_t index;

        start("{}", MANY);
        index = store_applied_index(f.store);
        f.is_down = true;
        expire(MANY);
        settle();
        cr_expect_str_eq(local_check(f.local, "c0")->check.status, "critical");
        cr_expect_eq(local_edge_to_answer(f.local)->count, 0);
        cr_expect(uv_is_active((uv_handle_t *)&f.local->retry_timer));
        f.is_down = false;
        local_fixture_sync(&f);
        settle();
        cr_expect_eq(critical(), MANY);
        cr_expect_eq(store_applied_index(f.store), index + 7);
}

Test(edges, a_service_that_the_catalog_lacks_does_not_hold_up_the_others)
{
        start("{}", 2);
        f.is_down = true;
        add(2, "web");
        f.is_down = false;
        entries[2] = local_find_check(f.local, "c2");
        expire(3);
        settle();
        cr_expect_eq(critical(), 2);
}

Test(edges, a_batch_is_split_around_a_service_that_was_removed_from_the_catalog)
{
        struct command removal = {.type = COMMAND_DEREGISTER,
                                  .dereg = {.node = "node1", .service_id = "w77", .check_id = ""}};

        start("{}", MANY);
        propose_command(&f.proposer, &removal, NULL, NULL);
        expire(MANY);
        settle();
        cr_expect_eq(critical(), MANY - 1);
        cr_expect_lt(figures().batches, 25);
}

Test(edges, a_check_may_go_while_its_batch_is_on_the_way)
{
        start("{}", 2);
        expire(2);
        f.is_silent = true;
        settle();
        f.is_silent = false;
        local_deregister_service(f.local, "w0", NULL, NULL);
        local_fixture_speak(&f);
        local_fixture_sync(&f);
        settle();
        cr_expect_eq(critical(), 1);
}

// Proposals that the catalog has not answered yet.
static struct {
        propose_done_fn done;
        void *arg;
} unanswered[3 * MANY];
static unsigned proposed;

static int keep(struct log_proposer *self, const uint8_t *bytes, size_t len, propose_done_fn done,
                void *arg)
{
        (void)self;
        (void)bytes;
        (void)len;
        unanswered[proposed].done = done;
        unanswered[proposed++].arg = arg;
        return 0;
}

Test(edges, services_that_the_catalog_lacks_are_pushed_a_window_at_a_time)
{
        struct fsm_result taken;

        start("{}", 0);
        f.is_down = true;
        for (unsigned i = 0; i < MANY; i++)
                add(i, "web");
        f.proposer.propose = keep;
        local_push_all(f.local);
        cr_expect_eq(proposed, LOCAL_PUSH_WINDOW);
        local_deregister_service(f.local, "w0", NULL, NULL);
        fsm_result_init(&taken);
        for (unsigned i = 0; i < proposed; i++)
                unanswered[i].done(unanswered[i].arg, &taken);
        fsm_result_fini(&taken);
        for (size_t i = 0; i < f.local->service_count; i++)
                cr_assert_eq(f.local->services[i]->pushed, f.local->services[i]->generation);
}

static int remove_path(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
        (void)status;
        (void)kind;
        (void)walk;
        return remove(path);
}

Test(edges_saved, a_restart_finds_the_last_status_however_short_the_ttl)
{
        snprintf(f.data_dir, sizeof(f.data_dir), "/tmp/lictor-edges-XXXXXX");
        cr_assert_not_null(mkdtemp(f.data_dir));
        start("{}", 3);
        local_fixture_check(&f, "{\"Name\":\"c2\",\"ServiceID\":\"w2\",\"TTL\":\"1ms\"}");
        expire(1);
        local_report_edge(f.local, entries[1], CHECK_WARNING, "slow", 1);
        stop();
        start("{}", 0);
        cr_expect_str_eq(local_check(f.local, "c0")->check.status, "critical");
        cr_expect_str_eq(local_check(f.local, "c1")->check.output, "slow");
        cr_expect_str_eq(local_check(f.local, "c2")->check.status, "passing");
        stop();
        nftw(f.data_dir, remove_path, 8, FTW_DEPTH);
}

Test(edges, past_the_panic_share_they_are_held_until_there_is_room)
{
        start(HALF, 10);
        expire(10);
        pass_time(2000);
        cr_expect_eq(critical(), 5);
        cr_expect_eq(figures().held, 5);
        cr_expect_eq(figures().panicking_services, 1);
        revive(0, 2);
        pass_time(500);
        cr_expect_eq(critical(), 3, "the others may be about to recover, too");
        pass_time(1000);
        cr_expect_eq(critical(), 5);
        cr_expect_eq(figures().held, 3);
        revive(0, 10);
        pass_time(2000);
        cr_expect_eq(critical(), 0);
        cr_expect_eq(figures().panicking_services, 0);
        cr_expect_eq(figures().panics, 1);
}

Test(edges, held_ones_follow_removals_new_names_and_the_end_of_the_limit)
{
        start(HALF, 10);
        expire(10);
        settle();
        local_deregister_service(f.local, "w9", NULL, NULL);
        add(8, "alone");
        settle();
        cr_expect_str_eq(local_fixture_catalog(&f, "c8"), "critical", "one may always go");
        cr_expect_eq(figures().held, 3);
        cr_assert_eq(local_fixture_reload(&f, "{}"), 0);
        settle();
        cr_expect_eq(critical(), 9);
}

static void add_elsewhere(unsigned i, const char *status)
{
        struct catalog_check check = CATALOG_CHECK_INIT;
        struct command command = {.type = COMMAND_REGISTER,
                                  .reg = {.node = CATALOG_NODE_INIT,
                                          .has_service = true,
                                          .service = CATALOG_SERVICE_INIT,
                                          .checks = &check,
                                          .check_count = 1}};
        char node[16];

        snprintf(node, sizeof(node), "other%u", i);
        check.node = command.reg.node.name = node;
        check.id = check.name = check.service_id = command.reg.service.name = "web";
        check.status = status;
        command.reg.node.address = "192.0.2.1";
        propose_command(&f.proposer, &command, NULL, NULL);
}

Test(edges, an_agent_takes_its_part_of_the_share_first_and_then_what_others_leave)
{
        start(HALF, 10);
        for (unsigned i = 0; i < 10; i++)
                add_elsewhere(i, "passing");
        expire(10);
        settle();
        cr_expect_eq(critical(), 5);
        add_elsewhere(0, "critical");
        add_elsewhere(1, "critical");
        pass_time(5000);
        cr_expect_eq(critical(), 8);
}

static void age_failures(void)
{
        edges_next_period(f.local);
        edges_next_period(f.local);
        pass_time(2000);
}

Test(edges, old_failures_leave_the_share_unless_some_are_held)
{
        start(HALF, 8);
        expire(4);
        settle();
        for (unsigned i = 0; i < 10; i++) {
                add_elsewhere(i, "passing");
                add_elsewhere(i, "critical");
        }
        age_failures();
        expire(8);
        settle();
        cr_expect_eq(critical(), 6);
        age_failures();
        cr_expect_eq(critical(), 6);
}

Test(edges, instances_that_are_down_for_other_reasons_do_not_use_up_the_share)
{
        start(HALF, 4);
        local_update_ttl(f.local, "c2", "critical", "", NULL, NULL);
        local_update_ttl(f.local, "c3", "critical", "", NULL, NULL);
        for (unsigned i = 0; i < 10; i++)
                add_elsewhere(i, "critical");
        expire(2);
        settle();
        cr_expect_eq(critical(), 3);
}

static void on_load(void *arg, const char *service_id, uint8_t load)
{
        snprintf(arg, sizeof(told), "%s %u", service_id, load);
}

Test(edges, a_load_is_approached_in_steps_without_a_command)
{
        uint64_t index;

        start("{}", 1);
        f.local->options.on_load = on_load;
        f.local->options.load_arg = told;
        index = store_applied_index(f.store);
        local_report_load(f.local, entries[0], 200);
        pass_time(240);
        cr_expect_str_eq(told, "");
        pass_time(10);
        cr_expect_str_eq(told, "w0 50");
        pass_time(5000);
        cr_expect_str_eq(told, "w0 200");
        cr_expect_not(uv_is_active((uv_handle_t *)&f.local->edges.tick));
        cr_expect_eq(store_applied_index(f.store), index);
        local_deregister_service(f.local, "w0", NULL, NULL);
        cr_expect_str_eq(told, "w0 0");
}
