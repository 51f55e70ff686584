#ifndef CONTROL_STATE_STORE_STORE_COPY_H
#define CONTROL_STATE_STORE_STORE_COPY_H

/**
 * Copying a part of the catalog from one store to another. The copy gives the indexes of its
 * source, though it does not see every change that moves them.
 */

#include "control/state/store/store.h"

enum store_instance_order { STORE_BY_SERVICE, STORE_BY_NODE };

/**
 * The next instance of a service, or on a node, for a walk that outlasts writes.
 * @after   one of them, which may have been removed; NULL for the first.
 * returns  NULL at the end.
 */
const struct service_record *store_instance_after(const struct store *s,
                                                  enum store_instance_order order, const char *name,
                                                  const struct service_record *after);

/** Compare two instances in that order. returns  as memcmp(). */
int store_instance_compare(enum store_instance_order order, const struct service_record *a,
                           const struct service_record *b);

/** As store_snapshot_encode_catalog(), but with only the wanted prepared queries. */
int store_snapshot_encode_with_queries(const struct store_snapshot *snapshot, store_keep_fn keep,
                                       const void *keep_arg, store_write_fn write, void *arg);

/** The store_service_index() of names without instances. */
uint64_t store_vanished_index(const struct store *s);
/** Set it, between begin and commit. */
void store_set_vanished_index(struct store *s, uint64_t index);

/**
 * Set a service's index, which commits then leave alone, and have its watches fire. Between begin
 * and commit.
 * @index  at most the command's; 0: that of names without instances.
 */
void store_pin_service(struct store *s, const char *service, uint64_t index);
/** Forget the index of a pinned service that has no instances. Between commands. */
void store_unpin_service(struct store *s, const char *service);

#endif
