#ifndef LICTOR_TELEMETRY_H
#define LICTOR_TELEMETRY_H

/**
 * Every two seconds: samples the durations that nobody times one by one, and sends all metrics to
 * the sinks of the telemetry block. It follows reloads by itself.
 */

#include <jansson.h>
#include <stddef.h>

#include "raft/node/quantiles.h"

struct agent;

struct telemetry_metrics {
        struct summary feed_client_contact; /* on the leader: how overdue each follower is */
        struct summary dns_answer; /* workers' busy time per answer, a mean for each tick */
        double dns_busy_ms;
        uint64_t sink_failures;
};

/** returns  0 or -ENOMEM. */
int telemetry_start(struct agent *agent, char *error, size_t error_size);

/** Send once more, so all parts must still run. The loop's next turn frees it. */
void telemetry_stop(struct agent *agent);

/** All zero while it does not run. */
const struct telemetry_metrics *telemetry_metrics(const struct agent *agent);

#endif
