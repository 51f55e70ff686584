#ifndef LICTOR_JSON_SCHEMA_H
#define LICTOR_JSON_SCHEMA_H

/**
 * Schemas: tables that describe nested JSON objects, and conversions by them. Pure.
 *
 * A schema is an array of fields that ends with one without a name; schema_fields.h has the
 * notation. Consul decodes in three dialects, which differ in spellings, nulls and errors, and one
 * table serves them all:
 *
 *   strict  Go's encoding/json, for most request bodies      schema_apply(), schema_parse()
 *   weak    mapstructure's weak mode, for config entries     schema_decode()
 *   files   mapstructure, for the agent's configuration      control/config/schema/check.c
 */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "control/base/json/json_text.h"

struct error;

enum schema_type {
        SCHEMA_TEXT,
        SCHEMA_BOOL,
        SCHEMA_INT,
        SCHEMA_UINT, /* the names are Go's, as errors show them */
        SCHEMA_UINT32,
        SCHEMA_UINT64,
        SCHEMA_FLOAT,
        SCHEMA_DURATION, /* Go's text or nanoseconds; comes out as nanoseconds, in files as text */
        SCHEMA_TIME,
        SCHEMA_BYTES,
        SCHEMA_ANY,
        SCHEMA_OBJECT,
};

enum schema_flags {
        SCHEMA_LIST = 1 << 0,
        SCHEMA_MAP = 1 << 1,     /* by keys of the user's choice; with SCHEMA_LIST a map of lists */
        SCHEMA_IGNORED = 1 << 2, /* taken and dropped */

        /* The strict dialect. */
        SCHEMA_RAW = 1 << 3,        /* taken as given, unchecked */
        SCHEMA_OPEN = 1 << 4,       /* an object whose unknown keys are dropped */
        SCHEMA_ALSO_SNAKE = 1 << 5, /* ServiceID may be spelled "service_id" */

        /* The weak dialect. */
        SCHEMA_NOT_WEAK = 1 << 6, /* unknown to it */
        SCHEMA_OPTIONAL = 1 << 7, /* zero differs from absent */
        SCHEMA_SHOWN = 1 << 8,    /* the API shows it when absent, too */
        SCHEMA_LOWER = 1 << 9,    /* a text whose letter case is changed */
        SCHEMA_UPPER = 1 << 10,
        SCHEMA_AS_TEXT = 1 << 11, /* a duration that the API shows as "5s" */

        /* The dialect of files. */
        SCHEMA_NOT_IN_FILES = 1 << 12,
        SCHEMA_LATER = 1 << 13, /* a known key without a feature behind it: a warning */
        SCHEMA_LOOSE = 1 << 14, /* underscores are optional in all keys within */
};

struct schema_field {
        const char *name; /* the canonical key; files have it in snake case */
        enum schema_type type;
        unsigned flags;
        const struct schema_field *fields; /* of an object; NULL: it may have any */
        const char *fallback;              /* weak: of a text that is not given */
        const char *alias;                 /* weak: another name */
        unsigned number;     /* in Consul's protobuf message; 0: it is not sent there */
        const void *binding; /* what the table's owner ties to the field */
};

/* --- The strict dialect. */

enum schema_options {
        SCHEMA_IGNORE_UNKNOWN = 1 << 0, /* unknown keys are dropped instead of refused */
        SCHEMA_SNAKE_CASE = 1 << 1,     /* "enable_tag_override" matches EnableTagOverride */
        SCHEMA_KEEP_NULLS = 1 << 2,     /* members that are null stay, as null */
        SCHEMA_EMPTY_ITEMS = 1 << 3,    /* null in a list of objects is one, not dropped */
        SCHEMA_READ_UINT64 = 1 << 4,    /* parse with JSON_READ_UINT64 */
        /* How an unknown key is refused. */
        SCHEMA_EXPLAIN_NAMESPACE = 1 << 5, /* "Namespace" is said to need Consul Enterprise */
        SCHEMA_INVALID_KEYS = 1 << 6,      /* in mapstructure's words */
};

#define SCHEMA_ERROR_MAX 192

/**
 * Check a value against a schema and bring its keys to their canonical form.
 * @in      an object, or null, which counts as an empty object; borrowed.
 * @out     a new reference on success: canonical keys only, types as described, nulls left out
 *          unless kept, later duplicates winning over earlier ones.
 * @error   on failure a sentence naming the field.
 * returns  0, -EINVAL or -ENOMEM.
 * context  any thread.
 */
int schema_apply(const struct schema_field *schema, unsigned options, const json_t *in,
                 json_t **out, char error[SCHEMA_ERROR_MAX]);

/**
 * Parse a request body, which must begin with one JSON value, and apply a schema to it.
 * @list    true: the body is a list of objects, and so is @out.
 * returns  as schema_apply().
 */
int schema_parse(const struct schema_field *schema, unsigned options, const char *body, size_t len,
                 int list, json_t **out, char error[SCHEMA_ERROR_MAX]);

/** Members of a canonical object, with the zero value of the type when absent. */
json_int_t json_schema_int(const json_t *object, const char *name);
int json_schema_bool(const json_t *object, const char *name);

/*
 * --- The weak dialect. Its result is the sparse form: the table's keys, no member that is zero
 * unless it is SCHEMA_OPTIONAL, durations in nanoseconds, times as RFC 3339, bytes as base64.
 */

enum schema_source {
        SCHEMA_FROM_USER, /* keys in any style, values of any convertible type; no unknown keys */
        SCHEMA_FROM_BODY, /* likewise, with the errors of Go's JSON decoder */
        SCHEMA_FROM_ANY,  /* likewise, and unknown keys are dropped */
        SCHEMA_FROM_WIRE, /* as the last; times and bytes are binary strings */
};

/* Of a SCHEMA_ANY value, so that the whole stays within the depth of JSON and msgpack writers. */
#define SCHEMA_ANY_DEPTH_MAX 20

/** Convert an object to the sparse form. returns  a new reference, or NULL with @error. */
json_t *schema_decode(const struct schema_field *schema, const json_t *in,
                      enum schema_source source, struct error *error);

/** Convert a sparse object for the HTTP API; for wire_put_json(). returns  a new reference. */
json_t *schema_show(const struct schema_field *schema, const json_t *sparse);
json_t *schema_to_wire(const struct schema_field *schema, const json_t *sparse);

/** Whether a value is absent, null, false, 0 or empty. */
bool schema_is_zero(const json_t *value);

#endif
