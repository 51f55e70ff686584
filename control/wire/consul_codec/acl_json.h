#ifndef LICTOR_CONSUL_CODEC_ACL_JSON_H
#define LICTOR_CONSUL_CODEC_ACL_JSON_H

/**
 * ACL objects, and the arguments and answers that hold them, between the JSON of the HTTP API and
 * Consul's msgpack. The two differ in hashes, times and MaxTokenTTL. Pure.
 */

#include <jansson.h>

#include "control/base/msgpack/pack.h"

/** Append a value as msgpack. */
void acl_json_put(struct byte_buffer *b, const json_t *value);

/** Read one value, which may be hostile. returns  a new reference, or NULL. */
json_t *acl_json_get(struct pack_slice bytes);

#endif
