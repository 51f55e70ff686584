#ifndef CONTROL_BASE_TEXT_TIMESTAMP_H
#define CONTROL_BASE_TEXT_TIMESTAMP_H

/** Times as RFC 3339 writes them, "2026-01-02T15:04:05.5Z", for the years 0 to 9999. Pure. */

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#define TIMESTAMP_TEXT_MAX 96
/* Go's zero time, 0001-01-01, in Unix seconds. */
#define TIMESTAMP_ZERO_S INT64_C(-62135596800)

/** Read a time with any offset. returns  whether it is one. */
bool timestamp_parse(const char *text, struct timespec *out);

/** Write a time in UTC, without trailing zeros in the fraction. returns  out. */
const char *timestamp_format(struct timespec at, char out[TIMESTAMP_TEXT_MAX]);

#endif
