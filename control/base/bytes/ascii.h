#ifndef CONTROL_BASE_BYTES_ASCII_H
#define CONTROL_BASE_BYTES_ASCII_H

/** Helpers for texts. Only ASCII has letter case here, as names ignore no other. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static inline uint8_t text_lower_byte(uint8_t c)
{
        return c >= 'A' && c <= 'Z' ? (uint8_t)(c | 0x20) : c;
}

static inline bool text_is_digit(char c)
{
        return c >= '0' && c <= '9';
}

static inline bool text_is_letter(char c)
{
        uint8_t lower = text_lower_byte((uint8_t)c);

        return lower >= 'a' && lower <= 'z';
}

/** A blank, tab or line end. */
static inline bool text_is_space(char c)
{
        return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/** Append the lower-cased text. returns  the position after it; no NUL is written. */
uint8_t *text_put_lower(uint8_t *at, const char *text);

/** Order and equality with letter case ignored. */
int text_compare_fold(const char *a, const char *b);
static inline bool text_equal_fold(const char *a, const char *b)
{
        // Most texts differ in their first byte, which saves the call.
        return ((*a ^ *b) & ~0x20) == 0 && text_compare_fold(a, b) == 0;
}

/** Compares for qsort() texts, or structures that begin with one. */
int text_order(const void *a, const void *b);

/** Write an error as printf does, cut to fit. returns  -EINVAL, for the caller to return. */
int error_set(char *error, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
