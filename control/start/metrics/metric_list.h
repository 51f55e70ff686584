#ifndef LICTOR_METRICS_METRIC_LIST_H
#define LICTOR_METRICS_METRIC_LIST_H

#include "control/start/metrics/metrics.h"

struct agent;

struct metric_list {
        struct metric *items;
        size_t count;
        size_t capacity;
        int status; /* -ENOMEM once memory ran out */
};

/** Add a figure. returns the metric, to be labelled or changed; never NULL. */
struct metric *metric_add(struct metric_list *list, enum metric_kind kind, const char *name,
                          const char *help, uint64_t value);
struct metric *metric_add_summary(struct metric_list *list, const char *name, const char *help,
                                  const struct summary *summary);
/** Give a figure one more label. @value copied. */
void metric_label(struct metric *metric, const char *name, const char *value);

/** Add the figures of the process: memory, descriptors, log, loop, its own services. */
void metrics_add_process(struct metric_list *list, const struct agent *agent);

/** Add the figures of the health port, of bound addresses and of BFD, if they are in use. */
void metrics_add_answers(struct metric_list *list, const struct agent *agent);

/** Add the figures of edges, once there has been one. */
void metrics_add_edges(struct metric_list *list, const struct agent *agent);

/** Add the figures of heartbeats, once they are in use. */
void metrics_add_heartbeats(struct metric_list *list, const struct agent *agent);

/** Add the figures of probes by lcores, once there have been any. */
void metrics_add_probes(struct metric_list *list, const struct agent *agent);

/** Add the figures of dns_config.zones, if there are any. */
void metrics_add_zones(struct metric_list *list, const struct agent *agent);

/** Add the figures of gossip, the server port, calls and followers. */
void metrics_add_cluster(struct metric_list *list, const struct agent *agent);

/** Add the figures that Consul's dashboards ask for and that have no place above. */
void metrics_add_consul(struct metric_list *list, const struct agent *agent);

/** Add the figures of the host, with telemetry.enable_host_metrics. */
void metrics_add_host(struct metric_list *list, const struct agent *agent);

/** The expiry of the agent's certificate. */
void metrics_add_tls(struct metric_list *list, const struct agent *agent);

/** Requests over limits.request_limits. */
void metrics_add_limits(struct metric_list *list, const struct agent *agent);

#endif
