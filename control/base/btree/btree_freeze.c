#include "control/base/btree/btree_internal.h"
#include "control/base/bytes/memory.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

// A frozen state is a root. A node that is as old as a frozen state is copied before it is changed,
// and the old one is kept by the newest frozen state that has it. When that is released,
// btree_collect() hands the node to the next one, or frees it. So a frozen state never keeps more
// than its own nodes, however long it lives.

struct frozen {
        struct btree tree; // what readers get
        struct btree *index;
        struct frozen *older, *newer;
        struct node *retired, *last_retired;
        size_t ref_count;
};

static void keep(struct frozen *f, struct node *node)
{
        node->next_retired = f->retired;
        if (f->retired == NULL)
                f->last_retired = node;
        f->retired = node;
}

void btree_node_free(struct node *take_node)
{
        const struct inner *inner = (const struct inner *)take_node;

        for (uint32_t i = 1; !take_node->is_leaf && i < inner->count; i++)
                free(inner->separators[i - 1].key);
        free(take_node);
}

size_t btree_collect(struct btree *ix, size_t limit)
{
        for (; ix->garbage != NULL && limit > 0; limit--) {
                struct node *node = ix->garbage;
                struct frozen *f = ix->newest;

                ix->garbage = node->next_retired;
                while (f != NULL && f->tree.version >= node->retired_version)
                        f = f->older;
                if (f != NULL && node->version <= f->tree.version)
                        keep(f, node);
                else
                        btree_node_free(node);
        }
        return limit;
}

bool btree_is_frozen_as(const struct btree *ix, const struct btree *frozen)
{
        return ((const struct frozen *)frozen)->index == ix && frozen->generation == ix->generation;
}

const struct btree *btree_freeze(struct btree *ix)
{
        struct frozen *f = ix->newest;

        if (f != NULL && btree_is_frozen_as(ix, &f->tree)) {
                f->ref_count++;
                return &f->tree;
        }
        f = memory_get(sizeof(*f));
        *f = (struct frozen){.tree = *ix, .index = ix, .older = ix->newest, .ref_count = 1};
        if (f->older != NULL)
                f->older->newer = f;
        ix->newest = f;
        ix->version++;
        return &f->tree;
}

void btree_frozen_release(const struct btree *take_frozen)
{
        struct frozen *f = (struct frozen *)take_frozen;

        if (f == NULL || --f->ref_count > 0)
                return;
        if (f->newer != NULL)
                f->newer->older = f->older;
        else
                f->index->newest = f->older;
        if (f->older != NULL)
                f->older->newer = f->newer;
        if (f->retired != NULL) {
                f->last_retired->next_retired = f->index->garbage;
                f->index->garbage = f->retired;
        }
        free(f);
}

static bool is_shared(const struct btree *ix, const struct node *node)
{
        return ix->newest != NULL && node->version <= ix->newest->tree.version;
}

static void retire(struct btree *ix, struct node *node)
{
        node->retired_version = ix->version;
        keep(ix->newest, node);
}

void btree_leaf_free(struct btree *ix, struct leaf *leaf)
{
        ix->memory_bytes -= sizeof(*leaf);
        if (is_shared(ix, &leaf->head))
                retire(ix, &leaf->head);
        else
                free(leaf);
}

static void *node_get(struct btree *ix, size_t size, bool is_leaf)
{
        struct node *node = memory_get(size);

        *node =
            (struct node){.version = ix->version, .largest = LARGEST_UNKNOWN, .is_leaf = is_leaf};
        ix->memory_bytes += size;
        return node;
}

struct leaf *btree_leaf_get(struct btree *ix)
{
        struct leaf *leaf = node_get(ix, sizeof(*leaf), true);

        leaf->count = 0;
        return leaf;
}

struct inner *btree_inner_get(struct btree *ix)
{
        struct inner *inner = node_get(ix, sizeof(*inner), false);

        inner->count = 0;
        return inner;
}

static struct node *copy_inner(const struct inner *inner)
{
        struct inner *copy = memcpy(memory_get(sizeof(*copy)), inner, sizeof(*copy));

        for (uint32_t i = 1; i < copy->count; i++) {
                struct separator *s = &copy->separators[i - 1];

                s->key = memcpy(memory_get(s->key_len), s->key, s->key_len);
        }
        return &copy->head;
}

void *btree_own(struct btree *ix, void **link)
{
        struct node *node = *link, *copy;

        if (!is_shared(ix, node))
                return node;
        copy = node->is_leaf ? memcpy(memory_get(sizeof(struct leaf)), node, sizeof(struct leaf))
                             : copy_inner(*link);
        copy->version = ix->version;
        retire(ix, node);
        *link = copy;
        return copy;
}

void btree_own_path(struct btree *ix, struct path *path)
{
        void **link = &ix->root;

        if (ix->newest == NULL)
                return;
        for (uint32_t level = 0; level < ix->depth; level++) {
                path->inners[level] = btree_own(ix, link);
                link = &path->inners[level]->children[path->slots[level]];
        }
        path->leaf = btree_own(ix, link);
}

// A fork has a frozen state of its own, which only collects the nodes that it replaces.
struct btree *btree_fork(const struct btree *ix)
{
        struct btree *fork = memory_get(sizeof(*fork));

        assert(ix->newest != NULL && btree_is_frozen_as(ix, &ix->newest->tree));
        *fork = *ix;
        fork->garbage = NULL;
        fork->newest = memory_get(sizeof(*fork->newest));
        *fork->newest = (struct frozen){.tree = ix->newest->tree};
        return fork;
}

void btree_merge(struct btree *ix, struct btree *take_fork)
{
        struct frozen *f = ix->newest, *replaced = take_fork->newest;

        assert(btree_is_frozen_as(ix, &f->tree) && ix->version == take_fork->version);
        if (replaced->retired != NULL) {
                replaced->last_retired->next_retired = f->retired;
                if (f->retired == NULL)
                        f->last_retired = replaced->last_retired;
                f->retired = replaced->retired;
        }
        take_fork->newest = f;
        take_fork->garbage = ix->garbage;
        *ix = *take_fork;
        free(replaced);
        free(take_fork);
}
