#ifndef LICTOR_JSON_READ_H
#define LICTOR_JSON_READ_H

/**
 * The JSON parser. It builds jansson's values, but reads as Go's decoder does, which Consul's
 * clients rely on:
 * - bytes that are no UTF-8 and halves of surrogate pairs become U+FFFD;
 * - of a key given twice the last value counts;
 * - an integer that does not fit into a json_int_t becomes a real, like Go's float64.
 * \u0000 becomes U+FFFD, too, since strings end with a NUL here. The text may have any encoding
 * that encoding_open() knows.
 *
 * Pure. The text may be hostile: time is linear, and values nest at most JSON_READ_DEPTH_MAX deep.
 */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* jansson copies, writes and frees values by recursion, and is made for this depth. */
#define JSON_READ_DEPTH_MAX 2048u

/*
 * Flags beside jansson's JSON_DECODE_ANY, JSON_DISABLE_EOF_CHECK, JSON_REJECT_DUPLICATES and
 * JSON_ALLOW_NUL.
 */
enum json_read_flags {
        /* Refuse what would be mended, and all encodings but UTF-8: for credentials. */
        JSON_READ_STRICT = 1 << 8,
        /* Members named Flags or Index, which are uint64 in Consul, keep all 64 bits within
         * the outer three levels. Only json_uint64_get() can read them. */
        JSON_READ_UINT64 = 1 << 9,
        /* Give errors a line and a column, and jansson's words: for texts that people write. */
        JSON_READ_LOCATE = 1 << 10,
        /* Those words do not quote the token at fault, which may be a secret. */
        JSON_READ_DISCREET = 1 << 11,
};

/**
 * Parse a text, which must be an object or an array unless JSON_DECODE_ANY is set.
 * @error   may be NULL. On failure its text has the words of Go's decoder, and json_error_code()
 *          tells bad syntax from lack of memory and from data after the value.
 * returns  a new reference, or NULL.
 */
json_t *json_read(const char *text, size_t length, size_t flags, json_error_t *error);

/** json_read() without flags, of a NUL-terminated text. @text  may be NULL, which is no JSON. */
json_t *json_read_text(const char *text);

/**
 * Get an integer from 0 to UINT64_MAX that was read with JSON_READ_UINT64.
 * @value   may be NULL.
 * returns  whether it is one; if not, @out is 0.
 */
bool json_uint64_get(const json_t *value, uint64_t *out);

/** Such a member of an object; 0 when it is missing or something else. */
static inline uint64_t json_uint64(const json_t *object, const char *name)
{
        uint64_t value;

        json_uint64_get(json_object_get(object, name), &value);
        return value;
}

#endif
