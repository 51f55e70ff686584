#include "control/agent/agent.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/start/metrics/metric_list.h"
#include "dataplane/reflect/reflector.h"

static void add_answered(struct metric_list *list, const char *kind, const uint64_t counts[])
{
        for (unsigned state = 0; state < REFLECT_STATE_COUNT; state++) {
                struct metric *metric =
                    metric_add(list, METRIC_COUNTER, "lictor.health.port.answered",
                               "Probes answered on the health port.", counts[state]);

                metric_label(metric, "kind", kind);
                metric_label(metric, "state", reflect_state_name(state));
        }
}

static void add_refused(struct metric_list *list, const char *reason, uint64_t count)
{
        metric_label(metric_add(list, METRIC_COUNTER, "lictor.health.port.refused",
                                "Connections to the health port without a valid probe.", count),
                     "reason", reason);
}

static void add_listener(struct metric_list *list, const struct health_listener_stats *stats)
{
        if (stats == NULL)
                return;
        add_answered(list, "http", stats->http);
        add_answered(list, "agent", stats->agent);
        for (unsigned status = PROBE_VALID + 1; status < PROBE_STATUS_COUNT; status++)
                add_refused(list, probe_status_name(status), stats->refused[status]);
        add_refused(list, "timed_out", stats->timed_out);
        add_refused(list, "evicted", stats->evicted);
}

static void add_reflector(struct metric_list *list, const struct reflector *reflector)
{
        for (unsigned verdict = 0; reflector != NULL && verdict < REFLECT_UNBOUND; verdict++) {
                const uint64_t count = reflector_count(reflector, verdict);

                if (reflect_is_answer(verdict))
                        metric_label(metric_add(list, METRIC_COUNTER,
                                                "lictor.dataplane.reflect.answered",
                                                "Frames answered on bound addresses.", count),
                                     "kind", reflect_verdict_name(verdict));
                else
                        metric_label(
                            metric_add(list, METRIC_COUNTER, "lictor.dataplane.reflect.dropped",
                                       "Frames to bound addresses left unanswered.", count),
                            "reason", reflect_verdict_name(verdict));
        }
}

void metrics_add_answers(struct metric_list *list, const struct agent *agent)
{
        if (agent->health_answers == NULL)
                return;
        add_listener(list, health_answers_stats(agent->health_answers));
        add_reflector(list, health_answers_reflector(agent->health_answers));
}
