#ifndef CONTROL_LOCAL_SERVICES_LOCAL_CATALOG_H
#define CONTROL_LOCAL_SERVICES_LOCAL_CATALOG_H

// The interface by which the local state reads a node's part of the catalog, for anti-entropy and
// for aliases of other nodes' checks. A server reads its own store, a client asks a server.

#include <stddef.h>

#include "control/state/store/store.h"

// Everything the catalog has of a node.
struct local_catalog_view {
        const struct catalog_node *node; // NULL: unknown
        const struct catalog_service *const *services;
        size_t service_count;
        const struct catalog_check *const *checks;
        size_t check_count;
        const struct store *store; // has the services and checks instead; NULL: they are above
};

/**
 * @error   0, or a negative errno when the catalog cannot be read; @view is NULL then.
 * @view    borrowed until return, or until the callback changes the catalog.
 */
typedef void (*local_catalog_fn)(void *arg, int error, const struct local_catalog_view *view);

/** Called after a change of the node in the catalog. */
typedef void (*local_catalog_change_fn)(void *arg, const char *node);

struct local_catalog {
        /** Read a node; @done is called once, perhaps before return. The view may be a store. */
        void (*read_node)(struct local_catalog *self, const char *node, local_catalog_fn done,
                          void *arg);
        /** Set the one listener, or remove it with NULL. The member is NULL if changes are not
         * known. */
        void (*listen)(struct local_catalog *self, local_catalog_change_fn fn, void *arg);
        /** read_node, but only what a token may read, and never as a store. */
        void (*read_node_as)(struct local_catalog *self, const char *token, const char *node,
                             local_catalog_fn done, void *arg);
};

/** @error  NULL when the store may be read, else the reason against it. */
typedef void (*local_catalog_ready_fn)(void *arg, const char *error);

/** Wait until a store may be read. @done  called exactly once, perhaps before return. */
typedef void (*local_catalog_wait_fn)(void *arg, local_catalog_ready_fn done, void *done_arg);

/** A catalog that reads the process's own store. */
struct local_store_catalog {
        struct local_catalog catalog;
        struct store *store; // borrowed
        local_catalog_wait_fn wait;
        void *wait_arg;
        local_catalog_change_fn fn;
        void *arg;
};

/**
 * @store  borrowed for the catalog's life.
 * @wait   called before the store is read; NULL if that is always allowed.
 */
void local_store_catalog_init(struct local_store_catalog *catalog, struct store *store,
                              local_catalog_wait_fn wait, void *wait_arg);

#endif
