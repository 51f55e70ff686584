#ifndef LICTOR_JSON_UINT64_H
#define LICTOR_JSON_UINT64_H

#include <jansson.h>
#include <stddef.h>

/**
 * Parse JSON whose integers may need 64 bits without a sign, as a key's flags do: jansson has
 * signed ones, so a large one becomes negative, and a cast to uint64_t restores it. returns  a new
 * reference, or NULL when it is no JSON.
 */
json_t *wide_json_load(const char *text, size_t length);

#endif
