#ifndef CONTROL_CLUSTER_SNAPSHOT_CONSUL_ROWS_H
#define CONTROL_CLUSTER_SNAPSHOT_CONSUL_ROWS_H

/** Consul's records as rows of a store that is being loaded. Any thread. */

#include <jansson.h>

#include "control/base/msgpack/pack.h"
#include "control/state/store/store_write.h"

struct consul_rows {
        struct store *store; /* between begin and commit */
        const char *datacenter;
        uint64_t last_index;
        uint32_t virtual_ips_used; /* the highest offset of a virtual address so far */
};

/**
 * Take one record's value: a registration, a session, a prepared query, the autopilot's settings,
 * or a list of coordinates. returns  0; -ENOENT or -EINVAL when it cannot be taken; -EBADMSG;
 * -ENOMEM.
 */
int consul_rows_register(struct consul_rows *rows, const json_t *value);
int consul_rows_session(struct consul_rows *rows, const json_t *value);
int consul_rows_query(struct consul_rows *rows, const json_t *value);
int consul_rows_autopilot(struct consul_rows *rows, const json_t *value);
int consul_rows_coordinates(struct consul_rows *rows, const json_t *value);

/** Likewise a key or the tombstone of one, from its encoding. */
int consul_rows_kv(struct consul_rows *rows, struct msgpack_reader *r);
int consul_rows_tombstone(struct consul_rows *rows, struct msgpack_reader *r);

/** Likewise a document; one without a name or text cannot be taken. */
int consul_rows_document(struct consul_rows *rows, const struct document *document,
                         uint64_t create_index, uint64_t modify_index);
/** Likewise a value as a document with the last index. */
int consul_rows_json(struct consul_rows *rows, const char *kind, const char *name,
                     json_t *take_value);

#endif
