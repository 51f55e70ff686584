#ifndef LICTOR_CONSUL_CODEC_RECORDS_H
#define LICTOR_CONSUL_CODEC_RECORDS_H

/**
 * Rows in answers of Consul's RPC become records with the same indexes. Pure; bytes may be hostile.
 */

#include "control/wire/consul_codec/rows.h"

/**
 * Read one value as a new record with one reference.
 * @node    the service's, which is not in its row.
 * @arena   for temporary memory; the record has copies.
 * returns  NULL for bytes that are no such row.
 */
struct node_record *consul_get_node_record(struct msgpack_reader *r, struct arena *arena);
struct service_record *consul_get_service_record(struct msgpack_reader *r, const char *node,
                                                 struct arena *arena);
struct check_record *consul_get_check_record(struct msgpack_reader *r, struct arena *arena);
struct kv_record *consul_get_kv_record(struct msgpack_reader *r, struct arena *arena);
struct session_record *consul_get_session_record(struct msgpack_reader *r, struct arena *arena);

/** Read an instance with its node from one flat map; on failure both are NULL. */
void consul_get_service_node_records(struct msgpack_reader *r, struct arena *arena,
                                     struct node_record **node, struct service_record **service);

#endif
