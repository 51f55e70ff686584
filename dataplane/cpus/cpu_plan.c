#include "dataplane/cpus/cpu_plan.h"

struct choice {
        const struct cpu_topology *topology;
        struct cpu_mask free;
        struct cpu_mask polled_cores;
        unsigned control_cpu;
};

unsigned cpu_mask_count(const struct cpu_mask *mask)
{
        unsigned count = 0;

        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                count += mask->has[cpu];
        return count;
}

static unsigned all_but_one(unsigned cpus)
{
        return cpus > 1 ? cpus - 1 : 1;
}

static unsigned affordable(const struct cpu_topology *t, unsigned wanted, enum cpu_limit *limit)
{
        const unsigned by_set = all_but_one(cpu_mask_count(&t->allowed));
        const unsigned by_quota = all_but_one(t->quota_milli / 1000);

        if (by_set < wanted) {
                wanted = by_set;
                *limit = CPU_LIMIT_SET;
        }
        if (t->quota_milli > 0 && by_quota < wanted) {
                wanted = by_quota;
                *limit = CPU_LIMIT_QUOTA;
        }
        return wanted;
}

// The first CPU of the node that has most to spare. returns  CPU_MAX when none is allowed.
static unsigned choose_control(const struct cpu_topology *t, const struct cpu_demand ports[],
                               unsigned port_count)
{
        unsigned best = CPU_MAX;
        int64_t best_spare = INT64_MIN;

        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++) {
                int64_t spare = 0;

                if (!t->allowed.has[cpu])
                        continue;
                for (unsigned other = 0; other < CPU_MAX; other++)
                        spare += t->allowed.has[other] && t->node[other] == t->node[cpu];
                for (unsigned p = 0; p < port_count; p++)
                        if (ports[p].node == t->node[cpu])
                                spare -= ports[p].queue_count;
                if (spare > best_spare) {
                        best = cpu;
                        best_spare = spare;
                }
        }
        return best;
}

// By weight: the port's node, a core without another lcore, a core without the control thread.
static unsigned merit(const struct choice *c, unsigned cpu, int node)
{
        const struct cpu_topology *t = c->topology;

        return 4u * (t->node[cpu] == node) + 2u * !c->polled_cores.has[t->core[cpu]] +
               (t->core[cpu] != t->core[c->control_cpu]);
}

// Among equals the highest wins: the kernel's housekeeping favours the first CPUs.
static unsigned take_cpu(struct choice *c, int node)
{
        unsigned best = c->control_cpu, best_merit = 0;

        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++) {
                if (c->free.has[cpu] && merit(c, cpu, node) >= best_merit) {
                        best = cpu;
                        best_merit = merit(c, cpu, node);
                }
        }
        c->free.has[best] = false;
        c->polled_cores.has[c->topology->core[best]] = true;
        return best;
}

// The lcores' SMT siblings stay idle, unless no other core is left.
static void leave_to_control(struct choice *c, struct cpu_mask *control)
{
        c->free.has[c->control_cpu] = true;
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                control->has[cpu] =
                    c->free.has[cpu] && !c->polled_cores.has[c->topology->core[cpu]];
        if (cpu_mask_count(control) == 0)
                *control = c->free;
}

void cpu_plan_make(const struct cpu_topology *topology, const struct cpu_demand ports[],
                   unsigned port_count, unsigned lcore_max, struct cpu_plan *out)
{
        struct choice c = {.topology = topology,
                           .free = topology->allowed,
                           .control_cpu = choose_control(topology, ports, port_count)};
        unsigned count = 0;

        *out = (struct cpu_plan){.limit = CPU_LIMIT_QUEUES};
        if (c.control_cpu == CPU_MAX)
                return;
        c.free.has[c.control_cpu] = false;
        for (unsigned p = 0; p < port_count; p++)
                count += ports[p].queue_count;
        count = affordable(topology, count < lcore_max ? count : lcore_max, &out->limit);
        // Ports take turns, so that each has an lcore on its node before any has two.
        for (unsigned queue = 0; out->lcore_count < count; queue++)
                for (unsigned p = 0; p < port_count && out->lcore_count < count; p++)
                        if (queue < ports[p].queue_count)
                                out->lcores[out->lcore_count++] = take_cpu(&c, ports[p].node);
        leave_to_control(&c, &out->control);
}
