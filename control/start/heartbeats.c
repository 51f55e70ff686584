// Heartbeats as a part of the agent: their start and their metrics.

#include "control/local/heartbeats/heartbeats.h"
#include "control/start/metrics/metric_list.h"
#include "control/start/start_internal.h"

int agent_restore_heartbeats(struct agent *agent, char *error, size_t error_size)
{
        const struct heartbeats_options options = {.loop = &agent->loop,
                                                   .log = agent->log,
                                                   .config = agent->config,
                                                   .local = agent->local};

        return heartbeats_create(&agent->heartbeats, &options, error, error_size);
}

int agent_start_heartbeats(struct agent *agent, char *error, size_t error_size)
{
        return heartbeats_start(agent->heartbeats, agent->runtime, error, error_size);
}

void metrics_add_heartbeats(struct metric_list *list, const struct agent *agent)
{
        struct heartbeats_metrics figures;
        const struct beat_counters *counters = &figures.counters;

        if (!heartbeats_metrics(agent->heartbeats, &figures))
                return;
        metric_add(list, METRIC_COUNTER, "lictor.beat.accepted", "Heartbeats accepted.",
                   counters->datagrams[BEAT_ACCEPTED]);
        for (enum beat_verdict v = BEAT_ACCEPTED + 1; v < BEAT_VERDICT_COUNT; v++)
                metric_label(metric_add(list, METRIC_COUNTER, "lictor.beat.dropped",
                                        "Heartbeats refused, by reason.", counters->datagrams[v]),
                             "reason", beat_verdict_name(v));
        metric_add(list, METRIC_COUNTER, "lictor.beat.stale_members",
                   "Statuses in host datagrams for checks that are gone.", counters->stale_members);
        metric_add(list, METRIC_COUNTER, "lictor.beat.expired", "Checks whose heartbeats stopped.",
                   counters->expired);
        metric_add(list, METRIC_COUNTER, "lictor.beat.pauses",
                   "Pauses of the process after which TTLs were restarted.", counters->pauses);
        metric_add(list, METRIC_GAUGE, "lictor.beat.slots", "Checks and hosts that have a key.",
                   figures.slot_count);
        metric_add(list, METRIC_GAUGE, "lictor.beat.bytes", "Memory of heartbeat slots and wheels.",
                   figures.bytes);
}
