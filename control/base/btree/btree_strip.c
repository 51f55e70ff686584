#include "control/base/btree/btree_internal.h"
#include <assert.h>
#include <stdlib.h>

static struct leaf *last_leaf(const struct btree *ix, struct inner *way[])
{
        void *node = ix->root;

        for (uint32_t level = 0; level < ix->depth; level++) {
                way[level] = node;
                node = way[level]->children[way[level]->count - 1];
        }
        return node;
}

// Drops the last child of the lowest inner node, and inner nodes that have no other.
static void drop_last(struct btree *ix, struct inner *const way[])
{
        for (uint32_t level = ix->depth; level-- > 0;) {
                struct inner *inner = way[level];

                if (--inner->count > 0) {
                        free(inner->separators[inner->count - 1].key);
                        return;
                }
                free(inner);
        }
        ix->depth = 0;
        ix->root = btree_leaf_get(ix);
}

size_t btree_strip(struct btree *ix, void (*fn)(void *value), size_t limit)
{
        struct inner *way[DEPTH_MAX];

        assert(ix->newest == NULL);
        ix->generation++;
        limit = btree_collect(ix, limit);
        while (ix->count > 0 && limit > 0) {
                struct leaf *leaf = last_leaf(ix, way);
                uint32_t count = leaf->count;

                for (uint32_t i = 0; i < count && fn != NULL; i++)
                        fn(leaf->entries[i].value);
                ix->count -= count;
                limit -= count < limit ? count : limit;
                if (ix->depth == 0) {
                        leaf->count = 0;
                } else {
                        btree_leaf_free(ix, leaf);
                        drop_last(ix, way);
                }
        }
        return limit;
}
