#include "control/cluster/feed/part_copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/state/records/record_codec.h"
#include "control/state/store/store_write.h"

const char *part_name_text(const struct part_name *name)
{
        return (const char *)name->key + 2;
}

struct part_name *part_copy_find(const struct part_copy *copy, enum feed_subject subject,
                                 const char *text)
{
        struct part_name *name;
        struct record_key key;

        part_key_make(&key, subject, text);
        name = btree_get(copy->by_key, key.bytes, key.len);
        record_key_fini(&key);
        return name;
}

static void set_listed(struct part_name *name, const struct service_record *row)
{
        record_take((const struct record *)row);
        record_release((const struct record *)name->listed);
        name->listed = row;
}

// --- Removing rows.

// A node stays for its instances, or as a subject.
static void prune_node(struct part_copy *copy, const char *node)
{
        for (enum feed_subject subject = FEED_NODE; subject <= FEED_HOST; subject++) {
                const struct part_name *name = part_copy_find(copy, subject, node);

                if (name != NULL && name->has_node)
                        return;
        }
        if (store_instance_after(copy->store, STORE_BY_NODE, node, NULL) == NULL)
                store_delete_node(copy->store, node);
}

// Removes the instances between the last one listed and @next, or the end. The open command keeps
// removed records alive.
static void sweep(struct part_copy *copy, struct part_name *name, const struct service_record *next)
{
        const enum store_instance_order order = part_order(name->subject);
        const struct service_record *row;

        while (name->subject != FEED_HOST &&
               (row = store_instance_after(copy->store, order, part_name_text(name),
                                           name->listed)) != NULL &&
               (next == NULL || store_instance_compare(order, row, next) < 0)) {
                store_delete_service(copy->store, row->service.node, row->service.id);
                prune_node(copy, row->service.node);
        }
        set_listed(name, next);
}

// --- Reading entries. Those of a subject that is not wanted any more are read, but not applied.

struct reading {
        struct part_copy *copy;
        struct msgpack_reader r;
        struct arena arena;
        const struct feed_item *item;
        struct part_name *name; // NULL unless its list has begun with this server
        struct part_name *asked;
        const char *node; // of the last NODE, while it may lack a reason to stay
};

static int read_head(struct reading *in, struct record *out)
{
        return msgpack_get_uint(&in->r, &out->create_index) < 0 ||
                       msgpack_get_uint(&in->r, &out->modify_index) < 0 ||
                       out->modify_index > in->item->index
                   ? -EBADMSG
                   : 0;
}

static bool has_same_indexes(const struct record *a, const struct record *b)
{
        return a->create_index == b->create_index && a->modify_index == b->modify_index;
}

// Removes an owner's checks but for @ids, which are in the store's order.
static void keep_checks(struct store *store, const char *node, const char *service_id,
                        const char *const ids[], size_t count)
{
        const struct check_record *row;
        const char **others = NULL;
        size_t other_count = 0, capacity = 0, at = 0;
        struct store_iter it;

        store_checks_of_instance(store, node, service_id, &it);
        while ((row = store_next_check(&it)) != NULL) {
                if (at < count && text_equal_fold(row->check.id, ids[at])) {
                        at++;
                        continue;
                }
                ARRAY_RESERVE(others, other_count, capacity);
                others[other_count++] = row->check.id;
        }
        for (size_t i = 0; i < other_count; i++)
                store_delete_check(store, node, others[i]);
        free(others);
}

static int read_check(struct reading *in, struct catalog_check *value)
{
        const struct check_record *known;
        struct record head;

        if (read_head(in, &head) < 0 || catalog_check_decode(&in->r, &in->arena, value) < 0)
                return -EBADMSG;
        known = store_check_get(in->copy->store, value->node, value->id);
        if (in->name == NULL || (known != NULL && has_same_indexes(&known->head, &head) &&
                                 catalog_check_equal(&known->check, value)))
                return 0;
        return store_load(in->copy->store,
                          &check_record_create(value, head.create_index, head.modify_index)->head);
}

static int read_checks(struct reading *in, const char *node, const char *service_id)
{
        size_t count = 0, capacity = 0;
        const char **ids = NULL;
        bool has_next;
        int ret;

        while ((ret = msgpack_get_bool(&in->r, &has_next)) == 0 && has_next) {
                struct catalog_check value;

                ret = read_check(in, &value);
                if (ret < 0)
                        break;
                ARRAY_RESERVE(ids, count, capacity);
                ids[count++] = value.id;
        }
        if (ret == 0 && in->name != NULL)
                keep_checks(in->copy->store, node, service_id, ids, count);
        free(ids);
        return ret;
}

// The instances that a node came for may have gone since.
static void end_node(struct reading *in)
{
        if (in->node != NULL)
                prune_node(in->copy, in->node);
        in->node = NULL;
}

static int load_node(struct store *store, const struct catalog_node *value,
                     const struct record *head)
{
        const struct node_record *known = store_node_get(store, value->name);
        const struct node_record *by_id =
            *value->id ? store_node_get_by_id(store, value->id) : NULL;

        if (known != NULL && has_same_indexes(&known->head, head) &&
            catalog_node_equal(&known->node, value))
                return 0;
        if (by_id != NULL && by_id != known)
                store_delete_node(store, by_id->node.name);
        return store_load(store,
                          &node_record_create(value, head->create_index, head->modify_index)->head);
}

static int read_node(struct reading *in)
{
        struct catalog_node value;
        struct record head;

        end_node(in);
        if (read_head(in, &head) < 0 || catalog_node_decode(&in->r, &in->arena, &value) < 0)
                return -EBADMSG;
        if (in->name != NULL) {
                if (load_node(in->copy->store, &value, &head) < 0)
                        return -EBADMSG;
                in->node = value.name;
                in->name->has_node = true;
        }
        return read_checks(in, value.name, "");
}

static int read_instance(struct reading *in, bool is_listed)
{
        struct store *store = in->copy->store;
        const struct service_record *row;
        struct catalog_service value;
        struct record head;

        if (read_head(in, &head) < 0 || catalog_service_decode(&in->r, &in->arena, &value) < 0)
                return -EBADMSG;
        if (in->name == NULL)
                return read_checks(in, value.node, value.id);
        row = store_service_get(store, value.node, value.id);
        if (row == NULL || !has_same_indexes(&row->head, &head) ||
            !catalog_service_equal(&row->service, &value)) {
                row = service_record_create(&value, head.create_index, head.modify_index);
                if (store_load(store, &row->head) < 0)
                        return -EBADMSG;
        }
        if (is_listed)
                sweep(in->copy, in->name, row);
        return read_checks(in, value.node, value.id);
}

static int read_gone(struct reading *in)
{
        const char *node, *id;

        if (arena_decode_text(&in->r, &in->arena, &node) < 0 ||
            arena_decode_text(&in->r, &in->arena, &id) < 0)
                return -EBADMSG;
        // It may have come again as an instance of another subject.
        if (in->name == NULL || !part_covers(in->name->subject, part_name_text(in->name),
                                             store_service_get(in->copy->store, node, id)))
                return 0;
        store_delete_service(in->copy->store, node, id);
        prune_node(in->copy, node);
        return 0;
}

static int read_index(struct reading *in)
{
        struct part_name *name = in->name;
        uint64_t index, flags;

        if (msgpack_get_uint(&in->r, &index) < 0 || index > in->item->index ||
            msgpack_get_uint(&in->r, &flags) < 0)
                return -EBADMSG;
        if (name == NULL || name->subject != FEED_SERVICE)
                return 0;
        name->has_instances = index > 0;
        store_pin_service(in->copy->store, part_name_text(name), index);
        index = store_service_index(in->copy->store, part_name_text(name));
        in->copy->went_back |= index < name->index;
        name->index = index;
        name->flags = (unsigned)flags;
        return 0;
}

static int read_subject(struct reading *in)
{
        const char *text;
        uint64_t subject;

        end_node(in);
        arena_reset(&in->arena);
        if (msgpack_get_uint(&in->r, &subject) < 0 || subject >= FEED_SUBJECT_COUNT ||
            arena_decode_text(&in->r, &in->arena, &text) < 0)
                return -EBADMSG;
        in->name = in->asked = part_copy_find(in->copy, (enum feed_subject)subject, text);
        if (in->name != NULL && !in->name->is_listing && !in->name->is_complete)
                in->name = NULL;
        return 0;
}

static void begin_list(struct reading *in)
{
        struct part_name *name = in->name = in->asked;

        if (name == NULL)
                return;
        name->is_listing = true;
        name->is_complete = false;
        set_listed(name, NULL);
        if (name->subject == FEED_SERVICE && !name->has_rows)
                store_pin_service(in->copy->store, part_name_text(name), 0);
}

static void end_list(struct part_copy *copy, struct part_name *name)
{
        sweep(copy, name, NULL);
        copy->rowless_count -= !name->has_rows;
        name->is_listing = false;
        name->is_complete = name->has_rows = true;
}

static int read_entry(struct reading *in)
{
        struct part_name *name = in->name;
        uint64_t entry;

        if (msgpack_get_uint(&in->r, &entry) < 0)
                return -EBADMSG;
        switch (entry) {
        case PART_SUBJECT:
                return read_subject(in);
        case PART_BEGIN:
                begin_list(in);
                return 0;
        case PART_END:
                if (name != NULL && name->is_listing)
                        end_list(in->copy, name);
                return 0;
        case PART_NODE:
                return read_node(in);
        case PART_NO_NODE:
                if (name != NULL && name->subject != FEED_SERVICE) {
                        name->has_node = false;
                        prune_node(in->copy, part_name_text(name));
                }
                return 0;
        case PART_LISTED:
        case PART_INSTANCE:
                return read_instance(in, entry == PART_LISTED);
        case PART_GONE:
                return read_gone(in);
        case PART_INDEX:
                return read_index(in);
        default:
                return -EBADMSG;
        }
}

// Commands of a copy need no index of their own, but the store's must not decrease.
static void begin_command(struct store *store, uint64_t index)
{
        const uint64_t applied = store_applied_index(store);

        index = index > applied ? index : applied;
        store_begin(store, index > 0 ? index : 1);
}

int part_copy_apply(struct part_copy *copy, const struct feed_item *item)
{
        struct reading in = {
            .copy = copy, .r = {item->bytes, item->bytes + item->len}, .item = item};
        int ret = 0;

        begin_command(copy->store, item->index);
        store_set_vanished_index(copy->store, item->vanished_index);
        while (ret == 0 && !msgpack_at_end(&in.r))
                ret = read_entry(&in);
        end_node(&in);
        store_commit(copy->store);
        arena_fini(&in.arena);
        return ret < 0 ? -EBADMSG : 0;
}

// --- Names.

struct part_name *part_copy_add(struct part_copy *copy, enum feed_subject subject, const char *text)
{
        struct part_name *name;
        struct record_key key;

        part_key_make(&key, subject, text);
        name = memory_get_zeroed(1, sizeof(*name) + key.len + 1);
        name->subject = subject;
        name->key_len = (uint32_t)key.len;
        btree_set(copy->by_key, memcpy(name->key, key.bytes, key.len), key.len, name);
        record_key_fini(&key);
        TAILQ_INSERT_TAIL(&copy->names, name, entry);
        copy->count++;
        copy->rowless_count++;
        return name;
}

void part_copy_remove(struct part_copy *copy, struct part_name *take_name, bool with_rows)
{
        set_listed(take_name, NULL);
        take_name->has_node = false;
        if (with_rows) {
                begin_command(copy->store, 0);
                sweep(copy, take_name, NULL);
                if (take_name->subject != FEED_SERVICE)
                        prune_node(copy, part_name_text(take_name));
                store_commit(copy->store);
                if (take_name->subject == FEED_SERVICE)
                        store_unpin_service(copy->store, part_name_text(take_name));
        }
        btree_remove(copy->by_key, take_name->key, take_name->key_len);
        TAILQ_REMOVE(&copy->names, take_name, entry);
        copy->count--;
        copy->rowless_count -= !take_name->has_rows;
        free(take_name);
}

void part_copy_interrupt(struct part_copy *copy, bool keeps_rows)
{
        struct part_name *name;

        TAILQ_FOREACH(name, &copy->names, entry)
        {
                name->is_complete = name->is_listing = false;
                set_listed(name, NULL);
                if (keeps_rows)
                        continue;
                copy->rowless_count += name->has_rows;
                name->has_rows = name->has_node = false;
        }
}

void part_copy_init(struct part_copy *copy, struct store *store)
{
        *copy = (struct part_copy){.store = store, .by_key = btree_create()};
        TAILQ_INIT(&copy->names);
}

void part_copy_fini(struct part_copy *copy)
{
        for (struct part_name *name = TAILQ_FIRST(&copy->names), *next; name != NULL; name = next) {
                next = TAILQ_NEXT(name, entry);
                part_copy_remove(copy, name, false);
        }
        btree_destroy(copy->by_key);
}
