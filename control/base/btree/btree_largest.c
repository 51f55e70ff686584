// The largest stamp below each node, kept exact through every change.

#include "control/base/btree/btree_internal.h"
#include <assert.h>

static uint64_t larger(uint64_t a, uint64_t b)
{
        return a > b ? a : b;
}

// Stops at @enough, which no entry exceeds.
static uint64_t largest_of_entries(const struct btree *ix, const struct leaf *leaf, uint32_t begin,
                                   uint32_t end, uint64_t enough)
{
        uint64_t largest = 0;

        while (end > begin && largest < enough)
                largest = larger(largest, ix->stamp(leaf->entries[--end].value));
        return largest;
}

// @depth  levels of inner nodes from this one down; 0 for a leaf.
static uint64_t refresh(const struct btree *ix, void *root, uint32_t depth)
{
        struct node *node = root;
        const struct inner *inner = root;
        const struct leaf *leaf = root;

        if (node->largest != LARGEST_UNKNOWN)
                return node->largest;
        node->largest = depth == 0 ? largest_of_entries(ix, leaf, 0, leaf->count, UINT64_MAX) : 0;
        for (uint32_t i = 0; depth > 0 && i < inner->count; i++)
                node->largest = larger(node->largest, refresh(ix, inner->children[i], depth - 1));
        return node->largest;
}

void btree_largest_refresh(struct btree *ix)
{
        if (ix->stamp != NULL)
                refresh(ix, ix->root, ix->depth);
}

void btree_keep_largest(struct btree *ix, btree_stamp_fn stamp)
{
        assert(ix->stamp == NULL && ix->newest == NULL);
        ix->stamp = stamp;
        btree_largest_refresh(ix);
}

void btree_largest_forget(const struct btree *ix, const struct path *path)
{
        path->leaf->head.largest = LARGEST_UNKNOWN;
        for (uint32_t level = 0; level < ix->depth; level++)
                path->inners[level]->head.largest = LARGEST_UNKNOWN;
}

void btree_largest_note(const struct btree *ix, const struct path *path, const void *old,
                        const void *new)
{
        struct leaf *leaf = path->leaf;
        const uint64_t before = leaf->head.largest;
        uint64_t stamp;

        if (ix->stamp == NULL)
                return;
        stamp = new != NULL ? ix->stamp(new) : 0;
        if (stamp >= before) {
                leaf->head.largest = stamp;
                for (uint32_t level = 0; level < ix->depth; level++)
                        path->inners[level]->head.largest =
                            larger(path->inners[level]->head.largest, stamp);
        } else if (old != NULL && ix->stamp(old) == before &&
                   largest_of_entries(ix, leaf, 0, leaf->count, before) < before) {
                btree_largest_forget(ix, path);
        }
}

// A prefix, and which of its two ends may lie below a node.
struct range {
        const uint8_t *prefix;
        size_t len;
        bool has_begin, has_end;
};

static uint64_t largest_in(const struct btree *ix, const void *root, uint32_t depth, struct range r)
{
        const struct inner *inner = root;
        const struct leaf *leaf = root;
        uint64_t largest = 0;
        uint32_t first, last;

        if (!r.has_begin && !r.has_end)
                return ((const struct node *)root)->largest;
        if (depth == 0)
                return largest_of_entries(
                    ix, leaf, btree_leaf_slot(leaf, r.prefix, r.len, BOUND_KEY),
                    btree_leaf_slot(leaf, r.prefix, r.len, BOUND_PREFIX), leaf->head.largest);
        first = btree_child_slot(inner, r.prefix, r.len, BOUND_KEY);
        last = btree_child_slot(inner, r.prefix, r.len, BOUND_PREFIX);
        for (uint32_t i = first; i <= last; i++) {
                const struct range below = {r.prefix, r.len, r.has_begin && i == first,
                                            r.has_end && i == last};

                largest = larger(largest, largest_in(ix, inner->children[i], depth - 1, below));
        }
        return largest;
}

uint64_t btree_largest(const struct btree *ix, const uint8_t *prefix, size_t prefix_len)
{
        assert(ix->stamp != NULL);
        return largest_in(ix, ix->root, ix->depth, (struct range){prefix, prefix_len, true, true});
}
