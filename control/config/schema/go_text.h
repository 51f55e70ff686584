#ifndef LICTOR_CONFIG_SCHEMA_GO_TEXT_H
#define LICTOR_CONFIG_SCHEMA_GO_TEXT_H

#include <jansson.h>
#include <stdbool.h>

/**
 * Print a value as Go's fmt prints what it has decoded.
 * @hcl     from HCL, which decodes an object as a list of one.
 * returns  a string owned by the caller, or NULL without memory.
 */
char *go_text(const json_t *value, bool hcl);

#endif
