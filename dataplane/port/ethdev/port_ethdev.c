#include "dataplane/port/ethdev/port_ethdev.h"

#include <errno.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu-qsbr.h>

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
        ethdev_device_free_pools(take_port);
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
        if (!port->is_open)
                return ANNOUNCE_TIMER_GONE;
        if (port->bond != NULL)
                return bond_link(port->bond);
        if (port->backing.kind == BACKING_INTERFACE || port->backing.kind == BACKING_TAP)
                return interface_watch_link(&port->interface);
        if (has_driver_link(port))
                return ANNOUNCE_TIMER_UP;
        return port->backing.kind == BACKING_PEER ? ANNOUNCE_TIMER_GONE : ANNOUNCE_TIMER_DOWN;
}

void ethdev_port_release(struct ethdev_port *port)
{
        if (!port->is_open)
                return;
        for (unsigned i = 0; i < port->queue_count; i++) {
                ethdev_queue_detach(&port->queues[i]);
                rx_interrupt_disconnect(&port->interrupts[i].base);
        }
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
        ethdev_device_close(port);
}

int ethdev_port_reopen(struct ethdev_port *port, const struct port_error *error)
{
        int ret;

        ethdev_port_release(port);
        if (port->bond != NULL ? !bond_is_back(port->bond)
                               : !ethdev_backing_is_back(&port->backing))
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
        struct rte_eth_dev_info info;

        return rte_eth_dev_info_get(port->id, &info) == 0 ? info.driver_name : "unknown";
}

// net_tap has one receive error: a frame that is longer than its buffer.
static void count_oversized(struct ethdev_port *port)
{
        struct rte_eth_stats stats;

        if (rte_eth_stats_get(port->id, &stats) < 0)
                return;
        if (stats.ierrors > port->receive_errors)
                __atomic_fetch_add(&port->queues[0].base.oversized,
                                   stats.ierrors - port->receive_errors, __ATOMIC_RELAXED);
        port->receive_errors = stats.ierrors;
}

unsigned ethdev_port_keep(struct ethdev_port *port)
{
        if (port->is_open && port->backing.kind == BACKING_TAP)
                count_oversized(port);
        return port->is_open && port->bond != NULL ? bond_keep(port->bond) : 0;
}

bool ethdev_port_has_neighbours(const struct ethdev_port *port)
{
        return port->backing.kind != BACKING_CAPTURE;
}

enum ethdev_rss ethdev_port_rss(const struct ethdev_port *port)
{
        return port->rss;
}

int ethdev_port_starved_node(const struct ethdev_port *port)
{
        return port->starved_node;
}
