#ifndef LICTOR_HTTP_CLIENT_TAIL_H
#define LICTOR_HTTP_CLIENT_TAIL_H

// Keeps the last bytes of an output, whose end usually has the most useful part. Pure.

#include <stddef.h>
#include <stdint.h>

struct check_tail {
        char *bytes; // a ring once it is full
        size_t size_max;
        size_t capacity;
        size_t at; // where the next byte goes
        uint64_t total;
};

/** Begin empty. @size_max  bytes to keep, at least 1. */
void check_tail_init(struct check_tail *tail, size_t size_max);
/** Free its memory. */
void check_tail_fini(struct check_tail *tail);

/**
 * Append bytes, dropping the first ones when it is full.
 * returns  0, or -ENOMEM without a change.
 */
int check_tail_add(struct check_tail *tail, const char *bytes, size_t len);

/** The kept bytes as text, with spaces for NULs. returns a string to be freed; NULL without memory.
 */
char *check_tail_text(const struct check_tail *tail);

/** As check_tail_text(), after a line about dropped bytes if there are any. */
char *check_tail_report(const struct check_tail *tail);

#endif
