#include "control/base/bytes/memory.h"
#include "control/state/store/store_internal.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RETIRED_BLOCK 510

struct store_retired_block {
        struct store_retired_block *next;
        size_t count;
        void *items[RETIRED_BLOCK];
};

struct store_old_tables {
        struct store_old_tables *next;
        struct store_tables tables;
};

static void retire(struct store_retired *list, void *item)
{
        struct store_retired_block *block = list->last;

        if (block == NULL || block->count == RETIRED_BLOCK) {
                block = memory_get(sizeof(*block));
                block->next = NULL;
                block->count = 0;
                if (list->last != NULL)
                        list->last->next = block;
                else
                        list->first = block;
                list->last = block;
        }
        block->items[block->count++] = item;
}

static void move_retired(struct store_retired *from, struct store_retired *to)
{
        if (from->first == NULL)
                return;
        if (to->last != NULL)
                to->last->next = from->first;
        else
                to->first = from->first;
        to->last = from->last;
        *from = (struct store_retired){NULL, NULL};
}

// Takes the next item of a list, or NULL, and frees empty blocks.
static void *take_retired(struct store_retired *list)
{
        struct store_retired_block *block = list->first;
        void *item;

        if (block == NULL)
                return NULL;
        item = block->items[--block->count];
        if (block->count == 0) {
                list->first = block->next;
                if (list->first == NULL)
                        list->last = NULL;
                free(block);
        }
        return item;
}

// Whether a snapshot, or NULL, may contain a row or mark: not one that is newer than itself.
static bool may_contain(const struct store_snapshot *h, uint64_t index)
{
        return h != NULL &&
               (index <= h->tables.applied_index || index <= h->tables.newest_row_index);
}

static void retire_record(struct store_snapshot *h, const struct record *take_record)
{
        if (take_record != NULL && may_contain(h, take_record->modify_index))
                retire(&h->records, (void *)take_record);
        else
                record_release(take_record);
}

void store_retire_record(struct store *s, const struct record *take_record)
{
        retire_record(s->newest, take_record);
}

static void retire_mark(struct store_snapshot *h, struct store_mark *take_mark)
{
        if (take_mark != NULL && may_contain(h, take_mark->index))
                retire(&h->marks, take_mark);
        else
                free(take_mark);
}

void store_retire_tables(struct store *s, const struct store_tables *tables)
{
        struct store_old_tables *old = memory_get(sizeof(*old));
        struct store_old_tables **list =
            s->newest != NULL ? &s->newest->old_tables : &s->garbage_tables;

        old->tables = *tables;
        old->next = *list;
        *list = old;
}

static void release_record(void *record)
{
        record_release(record);
}

// returns  the unused part of the limit, above 0 when the tables are empty.
static size_t strip_tables(struct store_tables *t, size_t limit)
{
        for (int table = 0; table < STORE_TABLE_COUNT && limit > 0; table++)
                for (unsigned i = 0; i < store_table_index_count((enum store_table)table); i++)
                        limit = btree_strip(*store_table_index_at(t, (enum store_table)table, i),
                                            i == 0 ? release_record : NULL, limit);
        limit = btree_strip(t->node_marks, free, limit);
        return btree_strip(t->service_marks, free, limit);
}

static size_t collect_tables(struct store *s, size_t limit)
{
        while (limit > 0 && s->garbage_tables != NULL) {
                struct store_old_tables *old = s->garbage_tables;

                limit = strip_tables(&old->tables, limit);
                if (limit == 0)
                        break;
                s->garbage_tables = old->next;
                store_tables_fini(&old->tables);
                free(old);
        }
        return limit;
}

// Keeps for a snapshot, or NULL, what it may contain of two lists, and frees the rest.
static size_t sort_out(struct store_snapshot *h, struct store_retired *records,
                       struct store_retired *marks, size_t limit)
{
        void *item;

        for (; limit > 0 && (item = take_retired(records)) != NULL; limit--)
                retire_record(h, item);
        for (; limit > 0 && (item = take_retired(marks)) != NULL; limit--)
                retire_mark(h, item);
        return limit;
}

#define TREE_MAX (STORE_TABLE_COUNT * STORE_INDEX_MAX + 2)

static size_t list_trees(struct store_tables *t, struct btree **trees[TREE_MAX])
{
        size_t count = 0;

        for (enum store_table table = 0; table < STORE_TABLE_COUNT; table++)
                for (unsigned i = 0; i < store_table_index_count(table); i++)
                        trees[count++] = store_table_index_at(t, table, i);
        trees[count++] = &t->node_marks;
        trees[count++] = &t->service_marks;
        return count;
}

size_t store_collect(struct store *s, size_t limit)
{
        struct btree **trees[TREE_MAX];

        limit = sort_out(NULL, &s->garbage_records, &s->garbage_marks, limit);
        while (limit > 0 && s->first_heir != NULL) {
                struct store_snapshot *h = s->first_heir;

                limit = sort_out(h, &h->inherited_records, &h->inherited_marks, limit);
                if (limit > 0) {
                        s->first_heir = h->next_heir;
                        h->is_heir = false;
                }
        }
        if (s->has_garbage_nodes) {
                for (size_t i = list_trees(&s->tables, trees); i-- > 0;)
                        limit = btree_collect(*trees[i], limit);
                s->has_garbage_nodes = limit == 0;
        }
        return collect_tables(s, limit);
}

static bool shows_present_state(const struct store_snapshot *h, struct store *s)
{
        struct btree **frozen[TREE_MAX], **trees[TREE_MAX];

        list_trees((struct store_tables *)&h->tables, frozen);
        for (size_t i = list_trees(&s->tables, trees); i-- > 0;) {
                if (!btree_is_frozen_as(*trees[i], *frozen[i]))
                        return false;
        }
        return h->tables.applied_index == s->tables.applied_index &&
               memcmp(h->tables.table_index, s->tables.table_index,
                      sizeof(h->tables.table_index)) == 0;
}

struct store_snapshot *store_snapshot_gather(struct store *s)
{
        struct btree **trees[TREE_MAX];
        struct store_snapshot *h = s->newest;

        assert(s->open_index == 0);
        if (h != NULL && shows_present_state(h, s)) {
                h->ref_count++;
                return h;
        }
        h = memory_get(sizeof(*h));
        *h = (struct store_snapshot){
            .store = s, .older = s->newest, .tables = s->tables, .ref_count = 1};
        if (h->older != NULL)
                h->older->newer = h;
        s->newest = h;
        for (size_t i = list_trees(&h->tables, trees); i-- > 0;)
                *trees[i] = (struct btree *)btree_freeze(*trees[i]);
        return h;
}

const struct store *store_view_open(const struct store_snapshot *h, struct work_meter *meter)
{
        struct store *view = memory_get_zeroed(1, sizeof(*view));

        view->tables = h->tables;
        view->meter = meter;
        return view;
}

void store_view_close(const struct store *take_view)
{
        free((void *)take_view);
}

uint64_t store_snapshot_index(const struct store_snapshot *h)
{
        return h->tables.applied_index;
}

static void pass_old_tables(struct store_snapshot *h)
{
        struct store_old_tables **list =
            h->older != NULL ? &h->older->old_tables : &h->store->garbage_tables;

        while (h->old_tables != NULL) {
                struct store_old_tables *old = h->old_tables;

                h->old_tables = old->next;
                old->next = *list;
                *list = old;
        }
}

static void pass_rows(struct store_snapshot *h)
{
        struct store *s = h->store;
        struct store_snapshot *older = h->older, **link = &s->first_heir;
        struct store_retired *records =
            older != NULL ? &older->inherited_records : &s->garbage_records;
        struct store_retired *marks = older != NULL ? &older->inherited_marks : &s->garbage_marks;

        while (h->is_heir && *link != h)
                link = &(*link)->next_heir;
        if (h->is_heir)
                *link = h->next_heir;
        move_retired(&h->records, records);
        move_retired(&h->inherited_records, records);
        move_retired(&h->marks, marks);
        move_retired(&h->inherited_marks, marks);
        if (older != NULL && !older->is_heir) {
                older->is_heir = true;
                older->next_heir = s->first_heir;
                s->first_heir = older;
        }
}

void store_snapshot_release(struct store_snapshot *h)
{
        struct btree **trees[TREE_MAX];

        if (h == NULL || --h->ref_count > 0)
                return;
        if (h->newer != NULL)
                h->newer->older = h->older;
        else
                h->store->newest = h->older;
        if (h->older != NULL)
                h->older->newer = h->newer;
        // The old tables are needed until the snapshot has released their nodes.
        for (size_t i = list_trees(&h->tables, trees); i-- > 0;)
                btree_frozen_release(*trees[i]);
        h->store->has_garbage_nodes = true;
        pass_rows(h);
        pass_old_tables(h);
        free(h);
}

struct store_mark *store_mark_create(const uint8_t *key, size_t key_len, uint64_t index)
{
        struct store_mark *mark = memory_get(sizeof(*mark) + key_len);

        *mark = (struct store_mark){.index = index, .key_len = (uint32_t)key_len};
        memcpy(mark->key, key, key_len);
        return mark;
}

void store_mark_add(struct btree *marks, const uint8_t *key, size_t key_len, uint64_t index)
{
        struct store_mark *mark;

        if (btree_get(marks, key, key_len) != NULL)
                return;
        mark = store_mark_create(key, key_len, index);
        btree_set(marks, mark->key, key_len, mark);
}

struct store_mark *store_mark_change(struct store *s, struct btree *marks, const uint8_t *key,
                                     size_t key_len, uint64_t index)
{
        struct store_mark *mark = btree_get(marks, key, key_len);
        struct store_mark *copy;

        if (mark == NULL)
                return NULL;
        if (may_contain(s->newest, mark->index)) {
                copy = memory_get(sizeof(*copy) + key_len);
                memcpy(copy, mark, sizeof(*copy) + key_len);
                btree_set(marks, copy->key, key_len, copy);
                retire_mark(s->newest, mark);
                mark = copy;
        }
        if (!mark->is_pinned)
                mark->index = index;
        return mark;
}

void store_mark_drop(struct store *s, struct btree *marks, const uint8_t *key, size_t key_len)
{
        retire_mark(s->newest, btree_remove(marks, key, key_len));
}

// The draft's newest snapshot is a stand-in, which collects the marks that it replaces.
void store_fork(struct store *s, struct store *draft)
{
        struct btree **trees[TREE_MAX];

        draft->base = store_snapshot_gather(s);
        draft->newest = memory_get_zeroed(1, sizeof(*draft->newest));
        draft->newest->tables = draft->base->tables;
        draft->tables = s->tables;
        for (size_t i = list_trees(&draft->tables, trees); i-- > 0;)
                *trees[i] = btree_fork(*trees[i]);
}

void store_join(struct store *s, struct store *draft)
{
        struct btree **trees[TREE_MAX], **forks[TREE_MAX];

        list_trees(&draft->tables, forks);
        for (size_t i = list_trees(&s->tables, trees); i-- > 0;) {
                btree_merge(*trees[i], *forks[i]);
                *forks[i] = *trees[i];
        }
        s->tables = draft->tables;
        move_retired(&draft->newest->marks, &draft->base->marks);
        free(draft->newest);
        store_snapshot_release(draft->base);
}
