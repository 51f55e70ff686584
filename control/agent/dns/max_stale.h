#ifndef LICTOR_AGENT_DNS_MAX_STALE_H
#define LICTOR_AGENT_DNS_MAX_STALE_H

/**
 * Applies allow_stale and max_stale of dns_config: tells the data plane when its entries are too
 * old to answer from. The slow path then waits for fresh ones, or answers SERVFAIL.
 *
 * context  the control thread.
 */

#include <stdbool.h>

struct agent;
struct dns_max_stale;

/** Begin, after the publisher and the server or feed client. returns  NULL when out of memory. */
struct dns_max_stale *dns_max_stale_start(struct agent *agent);

/** End, before those. NULL is allowed and does nothing. */
void dns_max_stale_stop(struct dns_max_stale *take_freshness);

/** Check at once, after new settings or a new copy. NULL is allowed and does nothing. */
void dns_max_stale_check(struct dns_max_stale *freshness);

/** Whether the agent has been without its servers for longer than max_stale, and at least 3 s. */
bool dns_max_stale_is_exceeded(const struct dns_max_stale *freshness);

#endif
