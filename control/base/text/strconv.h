#ifndef CONTROL_BASE_TEXT_STRCONV_H
#define CONTROL_BASE_TEXT_STRCONV_H

/** Texts that Consul reads and writes with Go's strconv package, to the letter. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** 1, t, T, true, True, TRUE, and 0, f, F, false, False, FALSE. returns  false for anything else.
 */
bool go_parse_bool(const char *text, bool *out);

/**
 * Read a decimal number.
 * returns  NULL, or what is wrong in strconv's words: "invalid syntax" or "value out of range".
 */
const char *go_parse_uint(const char *text, uint64_t *out);
const char *go_parse_int(const char *text, int64_t *out);

#define GO_UINT_DIGITS_MAX 20

/** Write a number in decimal, without a NUL. returns  the position after it. */
char *go_put_uint(char *to, uint64_t value);

/**
 * Read the escape that follows a backslash in a string literal.
 * @out      the 1 to 4 bytes it stands for, *out_len of them.
 * returns   how many characters it takes, 0 when it is none.
 */
size_t go_unescape(const char *text, size_t len, char out[4], size_t *out_len);

/**
 * Read a string literal in double quotes or backquotes.
 * @out      room for @len bytes, or NULL only to check; NUL-terminated.
 * @out_len  set unless NULL.
 * returns   false when it is none.
 */
bool go_unquote(const char *text, size_t len, char *out, size_t *out_len);

/** Write a text as %q does, cut to fit; bytes beyond ASCII stay. @size  at least 3. returns  @out.
 */
const char *go_quote(const char *text, char *out, size_t size);

/* Likewise for a message; valid to the end of the block. */
#define GO_QUOTED_MAX   512
#define GO_QUOTED(text) go_quote(text, (char[GO_QUOTED_MAX]){0}, GO_QUOTED_MAX)

#endif
