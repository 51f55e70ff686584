#ifndef LICTOR_CLUSTER_SNAPSHOT_CONSUL_CA_H
#define LICTOR_CLUSTER_SNAPSHOT_CONSUL_CA_H

/**
 * The certificate authority in Consul's states. What is one document here (ca_state.h) is there a
 * record for each root, one for the provider's key and one for the configuration. Any thread.
 */

#include "control/cluster/snapshot/consul_rows.h"
#include "control/cluster/snapshot/consul_types.h"

/* The records read so far; zeroed at first. */
struct consul_ca {
        json_t *roots, *providers, *configuration;
};

/** Keep a record of one of the three types. returns  0 or -EINVAL. */
int consul_ca_take(struct consul_ca *authority, enum consul_type type, struct pack_slice value);

/** Load the document, if there were records, and free them. returns  0; -EINVAL: incomplete. */
int consul_ca_load(struct consul_ca *take_authority, struct consul_rows *rows);

/** Append the document's records. returns  0 or -EINVAL. */
int consul_ca_put(struct byte_buffer *b, const struct document_record *record);

/** Consul's RotatedOutAt of a stored root, in Unix seconds; 0 for the active one. */
int64_t consul_ca_rotated_s(const json_t *state, const json_t *root);

#endif
