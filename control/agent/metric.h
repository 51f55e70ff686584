#ifndef CONTROL_AGENT_METRIC_H
#define CONTROL_AGENT_METRIC_H

/** A figure that /v1/agent/metrics shows. */

#include <stdbool.h>
#include <stdint.h>

#include "control/base/bytes/histogram.h"
#include "raft/node/quantiles.h"

enum metric_kind { METRIC_GAUGE, METRIC_COUNTER, METRIC_SAMPLE };

#define METRIC_LABEL_MAX 9u

struct metric_label {
        const char *name; /* static */
        char value[48];
};

/* A row of a table of metrics. The help is also the metric's entry in docs/reference/metrics.md. */
struct metric_name {
        enum metric_kind kind;
        const char *name, *help;
};

/* One figure. The name is dotted, e.g. "lictor.dataplane.received". */
struct metric {
        const char *name; /* static; once gathered, in the allocation of its array */
        const char *help; /* static; one sentence for Prometheus' HELP line */
        enum metric_kind kind;
        unsigned label_count;
        struct metric_label labels[METRIC_LABEL_MAX + 1]; /* one for Prometheus' quantile */
        double value;                                     /* of samples their sum */
        uint64_t count;                                   /* of samples */
        double max;                                       /* likewise */
        /* Of samples without labels, in milliseconds; or NULL. Borrowed from the agent. */
        const struct histogram *histogram;
        struct summary summary;  /* of samples, for their spread; may be empty */
        bool has_labels_in_name; /* their values are to end the name instead */
        size_t prefix_length;    /* of "consul." or its like, once gathered */
};

/** A METRIC_SAMPLE without labels. @summary  copied. */
struct metric metric_of_summary(const char *name, const char *help, const struct summary *summary);

/** For qsort(): by name, samples before a gauge of their name, then by labels. */
int metric_order(const void *left, const void *right);

#define METRIC_RECENT_MAX (2 * SUMMARY_SLOTS)

struct metric_sample {
        double ms;
        double weight; /* how many durations it stands for */
};

/** The durations kept of the last 10 to 20 s, but for the first @skipped ever. returns  how many.
 */
unsigned metric_recent(const struct metric *metric, uint64_t skipped, time_t now_s,
                       struct metric_sample out[METRIC_RECENT_MAX]);

/** Of the same; NaN without any. @rank  from 0 to 1. */
double metric_quantile(const struct metric *metric, double rank, time_t now_s);

/** The standard deviation since the start. */
double metric_deviation(const struct metric *metric);

#endif
