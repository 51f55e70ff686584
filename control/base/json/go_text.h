#ifndef LICTOR_JSON_GO_TEXT_H
#define LICTOR_JSON_GO_TEXT_H

/** Values and types as Go names them in Consul's errors. */

#include "control/base/json/json_schema.h"

/* Go's binary time: a version, seconds since the year 1, nanoseconds, and the zone, -1 for UTC. */
#define GO_TIME_SIZE 15

/**
 * Print a value as Go's fmt prints what it has decoded.
 * @hcl     from HCL, which decodes an object as a list of one.
 * returns  a string owned by the caller, or NULL without memory.
 */
char *go_text(const json_t *value, bool hcl);

/** The type that Go's JSON decoder gives a value. */
const char *go_value_type(const json_t *value);

/** The type of a field that is neither SCHEMA_ANY nor SCHEMA_OBJECT. */
const char *go_field_type(enum schema_type type);

#endif
