#ifndef LICTOR_API_READS_SCOPE_H
#define LICTOR_API_READS_SCOPE_H

/**
 * The part of the store that a read's result depends on. It gives the read's X-Consul-Index, and
 * the watches that wake a blocking query or drop a kept answer. Pure.
 */

#include "control/state/store/store.h"

/* Sets of store tables, a bit each. */
#define READ_TABLE(table) (1u << (table))
#define READ_CATALOG      (READ_TABLE(STORE_NODES) | READ_TABLE(STORE_SERVICES))
#define READ_HEALTH       (READ_CATALOG | READ_TABLE(STORE_CHECKS))

/* How to follow one name, such as a service or a key, instead of whole tables.
   Where a member is NULL, the scope's tables take its place. */
struct read_key {
        uint64_t (*index)(const struct store *store, const char *name);
        void (*watch)(const struct store *store, struct watch *watch, const char *name);
};

extern const struct read_key read_by_node, read_by_service;

struct read_scope {
        const struct store *store;
        unsigned tables;            /* the largest of their indexes counts; any change wakes */
        const struct read_key *key; /* NULL: the tables alone */
        const char *name;           /* borrowed */
        bool merges;                /* config entries count too, for ?merge-central-config */
};

#define WATCH_SET_MAX 4

/* The watches of one reader, all in one hub. It must not move while it has any. */
struct watch_set {
        watch_fn fire; /* set by the owner, as arg */
        void *arg;
        struct watch_hub *hub;
        struct watch watches[WATCH_SET_MAX];
        unsigned count;
};

/** One more watch, which the caller adds to @hub at once. */
struct watch *watch_set_next(struct watch_set *set, struct watch_hub *hub);
/** Remove all watches from their hub. */
void watch_set_clear(struct watch_set *set);

/** The index of a scope. It is at least 1, since a client that sent 0 back would not block. */
uint64_t read_scope_index(const struct read_scope *scope);
/** Add watches for all that this index depends on. */
void read_scope_watch(const struct read_scope *scope, struct watch_set *set);

#endif
