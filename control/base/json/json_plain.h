#ifndef LICTOR_JSON_PLAIN_H
#define LICTOR_JSON_PLAIN_H

#include <jansson.h>
#include <stddef.h>

#define JSON_PLAIN_DEPTH_MAX 16

/**
 * The fast path for request bodies, on which jansson's lexer spends over 100 instructions a byte:
 * parse the object or array that a text begins with, if its strings are ASCII without escapes, its
 * numbers unsigned integers of at most 18 digits, and its depth at most JSON_PLAIN_DEPTH_MAX.
 * returns  a new reference to what json_read() would give, or NULL for any other text, well-formed
 *          or not, and without memory.
 */
json_t *json_plain_read(const char *text, size_t len);

#endif
