#include "control/start/reports/descriptor_report.h"

#include <stdlib.h>

#include "control/agent/agent.h"
#include "control/api/api.h"
#include "control/base/process/descriptors.h"
#include "control/wire/http/http.h"

#define LINE_INTERVAL_MS 60000u

struct descriptor_report {
        struct log_limit limit;
        uint64_t refused_told;
};

struct descriptor_report *descriptor_report_create(void)
{
        struct descriptor_report *report = calloc(1, sizeof(*report));

        if (report != NULL)
                report->limit.interval_ms = LINE_INTERVAL_MS;
        return report;
}

void descriptor_report_run(struct descriptor_report *report, const struct agent *agent,
                           uint64_t now_ms)
{
        struct http_stats http = {0};
        uint64_t suppressed;

        if (agent->api != NULL)
                (void)api_http_stats(agent->api, &http);
        if (http.out_of_descriptors == report->refused_told && !descriptors_ran_out())
                return;
        if (!log_limit_allow(&report->limit, now_ms, &suppressed))
                return;
        log_warn(agent->log, "agent",
                 "No more files and connections can be opened; raise the limit (LimitNOFILE= of a "
                 "systemd unit, ulimit -n): limit=%zu open=%zu http_connections_refused=%llu",
                 descriptors_max(), descriptors_count(),
                 (unsigned long long)(http.out_of_descriptors - report->refused_told));
        report->refused_told = http.out_of_descriptors;
}
