#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/consul_mirror/follow_http/answer.h"
#include "control/cluster/consul_mirror/rows.h"
#include "control/cluster/consul_mirror/rpc/dump.h"
#include "control/cluster/consul_mirror/rpc/stream_events.h"
#include "control/cluster/subscribe/subscribe_codec.h"
#include "control/state/store/store_write.h"
#include "lictor/bytes.h"

static struct catalog_node node_of(const char *name)
{
        struct catalog_node node = CATALOG_NODE_INIT;

        node.name = name;
        node.address = "10.0.0.1";
        return node;
}

static struct catalog_service service_of(const char *node, const char *id, const char *name,
                                         int32_t port)
{
        struct catalog_service service = CATALOG_SERVICE_INIT;

        service.node = node;
        service.id = id;
        service.name = name;
        service.port = port;
        service.weight_passing = service.weight_warning = 1;
        return service;
}

static struct catalog_check check_of(const char *node, const char *id, const char *service_id,
                                     const char *status)
{
        struct catalog_check check = CATALOG_CHECK_INIT;

        check.node = node;
        check.id = id;
        check.service_id = service_id;
        check.status = status;
        return check;
}

static void set(struct store *store, const struct catalog_node *node,
                const struct catalog_service *service, const struct catalog_check *check)
{
        struct error error;

        store_begin(store, store_applied_index(store) + 1);
        if (node != NULL)
                cr_assert_eq(store_set_node(store, node, &error), 0);
        if (service != NULL)
                cr_assert_eq(store_set_service(store, service, &error), 0);
        if (check != NULL)
                cr_assert_eq(store_set_check(store, check, &error), 0);
        store_commit(store);
}

static bool is_same(const struct store *a, const struct store *b)
{
        const struct service_record *service;
        const struct check_record *check;
        struct store_iter it;
        bool same = store_count(a, STORE_NODES) == store_count(b, STORE_NODES) &&
                    store_count(a, STORE_SERVICES) == store_count(b, STORE_SERVICES) &&
                    store_count(a, STORE_CHECKS) == store_count(b, STORE_CHECKS);

        store_services(a, &it);
        while (same && (service = store_next_service(&it)) != NULL) {
                const struct service_record *other =
                    store_service_get(b, service->service.node, service->service.id);

                same = other != NULL && catalog_service_equal(&service->service, &other->service);
        }
        store_checks(a, &it);
        while (same && (check = store_next_check(&it)) != NULL) {
                const struct check_record *other =
                    store_check_get(b, check->check.node, check->check.id);

                same = other != NULL && catalog_check_equal(&check->check, &other->check);
        }
        return same;
}

static const char *const parts[] = {"s1", "s2", "s3", NULL}; // NULL: the list of nodes

struct copy {
        struct mirror_rows rows;
        bool is_suspected[ARRAY_LEN(parts)], is_overwritten[ARRAY_LEN(parts)];
};

static void on_suspect(void *arg, const char *service, bool was_overwritten)
{
        struct copy *copy = arg;

        copy->is_suspected[service[1] - '1'] = true;
        copy->is_overwritten[service[1] - '1'] |= was_overwritten;
}

static void copy_init(struct copy *copy)
{
        *copy =
            (struct copy){.rows = {.store = store_create(), .arg = copy, .suspect = on_suspect}};
        mirror_rows_init(&copy->rows);
}

static void copy_fini(struct copy *copy)
{
        mirror_rows_fini(&copy->rows);
        store_destroy(copy->rows.store);
}

static uint64_t index_of(const struct store *store, const char *part)
{
        return part != NULL ? store_service_index(store, part)
                            : store_table_index(store, STORE_NODES);
}

// What a server with this state would answer.
static struct byte_buffer answer_of(const struct store *store, const char *part)
{
        struct byte_buffer b = BYTE_BUFFER_INIT;
        const struct service_record *service;
        const struct node_record *node;
        struct store_iter it;
        uint32_t count = 0;
        size_t at;

        pack_put_map(&b, 1 + CONSUL_META_PAIRS);
        at = consul_begin_list(&b, "Nodes");
        if (part != NULL) {
                for (store_instances(store, part, &it); (service = store_next_service(&it)) != NULL;
                     count++)
                        consul_put_instance(&b, store, service);
        } else {
                for (store_nodes(store, &it); (node = store_next_node(&it)) != NULL; count++)
                        consul_put_node(&b, node);
        }
        consul_end_list(&b, at, count);
        consul_put_meta(&b, &(struct consul_meta){.index = index_of(store, part)});
        return b;
}

static void take(struct copy *copy, const char *part, struct byte_buffer take_bytes)
{
        const struct pack_slice body = {take_bytes.bytes, (uint32_t)take_bytes.len};
        struct arena arena = ARENA_INIT;
        struct mirror_answer answer;

        cr_assert_eq(
            consul_part_get(part != NULL ? MIRROR_SERVICE : MIRROR_NODES, body, &arena, &answer),
            0);
        if (part != NULL)
                mirror_rows_set_service(&copy->rows, part, &answer);
        else
                mirror_rows_set_nodes(&copy->rows, &answer);
        cr_expect_eq(copy->rows.refused, 0);
        arena_fini(&arena);
        byte_buffer_fini(&take_bytes);
}

// Whether DNS would answer the same from both.
static bool answers_alike(const struct store *a, const struct store *b)
{
        const struct service_record *service;
        const struct node_record *node;
        struct store_iter it;
        bool same = store_count(a, STORE_NODES) == store_count(b, STORE_NODES) &&
                    store_count(a, STORE_SERVICES) == store_count(b, STORE_SERVICES);

        for (store_nodes(a, &it); same && (node = store_next_node(&it)) != NULL;) {
                const struct node_record *other = store_node_get(b, node->node.name);

                same = other != NULL && catalog_node_equal(&node->node, &other->node);
        }
        for (store_services(a, &it); same && (service = store_next_service(&it)) != NULL;) {
                const struct service_record *other =
                    store_service_get(b, service->service.node, service->service.id);

                same = other != NULL && catalog_service_equal(&service->service, &other->service) &&
                       store_instance_health(a, service, NULL) ==
                           store_instance_health(b, other, NULL);
        }
        return same;
}

static void change_at_random(struct store *servers, unsigned *seed)
{
        static const char *const nodes[] = {"a", "b", "C"}, *const checks[] = {"n1", "n2"};
        const char *name = nodes[rand_r(seed) % 3], *id = parts[rand_r(seed) % 3];
        const char *status = rand_r(seed) % 3 ? "passing" : "critical";
        struct catalog_service service = service_of(name, id, parts[rand_r(seed) % 3], 80);
        struct catalog_check check = rand_r(seed) % 2
                                         ? check_of(name, id, id, status)
                                         : check_of(name, checks[rand_r(seed) % 2], "", status);
        struct catalog_node node = node_of(name);
        int what = rand_r(seed) % 7;

        node.address = rand_r(seed) % 4 ? "10.0.0.1" : "10.0.0.2";
        if (what > 2) {
                set(servers, &node, &service, &check);
                return;
        }
        store_begin(servers, store_applied_index(servers) + 1);
        if (what == 0)
                store_delete_node(servers, name);
        else if (what == 1)
                store_delete_service(servers, name, id);
        else
                store_delete_check(servers, name, check.id);
        store_commit(servers);
}

// Each part is answered only when its index moves, and answers overtake each other.
Test(mirror_rows, a_copy_converges_whatever_the_order_of_answers)
{
        struct byte_buffer under_way[ARRAY_LEN(parts)] = {BYTE_BUFFER_INIT};
        uint64_t asked[ARRAY_LEN(parts)] = {0};
        struct store *servers = store_create();
        unsigned seed = 20;
        struct copy copy;

        copy_init(&copy);
        for (unsigned round = 0; round < 3000; round++) {
                for (unsigned step = 0; step < 100; step++) {
                        size_t i = (step < 50 ? (size_t)rand_r(&seed) : step) % ARRAY_LEN(parts);

                        if (step < 20 && rand_r(&seed) % 3 == 0)
                                change_at_random(servers, &seed);
                        if (under_way[i].len > 0) {
                                take(&copy, parts[i], under_way[i]);
                                under_way[i].len = 0;
                        } else if (asked[i] != index_of(servers, parts[i]) ||
                                   copy.is_overwritten[i]) {
                                asked[i] = index_of(servers, parts[i]);
                                copy.is_overwritten[i] = false;
                                under_way[i] = answer_of(servers, parts[i]);
                        }
                }
                cr_assert(answers_alike(servers, copy.rows.store), "round %u", round);
        }
        copy_fini(&copy);
        store_destroy(servers);
}

Test(mirror_rows, only_what_differs_is_written)
{
        struct catalog_service service = service_of("n1", "one", "s1", 80);
        struct catalog_check check = check_of("n1", "c1", "one", "passing");
        struct catalog_node node = node_of("n1");
        struct store *servers = store_create();
        struct copy copy;
        uint64_t index;

        copy_init(&copy);
        set(servers, &node, &service, &check);
        take(&copy, "s1", answer_of(servers, "s1"));
        cr_expect(is_same(servers, copy.rows.store));
        index = store_node_index(copy.rows.store, "n1");
        take(&copy, "s1", answer_of(servers, "s1"));
        take(&copy, NULL, answer_of(servers, NULL));
        cr_expect_eq(store_node_index(copy.rows.store, "n1"), index);
        copy_fini(&copy);
        store_destroy(servers);
}

Test(mirror_rows, a_node_that_took_another_s_id_is_taken_over)
{
        struct catalog_node before = node_of("old"), after = node_of("new");
        struct store *servers = store_create();
        struct copy copy;

        copy_init(&copy);
        before.id = after.id = "11111111-2222-3333-4444-555555555555";
        set(copy.rows.store, &before, NULL, NULL);
        set(servers, &after, NULL, NULL);
        take(&copy, NULL, answer_of(servers, NULL));
        cr_expect(answers_alike(servers, copy.rows.store));
        copy_fini(&copy);
        store_destroy(servers);
}

Test(mirror_rows, a_check_that_begins_or_ends_to_fail_points_at_its_services)
{
        static const struct {
                size_t count;
                bool s1, s2;
        } steps[] = {{1, true, false}, {1, false, false}, {2, false, true}, {0, true, true}};
        struct catalog_check checks[] = {check_of("n1", "serfHealth", "", "critical"),
                                         check_of("n2", "c", "two", "critical")};
        struct catalog_service service = service_of("n1", "one", "s1", 80);
        struct catalog_node node = node_of("n1");
        struct copy copy;

        copy_init(&copy);
        checks[1].service_name = "s2";
        set(copy.rows.store, &node, &service, NULL);
        for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
                copy.is_suspected[0] = copy.is_suspected[1] = false;
                mirror_rows_set_failing(
                    &copy.rows, MIRROR_CRITICAL,
                    &(struct mirror_answer){.count = steps[i].count, .checks = checks});
                cr_expect(copy.is_suspected[0] == steps[i].s1 &&
                              copy.is_suspected[1] == steps[i].s2,
                          "step %zu", i);
        }
        copy_fini(&copy);
}

Test(consul_dump, an_answer_that_is_cut_is_refused)
{
        struct catalog_service service = service_of("n1", "one", "s1", 80);
        struct catalog_node node = node_of("n1");
        struct store *servers = store_create();
        struct arena arena = ARENA_INIT;
        struct mirror_answer answer;
        struct consul_dump dump;
        struct byte_buffer b;

        set(servers, &node, &service, NULL);
        b = answer_of(servers, "s1");
        for (uint32_t len = 1; len < b.len; len++)
                cr_expect_eq(consul_part_get(MIRROR_SERVICE, (struct pack_slice){b.bytes, len},
                                             &arena, &answer),
                             -EBADMSG);
        b.len = 0;
        pack_put_map(&b, 1);
        wire_put_name(&b, "Dump");
        pack_put_array(&b, 1);
        consul_put_node_info(&b, servers, store_node_get(servers, "n1"), NULL);
        for (uint32_t len = 1; len <= b.len; len++)
                cr_expect_eq(
                    consul_dump_get((struct pack_slice){b.bytes, len}, "dc1", &arena, &dump),
                    len < b.len ? -EBADMSG : 0);
        cr_expect_str_eq(dump.nodes[0].services[0].id, "one");
        arena_fini(&arena);
        byte_buffer_fini(&b);
        store_destroy(servers);
}

Test(stream_events, a_batch_is_read_as_a_server_wrote_it)
{
        static const struct service_address wan = {"wan", "192.0.2.1", 443};
        static const struct text_pair meta[] = {{"a", "1"}, {"b", ""}};
        static const char *const tags[] = {"v2", "", "v1"};
        struct catalog_service service = service_of("n1", "one", "s1", 80);
        struct catalog_check check = check_of("n1", "c1", "one", "warning");
        struct stream_events events = {.index = 0};
        struct byte_buffer b = BYTE_BUFFER_INIT;
        struct catalog_node node = node_of("n1");
        struct store *servers = store_create();
        struct subscribe_change changes[] = {{NULL, SUBSCRIBE_REGISTER},
                                             {NULL, SUBSCRIBE_DEREGISTER}};

        node.meta = service.meta = (struct text_map){meta, 2};
        service.tags = (struct text_list){tags, 3};
        service.tagged_addresses = (struct service_address_map){&wan, 1};
        service.weight_passing = 7;
        service.connect_json = "{\"Native\":true}";
        service.proxy_json = "{\"DestinationServiceName\":\"db\"}";
        set(servers, &node, &service, &check);
        changes[0].record = changes[1].record = store_service_get(servers, "n1", "one");
        subscribe_event_encode(servers, 9, changes, 2, &b);
        cr_assert_eq(stream_events_add(&events, b.bytes, b.len), 0);
        cr_assert_eq(events.instance_count, 2);
        cr_expect_eq(events.index, 9);
        cr_expect(catalog_node_equal(&events.instances[0].node, &node));
        cr_expect(catalog_service_equal(&events.instances[0].service, &service));
        cr_expect(catalog_check_equal(&events.instances[0].checks[0], &check));
        cr_expect(!events.instances[0].is_gone && events.instances[1].is_gone);
        cr_expect_eq(stream_events_add(&events, b.bytes, b.len - 1), -EBADMSG);
        stream_events_clear(&events);
        byte_buffer_fini(&b);
        store_destroy(servers);
}

#define NODE "\"Node\":{\"Node\":\"n\",\"Address\":\"a\"}"

Test(http_answer, an_item_of_another_form_refuses_the_whole_answer)
{
        static const struct {
                const char *text;
                enum mirror_kind kind;
                int count;
        } rows[] = {
            {"{\"web\":[],\"db\":null,\"a/b\":[],\"..\":[],\"\":[]}", MIRROR_NAMES, 2},
            {"{\"error\":\"busy\"}", MIRROR_NAMES, -EBADMSG},
            {"[]", MIRROR_NAMES, -EBADMSG},
            {"[{\"Node\":\"n\",\"Address\":\"a\",\"Meta\":null,\"New\":1}]", MIRROR_NODES, 1},
            {"[{\"Node\":\"n\",\"Address\":\"a\",\"Meta\":{\"k\":1}}]", MIRROR_NODES, -EBADMSG},
            {"[{\"CheckID\":\"c\"}]", MIRROR_CRITICAL, -EBADMSG},
            {"[1]", MIRROR_QUERIES, -EBADMSG},
            {"[]", MIRROR_SERVICE, 0},
            {"{}", MIRROR_SERVICE, -EBADMSG},
            {"[{" NODE ",\"Service\":{\"Service\":\"s\"},\"Checks\":null}]", MIRROR_SERVICE, 1},
            {"[{" NODE ",\"Service\":{\"Service\":\"s\"}}]", MIRROR_SERVICE, -EBADMSG},
            {"[{" NODE ",\"Service\":{},\"Checks\":[]}]", MIRROR_SERVICE, -EBADMSG},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                json_t *body = json_loads(rows[i].text, 0, NULL);
                struct mirror_answer answer = {.index = 0};
                struct arena arena = ARENA_INIT;
                int ret = http_answer_get(rows[i].kind, body, &arena, &answer);

                cr_assert_not_null(body);
                cr_expect_eq(ret < 0 ? ret : (int)answer.count, rows[i].count, "row %zu", i);
                arena_fini(&arena);
                json_decref(body);
        }
}
