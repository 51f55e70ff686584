#ifndef LICTOR_METRICS_H
#define LICTOR_METRICS_H

/** The figures of /v1/agent/metrics: data plane, table, process and cluster. */

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "control/agent/metric.h"

struct agent;

/**
 * Gather every figure that the telemetry block lets pass, sorted by name.
 * @out     array of @count, owned by the caller, freed with free().
 * returns  0 or -ENOMEM.
 */
int metrics_gather(const struct agent *agent, struct metric **out, size_t *count);

/* Of all workers since the start. */
struct dns_work {
        uint64_t answered, busy_cycles;
        uint64_t cycles, at_ns; /* the same moment by both clocks */
};

/** The agent must have a runtime. returns  0 or -ENOMEM. */
int metrics_dns_work(const struct agent *agent, struct dns_work *out);

/** Write every figure as a line, as Consul does on SIGUSR1. */
void metrics_dump(const struct agent *agent, FILE *out);

#endif
