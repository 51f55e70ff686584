#include "control/base/bytes/ascii.h"
#include "control/state/store/store_internal.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define NO_ROW ((union store_row){NULL})

// A node keeps its name against others as long as its agent is alive, which serfHealth tells. Nodes
// without that check may be replaced, as may those without an id by one that brings the first.
static bool name_is_reserved(const struct store *s, const struct node_record *holder,
                             const struct catalog_node *node, bool may_give_id)
{
        const struct check_record *alive;

        if (holder == NULL || strcmp(holder->node.id, node->id) == 0 ||
            (may_give_id && *holder->node.id == '\0'))
                return false;
        alive = store_check_get(s, node->name, "serfHealth");
        return alive != NULL && store_health_of(alive->check.status) != STORE_CRITICAL;
}

// Finds the create index of the row to update, by id, else by name; deletes a renamed node's old
// row.
static int find_node(struct store *s, const struct catalog_node *node, uint64_t *create_index,
                     struct error *error)
{
        const struct node_record *by_name = store_node_get(s, node->name);
        const struct node_record *by_id = *node->id ? store_node_get_by_id(s, node->id) : NULL;
        bool renamed = by_id != NULL && !text_equal_fold(by_id->node.name, node->name);

        if (*node->id && (renamed || by_id == NULL) &&
            name_is_reserved(s, by_name, node, !renamed)) {
                char of[80] = "";

                if (renamed)
                        snprintf(of, sizeof(of), " (%.60s)", node->address);
                return error_format(
                    error,
                    "Error while renaming Node ID: \"%.40s\"%s: Node name %.100s is "
                    "reserved by node %.40s with name %.100s (%.60s)",
                    node->id, of, node->name, by_name->node.id, by_name->node.name,
                    by_name->node.address);
        }
        if (by_id != NULL)
                *create_index = by_id->head.create_index;
        else
                *create_index = by_name != NULL ? by_name->head.create_index : s->open_index;
        if (renamed)
                store_delete_node(s, by_id->node.name);
        return 0;
}

int store_set_node(struct store *s, const struct catalog_node *node, struct error *error)
{
        union store_row before, after;
        uint64_t create_index = 0;

        if (find_node(s, node, &create_index, error) < 0)
                return -EINVAL;
        before.node = store_node_get(s, node->name);
        if (before.node != NULL && catalog_node_equal(&before.node->node, node))
                return 0;
        after.node = node_record_create(node, create_index, s->open_index);
        store_put(s, STORE_NODES, before, after);
        return 0;
}

// Replaces weights that agents may not register by the defaults.
static void mend_weights(struct catalog_service *service)
{
        if (service->weight_passing >= 1 && service->weight_passing <= UINT16_MAX &&
            service->weight_warning >= 0 && service->weight_warning <= UINT16_MAX)
                return;
        service->weight_passing = service->weight_warning = 1;
}

int store_set_service(struct store *s, const struct catalog_service *service, struct error *error)
{
        const struct node_record *node = store_node_get(s, service->node);
        struct catalog_service value = *service;
        union store_row before, after;

        if (node == NULL)
                return error_format(error, "Missing node registration");
        value.node = node->node.name;
        mend_weights(&value);
        before.service = store_service_get(s, value.node, value.id);
        if (before.service != NULL && catalog_service_equal(&before.service->service, &value))
                return 0;
        after.service = service_record_create(
            &value, before.service != NULL ? before.record->create_index : s->open_index,
            s->open_index);
        store_put(s, STORE_SERVICES, before, after);
        return 0;
}

int store_set_check(struct store *s, const struct catalog_check *check, struct error *error)
{
        const struct node_record *node = store_node_get(s, check->node);
        struct catalog_check value = *check;
        struct check_record *record;
        union store_row before;

        if (node == NULL)
                return error_format(error, "Missing node registration");
        value.node = node->node.name;
        value.service_name = "";
        value.service_tags = (struct text_list){NULL, 0};
        if (*check->service_id) {
                const struct service_record *service =
                    store_service_get(s, check->node, check->service_id);

                if (service == NULL)
                        return error_raise(error, ERROR_NO_SERVICE, "%s",
                                           error_of(ERROR_NO_SERVICE)->text);
                value.service_name = service->service.name;
                value.service_tags = service->service.tags;
        }
        before.check = store_check_get(s, value.node, value.id);
        // No session can have been created on a check that was missing or critical.
        if (store_health_of(value.status) == STORE_CRITICAL && before.check != NULL &&
            store_health_of(before.check->check.status) != STORE_CRITICAL)
                store_invalidate_check(s, value.node, value.id);
        if (before.check != NULL && catalog_check_equal(&before.check->check, &value))
                return 0;
        record = check_record_create(
            &value, before.check != NULL ? before.record->create_index : s->open_index,
            s->open_index);
        record->since_ms =
            before.check != NULL && strcmp(before.check->check.status, value.status) == 0
                ? before.check->since_ms
                : s->time_ms;
        store_put(s, STORE_CHECKS, before, (union store_row){.check = record});
        return 0;
}

int store_set_query(struct store *s, const struct catalog_query *query, struct error *error)
{
        const struct query_record *named = store_query_find(s, query->name);
        union store_row before, after;

        if (named != NULL && !text_equal_fold(named->query.id, query->id))
                return error_format(error, "name '%.200s' aliases an existing query name",
                                    query->name);
        if (*query->session && store_session_get(s, query->session) == NULL)
                return error_format(error, "invalid session \"%.100s\"", query->session);
        before.query = store_query_get(s, query->id);
        if (before.query != NULL && catalog_query_equal(&before.query->query, query))
                return 0;
        after.query = query_record_create(
            query, before.query != NULL ? before.record->create_index : s->open_index,
            s->open_index);
        store_put(s, STORE_QUERIES, before, after);
        return 0;
}

// A write ends the walk, so each round begins a new one. The journal keeps the record alive.
static void delete_checks(struct store *s, const char *node, const char *service_id)
{
        union store_row row;
        struct store_iter it;

        for (;;) {
                if (service_id != NULL)
                        store_checks_of_instance(s, node, service_id, &it);
                else
                        store_checks_of_node(s, node, &it);
                row.check = store_next_check(&it);
                if (row.check == NULL)
                        return;
                store_put(s, STORE_CHECKS, row, NO_ROW);
                store_invalidate_check(s, row.check->check.node, row.check->check.id);
        }
}

bool store_delete_node(struct store *s, const char *node)
{
        union store_row row, service;
        struct store_iter it;

        row.node = store_node_get(s, node);
        if (row.node == NULL)
                return false;
        store_invalidate_node(s, node);
        delete_checks(s, node, NULL);
        for (;;) {
                store_services_of_node(s, node, &it);
                service.service = store_next_service(&it);
                if (service.service == NULL)
                        break;
                store_put(s, STORE_SERVICES, service, NO_ROW);
        }
        store_delete_coordinates(s, node);
        store_put(s, STORE_NODES, row, NO_ROW);
        return true;
}

bool store_delete_service(struct store *s, const char *node, const char *service_id)
{
        union store_row row;

        row.service = store_service_get(s, node, service_id);
        if (row.service == NULL)
                return false;
        delete_checks(s, node, service_id);
        store_put(s, STORE_SERVICES, row, NO_ROW);
        return true;
}

bool store_delete_check(struct store *s, const char *node, const char *check_id)
{
        union store_row row;

        row.check = store_check_get(s, node, check_id);
        if (row.check == NULL)
                return false;
        store_put(s, STORE_CHECKS, row, NO_ROW);
        store_invalidate_check(s, row.check->check.node, row.check->check.id);
        return true;
}

bool store_delete_query(struct store *s, const char *id)
{
        union store_row row;

        row.query = store_query_get(s, id);
        if (row.query == NULL)
                return false;
        store_put(s, STORE_QUERIES, row, NO_ROW);
        return true;
}

union store_row store_row_after(const struct store *s, enum store_table table, const char *node,
                                const char *id)
{
        const char *const parts[] = {node, id};
        struct btree_cursor c;
        struct record_key key;
        union store_row row;

        // The NUL that closes the key makes it the smallest behind that of the id.
        record_key_make(&key, parts, 2, RECORD_KEY_CLOSED);
        btree_seek(table == STORE_SERVICES ? s->tables.services : s->tables.checks, key.bytes,
                   key.len, &c);
        record_key_fini(&key);
        row.record = btree_cursor_next(&c, NULL, NULL);
        if (row.record == NULL ||
            !text_equal_fold(
                table == STORE_SERVICES ? row.service->service.node : row.check->check.node, node))
                return NO_ROW;
        return row;
}
