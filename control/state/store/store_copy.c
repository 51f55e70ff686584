#include "control/state/store/store_copy.h"

#include <string.h>

#include "control/state/store/store_internal.h"

static struct btree_entry key_of(enum store_instance_order order, const struct service_record *row)
{
        struct btree_entry keys[STORE_INDEX_MAX];

        store_row_keys((union store_row){.service = row}, keys);
        return keys[order == STORE_BY_SERVICE ? 1 : 0];
}

int store_instance_compare(enum store_instance_order order, const struct service_record *a,
                           const struct service_record *b)
{
        const struct btree_entry first = key_of(order, a), second = key_of(order, b);

        return btree_entry_compare(&first, &second);
}

const struct service_record *store_instance_after(const struct store *s,
                                                  enum store_instance_order order, const char *name,
                                                  const struct service_record *after)
{
        const struct btree *ix =
            order == STORE_BY_SERVICE ? s->tables.services_by_name : s->tables.services;
        const struct service_record *next;
        struct btree_entry key;
        struct store_iter it;

        if (after == NULL) {
                store_seek(s, ix, &name, 1, &it);
                return btree_cursor_next(&it.cursor, NULL, NULL);
        }
        key = key_of(order, after);
        btree_seek(ix, key.key, key.key_len, &it.cursor);
        next = btree_cursor_next(&it.cursor, NULL, NULL);
        if (next != NULL && store_instance_compare(order, next, after) == 0)
                next = btree_cursor_next(&it.cursor, NULL, NULL);
        if (next == NULL ||
            !text_equal_fold(order == STORE_BY_SERVICE ? next->service.name : next->service.node,
                             name))
                return NULL;
        return next;
}

uint64_t store_vanished_index(const struct store *s)
{
        return s->tables.vanished_index;
}

void store_set_vanished_index(struct store *s, uint64_t index)
{
        s->tables.vanished_index = index;
}

void store_pin_service(struct store *s, const char *service, uint64_t index)
{
        struct store_mark *mark;
        struct record_key key;

        record_key_make(&key, &service, 1, RECORD_KEY_OPEN);
        store_mark_add(s->tables.service_marks, key.bytes, key.len, index);
        mark = store_mark_change(s, s->tables.service_marks, key.bytes, key.len, index);
        record_key_fini(&key);
        mark->instance_count += !mark->is_pinned;
        mark->is_pinned = true;
        mark->index = index;
        // A mark that is replaced before the commit is kept by the snapshot that has it.
        store_touch(s, STORE_WATCH_SERVICE, mark->key, mark->key_len);
}

void store_unpin_service(struct store *s, const char *service)
{
        const struct store_mark *mark = store_find(s->tables.service_marks, &service, 1);

        if (mark != NULL && mark->is_pinned && mark->instance_count == 1)
                store_mark_drop(s, s->tables.service_marks, mark->key, mark->key_len);
}
