#ifndef LICTOR_CONSUL_CODEC_STRUCT_CODEC_H
#define LICTOR_CONSUL_CODEC_STRUCT_CODEC_H

/**
 * Consul's structures on the wire: maps whose keys are Go's field names. Members of embedded
 * structures are in the same map, durations are nanoseconds, empty members may be nil. A table of
 * names and members of a C structure serves for reading and writing.
 *
 * Pure. Bytes read may be hostile: every bound is checked, and nesting is walked with a stack of
 * fixed depth. Texts and lists that are read are copies in an arena.
 */

#include <jansson.h>

#include "control/base/bytes/arena.h"
#include "control/base/msgpack/pack.h"
#include "control/state/records/records.h"

enum wire_kind {
        WIRE_TEXT,      /* const char *, never NULL after reading; invalid UTF-8 is replaced */
        WIRE_TEXTS,     /* struct text_list */
        WIRE_TEXT_MAP,  /* struct text_map; of two equal keys the last */
        WIRE_ADDRESSES, /* struct service_address_map */
        WIRE_BOOL,      /* bool */
        WIRE_I32,       /* int32_t; larger numbers are cut to the nearest that fits */
        WIRE_I64,       /* int64_t */
        WIRE_U64,       /* uint64_t */
        WIRE_FLOAT,     /* double */
        WIRE_BYTES,     /* struct pack_slice: the content of a text, in the bytes read */
        WIRE_VALUE,     /* struct pack_slice: a whole value, in the bytes read; empty when absent */
        WIRE_WEIGHTS,   /* two int32_t: Passing and Warning */
        WIRE_LOCALITY,  /* struct locality; nil without one */
        WIRE_PROXY,     /* const char *: JSON text, "" when nothing in it is set */
        WIRE_CONNECT,   /* likewise */
        WIRE_DEFINITION, /* likewise, with durations as text */
};

struct wire_field {
        const char *name;
        enum wire_kind kind;
        uint16_t offset;
};

#define WIRE_FIELD(type, member, name, kind)                                                       \
        {                                                                                          \
                name, kind, offsetof(type, member)                                                 \
        }

/**
 * Read a map, or nil, into a structure. Names that are not in the table are skipped; members that
 * are not in the map keep their values.
 * returns  0 or -EBADMSG, also for a text with a NUL in it.
 */
int wire_get(struct msgpack_reader *r, const struct wire_field fields[], size_t field_count,
             struct arena *arena, void *structure);

/** Likewise from a slice that begins with the map. */
int wire_get_value(struct pack_slice value, const struct wire_field fields[], size_t field_count,
                   struct arena *arena, void *structure);

/** A reader of a WIRE_VALUE; an absent one reads as nil. */
struct msgpack_reader wire_reader_of(struct pack_slice value);

/** Whether a WIRE_VALUE is neither absent nor nil. */
bool wire_is_there(struct pack_slice value);

/** Whether a WIRE_VALUE is true. */
bool wire_is_true(struct pack_slice value);

/** A member of a map; empty when it is missing or nil, and when there is no map. */
struct pack_slice wire_member(struct pack_slice map, const char *name);

/** Take the next value whole. returns  0 or -EBADMSG. */
int wire_next_value(struct msgpack_reader *r, struct pack_slice *out);

/** Go's binary form of a time, for wire_put_json(). */
json_t *consul_binary_time(int64_t unix_s, uint32_t ns);
/** Read it as Unix seconds; 0 for an earlier time, and for what is no time. */
int64_t consul_time_get(struct pack_slice value);

/** Append the pairs of a structure, without the head of a map. */
void wire_put(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
              const void *structure);

/**
 * Append a map of the pairs that are not empty, false or zero, which is how Go reads absent ones.
 * @more_pairs  that the caller appends to it.
 */
void wire_put_set(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
                  const void *structure, uint32_t more_pairs);

/** Append the name of a pair; its value has to follow. */
static inline void wire_put_name(struct byte_buffer *b, const char *name)
{
        pack_put_text(b, name);
}

/** Append a pair. */
static inline void wire_pair_text(struct byte_buffer *b, const char *name, const char *value)
{
        pack_put_text(b, name);
        pack_put_text(b, value);
}

/** See wire_pair_text(). */
static inline void wire_pair_uint(struct byte_buffer *b, const char *name, uint64_t value)
{
        pack_put_text(b, name);
        pack_put_uint(b, value);
}

/** See wire_pair_text(). */
static inline void wire_pair_bool(struct byte_buffer *b, const char *name, bool value)
{
        pack_put_text(b, name);
        pack_put_bool(b, value);
}

/** Append a list of texts; nil when empty. */
void wire_put_texts(struct byte_buffer *b, const struct text_list *list);

/** Read a text into the arena. returns  0 or -EBADMSG, as all below. */
int wire_get_text(struct msgpack_reader *r, struct arena *arena, const char **out);
/** Read a list of texts, or nil. */
int wire_get_texts(struct msgpack_reader *r, struct arena *arena, struct text_list *out);

/** Append a JSON value as msgpack; members nested deeper than WIRE_DEPTH_MAX become nil. */
void wire_put_json(struct byte_buffer *b, const json_t *value);

#define WIRE_DEPTH_MAX 32u

/**
 * Read any value as JSON. Invalid UTF-8 is replaced, an extension reads as null.
 * @out  a new reference.
 * returns  0; -EBADMSG, also when nested deeper than WIRE_DEPTH_MAX; -ENOMEM.
 */
int wire_get_json(struct msgpack_reader *r, json_t **out);
/** Likewise, but strings keep their bytes, whatever they are. */
int wire_get_binary_json(struct msgpack_reader *r, json_t **out);

/** Turn the durations of a check's definition from text, as in JSON, into nanoseconds. */
void wire_parse_durations(json_t *definition);
/** Read a check's definition as JSON text of the members that are set, "" without any. */
int wire_get_definition(struct msgpack_reader *r, struct arena *arena, const char **out);
/** Likewise the settings of a proxy or of the mesh. */
int wire_get_settings(struct msgpack_reader *r, bool proxy, struct arena *arena, const char **out);

#endif
