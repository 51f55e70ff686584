#include "control/base/bytes/memory.h"
#include "control/state/store/store_internal.h"
#include "lictor/bytes.h"
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define AT(member) offsetof(struct store_tables, member)

// A table's indexes: the main one, which orders snapshots, and the others.
static const struct {
        unsigned count;
        size_t offsets[STORE_INDEX_MAX];
} layout[STORE_TABLE_COUNT] = {
    [STORE_NODES] = {3, {AT(nodes), AT(nodes_by_id), AT(nodes_by_address)}},
    [STORE_SERVICES] = {4,
                        {AT(services), AT(services_by_name), AT(services_by_address),
                         AT(services_in_mesh)}},
    [STORE_CHECKS] = {3, {AT(checks), AT(checks_by_instance), AT(checks_by_service)}},
    [STORE_QUERIES] = {5,
                       {AT(queries), AT(queries_by_name), AT(queries_by_service),
                        AT(catch_all_queries), AT(queries_by_session)}},
    [STORE_SESSIONS] = {2, {AT(sessions), AT(sessions_by_node)}},
    [STORE_KV] = {2, {AT(kv), AT(kv_by_session)}},
    [STORE_TOMBSTONES] = {2, {AT(tombstones), AT(tombstones_by_index)}},
    [STORE_COORDINATES] = {1, {AT(coordinates)}},
    [STORE_SETTINGS] = {1, {AT(settings)}},
    [STORE_DOCUMENTS] = {1, {AT(documents)}},
};

unsigned store_table_index_count(enum store_table table)
{
        return layout[table].count;
}

struct btree **store_table_index_at(struct store_tables *t, enum store_table table, unsigned i)
{
        return (struct btree **)((char *)t + layout[table].offsets[i]);
}

const struct btree *store_table_rows(const struct store_tables *t, enum store_table table)
{
        return *store_table_index_at((struct store_tables *)t, table, 0);
}

static uint64_t modify_index_of(const void *record)
{
        return ((const struct record *)record)->modify_index;
}

void store_table_prepare(struct store_tables *t, enum store_table table)
{
        if (table == STORE_KV || table == STORE_TOMBSTONES)
                btree_keep_largest(*store_table_index_at(t, table, 0), modify_index_of);
}

void store_tables_init(struct store_tables *t)
{
        memset(t, 0, sizeof(*t));
        for (int table = 0; table < STORE_TABLE_COUNT; table++) {
                for (unsigned i = 0; i < layout[table].count; i++)
                        *store_table_index_at(t, (enum store_table)table, i) = btree_create();
                store_table_prepare(t, (enum store_table)table);
        }
        t->node_marks = btree_create();
        t->service_marks = btree_create();
}

static void release_all(const struct btree *ix)
{
        struct btree_cursor c;
        const struct record *r;

        btree_seek(ix, NULL, 0, &c);
        while ((r = btree_cursor_next(&c, NULL, NULL)) != NULL)
                record_release(r);
}

static void free_all(const struct btree *ix)
{
        struct btree_cursor c;
        void *mark;

        btree_seek(ix, NULL, 0, &c);
        while ((mark = btree_cursor_next(&c, NULL, NULL)) != NULL)
                free(mark);
}

void store_tables_fini(struct store_tables *t)
{
        // Records may be freed first, as destroying an index does not read its keys.
        for (int table = 0; table < STORE_TABLE_COUNT; table++) {
                release_all(*store_table_index_at(t, (enum store_table)table, 0));
                for (unsigned i = 0; i < layout[table].count; i++)
                        btree_destroy(*store_table_index_at(t, (enum store_table)table, i));
        }
        free_all(t->node_marks);
        free_all(t->service_marks);
        btree_destroy(t->node_marks);
        btree_destroy(t->service_marks);
}

static struct btree_entry key_of(const void *key, size_t key_len, const struct record *row)
{
        return (struct btree_entry){key, (void *)row, (uint32_t)key_len};
}

#define KEY(row, field) key_of((row)->field, (row)->field##_len, &(row)->head)

static void lock_row_keys(union store_row row, struct btree_entry keys[STORE_INDEX_MAX])
{
        const struct tombstone_record *tombstone = row.tombstone;
        const struct kv_record *kv = row.kv;

        if (row.record->kind == RECORD_SESSION) {
                keys[0] = KEY(row.session, id_key);
                keys[1] = KEY(row.session, node_key);
        } else if (row.record->kind == RECORD_KV) {
                keys[0] = key_of(kv_record_key(kv), kv->key_len, row.record);
                if (kv->session_len > 0)
                        keys[1] = key_of(kv->bytes, (size_t)kv->session_len + 1 + kv->key_len,
                                         row.record);
        } else {
                keys[0] = key_of(tombstone_record_key(tombstone), tombstone->key_len, row.record);
                keys[1] = key_of(tombstone->bytes, TOMBSTONE_INDEX_LEN + (size_t)tombstone->key_len,
                                 row.record);
        }
}

void store_row_keys(union store_row row, struct btree_entry keys[STORE_INDEX_MAX])
{
        memset(keys, 0, STORE_INDEX_MAX * sizeof(keys[0]));
        if (row.record == NULL)
                return;
        switch ((enum record_kind)row.record->kind) {
        case RECORD_NODE:
                keys[0] = KEY(row.node, name_key);
                keys[1] = key_of(row.node->node.id, strlen(row.node->node.id), row.record);
                keys[2] = KEY(row.node, address_key);
                break;
        case RECORD_SERVICE:
                keys[0] = KEY(row.service, instance_key);
                keys[1] = KEY(row.service, name_key);
                keys[2] = KEY(row.service, address_key);
                keys[3] = key_of(row.service->name_key + row.service->name_key_len + 1,
                                 row.service->mesh_key_len, row.record);
                break;
        case RECORD_CHECK:
                keys[0] = KEY(row.check, check_key);
                keys[1] = KEY(row.check, instance_key);
                keys[2] = KEY(row.check, service_key);
                break;
        case RECORD_QUERY:
                keys[0] = KEY(row.query, id_key);
                keys[1] = KEY(row.query, name_key);
                keys[2] = KEY(row.query, service_key);
                if (row.query->name_key_len == 0 && *row.query->query.template_type != '\0')
                        keys[3] = keys[0];
                keys[4] = KEY(row.query, session_key);
                break;
        case RECORD_COORDINATE:
                keys[0] = KEY(row.coordinate, key);
                break;
        case RECORD_DOCUMENT:
                keys[0] = KEY(row.document, key);
                break;
        case RECORD_SETTING:
                keys[0] = KEY(row.setting, key);
                break;
        case RECORD_SESSION:
        case RECORD_KV:
        case RECORD_TOMBSTONE:
                lock_row_keys(row, keys);
                break;
        }
}

void store_tables_put(struct store_tables *t, enum store_table table, union store_row before,
                      union store_row after)
{
        struct btree_entry old[STORE_INDEX_MAX], new[STORE_INDEX_MAX];

        if (after.record != NULL && after.record->modify_index > t->newest_row_index)
                t->newest_row_index = after.record->modify_index;
        store_row_keys(before, old);
        store_row_keys(after, new);
        for (unsigned i = 0; i < layout[table].count; i++) {
                struct btree *ix = *store_table_index_at(t, table, i);

                // A key without bytes means that the row is not in that index.
                if (old[i].key_len > 0 && btree_entry_compare(&old[i], &new[i]) != 0)
                        btree_remove(ix, old[i].key, old[i].key_len);
                if (new[i].key_len > 0)
                        btree_set(ix, new[i].key, new[i].key_len, new[i].value);
        }
}

void store_iter_resume(const struct store *s, struct store_iter *it, union store_row last)
{
        const enum store_table table = last.record->kind == RECORD_NODE      ? STORE_NODES
                                       : last.record->kind == RECORD_SERVICE ? STORE_SERVICES
                                                                             : STORE_QUERIES;
        const struct btree_cursor begun = it->cursor;
        struct btree_entry keys[STORE_INDEX_MAX];
        unsigned i = 0;

        while (*store_table_index_at((struct store_tables *)&s->tables, table, i) != begun.index)
                i++;
        store_row_keys(last, keys);
        // A NUL follows each key, which makes the smallest key behind it.
        btree_seek(begun.index, keys[i].key, keys[i].key_len + 1, &it->cursor);
        it->cursor.end_leaf = begun.end_leaf;
        it->cursor.end_slot = begun.end_slot;
        it->cursor.meter = begun.meter;
}
