#include "dataplane/runtime/placement.h"

#include <assert.h>
#include <string.h>

#include "dataplane/cpus/cpu_host.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/runtime/dpdk_port.h"
#include "dataplane/runtime/runtime_internal.h"

static_assert(CPU_MAX == CPU_SETSIZE && CPU_LCORE_MAX == RUNTIME_LCORE_MAX, "plans fit runtimes");

static int device_node(const char *device)
{
        struct device_backing backing;

        if (device == NULL)
                return CPU_ANY_NODE;
        device_backing_parse(device, &backing);
        return backing.kind == BACKING_INTERFACE ? cpu_host_interface_node("", backing.name)
                                                 : cpu_host_pci_node("", device);
}

static void list_demands(struct placement *p, const struct runtime_config *config)
{
        if (config->driver != RUNTIME_DPDK) {
                p->ports[p->port_count++] = (struct cpu_demand){
                    (unsigned)config->listen_count * config->socket_worker_count, CPU_ANY_NODE};
                return;
        }
        if (config->port_count > RUNTIME_PORT_MAX)
                return; // the check of the settings refuses them
        for (size_t i = 0; i < config->port_count; i++)
                p->ports[p->port_count++] = (struct cpu_demand){
                    config->ports[i].queue_count, device_node(config->ports[i].bond.member_count > 0
                                                                  ? config->ports[i].bond.members[0]
                                                                  : config->ports[i].device)};
}

void placement_init(struct placement *placement, struct runtime_config *config,
                    const cpu_set_t *cpus)
{
        struct placement *p = placement;
        struct cpu_mask allowed;

        *p = (struct placement){.is_auto = config->has_auto_lcores};
        if (!p->is_auto && config->driver != RUNTIME_DPDK)
                return;
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                allowed.has[cpu] = CPU_ISSET(cpu, cpus);
        cpu_host_topology("", &allowed, &p->topology);
        list_demands(p, config);
        if (!p->is_auto)
                return;
        if (cpu_host_cpuset("", &p->cpuset))
                for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                        p->excluded.has[cpu] = p->cpuset.has[cpu] && !allowed.has[cpu];
        cpu_plan_make(&p->topology, p->ports, p->port_count, CPU_LCORE_MAX, &p->plan);
        p->lcore_count = p->plan.lcore_count;
        config->lcores = p->plan.lcores;
        config->lcore_count = p->lcore_count;
}

struct queue_spread placement_spread(const struct placement *placement,
                                     const struct runtime_config *config)
{
        struct queue_spread spread = {.lcore_count = (unsigned)config->lcore_count};

        for (unsigned i = 0; i < spread.lcore_count; i++)
                spread.nodes[i] = placement->topology.node[config->lcores[i]];
        for (unsigned i = 0; i < placement->port_count; i++)
                spread.queue_count += placement->ports[i].queue_count;
        return spread;
}

static cpu_set_t set_of(const struct cpu_mask *mask)
{
        cpu_set_t set;

        CPU_ZERO(&set);
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                if (mask->has[cpu])
                        CPU_SET(cpu, &set);
        return set;
}

cpu_set_t placement_control_cpus(const struct placement *placement)
{
        return set_of(&placement->plan.control);
}

// Workers keep their queues, so with fewer CPUs than before some share one.
static void move_workers(struct runtime *rt, const struct cpu_plan *plan)
{
        unsigned next = 0;

        for (unsigned i = 0; i < rt->worker_count; i++) {
                struct runtime_worker *rw = &rt->workers[i];
                cpu_set_t cpu;

                if (rw->cpu < 0 || !rw->is_running)
                        continue;
                rw->cpu = (int)plan->lcores[next++ % plan->lcore_count];
                CPU_ZERO(&cpu);
                CPU_SET((size_t)rw->cpu, &cpu);
                // Fails when the cpuset has changed again, which the next look finds.
                (void)pthread_setaffinity_np(rw->thread, sizeof(cpu), &cpu);
        }
}

bool placement_follow(struct runtime *rt)
{
        struct placement *p = &rt->placement;
        struct cpu_mask cpuset, allowed;
        cpu_set_t control;

        if (p->lcore_count == 0 || !cpu_host_cpuset("", &cpuset) ||
            memcmp(&cpuset, &p->cpuset, sizeof(cpuset)) == 0)
                return false;
        p->cpuset = cpuset;
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++)
                allowed.has[cpu] = cpuset.has[cpu] && !p->excluded.has[cpu];
        cpu_host_topology("", cpu_mask_count(&allowed) > 0 ? &allowed : &cpuset, &p->topology);
        cpu_plan_make(&p->topology, p->ports, p->port_count, p->lcore_count, &p->plan);
        rt->cpus_before = set_of(&p->topology.allowed);
        control = placement_control_cpus(p);
        runtime_move_threads(&control);
        move_workers(rt, &p->plan);
        return true;
}

const struct placement *placement_of(const struct runtime *rt)
{
        return &rt->placement;
}

static void add_queue(struct port_placement *out, const struct placement *p, unsigned cpu,
                      const struct worker_unit *unit)
{
        out->lcores.has[cpu] = true;
        out->remote_lcores.has[cpu] =
            out->node != CPU_ANY_NODE && p->topology.node[cpu] != out->node;
        out->has_interrupts = unit->queue->interrupt != NULL;
}

/* returns  NULL if the worker polls no queue of the port. */
static const struct worker_unit *unit_on(const struct worker *w, const struct dpdk_port *port)
{
        for (unsigned u = 0; u < w->unit_count; u++)
                for (unsigned q = 0; q < port->queue_count; q++)
                        if (w->units[u].queue == dpdk_port_queue(port, q))
                                return &w->units[u];
        return NULL;
}

const char *placement_poller(const struct runtime *rt, size_t port_index, unsigned nth)
{
        for (unsigned i = 0; port_index < rt->port_count && i < rt->worker_count; i++)
                if (unit_on(rt->workers[i].worker, rt->ports[port_index]) != NULL && nth-- == 0)
                        return rt->workers[i].name;
        return NULL;
}

bool placement_of_port(const struct runtime *rt, size_t index, struct port_placement *out)
{
        const struct dpdk_port *port;

        if (index >= rt->port_count)
                return false;
        port = rt->ports[index];
        *out = (struct port_placement){.name = port->status.name,
                                       .queue_count = port->queue_count,
                                       .node = rt->placement.ports[index].node,
                                       .starved_node = CPU_ANY_NODE,
                                       .rss = port->queue_count > 1 ? ETHDEV_RSS_PEER
                                                                    : ETHDEV_RSS_ONE_QUEUE};
        if (port->wire != NULL) {
                out->rss = ethdev_port_rss(port->wire);
                out->starved_node = ethdev_port_starved_node(port->wire);
        }
        for (unsigned i = 0; i < rt->worker_count; i++) {
                const struct worker_unit *unit = unit_on(rt->workers[i].worker, port);

                if (unit != NULL)
                        add_queue(out, &rt->placement, (unsigned)rt->workers[i].cpu, unit);
        }
        return true;
}
