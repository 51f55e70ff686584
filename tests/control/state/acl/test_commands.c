#include <errno.h>
#include <stdlib.h>

#include "control/cluster/feed/feed_codec.h"
#include "control/cluster/feed/feed_filter.h"
#include "control/state/acl/command_check.h"
#include "control/state/acl/visible.h"
#include "control/state/fsm/fsm.h"
#include "control/state/requests/decode.h"
#include "lictor/random.h"
#include "tests/control/state/acl/identities.h"

#define NODE_ID "11111111-1111-4111-8111-111111111111"
// Operations of a transaction, with ' for ".
#define NODE(verb, name, id)                                                                       \
        "{'Node':{'Verb':'" verb "','Node':{'Node':'" name "','ID':'" id "','Address':'10.0.0.1'}" \
        "}}"
#define SERVICE(verb, node, id, name)                                                              \
        "{'Service':{'Verb':'" verb "','Node':'" node "','Service':{'ID':'" id                     \
        "','Service':'" name "'}}}"
#define CHECK(verb, node, id, service)                                                             \
        "{'Check':{'Verb':'" verb "','Check':{'Node':'" node "','CheckID':'" id                    \
        "','ServiceID':'" service "','ServiceName':'web'}}}"
#define KEY(verb, key) "{'KV':{'Verb':'" verb "','Key':'" key "'}}"

static struct store *store, *copy;
static struct fsm *fsm;
static struct local_log *own_log;
static struct acl_identity *limited;

// returns  what the check says; an allowed transaction is applied.
static int run(const struct acl_identity *identity, const char *ops)
{
        char text[2048], error[SCHEMA_ERROR_MAX];
        struct arena arena = ARENA_INIT;
        struct fsm_result result = {0};
        struct command command;
        json_t *body;
        int ret;

        snprintf(text, sizeof(text), "[%s]", ops);
        for (char *at = text; (at = strchr(at, '\'')) != NULL;)
                *at = '"';
        if (api_parse_txn(text, strlen(text), &body, error) < 0 ||
            api_decode_txn(body, "dc1", &arena, &command, error) < 0)
                cr_assert_fail("%s", error);
        ret = acl_check_command(identity, store, &command, &result);
        acl_propose(identity, store, local_log_proposer(own_log), &command, NULL, NULL);
        fsm_result_fini(&result);
        arena_fini(&arena);
        json_decref(body);
        return ret;
}

static void set_up(void)
{
        store = store_create();
        copy = store_create();
        fsm = fsm_create(store);
        own_log = local_log_create(fsm, 0);
        limited =
            identity_of(RULE(node, "n", deny) RULE(service, "db", deny) RULE(key, "a/b", read),
                        ACL_DEFAULT_ALLOW);
        run(NULL, NODE("set", "n", NODE_ID) "," SERVICE("set", "n", "db1", "db"));
        run(NULL, SERVICE("set", "n", "web1", "web") "," CHECK("set", "n", "of-db", "db1"));
}

static void tear_down(void)
{
        acl_identity_release(limited);
        local_log_destroy(own_log);
        fsm_destroy(fsm);
        store_destroy(store);
        store_destroy(copy);
}

TestSuite(acl_commands, .init = set_up, .fini = tear_down);

Test(acl_commands, a_change_needs_the_right_for_the_row_that_it_reaches)
{
        static const struct {
                const char *ops;
                int verdict;
        } cases[] = {
            {NODE("set", "m", ""), 0},
            {NODE("set", "N", ""), -EACCES},
            {NODE("set", "other", NODE_ID), -EACCES},
            {NODE("delete", "other", NODE_ID), -EACCES},
            {SERVICE("set", "n", "web2", "web"), 0},
            {SERVICE("set", "n", "DB1", "web"), -EACCES},
            {SERVICE("delete", "n", "db1", "web"), -EACCES},
            {CHECK("set", "n", "c", "web1"), 0},
            {CHECK("set", "n", "d", "db1"), -EACCES},
            {CHECK("set", "n", "d", ""), -EACCES},
            {CHECK("set", "n", "of-db", "web1"), -EACCES},
            {CHECK("delete", "n", "of-db", "web1"), -EACCES},
            {SERVICE("set", "n", "web3", "web") "," CHECK("set", "n", "e", "web3"), 0},
            {KEY("delete-tree", "a/"), -EACCES},
            {KEY("delete-tree", "a/c"), 0},
            {KEY("check-index", "a/b"), 0},
            {KEY("set", "x") "," KEY("check-not-exists", "a/b"), -EACCES},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                uint64_t before = store_applied_index(store);

                cr_expect_eq(run(limited, cases[i].ops), cases[i].verdict, "%s", cases[i].ops);
                cr_expect_eq(store_applied_index(store), before + (cases[i].verdict == 0));
        }
}

Test(acl_commands, the_servers_own_commands_need_management)
{
        static const enum command_type types[] = {COMMAND_NOOP, COMMAND_RESTORE,
                                                  COMMAND_TOMBSTONE_REAP};

        for (enum acl_default fallback = ACL_DEFAULT_DENY; fallback <= ACL_DEFAULT_MANAGE;
             fallback++) {
                struct acl_identity *identity =
                    identity_of(fallback == ACL_DEFAULT_DENY ? "acl = \"write\"" : "", fallback);

                for (size_t i = 0; i < ARRAY_LEN(types); i++) {
                        struct command command = {.type = types[i]};
                        struct fsm_result result = {0};

                        cr_expect_eq(acl_check_command(identity, store, &command, &result),
                                     fallback == ACL_DEFAULT_MANAGE ? 0 : -EACCES);
                }
                acl_identity_release(identity);
        }
}

static int append(void *buffer, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(buffer, bytes, len);
        return 0;
}

static void copy_visible(struct store *to)
{
        struct store_snapshot *snapshot = store_snapshot_gather(store);
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        store_snapshot_encode_part(snapshot, feed_filter_keeps, limited, append, &bytes);
        cr_assert_eq(store_snapshot_read(to, bytes.bytes, bytes.len), 0);
        store_snapshot_release(snapshot);
        byte_buffer_fini(&bytes);
}

static void follow(void *needs_snapshot, uint64_t index, const struct store_change changes[],
                   size_t count)
{
        struct byte_buffer rows = BYTE_BUFFER_INIT;

        if (!feed_filter_rows(limited, store, changes, count, &rows))
                *(bool *)needs_snapshot = true;
        else if (rows.len > 0)
                cr_assert_eq(feed_rows_apply(copy, index, rows.bytes, rows.len), 0);
        byte_buffer_fini(&rows);
}

Test(acl_commands, a_tree_without_a_readable_key_is_not_gathered)
{
        static const struct {
                const char *prefix;
                uint32_t gathered, visible;
        } cases[] = {{"x/", 1, 0}, {"y/", 0, 0}, {"a/", 3, 1}};
        struct acl_identity *reader = identity_of(RULE(key, "a/2", read), ACL_DEFAULT_DENY);

        run(NULL, KEY("set", "x/1") "," KEY("set", "x/2") "," KEY("set", "x/3"));
        run(NULL, KEY("set", "a/1") "," KEY("set", "a/2") "," KEY("set", "a/3"));
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct txn_op op = {.kind = TXN_KV,
                                    .verb = TXN_GET_TREE,
                                    .kv = {.key = cases[i].prefix, .session = ""}};
                struct command command = {.type = COMMAND_TXN, .txn = {&op, 1}};
                struct fsm_result result = {0}, visible;

                cr_assert_eq(acl_check_command(reader, store, &command, &result), 0);
                fsm_read_txn(store, &command.txn, &result);
                free(acl_filter_result(reader, &result, &visible));
                cr_expect_eq(result.txn_row_count, cases[i].gathered, "%s", cases[i].prefix);
                cr_expect_eq(visible.txn_row_count, cases[i].visible, "%s", cases[i].prefix);
                fsm_result_fini(&result);
        }
        acl_identity_release(reader);
}

Test(acl_commands, filtered_changes_lead_to_the_filtered_snapshot)
{
        static const char *const ops[] = {
            NODE("set", "M", ""),
            NODE("set", "M", ""),
            NODE("delete", "M", ""),
            SERVICE("set", "M", "A", "web"),
            SERVICE("set", "M", "A", "db"),
            SERVICE("set", "M", "b", "Web"),
            SERVICE("set", "n", "A", "web"),
            SERVICE("delete", "M", "A", "web"),
            CHECK("set", "M", "c", "A"),
            CHECK("set", "M", "c", "b"),
            CHECK("set", "M", "c", ""),
            CHECK("set", "n", "c", ""),
            CHECK("delete", "M", "c", ""),
        };
        struct store *expected = store_create();
        bool needs_snapshot = false;
        uint64_t random = 1;

        copy_visible(copy);
        store_listen(store, follow, &needs_snapshot);
        for (unsigned step = 0; step < 2000; step++) {
                struct store_iter it;

                run(NULL, ops[random_next(&random) % ARRAY_LEN(ops)]);
                if (needs_snapshot)
                        copy_visible(copy);
                needs_snapshot = false;
                copy_visible(expected);
                for (enum store_table table = STORE_NODES; table <= STORE_CHECKS; table++)
                        cr_assert_eq(store_count(copy, table), store_count(expected, table),
                                     "step %u", step);
                store_instances(copy, "db", &it);
                cr_assert(store_next_service(&it) == NULL && store_node_get(copy, "n") == NULL);
        }
        store_destroy(expected);
}
