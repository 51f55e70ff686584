#ifndef CONTROL_CLUSTER_SNAPSHOT_CONSUL_DOCUMENTS_H
#define CONTROL_CLUSTER_SNAPSHOT_CONSUL_DOCUMENTS_H

/** ACL objects, config entries and virtual addresses in Consul's states. Any thread. */

#include "control/cluster/snapshot/consul_rows.h"
#include "control/cluster/snapshot/consul_types.h"

/* The index record that says that ACLs have been bootstrapped. */
#define CONSUL_BOOTSTRAP_INDEX "acl-token-bootstrap"

/** Load a record as a document. returns  0, or another errno than -EBADMSG when it is left out. */
int consul_document_load(struct consul_rows *rows, enum consul_type type, struct pack_slice value);

/** Append a document's records; none for one that Consul derives. returns  0 or -EINVAL. */
int consul_document_put(struct byte_buffer *b, const struct document_record *record);

/** Append a record of Consul's system metadata, which says which features a state uses. */
void consul_put_metadata_record(struct byte_buffer *b, const char *key, const char *value);

#endif
