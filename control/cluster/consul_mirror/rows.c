#include "control/cluster/consul_mirror/rows.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/state/store/store_write.h"

struct version {
        uint64_t epoch;
        uint64_t index;   // of the newest answer of a service that showed the node
        bool is_unlisted; // a list of nodes that is newer still lacks it
        size_t key_len;
        uint8_t key[];
};

// Records that stay valid during a command, whereas a walk ends with the first write.
struct row_set {
        const void **items;
        size_t count, capacity;
};

static void set_add(struct row_set *set, const void *record)
{
        ARRAY_RESERVE(set->items, set->count, set->capacity);
        set->items[set->count++] = record;
}

static int compare_addresses(const void *a, const void *b)
{
        uintptr_t x = (uintptr_t)(*(const void *const *)a),
                  y = (uintptr_t)(*(const void *const *)b);

        return (x > y) - (x < y);
}

static void set_sort(struct row_set *set)
{
        if (set->count > 1)
                qsort(set->items, set->count, sizeof(*set->items), compare_addresses);
}

static bool set_has(const struct row_set *sorted, const void *record)
{
        return sorted->count > 0 && bsearch(&record, sorted->items, sorted->count,
                                            sizeof(*sorted->items), compare_addresses) != NULL;
}

static void begin(struct mirror_rows *rows)
{
        store_begin(rows->store, store_applied_index(rows->store) + 1);
}

// --- Nodes.

static struct version *version_of(struct mirror_rows *rows, const struct node_record *node)
{
        struct version *version = btree_get(rows->versions, node->name_key, node->name_key_len);

        if (version == NULL) {
                version = memory_get_zeroed(1, sizeof(*version) + node->name_key_len);
                version->key_len = node->name_key_len;
                memcpy(version->key, node->name_key, version->key_len);
                btree_set(rows->versions, version->key, version->key_len, version);
        }
        if (version->epoch != rows->epoch)
                version->index = 0;
        version->epoch = rows->epoch;
        return version;
}

static bool has_instances(const struct mirror_rows *rows, const char *node)
{
        struct store_iter it;

        store_services_of_node(rows->store, node, &it);
        return store_next_service(&it) != NULL;
}

static void suspect_node(const struct mirror_rows *rows, const char *node)
{
        const struct service_record *record;
        struct store_iter it;

        store_services_of_node(rows->store, node, &it);
        while ((record = store_next_service(&it)) != NULL)
                rows->suspect(rows->arg, record->service.name, false);
}

static void clear_id(struct mirror_rows *rows, const struct node_record *record)
{
        struct catalog_node node = record->node;
        struct error error;

        node.id = "";
        rows->refused += store_set_node(rows->store, &node, &error) < 0;
}

// Consul has decided on renames already: the store is neither to refuse one nor to delete for it.
static void set_node(struct mirror_rows *rows, const struct catalog_node *node)
{
        const struct node_record *by_name = store_node_get(rows->store, node->name);
        const struct node_record *by_id =
            *node->id != '\0' ? store_node_get_by_id(rows->store, node->id) : NULL;
        struct error error;

        if (by_id != NULL && by_id != by_name)
                clear_id(rows, by_id);
        if (by_name != NULL && strcmp(by_name->node.id, node->id) != 0)
                clear_id(rows, by_name);
        rows->refused += store_set_node(rows->store, node, &error) < 0;
}

static void reap_node(struct mirror_rows *rows, const struct node_record *node)
{
        if (!version_of(rows, node)->is_unlisted || has_instances(rows, node->node.name))
                return;
        free(btree_remove(rows->versions, node->name_key, node->name_key_len));
        store_delete_node(rows->store, node->node.name);
}

void mirror_rows_set_nodes(struct mirror_rows *rows, const struct mirror_answer *answer)
{
        struct row_set gone = {0};
        const struct node_record *record;
        struct store_iter it;

        begin(rows);
        rows->nodes_index = answer->index;
        store_nodes(rows->store, &it);
        while ((record = store_next_node(&it)) != NULL) {
                struct version *version = version_of(rows, record);

                version->is_unlisted = version->index <= answer->index;
        }
        for (size_t i = 0; i < answer->count; i++) {
                record = store_node_get(rows->store, answer->nodes[i].name);
                if (record != NULL) {
                        struct version *version = version_of(rows, record);

                        version->is_unlisted = false;
                        if (version->index > answer->index)
                                continue;
                }
                set_node(rows, &answer->nodes[i]);
        }
        store_nodes(rows->store, &it);
        while ((record = store_next_node(&it)) != NULL) {
                if (version_of(rows, record)->is_unlisted)
                        set_add(&gone, record);
        }
        for (size_t i = 0; i < gone.count; i++) {
                record = gone.items[i];
                suspect_node(rows, record->node.name);
                reap_node(rows, record);
        }
        store_commit(rows->store);
        free(gone.items);
}

// --- Instances.

// Replace the checks of an instance, or with the owner "" those of its node.
static void set_checks(struct mirror_rows *rows, const struct mirror_instance *from,
                       const char *owner)
{
        struct row_set kept = {0}, gone = {0};
        const char *node = from->node.name;
        const struct check_record *record;
        struct error error;
        struct store_iter it;

        for (size_t i = 0; i < from->check_count; i++) {
                const struct catalog_check *check = &from->checks[i];

                if (strcmp(check->service_id, owner) != 0)
                        continue;
                record = store_check_get(rows->store, node, check->id);
                if (record != NULL && *record->check.service_id != '\0' &&
                    strcmp(record->check.service_id, owner) != 0)
                        rows->suspect(rows->arg, record->check.service_name, true);
                rows->refused += store_set_check(rows->store, check, &error) < 0;
                set_add(&kept, store_check_get(rows->store, node, check->id));
        }
        set_sort(&kept);
        store_checks_of_instance(rows->store, node, owner, &it);
        while ((record = store_next_check(&it)) != NULL) {
                if (!set_has(&kept, record))
                        set_add(&gone, record->check.id);
        }
        for (size_t i = 0; i < gone.count; i++)
                store_delete_check(rows->store, node, gone.items[i]);
        free(kept.items);
        free(gone.items);
}

static void set_node_of(struct mirror_rows *rows, const struct mirror_instance *from,
                        uint64_t index)
{
        const struct node_record *known = store_node_get(rows->store, from->node.name), *record;
        bool is_newer_than_list = index > rows->nodes_index;
        struct version *version;

        if (known != NULL && version_of(rows, known)->index > index)
                return;
        if (known == NULL || is_newer_than_list)
                set_node(rows, &from->node);
        record = store_node_get(rows->store, from->node.name);
        if (record == NULL)
                return;
        version = version_of(rows, record);
        version->index = index;
        if (known == NULL || is_newer_than_list)
                version->is_unlisted = !is_newer_than_list;
        set_checks(rows, from, "");
}

static void delete_instance(struct mirror_rows *rows, const struct service_record *record)
{
        const struct node_record *node = store_node_get(rows->store, record->service.node);

        store_delete_service(rows->store, node->node.name, record->service.id);
        reap_node(rows, node);
}

static void change_instance(struct mirror_rows *rows, const struct mirror_instance *from,
                            uint64_t index)
{
        const struct service_record *known =
            store_service_get(rows->store, from->node.name, from->service.id);
        // An instance keeps its ID when it is registered again as another service.
        bool is_anothers =
            known != NULL && !text_equal_fold(known->service.name, from->service.name);
        struct error error;

        if (from->is_gone) {
                if (known != NULL && !is_anothers)
                        delete_instance(rows, known);
                return;
        }
        if (is_anothers)
                rows->suspect(rows->arg, known->service.name, true);
        set_node_of(rows, from, index);
        rows->refused += store_set_service(rows->store, &from->service, &error) < 0;
        set_checks(rows, from, from->service.id);
}

static void delete_others(struct mirror_rows *rows, const char *name,
                          const struct mirror_answer *answer)
{
        struct row_set kept = {0}, gone = {0};
        const struct service_record *record;
        struct store_iter it;

        for (size_t i = 0; i < answer->count; i++) {
                const struct catalog_service *service = &answer->instances[i].service;

                set_add(&kept, store_service_get(rows->store, service->node, service->id));
        }
        set_sort(&kept);
        store_instances(rows->store, name, &it);
        while ((record = store_next_service(&it)) != NULL) {
                if (!set_has(&kept, record))
                        set_add(&gone, record);
        }
        for (size_t i = 0; i < gone.count; i++)
                delete_instance(rows, gone.items[i]);
        free(kept.items);
        free(gone.items);
}

void mirror_rows_set_service(struct mirror_rows *rows, const char *name,
                             const struct mirror_answer *answer)
{
        begin(rows);
        for (size_t i = 0; i < answer->count; i++) {
                if (text_equal_fold(answer->instances[i].service.name, name))
                        change_instance(rows, &answer->instances[i], answer->index);
                else
                        rows->refused++;
        }
        if (!answer->is_delta)
                delete_others(rows, name, answer);
        store_commit(rows->store);
}

int mirror_instance_complete(struct mirror_instance *instance)
{
        struct catalog_service *service = &instance->service;

        service->node = instance->node.name;
        if (*service->id == '\0')
                service->id = service->name;
        for (size_t i = 0; i < instance->check_count; i++) {
                instance->checks[i].node = service->node;
                if (*instance->checks[i].id == '\0')
                        return -EBADMSG;
        }
        return *service->node != '\0' && *service->name != '\0' ? 0 : -EBADMSG;
}

// --- Checks that do not pass.

static void release_check(void *record)
{
        record_release(record);
}

static void destroy_index(struct btree *take_index, void (*release)(void *value))
{
        btree_strip(take_index, release, SIZE_MAX);
        btree_destroy(take_index);
}

static void note_check(struct mirror_rows *rows, const struct catalog_check *check, bool came)
{
        const struct check_record *known = store_check_get(rows->store, check->node, check->id);
        bool is_stored = known != NULL && strcmp(known->check.status, check->status) == 0;
        struct error error;

        if (*check->service_id != '\0')
                rows->suspect(rows->arg, check->service_name, false);
        else if (has_instances(rows, check->node))
                suspect_node(rows, check->node);
        else if (came)
                (void)store_set_check(rows->store, check, &error); // its node may be unknown yet
        else if (is_stored)
                store_delete_check(rows->store, check->node, check->id);
}

static void note_difference(struct mirror_rows *rows, const struct btree *these,
                            const struct btree *without, bool came)
{
        const struct check_record *record;
        struct btree_cursor cursor;

        btree_seek_prefix(these, (const uint8_t *)"", 0, &cursor);
        while ((record = btree_cursor_next(&cursor, NULL, NULL)) != NULL) {
                if (btree_get(without, record->instance_key, record->instance_key_len) == NULL)
                        note_check(rows, &record->check, came);
        }
}

void mirror_rows_set_failing(struct mirror_rows *rows, enum mirror_kind kind,
                             const struct mirror_answer *answer)
{
        struct btree **before = &rows->failing[kind == MIRROR_WARNING];
        struct btree *now = btree_create();

        for (size_t i = 0; i < answer->count; i++) {
                struct check_record *record = check_record_create(&answer->checks[i], 0, 0);

                record_release(
                    btree_set(now, record->instance_key, record->instance_key_len, record));
        }
        begin(rows);
        note_difference(rows, *before, now, false);
        note_difference(rows, now, *before, true);
        store_commit(rows->store);
        destroy_index(*before, release_check);
        *before = now;
}

// --- Life.

void mirror_rows_rewind(struct mirror_rows *rows)
{
        rows->epoch++;
        rows->nodes_index = 0;
}

void mirror_rows_init(struct mirror_rows *rows)
{
        rows->versions = btree_create();
        rows->failing[0] = btree_create();
        rows->failing[1] = btree_create();
}

void mirror_rows_fini(struct mirror_rows *rows)
{
        destroy_index(rows->versions, free);
        destroy_index(rows->failing[0], release_check);
        destroy_index(rows->failing[1], release_check);
}
