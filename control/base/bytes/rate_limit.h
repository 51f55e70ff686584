#ifndef CONTROL_BASE_BYTES_RATE_LIMIT_H
#define CONTROL_BASE_BYTES_RATE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

/* A token bucket. */
struct rate_limit {
        double per_s; /* 0 or less: no limit */
        double burst;
        double tokens;
        uint64_t at_ms;
};

/** Begin with a full bucket. */
void rate_limit_init(struct rate_limit *limit, double per_s, double burst, uint64_t now_ms);

/** Take a token. returns  false when there is none. */
bool rate_limit_take(struct rate_limit *limit, uint64_t now_ms);

#endif
