#include "control/api/reads/selection.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/state/acl/visible.h"
#include "control/state/mesh/central.h"
#include "control/state/query/nearest.h"
#include "control/state/query/query.h"

bool selection_sees(struct selection *selection, const struct record *record)
{
        if (selection->read->identity == NULL || acl_sees(selection->read->identity, record))
                return true;
        selection->is_filtered = true;
        return false;
}

bool selection_may_list(struct selection *selection, enum acl_resource resource, const char *name)
{
        if (acl_allows(selection->read->identity, resource, ACL_READ, name))
                return true;
        selection->is_filtered = true;
        return false;
}

const void *selection_next(struct selection *selection, struct store_iter *it)
{
        while (selection_wants_more(selection)) {
                const struct record *record = btree_cursor_next(&it->cursor, NULL, NULL);

                if (record == NULL || selection_sees(selection, record))
                        return record;
        }
        return NULL;
}

bool read_node_matches(const struct read *read, const char *node_name)
{
        const struct text_map *wanted = &read->options.node_meta;
        const struct node_record *node;

        if (wanted->count == 0)
                return true;
        node = store_node_get(read->store, node_name);
        for (uint32_t i = 0; node != NULL && i < wanted->count; i++) {
                const char *value = text_map_get(&node->node.meta, wanted->pairs[i].key);

                if (value == NULL || strcmp(value, wanted->pairs[i].value) != 0)
                        return false;
        }
        return node != NULL;
}

// Merged services are records of their own, which the selection holds.
static bool merges(const struct read *read)
{
        return read->options.merge_central && read->kind->may_merge;
}

void selection_append(struct selection *selection, const void *row)
{
        ARRAY_RESERVE(selection->rows, selection->count, selection->capacity);
        selection->rows[selection->count++] = row;
}

void selection_add(struct selection *selection, const void *row)
{
        const struct read *read = selection->read;

        if (merges(read))
                row = central_merge(read->store, row);
        if (read_row_passes(read, row))
                selection_append(selection, row);
        else if (merges(read))
                record_release(row);
}

void selection_add_all(struct selection *selection, struct store_iter *it)
{
        const void *record;

        while ((record = selection_next(selection, it)) != NULL)
                selection_add(selection, record);
}

void read_walk_service(const struct read *read, struct store_iter *it)
{
        if (read->options.connect)
                store_mesh_instances(read->store, read->name, it);
        else
                store_instances(read->store, read->name, it);
}

static bool has_tags(const struct query_options *options, const struct catalog_service *service)
{
        for (uint32_t i = 0; options->tag_filter && i < options->tags.count; i++) {
                if (!text_list_has(&service->tags, options->tags.items[i]))
                        return false;
        }
        return true;
}

void selection_add_instances(struct selection *selection, struct store_iter *it, bool only_passing)
{
        const struct read *read = selection->read;
        const struct service_record *record;

        while (selection_wants_more(selection) && (record = store_next_service(it)) != NULL) {
                if ((read->options.connect && !query_is_mesh_of(record, read->name)) ||
                    !selection_sees(selection, &record->head) ||
                    !has_tags(&read->options, &record->service) ||
                    !read_node_matches(read, record->service.node))
                        continue;
                if (!only_passing ||
                    store_instance_health(read->store, record, NULL) == STORE_PASSING)
                        selection_add(selection, record);
        }
}

static bool is_barred(const struct read *read)
{
        switch (read->kind->rows) {
        case ROWS_NODES:
        case ROWS_CHECKS:
        case ROWS_COORDINATES:
                return !acl_allows_any(read->identity, ACL_NODE, ACL_READ);
        case ROWS_SERVICE_NODES:
        case ROWS_INSTANCES:
        case ROWS_NODE_SERVICE_MAP:
        case ROWS_NODE_SERVICE_LIST:
                return !acl_sees_any_instance(read->identity);
        case ROWS_SERVICE_TAGS:
                return !acl_allows_any(read->identity, ACL_SERVICE, ACL_READ);
        case ROWS_KV_ENTRIES:
        case ROWS_KV_KEYS:
                return !acl_allows_any(read->identity, ACL_KEY, ACL_READ);
        case ROWS_SESSIONS:
                return !acl_allows_any(read->identity, ACL_SESSION, ACL_READ);
        case ROWS_QUERIES:
                return !acl_sees_any_query(read->identity);
        default:
                return false;
        }
}

static const char *node_of(enum read_rows rows, const void *record)
{
        const union store_row row = {record};

        if (rows == ROWS_NODES)
                return row.node->node.name;
        return rows == ROWS_CHECKS ? row.check->check.node : row.service->service.node;
}

static void sort_by_distance(struct selection *selection)
{
        const struct read *read = selection->read;
        struct nearest list;

        nearest_init(&list, read->store, read->options.near);
        if (list.from == NULL)
                return;
        for (size_t i = 0; i < selection->count; i++)
                nearest_add(&list, node_of(read->kind->rows, selection->rows[i]),
                            selection->rows[i]);
        nearest_sort(&list);
        for (size_t i = 0; i < selection->count; i++)
                selection->rows[i] = nearest_at(&list, i);
        nearest_fini(&list);
}

void read_select(const struct read *read, struct selection *out)
{
        const enum read_rows rows = read->kind->rows;
        const bool is_on_nodes = rows >= ROWS_NODES && rows <= ROWS_NODE_SERVICE_LIST;

        *out = (struct selection){.read = read};
        // No node is imported from a peer.
        if (read->kind->select == NULL || (is_on_nodes && *read->options.peer != '\0'))
                return;
        out->is_barred = read->identity != NULL && !read->kind->is_single && is_barred(read);
        read->kind->select(read, out);
        if (is_on_nodes)
                sort_by_distance(out);
}

void selection_fini(struct selection *selection)
{
        for (size_t i = 0; merges(selection->read) && i < selection->count; i++)
                record_release(selection->rows[i]);
        free(selection->rows);
        arena_fini(&selection->arena);
}
