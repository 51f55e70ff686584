#ifndef LICTOR_DNS_SLOW_PATH_H
#define LICTOR_DNS_SLOW_PATH_H

/** Answers the queries that workers hand to the control thread. */

#include <uv.h>

#include "control/dns/resolver.h"
#include "dataplane/runtime/runtime.h"

struct dns_slow;

/**
 * Answer a runtime's punted queries on the loop.
 * @runtime, @resolver  borrowed until dns_slow_stop.
 * returns  0 or a negative errno.
 */
int dns_slow_start(uv_loop_t *loop, struct runtime *runtime, struct dns_resolver *resolver,
                   struct dns_slow **out);

/** Stop, after the resolver; the loop's next turn frees it. NULL is allowed. */
void dns_slow_stop(struct dns_slow *take_slow);

#endif
