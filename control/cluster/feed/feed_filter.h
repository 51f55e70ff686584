#ifndef LICTOR_FEED_FILTER_H
#define LICTOR_FEED_FILTER_H

// The part of the catalog that a client with a token is sent. Pure.

#include "control/base/bytes/byte_buffer.h"
#include "control/state/acl/identity.h"
#include "control/state/store/store.h"

/** Whether a record is sent: a store_keep_fn whose argument is the identity. Any thread. */
bool feed_filter_keeps(const void *identity, const struct record *record);
/** Whether there can be such a record. */
bool feed_filter_keeps_any(const struct acl_identity *identity);

/** Whether no node, service or check is hidden from an identity. */
bool feed_filter_sees_all(const struct acl_identity *identity);

/** A keyed hash that identities share only if they are sent the same records. */
uint64_t feed_filter_view(const struct acl_identity *identity, uint64_t key);

/** A hash of an identity's rights that is the same on every agent, and never 0. */
uint64_t feed_filter_rights(const struct acl_identity *identity);

/** Write the part of a snapshot that an identity is sent. Any thread. */
int feed_filter_snapshot(const struct acl_identity *identity, const struct store_snapshot *snapshot,
                         store_write_fn write, void *arg);

/**
 * Append the changes that an identity may see, as feed_rows_encode().
 * returns  false when rows cannot express them, and the client needs a snapshot.
 */
bool feed_filter_rows(const struct acl_identity *identity, const struct store *store,
                      const struct store_change changes[], size_t count, struct byte_buffer *out);

/**
 * The number that a client knows the cluster by. It depends on the rights, so that a copy made
 * under other rights is not resumed, and it does not reveal the number that admits servers.
 */
uint64_t feed_filter_cluster_id(const struct acl_identity *identity, uint64_t cluster_id);

#endif
