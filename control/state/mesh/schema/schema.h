#ifndef LICTOR_MESH_SCHEMA_H
#define LICTOR_MESH_SCHEMA_H

/**
 * Shapes: tables that describe nested structures, and conversions by them. Pure.
 *
 * The mesh's modules work on the sparse form: the table's keys, no member that is zero unless it is
 * SHAPE_OPTIONAL, durations in nanoseconds, times as RFC 3339, bytes as base64.
 */

#include "control/state/mesh/value.h"

enum shape_type {
        SHAPE_TEXT,
        SHAPE_BOOL,
        SHAPE_INT,
        SHAPE_UINT32,
        SHAPE_UINT64,
        SHAPE_FLOAT,
        SHAPE_DURATION,
        SHAPE_TIME,
        SHAPE_BYTES,
        SHAPE_ANY,
        SHAPE_OBJECT,
};

enum shape_flags {
        SHAPE_LIST = 1 << 0,
        SHAPE_MAP = 1 << 1,      /* by keys of the user's choice */
        SHAPE_OPTIONAL = 1 << 2, /* zero differs from absent */
        SHAPE_SHOWN = 1 << 3,    /* the API shows it when absent, too */
        SHAPE_LOWER = 1 << 4,    /* a text whose letter case is changed */
        SHAPE_UPPER = 1 << 5,
        SHAPE_AS_TEXT = 1 << 6, /* a duration that the API shows as "5s" */
        SHAPE_IGNORED = 1 << 7, /* taken and dropped */
};

/* A shape is an array of fields, ended by one without a name. See fields.h. */
struct shape_field {
        const char *name;
        enum shape_type type;
        unsigned flags;
        const struct shape_field *shape; /* of an object */
        const char *fallback;            /* of a text that is not given */
        const char *alias;
};

enum shape_source {
        SHAPE_FROM_USER, /* keys in any style, values of any convertible type; no unknown keys */
        SHAPE_FROM_BODY, /* likewise, with the errors of Go's JSON decoder */
        SHAPE_FROM_ANY,  /* likewise, and unknown keys are dropped */
        SHAPE_FROM_WIRE, /* as the last; times and bytes are binary strings */
};

/* Of a SHAPE_ANY value, so that the whole stays within the depth of JSON and msgpack writers. */
#define SHAPE_ANY_DEPTH_MAX 20

/** Convert an object to the sparse form. returns  a new reference, or NULL with @error. */
json_t *shape_decode(const struct shape_field *shape, const json_t *in, enum shape_source source,
                     struct error *error);

/** Convert a sparse object for the HTTP API; for wire_put_json(). returns  a new reference. */
json_t *shape_show(const struct shape_field *shape, const json_t *sparse);
json_t *shape_to_wire(const struct shape_field *shape, const json_t *sparse);

struct json_writer;

/** Write a value with Go's numbers and escapes. */
void shape_write(struct json_writer *w, json_t *value);

#endif
