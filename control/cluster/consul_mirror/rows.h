#ifndef LICTOR_CONSUL_MIRROR_ROWS_H
#define LICTOR_CONSUL_MIRROR_ROWS_H

/**
 * Writes answers about parts of a catalog to a store, each as one command. Pure.
 *
 * Answers of different parts arrive in any order and overlap: a node and its checks come with every
 * service on it. The index that each node was last seen at keeps a late answer from undoing a newer
 * one.
 */

#include "control/cluster/consul_mirror/source.h"
#include "control/state/store/store.h"

struct mirror_rows {
        struct store *store;
        void *arg;
        /**
         * An answer of another part shows that a service has changed. Called within a command.
         * @was_overwritten  its rows in the store were changed too, which its watch cannot notice.
         */
        void (*suspect)(void *arg, const char *service, bool was_overwritten);

        struct btree *versions;   /* of nodes, by lower-cased name */
        struct btree *failing[2]; /* records of the critical and the warning checks */
        uint64_t nodes_index;     /* of the list of nodes */
        uint64_t epoch;           /* indexes of another one are not comparable */
        uint64_t refused;         /* rows that the store did not take */
};

/** Begin, with the first three members set and the others zero; end. The store keeps its rows. */
void mirror_rows_init(struct mirror_rows *rows);
void mirror_rows_fini(struct mirror_rows *rows);

/** Forget all indexes, as they may have gone back. */
void mirror_rows_rewind(struct mirror_rows *rows);

/** Replace a service's instances, or change those of a delta. */
void mirror_rows_set_service(struct mirror_rows *rows, const char *name,
                             const struct mirror_answer *answer);

/** Replace the nodes. One that still has instances goes with the last of them. */
void mirror_rows_set_nodes(struct mirror_rows *rows, const struct mirror_answer *answer);

/**
 * Compare the checks in a state with those before, and suspect the services of those that came or
 * went. Only checks of nodes without instances are written, which no service brings.
 */
void mirror_rows_set_failing(struct mirror_rows *rows, enum mirror_kind kind,
                             const struct mirror_answer *answer);

/** Replace the prepared queries; invalid ones are left out. @list  loses its indexes. */
void mirror_rows_set_queries(struct store *store, json_t *list);

/** Fill in what Consul leaves to defaults. returns  0, or -EBADMSG when a name is missing. */
int mirror_instance_complete(struct mirror_instance *instance);

#endif
