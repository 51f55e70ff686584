#ifndef LICTOR_AGENT_DNS_MISSES_H
#define LICTOR_AGENT_DNS_MISSES_H

/** With catalog_copy = "on_demand": DNS has the copy follow the names that it is asked for. */

#include "control/agent/agent.h"
#include "control/dns/resolver.h"

/** Fill in the resolver's settings; all zero for an agent with the whole catalog. */
void dns_misses_of(struct agent *agent, struct dns_misses *out);

#endif
