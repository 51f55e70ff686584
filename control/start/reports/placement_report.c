#include "control/start/reports/placement_report.h"

#include "dataplane/cpus/cpu_text.h"
#include "dataplane/runtime/placement.h"
#include "dataplane/worker/worker.h"

#define MODULE   "agent.dataplane"
#define LIST_MAX 256u

static const struct {
        const char *name, *warning;
} rss_texts[] = {
    [ETHDEV_RSS_ONE_QUEUE] = {"off", NULL},
    [ETHDEV_RSS_PEER] = {"peer", NULL},
    [ETHDEV_RSS_PORTS] = {"addresses+ports", NULL},
    [ETHDEV_RSS_UNCONFIRMED] = {"unconfirmed", NULL},
    [ETHDEV_RSS_ADDRESSES] = {"addresses", "RSS ignores UDP ports, so each client loads one queue"},
    [ETHDEV_RSS_SOME_QUEUES] = {"partial", "RSS redirection table leaves queues out"},
    [ETHDEV_RSS_NONE] = {"none", "Device offers no RSS, so one queue may get all questions"},
};

static void report_plan(const struct placement *p, const struct log *log)
{
        static const char *const limits[] = {
            [CPU_LIMIT_QUEUES] = "queues", [CPU_LIMIT_SET] = "cpus", [CPU_LIMIT_QUOTA] = "quota"};
        char polling[LIST_MAX], control[LIST_MAX], allowed[LIST_MAX];
        struct cpu_mask lcores = {0};

        for (unsigned i = 0; i < p->plan.lcore_count; i++)
                lcores.has[p->plan.lcores[i]] = true;
        log_info(log, MODULE, "Chose lcores: lcores=%s control=%s allowed=%s limited_by=%s",
                 cpu_list_format(&lcores, polling, LIST_MAX),
                 cpu_list_format(&p->plan.control, control, LIST_MAX),
                 cpu_list_format(&p->topology.allowed, allowed, LIST_MAX), limits[p->plan.limit]);
        if (p->plan.lcore_count < p->lcore_count)
                log_warn(log, MODULE, "Lcores share CPUs, as the CPU set shrank: lcores=%u cpus=%u",
                         p->lcore_count, p->plan.lcore_count);
}

static void report_port(const struct port_placement *port, bool polls, const struct log *log)
{
        const char *wake = port->has_interrupts ? "interrupt" : "timer";
        char list[LIST_MAX];

        log_info(log, MODULE, "Placed queues: port=%s queues=%u lcores=%s rss=%s wake=%s",
                 port->name, port->queue_count, cpu_list_format(&port->lcores, list, LIST_MAX),
                 rss_texts[port->rss].name, polls ? "poll" : wake);
        if (rss_texts[port->rss].warning != NULL)
                log_warn(log, MODULE, "%s: port=%s", rss_texts[port->rss].warning, port->name);
        if (cpu_mask_count(&port->remote_lcores) > 0)
                log_warn(log, MODULE,
                         "Port is polled from another NUMA node; give it CPUs of its own node: "
                         "port=%s node=%d lcores=%s",
                         port->name, port->node,
                         cpu_list_format(&port->remote_lcores, list, LIST_MAX));
        if (port->starved_node != CPU_ANY_NODE)
                log_warn(log, MODULE,
                         "Packet buffers are on another NUMA node; reserve huge pages on this one: "
                         "port=%s node=%d",
                         port->name, port->starved_node);
}

void placement_report(const struct runtime *runtime, const struct log *log)
{
        const struct placement *placement = placement_of(runtime);
        const uint32_t quota_milli = placement->topology.quota_milli;
        struct port_placement port;

        if (placement->lcore_count > 0)
                report_plan(placement, log);
        if (quota_milli > 0 && runtime_lcore(runtime, (quota_milli - 1) / 1000) != NULL)
                log_warn(log, MODULE,
                         "Busy lcores will use up the cgroup's CPU quota, which stalls the agent: "
                         "quota=%um",
                         quota_milli);
        for (size_t i = 0; placement_of_port(runtime, i, &port); i++)
                report_port(&port, runtime_lcore(runtime, 0)->idle.always_poll, log);
}
