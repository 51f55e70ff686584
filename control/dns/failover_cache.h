#ifndef LICTOR_DNS_FAILOVER_CACHE_H
#define LICTOR_DNS_FAILOVER_CACHE_H

/**
 * A dns_failover in front of another one: questions for a name that come while it is asked for
 * share one call. With dns_config.use_cache its answer is kept for later ones.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/dns/resolver.h"

/* Names with waiting questions or a kept answer; questions for others are not shared. */
#define SHARED_FAILOVER_NAMES_MAX 256u
/* The upper limit of cache_max_age here. */
#define SHARED_FAILOVER_AGE_MAX_MS 10000u

struct shared_failover;

/**
 * @inner   executes the queries; copied.
 * returns  0 or -ENOMEM.
 */
int shared_failover_create(uv_loop_t *loop, const struct dns_failover *inner,
                           struct shared_failover **out);

/** Set how long an answer is kept; 0: not at all. */
void shared_failover_set_age(struct shared_failover *shared, uint64_t age_ms);

/** The interface to use in place of the inner one. */
struct dns_failover shared_failover_front(struct shared_failover *shared);

/** End it after all calls; the loop's next turn frees it. NULL is allowed and does nothing. */
void shared_failover_destroy(struct shared_failover *take_shared);

#endif
