#include <stdio.h>
#include <unistd.h>

#include "control/agent/agent.h"
#include "control/base/process/descriptors.h"
#include "control/local/services/local.h"
#include "control/start/metrics/loop_meter.h"
#include "control/start/metrics/metric_list.h"
#include "control/start/metrics/telemetry/telemetry.h"
#include "control/state/reader/reader.h"

static void add_loop(struct metric_list *list, const struct loop_meter *meter)
{
        struct loop_turns turns;
        struct metric *metric;

        loop_meter_read(meter, &turns);
        metric = metric_add(list, METRIC_GAUGE, "lictor.loop.longest_ms",
                            "Longest turn of the control loop in the last 10 to 20 seconds.", 0);
        metric->value = (double)turns.longest_lately_ns / 1e6;
        metric_add(list, METRIC_COUNTER, "lictor.loop.turns", "Turns of the control loop.",
                   turns.count);
}

static void add_reads(struct metric_list *list, const struct agent *agent)
{
        metric_add(list, METRIC_COUNTER, "lictor.loop.rows",
                   "Rows of the store that the control loop has visited.",
                   store_meter(agent->store)->rows);
        metric_add(list, METRIC_COUNTER, "lictor.reads.in_threads",
                   "Pieces of work that were too long for the control loop and ran in a thread.",
                   reader_job_count(agent->reader));
}

static void add_local(struct metric_list *list, const struct local_state *local)
{
        struct local_metrics figures;

        local_metrics(local, &figures);
        metric_add(list, METRIC_COUNTER, "lictor.local.sync_failures",
                   "Services and checks that the catalog did not take, tried again later.",
                   figures.sync_failures);
        metric_add(list, METRIC_COUNTER, "lictor.local.check_changes",
                   "Times a check of this agent got another status.", figures.check_changes);
}

// What every Prometheus client library exports, Consul's too.
static void add_standard(struct metric_list *list, const struct agent *agent,
                         uint64_t resident_bytes, uint64_t descriptors)
{
        metric_add(list, METRIC_COUNTER, "process.cpu_seconds_total", "Processor time used.", 0)
            ->value = (double)clock() / CLOCKS_PER_SEC;
        metric_add(list, METRIC_GAUGE, "process.resident_memory_bytes",
                   "Memory the process occupies.", resident_bytes);
        metric_add(list, METRIC_GAUGE, "process.open_fds", "Open descriptors.", descriptors);
        metric_add(list, METRIC_GAUGE, "process.max_fds", "The limit on open descriptors.",
                   descriptors_max());
        metric_add(list, METRIC_GAUGE, "process.start_time_seconds", "Unix time of the start.",
                   (uint64_t)agent->start_unix_s);
}

void metrics_add_process(struct metric_list *list, const struct agent *agent)
{
        uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE), descriptors = descriptors_count();
        unsigned long pages = 0, shared = 0;
        FILE *statm = fopen("/proc/self/statm", "re");

        if (statm != NULL) {
                if (fscanf(statm, "%*u %lu %lu", &pages, &shared) != 2)
                        pages = shared = 0;
                fclose(statm);
        }
        metric_add(list, METRIC_GAUGE, "lictor.runtime.resident_bytes",
                   "Memory the process occupies.", pages * page);
        metric_add(list, METRIC_GAUGE, "consul.runtime.sys_bytes", "Memory the process occupies.",
                   pages * page);
        metric_add(list, METRIC_GAUGE, "consul.runtime.alloc_bytes",
                   "Memory the process occupies, without what files back.",
                   (pages - shared) * page);
        metric_add(list, METRIC_GAUGE, "lictor.runtime.descriptors",
                   "Open files and connections of the process.", descriptors);
        metric_add(list, METRIC_GAUGE, "lictor.runtime.descriptors_max",
                   "The limit on open files and connections.", descriptors_max());
        metric_add(list, METRIC_COUNTER, "lictor.log.dropped",
                   "Log lines dropped where nobody read them.", log_dropped(agent->log));
        metric_add(list, METRIC_COUNTER, "lictor.telemetry.failures",
                   "Times metrics could not be sent to a sink.",
                   telemetry_metrics(agent)->sink_failures);
        add_standard(list, agent, pages * page, descriptors);
        if (agent->local != NULL)
                add_local(list, agent->local);
        if (agent->loop_meter != NULL)
                add_loop(list, agent->loop_meter);
        if (agent->reader != NULL)
                add_reads(list, agent);
        metric_add(list, METRIC_GAUGE, "lictor.runtime.uptime_seconds", "Seconds since the start.",
                   (uv_now(&agent->loop) - agent->start_ms) / 1000);
}
