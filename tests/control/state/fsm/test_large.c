#include <criterion/criterion.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/byte_buffer.h"
#include "tests/control/state/fsm/machine.h"

// Commands that take thousands of rows with them, applied at once and by a draft side by side.

#define ROWS 3000
// Rows that the loop's thread may visit, or be told of, at a time.
#define TURN_MAX 1200

static const char *id_of(int i, char out[40])
{
        snprintf(out, 40, "%08x-1111-4111-8111-111111111111", (unsigned)i);
        return out;
}

static void fill(struct machine *m)
{
        char name[40], id[40];

        machine_init(m);
        machine_node(m, "big", "10.0.0.1");
        machine_check(m, "big", "alive", "", "passing");
        for (int i = 0; i < ROWS; i++) {
                snprintf(name, sizeof(name), "k/%d", i);
                machine_service(m, "big", name + 2, name + 2, NULL, "", 80);
                machine_check(m, "big", name, "0", "passing");
                machine_session(m, id_of(i, id), "big", "release", i > 0 ? "k/0" : "");
                machine_kv(m, TXN_LOCK, name, "v", id_of(0, id), 0);
                name[0] = 'd';
                machine_kv(m, TXN_SET, name, "v", "", 0);
                machine_kv(m, TXN_DELETE, name, "", "", 0);
        }
}

static int append(void *arg, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

static bool are_equal(struct store *a, struct store *b)
{
        struct byte_buffer x = BYTE_BUFFER_INIT, y = BYTE_BUFFER_INIT;
        bool equal;

        store_snapshot_write(a, append, &x);
        store_snapshot_write(b, append, &y);
        equal = x.len == y.len && memcmp(x.bytes, y.bytes, x.len) == 0;
        byte_buffer_fini(&x);
        byte_buffer_fini(&y);
        return equal;
}

struct told {
        size_t count, most;
};

static void count(void *arg, uint64_t index, const struct store_change changes[], size_t len)
{
        struct told *told = arg;

        (void)index;
        (void)changes;
        told->count += len;
        told->most = len > told->most ? len : told->most;
}

static void fire(struct watch *watch)
{
        *(bool *)watch->arg = true;
}

static void *write_draft(void *fsm)
{
        fsm_draft_write(fsm);
        return NULL;
}

// @table  one that the command changes; STORE_TABLE_COUNT if it fails.
static void compare(struct command command, enum store_table table)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct told all = {0}, parts = {0};
        struct fsm_result expected, result;
        struct machine whole, drafted;
        uint64_t index, rows;
        bool fired = false;
        struct watch watch = {.fire = fire, .arg = &fired};
        pthread_t thread;

        fill(&whole);
        fill(&drafted);
        index = store_applied_index(whole.store) + 1;
        store_listen(whole.store, count, &all);
        store_listen_in_parts(drafted.store, count, &parts);
        cr_assert_eq(command_encode(&command, &bytes), 0);
        rows = store_meter(drafted.store)->rows;
        cr_assert_not(fsm_try_apply(drafted.fsm, index, bytes.bytes, bytes.len, &result));
        cr_expect_lt(store_meter(drafted.store)->rows - rows, TURN_MAX);
        cr_assert_eq(pthread_create(&thread, NULL, write_draft, drafted.fsm), 0);
        cr_expect(are_equal(whole.store, drafted.store), "readers see nothing of a draft");
        store_watch_table(drafted.store, &watch, table);
        pthread_join(thread, NULL);
        fsm_apply(whole.fsm, index, bytes.bytes, bytes.len, &expected);
        fsm_draft_merge(drafted.fsm);
        cr_expect(are_equal(whole.store, drafted.store), "and then all of it");
        while (store_background_step(drafted.store))
                continue;
        cr_assert(fsm_try_apply(drafted.fsm, index, bytes.bytes, bytes.len, &result));
        cr_expect(result.index == expected.index &&
                  result.txn_row_count == expected.txn_row_count &&
                  result.txn_error_count == expected.txn_error_count);
        cr_expect_eq(parts.count, all.count);
        cr_expect_lt(parts.most, TURN_MAX);
        cr_expect_eq(fired, table != STORE_TABLE_COUNT);
        watch_remove(store_watches(drafted.store), &watch);
        fsm_result_fini(&expected);
        fsm_result_fini(&result);
        byte_buffer_fini(&bytes);
        machine_fini(&whole);
        machine_fini(&drafted);
}

static struct txn_op key_op(enum txn_verb verb, const char *key)
{
        struct txn_op op = {.kind = TXN_KV, .verb = verb, .kv = KV_ENTRY_INIT};

        op.kv.key = key;
        return op;
}

static void fail_check(const char *id, const char *service_id)
{
        struct catalog_check check = CATALOG_CHECK_INIT;
        struct command command = {.type = COMMAND_REGISTER,
                                  .reg = {.node = CATALOG_NODE_INIT,
                                          .skip_node_update = true,
                                          .checks = &check,
                                          .check_count = 1}};

        command.reg.node.name = check.node = "big";
        check.id = id;
        check.service_id = service_id;
        check.status = *service_id ? "critical" : "warning";
        compare(command, STORE_CHECKS);
}

Test(large, a_tree_of_keys_and_its_tombstones)
{
        compare((struct command){COMMAND_KV, .kv = key_op(TXN_DELETE_TREE, "k/")}, STORE_KV);
        compare((struct command){COMMAND_TOMBSTONE_REAP, .reap_index = UINT32_MAX},
                STORE_TOMBSTONES);
}

Test(large, a_node_and_a_service_with_all_that_depends_on_them)
{
        compare((struct command){COMMAND_DEREGISTER, .dereg = {"big", "", ""}}, STORE_NODES);
        compare((struct command){COMMAND_DEREGISTER, .dereg = {"big", "0", ""}}, STORE_SESSIONS);
}

Test(large, a_check_of_many_sessions_and_one_of_many_services)
{
        fail_check("k/0", "0");
        fail_check("alive", "");
}

Test(large, a_session_with_many_locks)
{
        char id[40];

        compare((struct command){COMMAND_SESSION_DESTROY, .session_destroy = id_of(0, id)},
                STORE_KV);
}

Test(large, a_transaction_that_reads_much_or_fails_late)
{
        struct txn_op ops[] = {key_op(TXN_GET_TREE, "k/"), key_op(TXN_DELETE_TREE, "k/"),
                               key_op(TXN_GET, "k/1")};

        compare((struct command){COMMAND_TXN, .txn = {ops, 2}}, STORE_KV);
        compare((struct command){COMMAND_TXN, .txn = {ops, 3}}, STORE_TABLE_COUNT);
}
