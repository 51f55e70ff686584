#include "control/base/btree/btree_internal.h"
#include "control/base/bytes/memory.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct btree *btree_create(void)
{
        struct btree *ix = memory_get_zeroed(1, sizeof(*ix));

        ix->memory_bytes = sizeof(*ix);
        ix->root = btree_leaf_get(ix);
        return ix;
}

// @depth  levels of inner nodes from this one down; 0 for a leaf.
static void free_tree(void *root, uint32_t depth)
{
        struct inner *node = root;

        for (uint32_t i = 0; depth > 0 && i < node->count; i++) {
                free_tree(node->children[i], depth - 1);
                if (i > 0)
                        free(node->separators[i - 1].key);
        }
        free(root);
}

void btree_destroy(struct btree *ix)
{
        if (ix == NULL)
                return;
        assert(ix->newest == NULL);
        btree_collect(ix, SIZE_MAX);
        free_tree(ix->root, ix->depth);
        free(ix);
}

size_t btree_count(const struct btree *ix)
{
        return ix->count;
}

size_t btree_memory(const struct btree *ix)
{
        return ix->memory_bytes;
}

// Compares a key of the tree with the bound: below, at, or beyond it.
static int compare(const uint8_t *key, size_t key_len, const uint8_t *probe, size_t probe_len,
                   enum bound bound)
{
        size_t shared = key_len < probe_len ? key_len : probe_len;
        int order = shared ? memcmp(key, probe, shared) : 0;

        if (order != 0)
                return order;
        if (key_len < probe_len || bound == BOUND_PREFIX)
                return -1;
        return key_len > probe_len;
}

uint32_t btree_child_slot(const struct inner *node, const uint8_t *probe, size_t probe_len,
                          enum bound bound)
{
        uint32_t low = 0;
        uint32_t high = node->count - 1;

        while (low < high) {
                uint32_t mid = (low + high) / 2;
                const struct separator *s = &node->separators[mid];

                if (compare(s->key, s->key_len, probe, probe_len, bound) > 0)
                        high = mid;
                else
                        low = mid + 1;
        }
        return low;
}

uint32_t btree_leaf_slot(const struct leaf *leaf, const uint8_t *probe, size_t probe_len,
                         enum bound bound)
{
        uint32_t low = 0;
        uint32_t high = leaf->count;

        while (low < high) {
                uint32_t mid = (low + high) / 2;
                const struct btree_entry *e = &leaf->entries[mid];

                if (compare(e->key, e->key_len, probe, probe_len, bound) >= 0)
                        high = mid;
                else
                        low = mid + 1;
        }
        return low;
}

struct leaf *btree_descend(const struct btree *ix, const uint8_t *probe, size_t probe_len,
                           enum bound bound, struct path *path)
{
        void *node = ix->root;

        for (uint32_t level = 0; level < ix->depth; level++) {
                struct inner *inner = node;
                uint32_t slot = btree_child_slot(inner, probe, probe_len, bound);

                if (path != NULL) {
                        path->inners[level] = inner;
                        path->slots[level] = slot;
                }
                node = inner->children[slot];
        }
        if (path != NULL)
                path->leaf = node;
        return node;
}

static bool holds(const struct leaf *leaf, uint32_t slot, const uint8_t *key, size_t key_len)
{
        return slot < leaf->count && compare(leaf->entries[slot].key, leaf->entries[slot].key_len,
                                             key, key_len, BOUND_KEY) == 0;
}

void *btree_get(const struct btree *ix, const uint8_t *key, size_t key_len)
{
        const struct leaf *leaf = btree_descend(ix, key, key_len, BOUND_KEY, NULL);
        uint32_t slot = btree_leaf_slot(leaf, key, key_len, BOUND_KEY);

        return holds(leaf, slot, key, key_len) ? leaf->entries[slot].value : NULL;
}

void *btree_set(struct btree *ix, const uint8_t *key, size_t key_len, void *value)
{
        struct btree_entry entry = {key, value, (uint32_t)key_len};
        struct path path;
        struct leaf *leaf = btree_descend(ix, key, key_len, BOUND_KEY, &path);
        uint32_t slot = btree_leaf_slot(leaf, key, key_len, BOUND_KEY);

        assert(value != NULL && key_len <= UINT32_MAX);
        ix->generation++;
        btree_own_path(ix, &path);
        leaf = path.leaf;
        if (holds(leaf, slot, key, key_len)) {
                void *old = leaf->entries[slot].value;

                leaf->entries[slot] = entry;
                btree_largest_note(ix, &path, old, value);
                btree_largest_refresh(ix);
                return old;
        }
        memmove(&leaf->entries[slot + 1], &leaf->entries[slot],
                (leaf->count - slot) * sizeof(struct btree_entry));
        leaf->entries[slot] = entry;
        leaf->count++;
        ix->count++;
        btree_largest_note(ix, &path, NULL, value);
        if (leaf->count == LEAF_MAX) {
                btree_largest_forget(ix, &path);
                btree_split(ix, &path, slot);
                btree_largest_refresh(ix);
        }
        return NULL;
}

void *btree_remove(struct btree *ix, const uint8_t *key, size_t key_len)
{
        struct path path;
        struct leaf *leaf = btree_descend(ix, key, key_len, BOUND_KEY, &path);
        uint32_t slot = btree_leaf_slot(leaf, key, key_len, BOUND_KEY);
        void *old;

        if (!holds(leaf, slot, key, key_len))
                return NULL;
        btree_own_path(ix, &path);
        leaf = path.leaf;
        old = leaf->entries[slot].value;
        leaf->count--;
        memmove(&leaf->entries[slot], &leaf->entries[slot + 1],
                (leaf->count - slot) * sizeof(struct btree_entry));
        ix->count--;
        ix->generation++;
        btree_largest_note(ix, &path, old, NULL);
        if (leaf->count < LEAF_MIN && ix->depth > 0) {
                btree_largest_forget(ix, &path);
                btree_shrink(ix, &path);
        }
        btree_largest_refresh(ix);
        return old;
}

// Leaves have no links, as a copy on write would spread along them. The cursor's way leads on.
static void enter_next_leaf(struct btree_cursor *c)
{
        const struct inner *turning = NULL;
        const void *node = c->index->root;
        uint32_t turn = 0;

        for (uint32_t level = 0; level < c->index->depth; level++) {
                const struct inner *inner = node;

                if (c->way[level] + 1u < inner->count) {
                        turning = inner;
                        turn = level;
                }
                node = inner->children[c->way[level]];
        }
        c->slot = 0;
        c->leaf = NULL;
        if (turning == NULL)
                return;
        node = turning->children[++c->way[turn]];
        while (++turn < c->index->depth) {
                c->way[turn] = 0;
                node = ((const struct inner *)node)->children[0];
        }
        c->leaf = node;
}

// Puts a cursor at a bound, which may be behind its leaf's last entry.
static void place(const struct btree *ix, const uint8_t *probe, size_t probe_len, enum bound bound,
                  struct btree_cursor *c)
{
        struct path path;

        c->index = ix;
        c->generation = ix->generation;
        c->leaf = btree_descend(ix, probe, probe_len, bound, &path);
        c->slot = btree_leaf_slot(c->leaf, probe, probe_len, bound);
        for (uint32_t level = 0; level < ix->depth; level++)
                c->way[level] = (uint8_t)path.slots[level];
}

void btree_seek_prefix(const struct btree *ix, const uint8_t *prefix, size_t prefix_len,
                       struct btree_cursor *c)
{
        const struct leaf *leaf;

        btree_seek(ix, prefix, prefix_len, c);
        leaf = c->leaf;
        // Most ranges are short and end in the same leaf, which saves a second descent.
        c->end_slot = btree_leaf_slot(leaf, prefix, prefix_len, BOUND_PREFIX);
        if (c->end_slot == leaf->count && ix->depth > 0) {
                leaf = btree_descend(ix, prefix, prefix_len, BOUND_PREFIX, NULL);
                c->end_slot = btree_leaf_slot(leaf, prefix, prefix_len, BOUND_PREFIX);
        }
        c->end_leaf = leaf;
}

void btree_seek(const struct btree *ix, const uint8_t *key, size_t key_len, struct btree_cursor *c)
{
        place(ix, key, key_len, BOUND_KEY, c);
        c->end_leaf = NULL;
        c->end_slot = 0;
        c->meter = NULL;
}

void btree_cursor_skip(struct btree_cursor *c, const uint8_t *prefix, size_t prefix_len)
{
        assert(c->end_leaf == NULL);
        place(c->index, prefix, prefix_len, BOUND_PREFIX, c);
}

void *btree_cursor_next(struct btree_cursor *c, const uint8_t **key, size_t *key_len)
{
        const struct leaf *leaf = c->leaf;
        const struct btree_entry *e;

        assert(c->generation == c->index->generation);
        while (leaf != c->end_leaf && c->slot == leaf->count) {
                enter_next_leaf(c);
                leaf = c->leaf;
        }
        if ((leaf == c->end_leaf && c->slot == c->end_slot) || !work_meter_add(c->meter, 1))
                return NULL;
        e = &leaf->entries[c->slot++];
        if (key != NULL)
                *key = e->key;
        if (key_len != NULL)
                *key_len = e->key_len;
        return e->value;
}
