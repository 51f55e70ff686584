#ifndef LICTOR_MSGPACK_WIRE_STRUCT_H
#define LICTOR_MSGPACK_WIRE_STRUCT_H

/**
 * Go's structures on the wire, as Serf, memberlist and Consul send them: maps whose keys are the
 * fields' names. Members of embedded structures are in the same map, and empty members may be nil.
 * One table of names and members of a C structure serves for reading and writing.
 *
 * Pure. Bytes read may be hostile: every bound is checked. Texts that are read are copies in an
 * arena; slices point into the bytes.
 */

#include "control/base/bytes/arena.h"
#include "control/base/msgpack/pack.h"

/* How a member of one C type is read and written. Other modules define kinds for their types. */
struct wire_kind {
        /* returns  0, -EBADMSG or -ENOMEM. */
        int (*get)(struct msgpack_reader *r, struct arena *arena, void *member);
        void (*put)(struct byte_buffer *b, const void *member);
        /* Whether it is not empty, false or zero. */
        bool (*is_set)(const void *member);
        /* wire_put_map() leaves it out unless it is set: Go's "omitempty". */
        bool is_optional;
};

extern const struct wire_kind wire_u8, wire_u16, wire_u32, wire_u64, wire_i32, wire_i64, wire_bool,
    wire_float, wire_text, wire_bytes, wire_optional_bytes, wire_whole_value;

#define WIRE_U8             (&wire_u8) /* uint8_t; as for the next three, a larger number is refused */
#define WIRE_U16            (&wire_u16) /* uint16_t */
#define WIRE_U32            (&wire_u32) /* uint32_t */
#define WIRE_U64            (&wire_u64) /* uint64_t */
#define WIRE_I32            (&wire_i32) /* int32_t; a larger number is cut to the nearest that fits */
#define WIRE_I64            (&wire_i64)   /* int64_t */
#define WIRE_BOOL           (&wire_bool)  /* bool */
#define WIRE_FLOAT          (&wire_float) /* double */
#define WIRE_TEXT           (&wire_text) /* const char *; invalid UTF-8 is replaced, a NUL refused */
#define WIRE_BYTES          (&wire_bytes)          /* struct pack_slice: the content of a text */
#define WIRE_OPTIONAL_BYTES (&wire_optional_bytes) /* likewise, left out when empty */
#define WIRE_VALUE          (&wire_whole_value) /* struct pack_slice: a whole value; empty when absent */

/** The is_set of WIRE_TEXT, for other kinds whose member is a text. */
bool wire_text_is_set(const void *member);

struct wire_field {
        const char *name;
        const struct wire_kind *kind;
        uint16_t offset;
};

#define WIRE_FIELD(type, member, name, kind)                                                       \
        {                                                                                          \
                name, kind, offsetof(type, member)                                                 \
        }

/**
 * Read a map, or nil, into a structure. Names that are not in the table are skipped; members that
 * are not in the map keep their values.
 * @arena   may be NULL for a table that has only numbers and slices.
 * returns  0, -EBADMSG or -ENOMEM.
 */
int wire_get(struct msgpack_reader *r, const struct wire_field fields[], size_t field_count,
             struct arena *arena, void *structure);

/** Likewise from a slice that begins with the map. */
int wire_get_value(struct pack_slice value, const struct wire_field fields[], size_t field_count,
                   struct arena *arena, void *structure);

/** Read one WIRE_TEXT. returns  as wire_get(). */
int wire_get_text(struct msgpack_reader *r, struct arena *arena, const char **out);

/** Take the next value whole, as a WIRE_VALUE. returns  0 or -EBADMSG. */
int wire_next_value(struct msgpack_reader *r, struct pack_slice *out);

/** A reader of a WIRE_VALUE; an absent one reads as nil. */
struct msgpack_reader wire_reader_of(struct pack_slice value);

/** Whether a WIRE_VALUE is neither absent nor nil. */
bool wire_is_there(struct pack_slice value);

/** Whether a WIRE_VALUE is true. */
bool wire_is_true(struct pack_slice value);

/** A member of a map; empty when it is missing or nil, and when there is no map. */
struct pack_slice wire_member(struct pack_slice map, const char *name);

/** Append all pairs of a structure in the table's order, without the head of a map. */
void wire_put(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
              const void *structure);

/** Append a structure as a map. */
void wire_put_map(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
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

#endif
