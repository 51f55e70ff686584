#include "dataplane/port/ethdev/port_ethdev.h"

#include <errno.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu-qsbr.h>

#include "dataplane/port/ethdev/device/ethdev_events.h"
#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/ethdev/xdp_queues.h"
#include "dataplane/port/port_memory.h"
#include "dataplane/port/shm/socket_path.h"
#include "dataplane/table/svc_reader.h"

int ethdev_port_open(const struct ethdev_config *config, struct ethdev_port **out,
                     const struct port_error *error)
{
        struct ethdev_port *p = port_memory_alloc(sizeof(*p));
        int ret;

        if (p == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", config->device);
        p->config = *config;
        p->config.device = p->device;
        p->queue_count = (uint16_t)config->queue_count;
        device_backing_parse(config->device, &p->backing);
        p->config.interrupts |= p->backing.kind == BACKING_TAP;
        p->config.nodes = p->nodes;
        p->starved_node = SOCKET_ID_ANY;
        for (unsigned i = 0; i < ETHDEV_QUEUE_MAX; i++)
                p->nodes[i] = config->nodes != NULL ? config->nodes[i] : SOCKET_ID_ANY;
        ret = xdp_queues_choose(config, p->device, sizeof(p->device), error);
        if (ret == 0)
                ret = ethdev_mtu_prepare(p, error);
        if (ret == 0 && config->bond.member_count > 0) {
                p->config.interrupts = false;
                p->bond = bond_create(&config->bond, error);
                ret = p->bond != NULL ? 0 : -ENODEV;
        }
        if (ret == 0)
                ret = ethdev_inherit_or_open(p, error);
        if (ret < 0) {
                ethdev_port_close(p);
                return ret;
        }
        p->config.mac = p->mac;
        p->queues[0].base.lost = p->status.lost;
        p->rss = ethdev_rss_check(p);
        *out = p;
        return 0;
}

void ethdev_port_close(struct ethdev_port *take_port)
{
        if (take_port == NULL)
                return;
        handover_delist(&take_port->handover);
        // net_tap would set the interface down.
        if (!fd_store_is_shared() || !ethdev_passes_tap(take_port))
                ethdev_device_close(take_port);
        ethdev_pools_free(take_port);
        ethdev_interrupts_free(take_port);
        free(take_port->bond);
        free(take_port);
}

static bool has_driver_link(const struct ethdev_port *p)
{
        struct rte_eth_link link = {.link_status = RTE_ETH_LINK_UP};

        return rte_eth_link_get_nowait(p->id, &link) < 0 || link.link_status == RTE_ETH_LINK_UP;
}

enum announce_link ethdev_port_link(const struct ethdev_port *port)
{
        if (!port->is_started || port->health.fault != ETHDEV_FAULT_NONE)
                return ANNOUNCE_TIMER_GONE;
        if (ethdev_events_is_recovering(port->id))
                return ANNOUNCE_TIMER_DOWN;
        if (port->bond != NULL)
                return bond_link(port->bond);
        if (port->backing.kind == BACKING_INTERFACE || port->backing.kind == BACKING_TAP)
                return interface_watch_link(&port->interface);
        if (has_driver_link(port))
                return ANNOUNCE_TIMER_UP;
        return port->backing.kind == BACKING_PEER ? ANNOUNCE_TIMER_GONE : ANNOUNCE_TIMER_DOWN;
}

static void detach_queues(struct ethdev_port *port)
{
        for (unsigned i = 0; i < port->queue_count; i++) {
                ethdev_queue_detach(&port->queues[i]);
                rx_interrupt_disconnect(&port->interrupts[i].base);
        }
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
}

void ethdev_port_release(struct ethdev_port *port)
{
        if (!port->is_open)
                return;
        detach_queues(port);
        ethdev_device_close(port);
}

int ethdev_port_reopen(struct ethdev_port *port, const struct port_error *error)
{
        const enum ethdev_fault fault = port->is_started ? port->health.fault : ETHDEV_FAULT_NONE;
        int ret;

        if (fault == ETHDEV_FAULT_NONE || fault >= ETHDEV_FAULT_REMOVED) {
                ethdev_port_release(port);
        } else {
                detach_queues(port);
                ethdev_device_reset(port);
        }
        // Whoever has asked for the device gets the time to take it.
        if (fault == ETHDEV_FAULT_REMOVED)
                return -EAGAIN;
        if (port->bond != NULL ? !bond_is_back(port->bond)
                               : !ethdev_backing_is_back(port->device, &port->backing))
                return -EAGAIN;
        ret = ethdev_device_open(port, error);
        return ret == 0 && ethdev_port_link(port) == ANNOUNCE_TIMER_GONE ? -EAGAIN : ret;
}

unsigned ethdev_port_queue_count(const struct ethdev_port *port)
{
        return port->queue_count;
}

struct port_queue *ethdev_port_queue(struct ethdev_port *port, unsigned index)
{
        return &port->queues[index].base;
}

const uint8_t *ethdev_port_mac(const struct ethdev_port *port)
{
        return port->mac;
}

uint16_t ethdev_port_mtu(const struct ethdev_port *port)
{
        return port->mtu;
}

const char *ethdev_port_driver(const struct ethdev_port *port)
{
        return port->status.driver;
}

unsigned ethdev_port_keep(struct ethdev_port *port, uint64_t now_ms)
{
        unsigned active;

        if (!port->is_started)
                return 0;
        ethdev_health_check(port, now_ms);
        active = port->bond != NULL ? bond_keep(port->bond) : 0;
        // A member that has joined has no filters yet.
        port->has_filters &= active == port->active_members;
        port->active_members = active;
        return active;
}

void ethdev_port_status(const struct ethdev_port *port, struct ethdev_status *out)
{
        *out = port->status;
        out->queue_count = port->queue_count;
        for (unsigned i = 0; i < port->queue_count; i++)
                out->received[i] =
                    __atomic_load_n(&port->queues[i].progress.received, __ATOMIC_RELAXED);
}

bool ethdev_port_has_neighbours(const struct ethdev_port *port)
{
        return port->backing.kind != BACKING_CAPTURE && !port->status.is_isolated;
}

enum ethdev_rss ethdev_port_rss(const struct ethdev_port *port)
{
        return port->rss;
}

int ethdev_port_starved_node(const struct ethdev_port *port)
{
        return port->starved_node;
}
