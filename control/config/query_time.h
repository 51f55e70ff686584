#ifndef CONTROL_CONFIG_QUERY_TIME_H
#define CONTROL_CONFIG_QUERY_TIME_H

/** How long blocking queries wait: `default_query_time` and `max_query_time`. */

#include <stdint.h>

/* A wait is longer by a random part of its sixteenth, so that queries do not end together. */
#define WAIT_JITTER_DIVISOR 16

struct config;

/** The wait of a query, without jitter. @asked_ns  0 or less: the default. */
uint64_t query_time_ms(const struct config *config, int64_t asked_ns);

#endif
