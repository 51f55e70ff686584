#ifndef LICTOR_CONSUL_CODEC_STRUCT_CODEC_H
#define LICTOR_CONSUL_CODEC_STRUCT_CODEC_H

/**
 * The kinds of wire_field for members of the catalog's records, and Go's binary form of a time.
 * Durations are nanoseconds on the wire.
 *
 * Pure. Bytes read may be hostile: every bound is checked. Texts and lists that are read are copies
 * in an arena.
 */

#include "control/base/msgpack/wire_json.h"
#include "control/base/msgpack/wire_struct.h"
#include "control/state/records/records.h"

extern const struct wire_kind wire_texts, wire_text_map, wire_addresses, wire_weights,
    wire_locality, wire_proxy, wire_connect, wire_definition;

#define WIRE_TEXTS      (&wire_texts)      /* struct text_list */
#define WIRE_TEXT_MAP   (&wire_text_map)   /* struct text_map; of two equal keys the last */
#define WIRE_ADDRESSES  (&wire_addresses)  /* struct service_address_map */
#define WIRE_WEIGHTS    (&wire_weights)    /* two int32_t: Passing and Warning */
#define WIRE_LOCALITY   (&wire_locality)   /* struct locality; nil without one */
#define WIRE_PROXY      (&wire_proxy)      /* const char *: JSON text, "" when nothing is set */
#define WIRE_CONNECT    (&wire_connect)    /* likewise */
#define WIRE_DEFINITION (&wire_definition) /* likewise, with durations as text */

/** Go's binary form of a time, for wire_put_json(). */
json_t *consul_binary_time(int64_t unix_s, uint32_t ns);
/** Read it as Unix seconds; 0 for an earlier time, and for what is no time. */
int64_t consul_time_get(struct pack_slice value);

/** Append a list of texts; nil when empty. */
void wire_put_texts(struct byte_buffer *b, const struct text_list *list);

/** Read a list of texts, or nil. returns  as wire_get(). */
int wire_get_texts(struct msgpack_reader *r, struct arena *arena, struct text_list *out);

/** Turn the durations of a check's definition from text, as in JSON, into nanoseconds. */
void wire_parse_durations(json_t *definition);

#endif
