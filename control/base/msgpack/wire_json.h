#ifndef LICTOR_MSGPACK_WIRE_JSON_H
#define LICTOR_MSGPACK_WIRE_JSON_H

/** JSON values as msgpack, and back. Pure; bytes read may be hostile. */

#include <jansson.h>

#include "control/base/msgpack/pack.h"

#define WIRE_DEPTH_MAX 32u

/** Append a JSON value as msgpack; members nested deeper than WIRE_DEPTH_MAX become nil. */
void wire_put_json(struct byte_buffer *b, const json_t *value);

/**
 * Read any value as JSON. Invalid UTF-8 is replaced, an extension reads as null, and an integer
 * beyond 63 bits as a real.
 * @out     a new reference; NULL on failure.
 * returns  0; -EBADMSG, also for a key with a NUL and when nested deeper than WIRE_DEPTH_MAX;
 *          -ENOMEM.
 */
int wire_get_json(struct msgpack_reader *r, json_t **out);
/** Likewise, but strings keep their bytes, whatever they are. */
int wire_get_binary_json(struct msgpack_reader *r, json_t **out);
/** Likewise, but strings and keys keep their bytes up to the first NUL. */
int wire_get_truncated_json(struct msgpack_reader *r, json_t **out);

#endif
