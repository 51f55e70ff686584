#include "control/state/records/mesh_key.h"
#include "control/state/store/store_internal.h"
#include "lictor/bytes.h"
#include <string.h>

void *store_find(const struct btree *ix, const char *const parts[], size_t part_count)
{
        struct record_key key;
        void *found;

        record_key_make(&key, parts, part_count, RECORD_KEY_OPEN);
        found = btree_get(ix, key.bytes, key.len);
        record_key_fini(&key);
        return found;
}

void store_seek_bytes(const struct store *s, const struct btree *ix, const uint8_t *prefix,
                      size_t prefix_len, struct store_iter *it)
{
        if (prefix_len == 0)
                btree_seek(ix, NULL, 0, &it->cursor);
        else
                btree_seek_prefix(ix, prefix, prefix_len, &it->cursor);
        it->cursor.meter = s->meter;
}

void store_seek(const struct store *s, const struct btree *ix, const char *const parts[],
                size_t part_count, struct store_iter *it)
{
        struct record_key key;

        record_key_make(&key, parts, part_count, RECORD_KEY_CLOSED);
        store_seek_bytes(s, ix, key.bytes, key.len, it);
        record_key_fini(&key);
}

struct work_meter *store_meter(const struct store *s)
{
        return s->meter;
}

const struct node_record *store_node_get(const struct store *s, const char *name)
{
        return store_find(s->tables.nodes, &name, 1);
}

const struct node_record *store_node_get_by_id(const struct store *s, const char *id)
{
        return btree_get(s->tables.nodes_by_id, (const uint8_t *)id, strlen(id));
}

const struct node_record *store_node_get_by_id_prefix(const struct store *s, const char *prefix)
{
        const struct node_record *found;
        struct btree_cursor cursor;

        btree_seek_prefix(s->tables.nodes_by_id, (const uint8_t *)prefix, strlen(prefix), &cursor);
        found = btree_cursor_next(&cursor, NULL, NULL);
        if (found != NULL && btree_cursor_next(&cursor, NULL, NULL) != NULL)
                return NULL;
        return found;
}

const struct service_record *store_service_get(const struct store *s, const char *node,
                                               const char *service_id)
{
        const char *const parts[] = {node, service_id};

        return store_find(s->tables.services, parts, ARRAY_LEN(parts));
}

const struct check_record *store_check_get(const struct store *s, const char *node,
                                           const char *check_id)
{
        const char *const parts[] = {node, check_id};

        return store_find(s->tables.checks, parts, ARRAY_LEN(parts));
}

const struct query_record *store_query_get(const struct store *s, const char *id)
{
        return store_find(s->tables.queries, &id, 1);
}

const struct query_record *store_query_find(const struct store *s, const char *name)
{
        return *name ? store_find(s->tables.queries_by_name, &name, 1) : NULL;
}

void store_nodes(const struct store *s, struct store_iter *it)
{
        store_seek_bytes(s, s->tables.nodes, NULL, 0, it);
}

void store_services(const struct store *s, struct store_iter *it)
{
        store_seek_bytes(s, s->tables.services_by_name, NULL, 0, it);
}

void store_services_of_node(const struct store *s, const char *node, struct store_iter *it)
{
        store_seek(s, s->tables.services, &node, 1, it);
}

void store_instances(const struct store *s, const char *service, struct store_iter *it)
{
        store_seek(s, s->tables.services_by_name, &service, 1, it);
}

void store_mesh_instances(const struct store *s, const char *service, struct store_iter *it)
{
        char key[MESH_KEY_SIZE];

        mesh_key_of_name(service, key);
        store_seek(s, s->tables.services_in_mesh, (const char *const[]){key}, 1, it);
}

void store_checks(const struct store *s, struct store_iter *it)
{
        store_seek_bytes(s, s->tables.checks, NULL, 0, it);
}

void store_checks_of_node(const struct store *s, const char *node, struct store_iter *it)
{
        store_seek(s, s->tables.checks, &node, 1, it);
}

void store_checks_of_instance(const struct store *s, const char *node, const char *service_id,
                              struct store_iter *it)
{
        const char *const parts[] = {node, service_id};

        store_seek(s, s->tables.checks_by_instance, parts, ARRAY_LEN(parts), it);
}

void store_checks_of_service(const struct store *s, const char *service, struct store_iter *it)
{
        store_seek(s, s->tables.checks_by_service, &service, 1, it);
}

const struct query_record *store_catch_all_query(const struct store *s)
{
        struct store_iter it;

        btree_seek(s->tables.catch_all_queries, NULL, 0, &it.cursor);
        return store_next_query(&it);
}

size_t store_named_query_count(const struct store *s)
{
        return btree_count(s->tables.queries_by_name);
}

void store_queries(const struct store *s, struct store_iter *it)
{
        store_seek_bytes(s, s->tables.queries, NULL, 0, it);
}

void store_queries_of_service(const struct store *s, const char *service, struct store_iter *it)
{
        store_seek(s, s->tables.queries_by_service, &service, 1, it);
}

const struct node_record *store_next_node(struct store_iter *it)
{
        return btree_cursor_next(&it->cursor, NULL, NULL);
}

const struct service_record *store_next_service(struct store_iter *it)
{
        return btree_cursor_next(&it->cursor, NULL, NULL);
}

const struct check_record *store_next_check(struct store_iter *it)
{
        return btree_cursor_next(&it->cursor, NULL, NULL);
}

const struct query_record *store_next_query(struct store_iter *it)
{
        return btree_cursor_next(&it->cursor, NULL, NULL);
}

void store_service_names(const struct store *s, struct store_iter *it)
{
        store_seek_bytes(s, s->tables.services_by_name, NULL, 0, it);
}

const char *store_next_service_name(struct store_iter *it)
{
        const struct service_record *first = btree_cursor_next(&it->cursor, NULL, NULL);

        if (first == NULL)
                return NULL;
        // All keys of this name begin with it and a NUL; the next name comes after them.
        btree_cursor_skip(&it->cursor, first->name_key,
                          first->name_key_len - first->instance_key_len);
        return first->service.name;
}

void store_nodes_by_address(const struct store *s, const uint8_t *key, size_t key_len,
                            struct store_iter *it)
{
        store_seek_bytes(s, s->tables.nodes_by_address, key, key_len, it);
}

void store_services_by_address(const struct store *s, const uint8_t *key, size_t key_len,
                               struct store_iter *it)
{
        store_seek_bytes(s, s->tables.services_by_address, key, key_len, it);
}

enum store_health store_health_of(const char *status)
{
        if (strcmp(status, "passing") == 0)
                return STORE_PASSING;
        if (strcmp(status, "warning") == 0)
                return STORE_WARNING;
        if (strcmp(status, "critical") == 0)
                return STORE_CRITICAL;
        return STORE_HEALTH_OTHER;
}

static bool worse(enum store_health a, enum store_health b)
{
        static const int rank[] = {[STORE_PASSING] = 0,
                                   [STORE_WARNING] = 1,
                                   [STORE_HEALTH_OTHER] = 2,
                                   [STORE_CRITICAL] = 3};

        return rank[a] > rank[b];
}

static enum store_health worst_of(struct store_iter *it, enum store_health worst,
                                  const struct text_list *ignored)
{
        const struct check_record *check;

        while ((check = store_next_check(it)) != NULL) {
                enum store_health health = store_health_of(check->check.status);

                if (worse(health, worst) &&
                    (ignored == NULL || !text_list_has(ignored, check->check.id)))
                        worst = health;
        }
        return worst;
}

enum store_health store_instance_health(const struct store *s, const struct service_record *service,
                                        const struct text_list *ignored)
{
        enum store_health worst;
        struct store_iter it;

        // The keys of its checks begin with the instance's key and its NUL.
        store_seek_bytes(s, s->tables.checks_by_instance, service->instance_key,
                         service->instance_key_len + 1, &it);
        worst = worst_of(&it, STORE_PASSING, ignored);
        store_checks_of_instance(s, service->service.node, "", &it);
        return worst_of(&it, worst, ignored);
}

uint64_t store_table_index(const struct store *s, enum store_table table)
{
        return s->tables.table_index[table];
}

uint64_t store_applied_index(const struct store *s)
{
        return s->tables.applied_index;
}

uint64_t store_service_index(const struct store *s, const char *service)
{
        const struct store_mark *mark = store_find(s->tables.service_marks, &service, 1);

        return mark != NULL && mark->index != 0 ? mark->index : s->tables.vanished_index;
}

bool store_node_was_known(const struct store *s, const char *node)
{
        return store_find(s->tables.node_marks, &node, 1) != NULL;
}

uint64_t store_node_index(const struct store *s, const char *node)
{
        const struct store_mark *mark = store_find(s->tables.node_marks, &node, 1);
        uint64_t largest = s->tables.table_index[STORE_NODES];

        if (mark != NULL)
                return mark->index;
        for (int i = STORE_SERVICES; i <= STORE_CHECKS; i++)
                if (s->tables.table_index[i] > largest)
                        largest = s->tables.table_index[i];
        return largest;
}

size_t store_count(const struct store *s, enum store_table table)
{
        return btree_count(store_table_rows(&s->tables, table));
}

size_t store_service_name_count(const struct store *s)
{
        return btree_count(s->tables.service_marks);
}
