#ifndef LICTOR_CONSUL_CODEC_ROWS_H
#define LICTOR_CONSUL_CODEC_ROWS_H

/** The catalog's records as Consul's RPC carries them. Pure. */

#include "control/state/acl/identity.h"
#include "control/state/fsm/command.h"
#include "control/state/store/store.h"
#include "control/wire/consul_codec/struct_codec.h"

/** Append one record as a map; a node may be NULL, which is nil. */
void consul_put_node(struct byte_buffer *b, const struct node_record *record);
void consul_put_service(struct byte_buffer *b, const struct service_record *record);
void consul_put_check(struct byte_buffer *b, const struct check_record *record);
void consul_put_kv(struct byte_buffer *b, const struct kv_record *record, bool with_value);
void consul_put_session(struct byte_buffer *b, const struct session_record *record);
void consul_put_coordinate(struct byte_buffer *b, const struct catalog_coordinate *coordinate);
/** Append its pairs without the head of a map. */
#define CONSUL_COORDINATE_PAIRS 3u
void consul_put_coordinate_pairs(struct byte_buffer *b,
                                 const struct catalog_coordinate *coordinate);
/** Append a value that is not in the store yet. @index  for an operation that compares it, or 0. */
void consul_put_new_node(struct byte_buffer *b, const struct catalog_node *node, uint64_t index);
void consul_put_new_service(struct byte_buffer *b, const struct catalog_service *service,
                            uint64_t index);
void consul_put_new_check(struct byte_buffer *b, const struct catalog_check *check, uint64_t index);
void consul_put_new_kv(struct byte_buffer *b, const struct kv_entry *entry, uint64_t index);
void consul_put_new_session(struct byte_buffer *b, const struct catalog_session *session);
/** Append a node as a RegisterRequest with its indexes, which is how archives hold it. */
void consul_put_node_registration(struct byte_buffer *b, const struct node_record *record);
/** Append a ServiceNode: an instance with its node in one flat map. @node  may be NULL. */
void consul_put_service_node(struct byte_buffer *b, const struct node_record *node,
                             const struct service_record *record);

/** Append a CheckServiceNode: an instance with its node and the checks of both. */
void consul_put_instance(struct byte_buffer *b, const struct store *store,
                         const struct service_record *record);
/** Append a NodeInfo: a node with its services and checks. returns  whether ACLs hid any of them.
 */
bool consul_put_node_info(struct byte_buffer *b, const struct store *store,
                          const struct node_record *record, const struct acl_identity *identity);

/** Append a list's name and head, whose count consul_end_list sets. returns  where the head is. */
size_t consul_begin_list(struct byte_buffer *b, const char *name);
/** Set the count of a list. */
void consul_end_list(struct byte_buffer *b, size_t at, uint32_t count);

/**
 * Read one value; texts and arrays are the arena's.
 * @modify_index  may be NULL.
 * returns        0 or -EBADMSG, as all below.
 */
int consul_get_node(struct msgpack_reader *r, struct arena *arena, struct catalog_node *out,
                    uint64_t *modify_index);
int consul_get_service(struct msgpack_reader *r, struct arena *arena, struct catalog_service *out,
                       uint64_t *modify_index);
int consul_get_check(struct msgpack_reader *r, struct arena *arena, struct catalog_check *out,
                     uint64_t *modify_index);
/** Read a ServiceNode. */
int consul_get_service_node(struct msgpack_reader *r, struct arena *arena,
                            struct catalog_node *node, struct catalog_service *service);
/** @out  the value stays in the bytes read. */
int consul_get_kv(struct msgpack_reader *r, struct arena *arena, struct kv_entry *out,
                  uint64_t *modify_index);
int consul_get_session(struct msgpack_reader *r, struct arena *arena, struct catalog_session *out);
/** @has  false for nil. returns  also -EINVAL for a coordinate of other dimensions. */
int consul_get_coordinate(struct msgpack_reader *r, struct coordinate *out, bool *has);

#endif
