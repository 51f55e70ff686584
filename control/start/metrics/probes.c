#include "control/local/probes/probes.h"
#include "control/agent/agent.h"
#include "control/start/metrics/metric_list.h"
#include "dataplane/probe/probe_lane.h"

void metrics_add_probes(struct metric_list *list, const struct agent *agent)
{
        static const char *const outcomes[PROBE_OUTCOME_COUNT] = {
            [PROBE_PASSED] = "passed",           [PROBE_REFUSED] = "refused",
            [PROBE_UNREACHABLE] = "unreachable", [PROBE_TIMED_OUT] = "timed_out",
            [PROBE_UNRESOLVED] = "unresolved",   [PROBE_UNSENT] = "unsent"};
        static const char *const matches[PROBE_MATCH_COUNT] = {[PROBE_FOREIGN] = "foreign",
                                                               [PROBE_BAD_COOKIE] = "bad_cookie",
                                                               [PROBE_DUPLICATE] = "duplicate",
                                                               [PROBE_ACCEPTED] = "accepted"};
        struct probe_counters counters;
        size_t checks;

        if (!probes_count(agent->probes, &counters, &checks))
                return;
        metric_add(list, METRIC_GAUGE, "lictor.probes.checks", "Checks that lcores probe.", checks);
        metric_add(list, METRIC_COUNTER, "lictor.probes.sent", "Probes sent.", counters.sent);
        metric_add(list, METRIC_COUNTER, "lictor.probes.delayed",
                   "Times a rate limit held a probe back.", counters.delayed);
        metric_add(list, METRIC_COUNTER, "lictor.probes.edges",
                   "Changes reported to the control thread.", counters.edges);
        metric_add(list, METRIC_COUNTER, "lictor.probes.inconclusive",
                   "Probe timeouts ignored because an lcore was overloaded.",
                   counters.inconclusive);
        for (unsigned i = PROBE_PASSED; i < PROBE_OUTCOME_COUNT; i++)
                metric_label(metric_add(list, METRIC_COUNTER, "lictor.probes.results",
                                        "Rounds of probes before thresholds, by outcome.",
                                        counters.results[i]),
                             "outcome", outcomes[i]);
        for (unsigned i = 0; i < PROBE_MATCH_COUNT; i++)
                metric_label(
                    metric_add(list, METRIC_COUNTER, "lictor.probes.replies",
                               "Replies to probes, by verdict; bad_cookie means late or forged.",
                               counters.replies[i]),
                    "verdict", matches[i]);
}
