// The ring of changes, and the rows that a part of it concerns.

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/summary/summary_internal.h"

struct summary_changes {
        struct store *store;
        uint64_t position;
        // References to the node or the instance that changed, or whose check did.
        union store_row ring[SUMMARY_CHANGES_MAX];
};

static void note(struct summary_changes *changes, union store_row row)
{
        union store_row *slot;

        if (row.record == NULL)
                return;
        slot = &changes->ring[changes->position++ % SUMMARY_CHANGES_MAX];
        record_take(row.record);
        record_release(slot->record);
        *slot = row;
}

// Rows show nothing of a passing check. An owner that is gone has a change of its own.
static void note_owner(struct summary_changes *changes, const struct check_record *record)
{
        union store_row owner;

        if (record == NULL || summary_health(record) == STORE_PASSING)
                return;
        if (*record->check.service_id == '\0')
                owner.node = store_node_get(changes->store, record->check.node);
        else
                owner.service =
                    store_service_get(changes->store, record->check.node, record->check.service_id);
        note(changes, owner);
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        (void)index;
        for (const struct store_change *change = changes; change < changes + count; change++) {
                if (change->table == STORE_CHECKS) {
                        note_owner(arg, change->before.check);
                        note_owner(arg, change->after.check);
                } else if (change->table == STORE_NODES || change->table == STORE_SERVICES) {
                        note(arg, change->before);
                        note(arg, change->after);
                }
        }
}

struct summary_changes *summary_changes_create(struct store *store)
{
        struct summary_changes *changes = memory_get_zeroed(1, sizeof(*changes));

        changes->store = store;
        if (store_listen_in_parts(store, on_changes, changes) == 0)
                return changes;
        free(changes);
        return NULL;
}

void summary_changes_destroy(struct summary_changes *take_changes)
{
        if (take_changes == NULL)
                return;
        store_unlisten(take_changes->store, on_changes, take_changes);
        for (size_t i = 0; i < SUMMARY_CHANGES_MAX; i++)
                record_release(take_changes->ring[i].record);
        free(take_changes);
}

uint64_t summary_changes_position(const struct summary_changes *changes)
{
        return changes->position;
}

bool summary_changes_reach(const struct summary_changes *changes, uint64_t position)
{
        return position <= changes->position && changes->position - position <= SUMMARY_CHANGES_MAX;
}

// Adds the first part of a record's key, a name in lower case. returns  whether it is new.
static bool add_name(struct btree *names, const uint8_t *key)
{
        return btree_set(names, key, strlen((const char *)key), (void *)key) == NULL;
}

static void add_services_of(const struct summary_view *view, const struct node_record *node,
                            struct btree *services)
{
        const struct service_record *service;
        struct store_iter it;

        store_services_of_node(view->store, node->node.name, &it);
        while ((service = store_next_service(&it)) != NULL) {
                if (acl_sees(view->identity, &service->head))
                        add_name(services, service->name_key);
        }
}

static void write_rows(struct summary_view *view, enum summary_kind kind, const struct btree *names,
                       struct json_writer *w)
{
        const char **removed = memory_get(btree_count(names) * sizeof(*removed)), *name;
        struct btree_cursor cursor;
        uint32_t removed_count = 0;

        json_writer_put_bool(w, "Full", false);
        json_writer_key(w, "Rows");
        json_writer_begin_array(w);
        btree_seek(names, NULL, 0, &cursor);
        while ((name = btree_cursor_next(&cursor, NULL, NULL)) != NULL) {
                if (!summary_write_row(view, kind, name, w))
                        removed[removed_count++] = name;
        }
        json_writer_end_array(w);
        summary_put_list(w, "Removed", (struct text_list){removed, removed_count});
        free(removed);
}

void summary_write_changes(struct summary_view *view, enum summary_kind kind,
                           const struct summary_changes *changes, uint64_t position,
                           struct json_writer *w)
{
        struct btree *nodes = btree_create(), *services = btree_create();

        for (; position < changes->position; position++) {
                const union store_row row = changes->ring[position % SUMMARY_CHANGES_MAX];
                const bool is_node = row.record->kind == RECORD_NODE;

                if (!acl_sees(view->identity, row.record))
                        continue;
                if (kind == SUMMARY_NODES)
                        add_name(nodes, is_node ? row.node->name_key : row.service->instance_key);
                else if (!is_node)
                        add_name(services, row.service->name_key);
                else if (add_name(nodes, row.node->name_key))
                        add_services_of(view, row.node, services);
        }
        write_rows(view, kind, kind == SUMMARY_NODES ? nodes : services, w);
        btree_destroy(nodes);
        btree_destroy(services);
}
