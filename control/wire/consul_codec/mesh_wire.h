#ifndef LICTOR_CONSUL_CODEC_MESH_WIRE_H
#define LICTOR_CONSUL_CODEC_MESH_WIRE_H

/** Arguments and replies of the mesh's methods in Consul's RPC, and its archives' config entries.
 * Pure. */

#include "control/base/msgpack/pack.h"
#include "control/state/mesh/methods/methods.h"

/** Append a sparse message as one msgpack value. */
void mesh_wire_put(struct byte_buffer *b, const struct mesh_message *message, const json_t *value);
/** Read one; its entries are decoded, but not checked. returns  a new reference, or NULL. */
json_t *mesh_wire_get(struct pack_slice bytes, const struct mesh_message *message);

/** Append the value of an archive's record. returns  false, with nothing appended, for other
 * documents. */
bool mesh_wire_entry_put(struct byte_buffer *b, const struct document_record *record);
/** Read one into the arena. returns  0, -EBADMSG, or -ENOTSUP for a kind that is not kept here. */
int mesh_wire_entry_get(struct pack_slice value, struct arena *arena, struct document *out,
                        uint64_t *create_index, uint64_t *modify_index);

#endif
