// The keys of telemetry.

#include "control/config/schema/macros.h"

const struct schema_field schema_telemetry[] = {
    LATER("circonus_api_app", TEXT),
    LATER("circonus_api_token", TEXT),
    LATER("circonus_api_url", TEXT),
    LATER("circonus_broker_id", TEXT),
    LATER("circonus_broker_select_tag", TEXT),
    LATER("circonus_check_display_name", TEXT),
    LATER("circonus_check_force_metric_activation", TEXT),
    LATER("circonus_check_id", TEXT),
    LATER("circonus_check_instance_id", TEXT),
    LATER("circonus_check_search_tag", TEXT),
    LATER("circonus_check_tags", TEXT),
    LATER("circonus_submission_interval", TEXT),
    LATER("circonus_submission_url", TEXT),
    // Keeps the host's name out of the names of gauges for statsd and statsite.
    FLAG("disable_hostname"),
    // Leaves out `consul.http.GET.v1.kv._` and its like, which repeat `consul.api.http`. Default:
    // `true`.
    FLAG("disable_compat_1.9"),
    // A DogStatsD sink, as `host:port` or `unix:///path`. Labels become tags.
    TEXT("dogstatsd_addr"),
    // Further tags for DogStatsD, each as `name:value`.
    TEXTS("dogstatsd_tags"),
    // Adds `consul.host.*`, sampled every 10 s. Reload: no.
    FLAG("enable_host_metrics"),
    // Reports the metrics that `prefix_filter` does not match. Default: `true`.
    FLAG("filter_default"),
    // Prefixes to report or drop, such as `["-consul.raft", "+consul.raft.apply"]`. The longest
    // decides.
    TEXTS("prefix_filter"),
    // Replaces `consul` in the names of metrics. The dashboard and alerts expect the default.
    // Default: `"consul"`.
    TEXT("metrics_prefix"),
    // Any time above 0 opens `/v1/agent/metrics?format=prometheus`. Default: `"0s"`.
    DURATION("prometheus_retention_time"),
    // Keeps trying a sink whose name could not be looked up at first. Default: `true`.
    FLAG("retry_failed_connection"),
    // A statsd sink, as `host:port`, by UDP. The values of labels end the name.
    TEXT("statsd_address"),
    // A statsite sink, as `host:port`, by TCP.
    TEXT("statsite_address"),
    END,
};
