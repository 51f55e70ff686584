#ifndef LICTOR_MESH_SCHEMA_INTERNAL_H
#define LICTOR_MESH_SCHEMA_INTERNAL_H

// Conversions of single values, in scalar.c.

#include "control/state/mesh/schema/schema.h"

// Converts a value that is no list or map of the field, and no object of a shape. null is zero.
// returns  a new reference, or NULL with @error.
json_t *shape_convert(const struct shape_field *field, const json_t *in, const char *path,
                      bool from_wire, struct error *error);
// A time in Go's binary form; a new reference.
json_t *shape_binary_time(const json_t *in);
// The type that Go gives a JSON value.
const char *shape_go_type(const json_t *value);

#endif
