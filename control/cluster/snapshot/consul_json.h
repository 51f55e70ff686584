#ifndef CONTROL_CLUSTER_SNAPSHOT_CONSUL_JSON_H
#define CONTROL_CLUSTER_SNAPSHOT_CONSUL_JSON_H

/** Go-flavoured msgpack as JSON values. Any thread. */

#include "control/base/msgpack/pack.h"
#include <jansson.h>

/**
 * Read one value. Members that are zero, false, empty or nil are left out, as a definition that
 * does not give them; so are extensions. Metadata, tagged addresses and opaque settings keep
 * all their members. Texts end at their first zero byte.
 * @out     a new reference; JSON null for a value that would be left out.
 * returns  as wire_get_json().
 */
int consul_json_read(struct msgpack_reader *r, json_t **out);

#endif
