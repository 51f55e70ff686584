#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/cluster/feed/feed_codec.h"
#include "control/cluster/feed/feed_filter.h"
#include "control/cluster/feed/part_copy.h"
#include "control/cluster/feed/part_source.h"
#include "control/state/acl/visible.h"
#include "control/state/records/record_codec.h"
#include "control/state/store/store_write.h"
#include "lictor/bytes.h"
#include "lictor/random.h"
#include "tests/control/state/fsm/machine.h"

static int append(void *arg, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

static void put_head(struct byte_buffer *out, const struct record *head)
{
        msgpack_put_uint(out, head->create_index);
        msgpack_put_uint(out, head->modify_index);
}

// Everything that names lead to, with its indexes.
static struct byte_buffer dump(const struct store *store)
{
        struct byte_buffer out = BYTE_BUFFER_INIT;
        const struct service_record *service;
        const struct check_record *check;
        const struct query_record *query;
        const struct node_record *node;
        struct store_iter it;

        store_nodes(store, &it);
        while ((node = store_next_node(&it)) != NULL) {
                put_head(&out, &node->head);
                catalog_node_encode(&node->node, &out);
                msgpack_put_uint(&out, store_node_index(store, node->node.name));
        }
        store_services(store, &it);
        while ((service = store_next_service(&it)) != NULL) {
                put_head(&out, &service->head);
                catalog_service_encode(&service->service, &out);
                msgpack_put_uint(&out, store_service_index(store, service->service.name));
        }
        store_checks(store, &it);
        while ((check = store_next_check(&it)) != NULL) {
                put_head(&out, &check->head);
                catalog_check_encode(&check->check, &out);
        }
        store_queries(store, &it);
        while ((query = store_next_query(&it)) != NULL) {
                put_head(&out, &query->head);
                catalog_query_encode(&query->query, &out);
        }
        msgpack_put_uint(&out, feed_catalog_index(store));
        return out;
}

static bool is_same(const struct store *a, const struct store *b)
{
        struct byte_buffer x = dump(a), y = dump(b);
        bool same = x.len == y.len && memcmp(x.bytes, y.bytes, x.len) == 0;

        byte_buffer_fini(&x);
        byte_buffer_fini(&y);
        return same;
}

/* A store that follows another one. */
struct copy {
        struct store *store;
        unsigned applied, refused;
};

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct byte_buffer rows = BYTE_BUFFER_INIT;
        struct copy *copy = arg;

        if (feed_rows_encode(changes, count, &rows) > 0) {
                copy->applied++;
                copy->refused += feed_rows_apply(copy->store, index, rows.bytes, rows.len) < 0;
        }
        byte_buffer_fini(&rows);
}

static void take_snapshot(struct store *from, struct store *to)
{
        struct store_snapshot *snapshot = store_snapshot_gather(from);
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        cr_assert_eq(store_snapshot_encode_catalog(snapshot, append, &bytes), 0);
        store_snapshot_release(snapshot);
        cr_assert_eq(store_snapshot_read(to, bytes.bytes, bytes.len), 0);
        byte_buffer_fini(&bytes);
}

static void run(uint64_t seed, unsigned steps, unsigned join_at)
{
        uint64_t state = seed * 0x9e3779b97f4a7c15u + 1;
        struct copy copy = {.store = store_create()};
        struct machine m;

        machine_init(&m);
        for (unsigned i = 0; i < steps; i++) {
                if (i == join_at) {
                        take_snapshot(m.store, copy.store);
                        cr_assert_eq(store_listen(m.store, on_changes, &copy), 0);
                }
                machine_random(&m, &state);
                if (i >= join_at && i % 20 == 0)
                        cr_assert(is_same(m.store, copy.store), "seed %llu, step %u",
                                  (unsigned long long)seed, i);
        }
        cr_expect_gt(copy.applied, 0, "seed %llu", (unsigned long long)seed);
        cr_expect_eq(copy.refused, 0, "seed %llu", (unsigned long long)seed);
        cr_expect_eq(store_count(copy.store, STORE_KV), 0);
        store_unlisten(m.store, on_changes, &copy);
        machine_fini(&m);
        store_destroy(copy.store);
}

Test(follow, a_copy_is_the_same_rows_with_the_same_indexes_whatever_is_applied)
{
        for (uint64_t seed = 1; seed <= 40; seed++)
                run(seed, 600, (unsigned)(seed * 13 % 300));
}

static void keep_rows(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        (void)index;
        feed_rows_encode(changes, count, arg);
}

Test(follow, changes_that_do_not_fit_leave_the_copy_as_it_was)
{
        struct byte_buffer rows = BYTE_BUFFER_INIT;
        struct store *copy = store_create(), *same = store_create();
        struct machine m;

        machine_init(&m);
        machine_node(&m, "a", "10.0.0.1");
        take_snapshot(m.store, copy);
        take_snapshot(m.store, same);
        cr_assert_eq(store_listen(m.store, keep_rows, &rows), 0);
        machine_service(&m, "a", "web", "web", NULL, "", 80);
        cr_assert_gt(rows.len, 0);
        for (size_t len = 1; len < rows.len; len++) {
                cr_expect_eq(feed_rows_apply(copy, 100, rows.bytes, len), -EBADMSG, "%zu", len);
                cr_expect(is_same(copy, same), "%zu", len);
        }
        cr_expect_eq(feed_rows_apply(copy, store_applied_index(copy), rows.bytes, rows.len),
                     -EBADMSG, "an index that was applied before");
        take_snapshot(same, copy);
        cr_expect_eq(feed_rows_apply(copy, m.change_index, rows.bytes, rows.len), 0);
        cr_expect(is_same(copy, m.store));
        byte_buffer_fini(&rows);
        machine_fini(&m);
        store_destroy(copy);
        store_destroy(same);
}

Test(follow, items_survive_the_wire_and_strange_ones_are_refused)
{
        const struct feed_item items[] = {
            {.kind = FEED_SNAPSHOT, .cluster_id = 7, .index = 9},
            {.kind = FEED_DELTA, .before = 7, .index = 9},
            {.kind = FEED_BEAT, .index = 7, .contact_ms = 9, .known_leader = true},
        };

        for (size_t i = 0; i < 3; i++) {
                struct byte_buffer bytes = BYTE_BUFFER_INIT;
                struct feed_item got;

                feed_item_encode(&items[i], &bytes);
                cr_assert_eq(feed_item_decode(bytes.bytes, bytes.len, &got), 0, "%zu", i);
                cr_expect_eq(got.kind, items[i].kind);
                cr_expect_eq(got.index, items[i].index);
                cr_expect_eq(got.contact_ms, items[i].contact_ms);
                cr_expect_eq(got.known_leader, items[i].known_leader);
                cr_expect_eq(feed_item_decode(bytes.bytes, FEED_ITEM_HEAD - 1, &got), -EBADMSG);
                bytes.bytes[0] = 4;
                cr_expect_eq(feed_item_decode(bytes.bytes, bytes.len, &got), -EBADMSG);
                byte_buffer_fini(&bytes);
        }
}

Test(follow, requests_survive_the_wire)
{
        struct feed_request in = {.cluster_id = UINT64_MAX, .index = 5};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct feed_request out;

        feed_request_encode(&in, &bytes);
        cr_expect_eq(feed_request_decode(bytes.bytes, bytes.len, &out), 0);
        cr_expect_eq(out.cluster_id, UINT64_MAX);
        cr_expect_eq(out.index, 5);
        cr_expect_str_eq(out.datacenter, "");
        cr_expect_eq(feed_request_decode(bytes.bytes, bytes.len - 1, &out), -EBADMSG);
        bytes.len = 0;
        memset(in.datacenter, 'd', sizeof(in.datacenter) - 1);
        feed_request_encode(&in, &bytes);
        cr_expect_eq(feed_request_decode(bytes.bytes, bytes.len, &out), 0);
        cr_expect_str_eq(out.datacenter, in.datacenter);
        byte_buffer_append(&bytes, "d", 1);
        cr_expect_eq(feed_request_decode(bytes.bytes, bytes.len, &out), -EBADMSG);
        cr_expect_eq(feed_request_decode((const uint8_t *)"1234567890123456d\0c", 19, &out),
                     -EBADMSG);
        byte_buffer_fini(&bytes);
}

Test(follow, rows_without_a_name_are_refused)
{
        static const struct {
                const char *name;
                uint8_t bytes[3];
        } cases[] = {
            {"a node", {STORE_NODES, 0xc3, 0x80}},
            {"a query", {STORE_QUERIES, 0xc3, 0x80}},
        };

        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                struct store *store = store_create();

                cr_expect_eq(feed_rows_apply(store, 7, cases[i].bytes, 3), -EBADMSG, "%s",
                             cases[i].name);
                store_destroy(store);
        }
}

Test(follow, a_renamed_node_and_a_query_of_a_session_are_copied_as_they_are)
{
        struct catalog_query query = CATALOG_QUERY_INIT;
        struct catalog_node node = CATALOG_NODE_INIT;
        struct copy copy = {.store = store_create()};
        struct error error;
        struct machine m;

        machine_init(&m);
        machine_node(&m, "a", "10.0.0.1");
        query.id = "q";
        query.session = "00000000-0000-0000-0000-000000000001";
        cr_assert_str_eq(machine_session(&m, query.session, "a", "release", ""), "");
        take_snapshot(m.store, copy.store);
        cr_assert_eq(store_listen(m.store, on_changes, &copy), 0);
        node.id = "00000000-0000-0000-0000-000000000002";
        for (unsigned i = 0; i < 2; i++) {
                node.name = i == 0 ? "old" : "new";
                store_begin(m.store, 100 + i);
                cr_assert_eq(store_set_node(m.store, &node, &error), 0);
                cr_assert_eq(store_set_query(m.store, &query, &error), 0);
                store_commit(m.store);
        }
        cr_expect_eq(copy.refused, 0);
        cr_expect_eq(store_node_get(copy.store, "new")->head.create_index, 100);
        cr_expect(is_same(m.store, copy.store));
        store_unlisten(m.store, on_changes, &copy);
        machine_fini(&m);
        store_destroy(copy.store);
}

static void add_to_batch(void *arg, uint64_t index, const struct store_change changes[],
                         size_t count)
{
        struct byte_buffer rows = BYTE_BUFFER_INIT;

        if (feed_rows_encode(changes, count, &rows) > 0) {
                msgpack_put_uint(arg, index);
                msgpack_put_bytes(arg, rows.bytes, (uint32_t)rows.len);
        }
        byte_buffer_fini(&rows);
}

Test(follow, gathered_changes_are_compressed_and_a_damaged_batch_is_refused)
{
        struct byte_buffer changes = BYTE_BUFFER_INIT, bytes = BYTE_BUFFER_INIT;
        struct store *copy = store_create();
        uint64_t state = 7, index = 0;
        struct feed_item item;
        struct machine m;

        machine_init(&m);
        cr_assert_eq(store_listen(m.store, add_to_batch, &changes), 0);
        for (unsigned i = 0; i < 1000; i++)
                machine_random(&m, &state);
        feed_batch_encode(0, store_applied_index(m.store), &changes, &bytes);
        cr_expect_lt(bytes.len, changes.len / 2);
        cr_assert_eq(feed_item_decode(bytes.bytes, bytes.len - 1, &item), 0);
        cr_expect_eq(feed_batch_apply(copy, &item, &index), -EBADMSG);
        item.len++;
        cr_expect_gt(feed_batch_apply(copy, &item, &index), 100);
        cr_expect_eq(index, store_applied_index(m.store));
        cr_expect_eq(feed_batch_apply(copy, &item, &index), 0, "known changes are passed over");
        cr_expect(is_same(copy, m.store));
        byte_buffer_fini(&changes);
        byte_buffer_fini(&bytes);
        machine_fini(&m);
        store_destroy(copy);
}

// --- Rights.

static struct acl_identity *identity_with(const struct acl_rule rules[], size_t count,
                                          enum acl_default fallback)
{
        struct acl_authorizer *authorizer;
        struct acl_identity *identity;
        struct acl_rules all = {0};

        for (size_t i = 0; i < count; i++)
                acl_rules_add(&all, &rules[i]);
        authorizer = acl_authorizer_compile(&all);
        identity = acl_identity_create("", authorizer, fallback);
        acl_authorizer_release(authorizer);
        acl_rules_fini(&all);
        return identity;
}

static void take_view(const struct acl_identity *identity, struct store *from, struct store *to)
{
        struct store_snapshot *snapshot = store_snapshot_gather(from);
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        cr_assert_eq(feed_filter_snapshot(identity, snapshot, append, &bytes), 0);
        store_snapshot_release(snapshot);
        cr_assert_eq(store_snapshot_read(to, bytes.bytes, bytes.len), 0);
        byte_buffer_fini(&bytes);
}

Test(follow, a_snapshot_has_what_its_follower_may_read_and_equal_views_share_one)
{
        static const struct {
                struct acl_rule rules[3];
                size_t count;
                bool is_walked;
                size_t nodes, services, queries;
                unsigned view;
        } cases[] = {
            {.count = 0, .view = 0},
            {{{ACL_SERVICE, ACL_READ, true, "", ""}}, 1, .view = 0},
            {{{ACL_QUERY, ACL_READ, true, "", ""}}, 1, true, 0, 0, 1, 1},
            {{{ACL_NODE, ACL_READ, false, "a", ""}}, 1, true, 1, 0, 0, 2},
            {{{ACL_NODE, ACL_READ, true, "", ""}, {ACL_SERVICE, ACL_READ, true, "", ""}},
             2,
             true,
             2,
             1,
             0,
             3},
            {{{ACL_NODE, ACL_READ, true, "", ""},
              {ACL_SERVICE, ACL_READ, true, "", ""},
              {ACL_NODE, ACL_WRITE, false, "b", ""}},
             3,
             true,
             2,
             1,
             0,
             3},
            {{{ACL_NODE, ACL_READ, true, "", ""},
              {ACL_SERVICE, ACL_READ, true, "", ""},
              {ACL_QUERY, ACL_READ, true, "", ""}},
             3,
             true,
             2,
             1,
             1,
             4},
        };
        struct store *copy = store_create();
        uint64_t views[ARRAY_LEN(cases)];
        struct machine m;

        machine_init(&m);
        machine_node(&m, "a", "10.0.0.1");
        machine_service(&m, "a", "web", "web", NULL, "", 80);
        machine_node(&m, "b", "10.0.0.2");
        machine_query(&m, "q", "name", "web", true);
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct acl_identity *identity =
                    identity_with(cases[i].rules, cases[i].count, ACL_DEFAULT_DENY);

                take_view(identity, m.store, copy);
                cr_expect_eq(feed_filter_keeps_any(identity), cases[i].is_walked, "%zu", i);
                cr_expect_eq(store_count(copy, STORE_NODES), cases[i].nodes, "%zu", i);
                cr_expect_eq(store_count(copy, STORE_SERVICES), cases[i].services, "%zu", i);
                cr_expect_eq(store_count(copy, STORE_QUERIES), cases[i].queries, "%zu", i);
                cr_expect_eq(store_applied_index(copy), store_applied_index(m.store), "%zu", i);
                if (feed_filter_sees_all(identity))
                        cr_expect_eq(store_service_index(copy, "web"),
                                     store_service_index(m.store, "web"), "%zu", i);
                views[i] = feed_filter_view(identity, 1);
                for (size_t k = 0; k < i; k++)
                        cr_expect_eq(views[k] == views[i], cases[k].view == cases[i].view, "%zu",
                                     i);
                acl_identity_release(identity);
        }
        machine_fini(&m);
        store_destroy(copy);
}

// --- Parts.

struct part {
        struct machine m;
        const struct acl_identity *identity;
        struct part_source *source;
        struct part_reader *reader;
        struct part_copy copy;
};

static void note_part(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        (void)index;
        part_source_note(arg, changes, count);
}

static void part_begin(struct part *p, const struct acl_identity *identity)
{
        machine_init(&p->m);
        p->identity = identity;
        p->source = part_source_create(p->m.store);
        p->reader = part_reader_create(p->source, identity);
        part_copy_init(&p->copy, store_create());
        cr_assert_eq(store_listen(p->m.store, note_part, p->source), 0);
}

static void part_end(struct part *p)
{
        part_reader_destroy(p->reader);
        part_source_destroy(p->source);
        part_copy_fini(&p->copy);
        store_destroy(p->copy.store);
        machine_fini(&p->m);
}

static enum part_progress part_step(struct part *p)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        const enum part_progress progress = part_reader_take(p->reader, &bytes);
        struct feed_item item;

        if (bytes.len > 0) {
                cr_assert_eq(feed_item_decode(bytes.bytes, bytes.len, &item), 0);
                cr_assert_eq(part_copy_apply(&p->copy, &item), 0);
        }
        byte_buffer_fini(&bytes);
        return progress;
}

static void part_toggle(struct part *p, enum feed_subject subject, const char *text)
{
        struct part_name *name = part_copy_find(&p->copy, subject, text);

        if (name != NULL) {
                part_copy_remove(&p->copy, name, true);
                part_reader_drop(p->reader, subject, text);
        } else {
                part_copy_add(&p->copy, subject, text);
                cr_assert(part_reader_want(p->reader, subject, text));
        }
}

static void part_reconnect(struct part *p)
{
        const struct part_name *name;

        part_reader_destroy(p->reader);
        p->reader = part_reader_create(p->source, p->identity);
        part_copy_interrupt(&p->copy, true);
        TAILQ_FOREACH(name, &p->copy.names, entry)
        cr_assert(part_reader_want(p->reader, name->subject, part_name_text(name)));
}

static void dump_checks(struct store_iter *it, struct byte_buffer *out)
{
        const struct check_record *check;

        while ((check = store_next_check(it)) != NULL) {
                put_head(out, &check->head);
                catalog_check_encode(&check->check, out);
        }
}

static void dump_node(const struct store *store, const struct node_record *node,
                      struct byte_buffer *out)
{
        struct store_iter it;

        put_head(out, &node->head);
        catalog_node_encode(&node->node, out);
        store_checks_of_instance(store, node->node.name, "", &it);
        dump_checks(&it, out);
}

// What reads of a subject show to an identity. returns  whether an instance is hidden.
static bool dump_subject(const struct store *store, const struct acl_identity *identity,
                         const struct part_name *name, struct byte_buffer *out)
{
        const char *text = part_name_text(name);
        const struct node_record *node = store_node_get(store, text);
        const struct service_record *row = NULL;
        struct store_iter it;
        bool hides = false;

        if (name->subject == FEED_SERVICE)
                msgpack_put_uint(out, store_service_index(store, text));
        else if (node != NULL && acl_sees(identity, &node->head))
                dump_node(store, node, out);
        while (name->subject != FEED_HOST &&
               (row = store_instance_after(store, part_order(name->subject), text, row)) != NULL) {
                hides |= !acl_sees(identity, &row->head);
                if (!acl_sees(identity, &row->head))
                        continue;
                dump_node(store, store_node_get(store, row->service.node), out);
                put_head(out, &row->head);
                catalog_service_encode(&row->service, out);
                store_checks_of_instance(store, row->service.node, row->service.id, &it);
                dump_checks(&it, out);
        }
        if (name->subject == FEED_SERVICE && !(name->flags & PART_OTHER_CHECKS)) {
                store_checks_of_service(store, text, &it);
                dump_checks(&it, out);
        }
        return hides;
}

static void part_compare(struct part *p, uint64_t seed)
{
        const struct service_record *row;
        const struct part_name *name;
        struct store_iter it;

        while (part_step(p) != PART_DONE)
                continue;
        TAILQ_FOREACH(name, &p->copy.names, entry)
        {
                struct byte_buffer a = BYTE_BUFFER_INIT, b = BYTE_BUFFER_INIT;
                const bool hides = dump_subject(p->m.store, p->identity, name, &a);

                cr_assert_not(dump_subject(p->copy.store, p->identity, name, &b));
                cr_assert(name->is_complete && a.len == b.len &&
                              (a.len == 0 || memcmp(a.bytes, b.bytes, a.len) == 0),
                          "seed %llu: %s", (unsigned long long)seed, part_name_text(name));
                if (name->subject == FEED_SERVICE)
                        cr_assert_eq(hides, (name->flags & PART_HIDES_INSTANCES) != 0, "seed %llu",
                                     (unsigned long long)seed);
                byte_buffer_fini(&a);
                byte_buffer_fini(&b);
        }
        store_services(p->copy.store, &it);
        while ((row = store_next_service(&it)) != NULL)
                cr_assert(part_copy_find(&p->copy, FEED_SERVICE, row->service.name) != NULL ||
                          part_copy_find(&p->copy, FEED_NODE, row->service.node) != NULL);
        cr_assert(p->copy.count > 0 || store_count(p->copy.store, STORE_NODES) == 0);
}

static const struct acl_rule some_hidden[] = {{ACL_NODE, ACL_DENY, false, "c", ""},
                                              {ACL_SERVICE, ACL_DENY, false, "Web", ""}};

Test(follow, a_part_has_the_rows_indexes_and_hidden_instances_of_its_subjects)
{
        static const char *const services[] = {"web", "db", "none"}, *const nodes[] = {"a", "b",
                                                                                       "c"};
        struct acl_identity *limited = identity_with(some_hidden, 2, ACL_DEFAULT_ALLOW);

        for (uint64_t seed = 1; seed <= 40; seed++) {
                uint64_t state = seed * 0x9e3779b97f4a7c15u + 1;
                struct part p;

                part_begin(&p, seed % 2 ? limited : NULL);
                for (unsigned step = 0; step < 800; step++) {
                        const uint64_t dice = random_next(&state) % 64;

                        machine_random(&p.m, &state);
                        if (dice < 3 && seed % 8 < 2)
                                part_toggle(&p, FEED_NODE, nodes[dice]);
                        else if (dice < 3)
                                part_toggle(&p, FEED_SERVICE, services[dice]);
                        else if (dice == 3 && seed % 8 >= 2)
                                part_toggle(&p, FEED_HOST, nodes[step % 3]);
                        else if (dice == 4)
                                part_reconnect(&p);
                        else if (dice < 20)
                                part_compare(&p, seed);
                }
                part_end(&p);
        }
        acl_identity_release(limited);
}

static void change_many(struct part *p, uint64_t *state, unsigned count)
{
        for (unsigned i = 0; i < count; i++) {
                const char node[] = {(char)('a' + random_next(state) % 4), '\0'};
                char id[16];

                snprintf(id, sizeof(id), "%u", (unsigned)(random_next(state) % 400));
                machine_node(&p->m, node, i % 50 == 0 ? "10.0.0.1" : "10.0.0.2");
                if (i % 4 == 0)
                        machine_deregister(&p->m, node, id, "");
                else
                        machine_service(&p->m, node, id, i % 16 == 1 ? "Web" : "web", NULL, "", 80);
        }
}

Test(follow, a_large_service_is_listed_in_steps_while_it_changes)
{
        struct acl_identity *limited = identity_with(some_hidden, 2, ACL_DEFAULT_ALLOW);
        uint64_t state = 1;
        struct part p;

        part_begin(&p, limited);
        change_many(&p, &state, 2000);
        part_toggle(&p, FEED_SERVICE, "web");
        for (unsigned round = 0; round < 3; round++) {
                unsigned steps = 0;

                for (; part_step(&p) != PART_DONE; steps++)
                        change_many(&p, &state, 30);
                cr_expect_geq(steps, 3);
                change_many(&p, &state, 600);
                cr_expect_eq(part_step(&p), PART_BEHIND);
                part_compare(&p, round);
                change_many(&p, &state, 300);
                part_reconnect(&p);
        }
        part_end(&p);
        acl_identity_release(limited);
}

Test(follow, a_reader_has_a_limited_number_of_subjects)
{
        struct part p;

        part_begin(&p, NULL);
        for (unsigned i = 0; i <= PART_SUBJECTS_MAX; i++) {
                char name[16];

                snprintf(name, sizeof(name), "s%u", i);
                cr_assert_eq(part_reader_want(p.reader, FEED_SERVICE, name), i < PART_SUBJECTS_MAX);
        }
        cr_expect(part_reader_want(p.reader, FEED_SERVICE, "S0"), "one that it has");
        part_end(&p);
}
