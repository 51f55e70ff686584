#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/shm/slots.h"
#include "dataplane/runtime/dpdk_port.h"
#include "dataplane/runtime/runtime_internal.h"

int runtime_eal_enter(void)
{
        return eal_enter_thread();
}

void runtime_eal_leave(void)
{
        eal_leave_thread();
}

// Buffers belong on the device's node. Those of a virtual device go to the node of the lcore that
// will get their queue, which a copy of the spread foretells.
static void choose_nodes(const struct queue_spread *spread, int port_node,
                         int nodes[ETHDEV_QUEUE_MAX])
{
        struct queue_spread ahead = *spread;

        for (unsigned q = 0; q < ETHDEV_QUEUE_MAX; q++)
                nodes[q] = port_node != CPU_ANY_NODE
                               ? port_node
                               : ahead.nodes[queue_spread_next(&ahead, port_node)];
}

// Some devices have more queues than were asked for, and all of them are served.
static int open_ports(struct runtime *rt, const struct runtime_config *config,
                      const struct port_error *error)
{
        struct queue_spread spread = placement_spread(&rt->placement, config);
        size_t spare = config->lcore_count * WORKER_UNIT_MAX;
        int ret = 0;

        for (size_t i = 0; i < config->port_count; i++)
                spare -= config->ports[i].queue_count;
        for (size_t i = 0; i < config->port_count && ret == 0; i++) {
                const struct runtime_port_config *port = &config->ports[i];
                const int node = rt->placement.ports[i].node;
                int nodes[ETHDEV_QUEUE_MAX];

                choose_nodes(&spread, node, nodes);
                ret = dpdk_port_open(config, i, port->queue_count + (unsigned)spare, nodes,
                                     &rt->ports[i], error);
                if (ret < 0)
                        break;
                spare -= rt->ports[i]->queue_count - port->queue_count;
                rt->port_count++;
                for (unsigned q = 0; q < rt->ports[i]->queue_count; q++)
                        (void)queue_spread_next(&spread, node);
        }
        return ret;
}

static void give_queue(struct runtime_worker *rw, const struct dpdk_port *p, unsigned index)
{
        struct worker *w = rw->worker;

        w->units[w->unit_count++] = (struct worker_unit){
            .queue = dpdk_port_queue(p, index),
            .exception = kernel_relay_queue(p->relay, index),
            .host = &p->host,
            .published = &p->networks.published,
            .port_index = (uint8_t)p->networks.port_index,
        };
}

static int start_eal(const struct runtime_config *config, const struct port_error *error)
{
        const char *devices[EAL_DEVICE_MAX];
        size_t count = 0;

        static_assert(RUNTIME_PORT_MAX * (1 + BOND_MEMBER_MAX) <= EAL_DEVICE_MAX, "all are listed");
        for (size_t i = 0; i < config->port_count; i++) {
                const struct runtime_port_config *port = &config->ports[i];

                devices[count++] = port->device;
                for (size_t m = 0; m < port->bond.member_count; m++)
                        devices[count++] = port->bond.members[m];
        }
        return eal_start_for(config->eal_arguments, config->eal_argument_count, devices, count,
                             error);
}

int runtime_dpdk_open(struct runtime *rt, const struct runtime_config *config,
                      const struct port_error *error)
{
        struct queue_spread spread = placement_spread(&rt->placement, config);
        struct runtime_worker *lcores = &rt->workers[rt->worker_count];
        size_t buffer_size = 0;
        int ret = start_eal(config, error);

        // EAL pins this thread again and starts others: move them off the polling CPUs.
        if (rt->has_moved)
                runtime_leave_polling_cpus(rt, config);
        if (ret == 0)
                ret = open_ports(rt, config, error);
        if (ret < 0)
                return ret;
        // Mbufs travel to the slow path themselves; other frames are copied.
        for (unsigned i = 0; i < rt->port_count; i++)
                if (rt->ports[i]->wire == NULL && slots_bytes(rt->ports[i]->host.mtu) > buffer_size)
                        buffer_size = slots_bytes(rt->ports[i]->host.mtu);
        for (size_t i = 0; i < config->lcore_count; i++) {
                struct runtime_worker *rw;

                ret = runtime_worker_add(rt, config, buffer_size, &rw);
                if (ret == 0) {
                        rw->listener = multicast_listener_create(rw->worker);
                        ret = rw->listener != NULL ? 0 : -ENOMEM;
                }
                if (ret < 0)
                        return port_fail(error, ret, "dataplane: no memory for lcore %u",
                                         config->lcores[i]);
                snprintf(rw->name, sizeof(rw->name), "lcore%u", config->lcores[i]);
                rw->cpu = (int)config->lcores[i];
                rw->is_eal = true;
        }
        for (unsigned i = 0; i < rt->port_count; i++)
                for (unsigned q = 0; q < rt->ports[i]->queue_count; q++)
                        give_queue(&lcores[queue_spread_next(&spread, rt->placement.ports[i].node)],
                                   rt->ports[i], q);
        return 0;
}

struct worker *runtime_lcore(const struct runtime *rt, size_t index)
{
        for (unsigned i = 0; i < rt->worker_count; i++)
                if (rt->workers[i].is_eal && index-- == 0)
                        return rt->workers[i].worker;
        return NULL;
}

const char *runtime_port_driver(const struct runtime *rt, size_t index)
{
        const struct dpdk_port *p;

        if (index >= rt->port_count)
                return NULL;
        p = rt->ports[index];
        if (p->memif != NULL)
                return "lictor_memif";
        return p->vhost != NULL ? "lictor_vhost" : ethdev_port_driver(p->wire);
}

void runtime_dpdk_close(struct runtime *rt)
{
        for (unsigned i = 0; i < rt->port_count; i++)
                dpdk_port_close(rt->ports[i]);
}
