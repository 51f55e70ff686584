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
#define FAILOVER_CACHE_NAMES_MAX 256u
/* The upper limit of cache_max_age here. */
#define FAILOVER_CACHE_AGE_MAX_MS 10000u

struct failover_cache;

/**
 * @inner   executes the queries; copied.
 * returns  0 or -ENOMEM.
 */
int failover_cache_create(uv_loop_t *loop, const struct dns_failover *inner,
                          struct failover_cache **out);

/** Set how long an answer is kept; 0: not at all. */
void failover_cache_set_age(struct failover_cache *shared, uint64_t age_ms);

/** The interface to use in place of the inner one. */
struct dns_failover failover_cache_source(struct failover_cache *shared);

/** End it after all calls; the loop's next turn frees it. NULL is allowed and does nothing. */
void failover_cache_destroy(struct failover_cache *take_shared);

#endif
