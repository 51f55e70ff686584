#ifndef CONTROL_AGENT_LIMITS_LIMITER_H
#define CONTROL_AGENT_LIMITS_LIMITER_H

/**
 * A rate for all requests of one class, and one for each source address. As in Consul, a burst is
 * ten times the rate rounded down, so a rate below 1 lets nothing through.
 */

#include "control/base/bytes/rate_limit.h"

#define LIMITER_SETS 1024u
#define LIMITER_WAYS 4u

enum limiter_verdict { LIMITER_ALLOWS, LIMITER_OVER_GLOBAL, LIMITER_OVER_SOURCE };

struct limiter {
        uint64_t seed;
        struct rate_limit global;
        uint64_t closed_until_ms;
        double source_rate;
        /* A new source replaces the one of its set that has been quiet longest. */
        struct limiter_source {
                uint64_t hash;
                struct rate_limit bucket;
        } sources[LIMITER_SETS][LIMITER_WAYS];
};

/** Begin without limits. @seed  secret, so that sources cannot aim at each other's sets. */
void limiter_init(struct limiter *limiter, uint64_t seed);

/**
 * Set the rates, in requests a second; negative: no limit. A changed rate begins with a full burst.
 * If the global one was used up, that is a second later, the period at which Consul renews its own.
 */
void limiter_set(struct limiter *limiter, double rate, double source_rate, uint64_t now_ms);

/** Count a request. @source  "ip:port"; the port does not matter. NULL: only the global rate. */
enum limiter_verdict limiter_take(struct limiter *limiter, const char *source, uint64_t now_ms);

/** Count a request that another limiter has allowed: it may put this one a burst into debt. */
void limiter_charge(struct limiter *limiter, uint64_t now_ms);

#endif
