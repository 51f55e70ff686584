#ifndef LICTOR_PROTOBUF_PB_JSON_H
#define LICTOR_PROTOBUF_PB_JSON_H

/**
 * JSON objects as protobuf messages, and back. A table gives each member its field number and kind;
 * members and fields that it does not name are left out.
 *
 * Pure. Bytes read may be hostile: the tables bound the depth, and what is damaged is absent.
 */

#include <jansson.h>

#include "control/base/protobuf/protobuf.h"

enum pb_json_kind {
        PB_JSON_TEXT,
        PB_JSON_TEXTS,    /* repeated string */
        PB_JSON_TEXT_MAP, /* map<string, string> */
        PB_JSON_INT,      /* always read, as a number from 0 to INT64_MAX */
        PB_JSON_BOOL,
        PB_JSON_MESSAGE,  /* an object with @fields */
        PB_JSON_MESSAGES, /* a list of them */
        PB_JSON_INLINE,   /* a message whose @fields are members of the object around it */
        /* Only written: */
        PB_JSON_DURATION, /* google.protobuf.Duration, from nanoseconds or Go's text */
        PB_JSON_HEADERS,  /* a map to messages that hold a repeated string */
        PB_JSON_STRUCT,   /* google.protobuf.Struct; what nests too deep becomes null */
        /* Only read: */
        PB_JSON_TIME, /* google.protobuf.Timestamp, as text */
        PB_JSON_ENUM, /* the name of the row of @fields with that number, else of the first */
};

/* What a field that is missing or empty reads as. */
enum pb_json_absence {
        PB_JSON_OMIT,
        PB_JSON_ZERO, /* "", false, an empty list, or an object read from an empty message */
        PB_JSON_NULL,
};

/* A table ends with a row of zeros. Fields are written, and members read, in its order. */
struct pb_json_field {
        const char *name;
        enum pb_json_kind kind;
        uint32_t number;
        const struct pb_json_field *fields;
        enum pb_json_absence absence;
        uint32_t count_max; /* further items of a list are not read; 0: no limit */
};

/** A row: its name, kind and number, and then any other members by name. */
#define PB_FIELD(member, kind_name, ...)                                                           \
        {                                                                                          \
                .name = (member), .kind = PB_JSON_##kind_name, .number = __VA_ARGS__               \
        }

/**
 * Append the fields of an object; a member of the wrong JSON type is left out.
 * @object       may be NULL.
 * @keeps_empty  whether an empty text is written, too, alone or in a list.
 */
void pb_json_put(struct byte_buffer *b, const struct pb_json_field fields[], const json_t *object,
                 bool keeps_empty);

/** Read a message; a text that is not UTF-8 is absent. returns  a new reference, or NULL. */
json_t *pb_json_get(const uint8_t *bytes, size_t len, const struct pb_json_field fields[]);

#endif
