#ifndef LICTOR_JSON_READ_H
#define LICTOR_JSON_READ_H

#include <jansson.h>
#include <stddef.h>

/**
 * Parse JSON that people or programs wrote as Go's decoder does, where jansson refuses it: bytes
 * that are no UTF-8 and halves of surrogate pairs become U+FFFD, and of a key given twice the last
 * value counts. A NUL (\u0000) becomes U+FFFD, too, as texts end with one here. The text may have
 * any encoding that encoding_open() knows.
 * @flags   jansson's.
 * @error   may be NULL.
 * returns  a new reference or NULL.
 */
json_t *json_read(const char *text, size_t length, size_t flags, json_error_t *error);

#endif
