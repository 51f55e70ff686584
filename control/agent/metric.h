#ifndef CONTROL_AGENT_METRIC_H
#define CONTROL_AGENT_METRIC_H

/** A figure that /v1/agent/metrics shows. */

#include <stdint.h>

#include "control/base/bytes/histogram.h"

enum metric_kind { METRIC_GAUGE, METRIC_COUNTER, METRIC_SAMPLE };

#define METRIC_LABEL_MAX 9u

struct metric_label {
        const char *name; /* static */
        char value[48];
};

/* One figure. The name is dotted, e.g. "lictor.dataplane.received". */
struct metric {
        const char *name; /* static */
        const char *help; /* static; one sentence for Prometheus' HELP line */
        enum metric_kind kind;
        unsigned label_count;
        struct metric_label labels[METRIC_LABEL_MAX];
        double value;   /* of samples their sum */
        uint64_t count; /* of samples */
        double max;     /* likewise */
        /* Of samples without labels, in milliseconds; or NULL. Borrowed from the agent. */
        const struct histogram *histogram;
};

#endif
