// Names of templates and fail-over in the real data plane, with a clock of the test's own.

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/dns/publisher/publisher_repeated.h"
#include "dataplane/plane/plane.h"
#include "tests/control/state/fsm/machine.h"

#define expect_ok(got) cr_assert_str_eq((got), "")

static struct machine machine;
static struct lictor_dataplane *plane;
static struct publisher *publisher;
static struct publisher_config config;

// A template for the service web.
static void set_template(const char *token, const char *failover)
{
        struct command c = {.type = COMMAND_QUERY_SET};
        char definition[256];

        snprintf(definition, sizeof(definition),
                 "{\"Name\":\"t-\",\"Template\":{\"Type\":\"name_prefix_match\"},"
                 "\"Service\":{\"Service\":\"web\",\"Failover\":{\"Datacenters\":[%s]}}}",
                 failover);
        c.query_set.create = store_query_get(machine.store, "q") == NULL;
        c.query_set.query = (struct catalog_query)CATALOG_QUERY_INIT;
        c.query_set.query.id = "q";
        c.query_set.query.name = "t-";
        c.query_set.query.service = "web";
        c.query_set.query.token = token;
        c.query_set.query.template_type = "name_prefix_match";
        c.query_set.query.raw_json = definition;
        expect_ok(machine_run(&machine, &c));
}

static void begin(void)
{
        config = (struct publisher_config){.zone = {.domain = "consul", .datacenter = "dc1"},
                                           .keeps_failover = true};
        machine_init(&machine);
        cr_assert_eq(lictor_dataplane_create(&config.zone, &plane), 0);
        cr_assert_eq(publisher_create(machine.store, plane, &config, &publisher), 0);
        expect_ok(machine_node(&machine, "n", "10.0.0.1"));
        set_template("", "\"dc2\"");
}

static void end(void)
{
        publisher_destroy(publisher);
        lictor_dataplane_destroy(plane);
        machine_fini(&machine);
}

TestSuite(repeated, .init = begin, .fini = end);

// Answer a question as the resolver does. returns  whether workers have the name afterwards.
static bool offer(struct publisher_question question)
{
        const struct lictor_instance instance = {.node = "n", .ipv4 = {4, {10, 0, 0, 1}}};
        struct svc_entry *entry =
            plane_compile_service(plane, &(struct lictor_service){.kind = LICTOR_QUERY,
                                                                  .name = question.name,
                                                                  .tag = "",
                                                                  .instances = &instance,
                                                                  .instance_count = 1});
        uint8_t bytes[SVC_KEY_MAX];
        const struct svc_key key = {memcpy(bytes, entry->key, entry->key_length), entry->key_length,
                                    entry->hash};
        const struct svc_entry *found;

        publisher_offer(publisher, &question, entry);
        return svc_table_lookup_burst(plane_table(plane), &key, &found, 1) == 1;
}

static bool offer_local(const char *name, uint64_t now_ms)
{
        return offer((struct publisher_question){name, PUBLISHER_LOCAL, 0, now_ms});
}

// Questions that share one answer of another datacenter.
static bool offer_remote(unsigned count, uint64_t asked_ms, uint64_t answered_ms)
{
        bool is_published = false;

        while (count-- > 0)
                is_published = offer(
                    (struct publisher_question){"t-a", PUBLISHER_REMOTE, asked_ms, answered_ms});
        return is_published;
}

static uint64_t entry_count(void)
{
        struct lictor_table_stats stats;

        lictor_table_stats(plane, &stats);
        return stats.entry_count;
}

Test(repeated, a_name_leaves_after_a_minute_and_one_that_failed_over_after_half_a_second)
{
        const uint64_t others = entry_count();

        cr_expect(offer_local("t-b", 1000));
        cr_expect_not(offer_remote(1, 1000, 1010));
        cr_expect_not(offer_remote(6, 1011, 1020));
        cr_expect(offer_remote(1, 1011, 1020));
        cr_expect_eq(publisher_expire(publisher, 1519), 1520);
        cr_expect_eq(entry_count(), others + 2);
        cr_expect_eq(publisher_expire(publisher, 1520), 61000);
        cr_expect_eq(entry_count(), others + 1);
        cr_expect_eq(publisher_expire(publisher, 61000), UINT64_MAX);
        cr_expect_eq(entry_count(), others);
}

Test(repeated, an_answer_that_a_change_has_overtaken_is_not_kept)
{
        cr_expect_not(offer_remote(1, 10, 20));
        expect_ok(machine_service(&machine, "n", "1", "WEB", NULL, "", 80));
        cr_expect_not(offer_remote(20, 30, 40));
        set_template("", "\"dc3\"");
        cr_expect_not(offer_remote(20, 50, 60));
        publisher_set_acl(publisher, &(struct publisher_acl){0});
        cr_expect_not(offer_remote(20, 70, 80));
        expect_ok(machine_service(&machine, "n", "2", "db", NULL, "", 80));
        cr_expect(offer_remote(1, 90, 100));
}

static bool is_kept_when_much_asked(void)
{
        offer_remote(1, 10, 20);
        return offer_remote(20, 30, 40);
}

Test(repeated, only_what_has_failed_over_is_kept_and_only_where_the_settings_allow_it)
{
        set_template("", "");
        cr_expect_not(is_kept_when_much_asked());
        set_template("secret", "\"dc2\"");
        cr_expect(is_kept_when_much_asked());
        publisher_set_acl(publisher, &(struct publisher_acl){.lacks_queries = true});
        cr_expect_not(is_kept_when_much_asked());
        set_template("", "\"dc2\"");
        cr_expect(is_kept_when_much_asked());
        config.keeps_failover = false;
        cr_assert_eq(publisher_configure(publisher, &config), 0);
        cr_expect_not(is_kept_when_much_asked());
}

static void wake(void *arg)
{
        (void)arg;
}

Test(repeated, a_name_does_not_wait_for_the_steps_of_a_large_change)
{
        char id[16];

        for (int i = 0; i < 300; i++) {
                snprintf(id, sizeof(id), "s%d", i);
                expect_ok(machine_service(&machine, "n", id, id, NULL, "", 80));
        }
        expect_ok(machine_service(&machine, "n", "z", "web", NULL, "", 80));
        publisher_work_in_steps(publisher, wake, NULL);
        cr_assert(offer_local("t-a", 0));
        expect_ok(machine_check(&machine, "n", "alive", "", "critical"));
        cr_expect_eq(lictor_service_remove(plane, LICTOR_QUERY, "t-a", ""), -ENOENT);
}

Test(repeated, a_flood_of_names_is_bounded_and_leaves_room_for_those_that_repeat)
{
        const uint64_t others = entry_count();
        char name[16];

        for (unsigned i = 0; i < PUBLISHER_REPEATED_NAMES_MAX + 1; i++) {
                snprintf(name, sizeof(name), "t-%u", i);
                offer_local(name, 0);
        }
        cr_expect_leq(entry_count() - others, PUBLISHER_REPEATED_NAMES_MAX / 16);
        cr_expect_not(offer_local("t-3000", 0), "it was forgotten");
        cr_expect(offer_local("t-3000", 0));
        for (unsigned i = 0; i < 2 * PUBLISHER_REPEATED_NAMES_MAX; i++) {
                snprintf(name, sizeof(name), "t-twice%u", i / 2);
                offer_local(name, 0);
        }
        cr_expect_eq(entry_count() - others, PUBLISHER_REPEATED_NAMES_MAX);
        cr_expect_leq(publisher_expire(publisher, 60000), 60000, "a turn removes only some");
        expect_ok(machine_query(&machine, "other", "other", "db", true));
        cr_expect_eq(entry_count(), others);
}
