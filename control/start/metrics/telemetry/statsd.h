#ifndef LICTOR_TELEMETRY_STATSD_H
#define LICTOR_TELEMETRY_STATSD_H

/** The difference between two readings of all metrics, as lines of statsd or DogStatsD. Pure. */

#include <jansson.h>

#include "control/agent/metric.h"
#include "control/base/bytes/byte_buffer.h"

struct metric_reading {
        struct metric *metrics; /* of metrics_name() */
        size_t count;
        time_t at_s;
};

struct statsd_dialect {
        bool has_tags;        /* else the values of labels end the name */
        const json_t *tags;   /* for every line; may be NULL */
        const char *hostname; /* follows the prefix of gauges; may be NULL */
};

/** Append every gauge, the growth of counters, and a sample of the new durations with its rate. */
void statsd_write(struct byte_buffer *out, const struct statsd_dialect *dialect,
                  const struct metric_reading *before, const struct metric_reading *now);

#endif
