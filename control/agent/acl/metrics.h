#ifndef LICTOR_AGENT_ACL_METRICS_H
#define LICTOR_AGENT_ACL_METRICS_H

/** The metrics of ACLs, under Consul's names. context  the control thread. */

#include "control/agent/metric.h"

struct acl_resolver;

/** Call @add for each metric, which is borrowed until it returns; for none with ACLs off. */
void acl_resolver_report(const struct acl_resolver *resolver,
                         void (*add)(void *arg, const struct metric *metric), void *arg);

#endif
