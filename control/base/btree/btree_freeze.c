#include "control/base/btree/btree_internal.h"
#include "control/base/bytes/memory.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

// A frozen state shares only leaves with the index, in a list of its own. A leaf that is as old as
// a frozen state is copied before it is changed, and the old one is kept by the newest frozen state
// until that is released. Readers of a frozen state do not follow a leaf's `next`, which may
// change.

size_t btree_collect(struct btree *ix, size_t limit)
{
        while (ix->garbage != NULL && limit > 0) {
                struct leaf *leaf = ix->garbage;

                ix->garbage = leaf->next;
                free(leaf);
                limit--;
        }
        return limit;
}

// @depth  levels of inner nodes from this one down, at least 1. returns  how many were copied.
static size_t copy_leaves(const struct inner *node, uint32_t depth, const struct leaf *out[])
{
        size_t count = 0;

        if (depth == 1) {
                memcpy(out, node->children, node->count * sizeof(out[0]));
                return node->count;
        }
        for (uint32_t i = 0; i < node->count; i++)
                count += copy_leaves(node->children[i], depth - 1, out + count);
        return count;
}

struct btree_frozen *btree_freeze(struct btree *ix)
{
        struct btree_frozen *f = memory_get(sizeof(*f) + ix->leaf_count * sizeof(f->leaves[0]));

        *f = (struct btree_frozen){.index = ix,
                                   .older = ix->newest,
                                   .version = ix->version++,
                                   .entry_count = ix->count,
                                   .leaf_count = ix->leaf_count};
        if (f->older != NULL)
                f->older->newer = f;
        ix->newest = f;
        if (ix->depth == 0)
                f->leaves[0] = ix->root;
        else
                copy_leaves(ix->root, ix->depth, f->leaves);
        return f;
}

void btree_frozen_release(struct btree_frozen *f)
{
        struct btree_frozen *older;

        if (f == NULL)
                return;
        older = f->older;
        if (f->newer != NULL)
                f->newer->older = older;
        else
                f->index->newest = older;
        if (older != NULL) {
                older->newer = f->newer;
                // An older state takes over the retired leaves, including some it does not need.
                if (f->retired != NULL) {
                        f->last_retired->next = older->retired;
                        if (older->retired == NULL)
                                older->last_retired = f->last_retired;
                        older->retired = f->retired;
                }
        } else if (f->retired != NULL) {
                f->last_retired->next = f->index->garbage;
                f->index->garbage = f->retired;
        }
        free(f);
}

size_t btree_frozen_count(const struct btree_frozen *f)
{
        return f->entry_count;
}

void *btree_frozen_next(const struct btree_frozen *f, struct btree_frozen_cursor *c)
{
        while (c->leaf < f->leaf_count) {
                const struct leaf *leaf = f->leaves[c->leaf];

                if (c->slot < leaf->count)
                        return leaf->entries[c->slot++].value;
                c->leaf++;
                c->slot = 0;
        }
        return NULL;
}

static bool is_shared(const struct btree *ix, const struct leaf *leaf)
{
        return ix->newest != NULL && leaf->version <= ix->newest->version;
}

void btree_leaf_free(struct btree *ix, struct leaf *leaf)
{
        struct btree_frozen *f = ix->newest;

        ix->memory_bytes -= sizeof(*leaf);
        ix->leaf_count--;
        if (!is_shared(ix, leaf)) {
                free(leaf);
                return;
        }
        leaf->next = f->retired;
        if (f->retired == NULL)
                f->last_retired = leaf;
        f->retired = leaf;
}

struct leaf *btree_leaf_get(struct btree *ix)
{
        struct leaf *leaf = memory_get(sizeof(*leaf));

        leaf->next = NULL;
        leaf->count = 0;
        leaf->version = ix->version;
        ix->memory_bytes += sizeof(*leaf);
        ix->leaf_count++;
        return leaf;
}

// The leaf before a slot of the path's lowest inner node, or NULL.
static struct leaf *leaf_before(const struct btree *ix, const struct path *path, uint32_t slot)
{
        uint32_t level = ix->depth - 1;
        void *node;

        if (slot > 0)
                return path->inners[level]->children[slot - 1];
        do {
                if (level-- == 0)
                        return NULL;
        } while (path->slots[level] == 0);
        node = path->inners[level]->children[path->slots[level] - 1];
        while (++level < ix->depth) {
                const struct inner *inner = node;

                node = inner->children[inner->count - 1];
        }
        return node;
}

struct leaf *btree_leaf_own(struct btree *ix, const struct path *path, uint32_t slot)
{
        struct leaf *leaf = ix->depth ? path->inners[ix->depth - 1]->children[slot] : ix->root;
        struct leaf *copy, *before;

        if (!is_shared(ix, leaf))
                return leaf;
        copy = btree_leaf_get(ix);
        copy->next = leaf->next;
        copy->count = leaf->count;
        memcpy(copy->entries, leaf->entries, leaf->count * sizeof(leaf->entries[0]));
        if (ix->depth == 0) {
                ix->root = copy;
        } else {
                before = leaf_before(ix, path, slot);
                if (before != NULL)
                        before->next = copy;
                path->inners[ix->depth - 1]->children[slot] = copy;
        }
        btree_leaf_free(ix, leaf);
        return copy;
}
