#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "control/state/fsm/command_time.h"
#include "tests/control/state/fsm/machine.h"

// @at_ms  0: as an older leader proposes it. returns  the check's time.
static uint64_t set_check(struct machine *m, const char *id, const char *status, const char *output,
                          uint64_t at_ms)
{
        struct txn_op op = {.kind = TXN_CHECK, .verb = TXN_SET, .check = CATALOG_CHECK_INIT};
        struct byte_buffer plain = BYTE_BUFFER_INIT, timed = BYTE_BUFFER_INIT;
        const struct byte_buffer *entry = at_ms != 0 ? &timed : &plain;
        struct fsm_result result;

        op.check.node = "n";
        op.check.id = id;
        op.check.status = status;
        op.check.output = output;
        command_encode(&(struct command){.type = COMMAND_TXN, .txn = {&op, 1}}, &plain);
        cr_assert(command_add_time(plain.bytes, plain.len, at_ms, &timed) && timed.bytes[0] == 1);
        fsm_apply(m->fsm, store_applied_index(m->store) + 1, entry->bytes, entry->len, &result);
        fsm_result_fini(&result);
        byte_buffer_fini(&plain);
        byte_buffer_fini(&timed);
        return store_check_get(m->store, "n", id)->since_ms;
}

Test(check_times, only_a_change_of_the_status_moves_the_time)
{
        struct machine m;

        machine_init(&m);
        machine_node(&m, "n", "10.0.0.1");
        cr_expect_eq(set_check(&m, "c", "passing", "a", 100), 100);
        cr_expect_eq(set_check(&m, "c", "passing", "b", 200), 100);
        cr_expect_eq(set_check(&m, "c", "critical", "b", 300), 300);
        cr_expect_eq(set_check(&m, "c", "warning", "b", 0), 0);
        cr_expect_eq(set_check(&m, "c", "warning", "c", 400), 0);
        cr_expect_eq(store_check_get(m.store, "n", "c")->check.service_tags.count, 0);
        machine_fini(&m);
}

Test(check_times, a_check_that_is_set_again_keeps_its_index)
{
        struct machine m;
        uint64_t index;

        machine_init(&m);
        machine_node(&m, "n", "10.0.0.1");
        set_check(&m, "c", "passing", "", 100);
        index = store_table_index(m.store, STORE_CHECKS);
        set_check(&m, "c", "passing", "", 200);
        cr_expect_eq(store_check_get(m.store, "n", "c")->head.modify_index, index);
        machine_fini(&m);
}

static void expect_time_in(const struct command *command, struct catalog_check *check)
{
        static const char *const tags[] = {"~at=7", "other"};
        struct byte_buffer plain = BYTE_BUFFER_INIT, timed = plain, expected = plain;

        check->service_tags = (struct text_list){tags, 2};
        command_encode(command, &plain);
        check->service_tags.count = 1;
        command_encode(command, &expected);
        cr_expect_eq(command_time_ms(command), 7);
        cr_assert(command_add_time(plain.bytes, plain.len, 7, &timed) && timed.len == expected.len);
        cr_expect_arr_eq(timed.bytes, expected.bytes, timed.len);
        for (size_t len = 0; len < plain.len; len++) {
                timed.len = 0;
                if (!command_add_time(plain.bytes, len, 7, &timed))
                        cr_expect_eq(timed.len, 0);
        }
        byte_buffer_fini(&plain);
        byte_buffer_fini(&timed);
        byte_buffer_fini(&expected);
}

Test(check_times, a_command_changes_in_the_first_check_that_it_sets_and_nowhere_else)
{
        struct catalog_check checks[] = {CATALOG_CHECK_INIT, CATALOG_CHECK_INIT};
        struct txn_op ops[] = {
            {.kind = TXN_KV, .verb = TXN_SET, .kv = {.key = "Checks", .session = ""}},
            {.kind = TXN_CHECK, .verb = TXN_DELETE, .check = CATALOG_CHECK_INIT},
            {.kind = TXN_CHECK, .verb = TXN_CAS, .index = 70000, .check = CATALOG_CHECK_INIT},
            {.kind = TXN_CHECK, .verb = TXN_SET, .check = CATALOG_CHECK_INIT}};
        const struct command_register reg = {.node = CATALOG_NODE_INIT,
                                             .skip_node_update = true,
                                             .has_service = true,
                                             .service = CATALOG_SERVICE_INIT,
                                             .checks = checks,
                                             .check_count = 2};

        expect_time_in(&(struct command){.type = COMMAND_TXN, .txn = {ops, 4}}, &ops[2].check);
        expect_time_in(&(struct command){.type = COMMAND_REGISTER, .reg = reg}, &checks[0]);
}

static int append(void *arg, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

Test(check_times, snapshots_keep_them_unless_an_older_release_has_changed_a_check)
{
        struct byte_buffer snapshot = BYTE_BUFFER_INIT;
        struct store *copy = store_create();
        struct machine m;
        uint8_t *name;
        char id[16];

        machine_init(&m);
        machine_node(&m, "n", "10.0.0.1");
        for (unsigned i = 0; i <= 2048; i++) {
                snprintf(id, sizeof(id), "%04u", i);
                set_check(&m, id, "passing", "", i < 1024 ? 0 : i);
        }
        store_snapshot_write(m.store, append, &snapshot);
        cr_assert_eq(store_snapshot_read(copy, snapshot.bytes, snapshot.len), 0);
        cr_expect_eq(store_count(copy, STORE_SETTINGS), 0);
        for (unsigned i = 0; i <= 2048; i++) {
                snprintf(id, sizeof(id), "%04u", i);
                cr_assert_eq(store_check_get(copy, "n", id)->since_ms, i < 1024 ? 0 : i);
        }
        // The row's modify index ends before the heads of an array and a text.
        name = memmem(snapshot.bytes, snapshot.len, "~since/00000001", 15);
        name[-3]--;
        cr_assert_eq(store_snapshot_read(copy, snapshot.bytes, snapshot.len), 0);
        cr_expect_eq(store_check_get(copy, "n", "1024")->since_ms, 0);
        byte_buffer_fini(&snapshot);
        store_destroy(copy);
        machine_fini(&m);
}
