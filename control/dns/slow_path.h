#ifndef LICTOR_DNS_SLOW_PATH_H
#define LICTOR_DNS_SLOW_PATH_H

/** Answers the queries that workers hand to the control thread. */

#include <uv.h>

#include "control/dns/resolver.h"
#include "dataplane/runtime/runtime.h"

struct dns_slow;

/* Why a worker could not answer. */
enum dns_slow_reason {
        DNS_SLOW_RECURSOR,
        DNS_SLOW_DATACENTER,
        DNS_SLOW_PREPARED_QUERY,
        DNS_SLOW_MESH,
        DNS_SLOW_STALE,
        DNS_SLOW_ALIAS,
        DNS_SLOW_REASON_COUNT
};

/**
 * Answer a runtime's punted queries on the loop.
 * @runtime, @resolver  borrowed until dns_slow_stop.
 * returns  0 or a negative errno.
 */
int dns_slow_start(uv_loop_t *loop, struct runtime *runtime, struct dns_resolver *resolver,
                   struct dns_slow **out);

/** The queries taken since the start, by reason; zeros for NULL. */
void dns_slow_counts(const struct dns_slow *slow, uint64_t out[DNS_SLOW_REASON_COUNT]);

/** Stop, after the resolver; the loop's next turn frees it. NULL is allowed. */
void dns_slow_stop(struct dns_slow *take_slow);

#endif
