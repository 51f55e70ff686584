#include "dataplane/runtime/dpdk_port.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/worker/idle.h"
#include "dataplane/worker/slow_path.h"
#include "lictor/bytes.h"

#define TAP_QUEUE_MAX 16u // of DPDK's net_tap, which drives the kernel interface

static int open_ethdev(struct dpdk_port *p, const struct runtime_port_config *config,
                       const uint8_t *mac, unsigned queue_max, const struct port_error *error)
{
        struct ethdev_config wire = {
            .device = config->device,
            .mac = mac,
            .mtu = config->mtu,
            .bond = config->bond,
            .tuning = config->tuning,
            .has_vlans = config->vlan != 0 || config->vlans != NULL,
            .queue_count = config->queue_count,
            .queue_max = queue_max,
            .spare_buffers = SLOW_ITEM_COUNT,
            .shares_socket = p->shares_socket,
            .nodes = p->nodes,
            .interrupts = p->interrupts,
        };
        int ret = ethdev_port_open(&wire, &p->wire, error);

        if (ret < 0)
                return ret;
        memcpy(p->host.mac, ethdev_port_mac(p->wire), sizeof(p->host.mac));
        p->host.mtu = ethdev_port_mtu(p->wire);
        p->queue_count = ethdev_port_queue_count(p->wire);
        ethdev_port_status(p->wire, &p->status.device);
        return 0;
}

static int open_vhost(struct dpdk_port *p, const struct runtime_port_config *config,
                      struct vhost_device *device, const uint8_t *mac, unsigned queue_max,
                      const struct port_error *error)
{
        const uint8_t by_number[6] = {0x56, 'H', 'O', 'S', 'T', (uint8_t)device->number};

        if (config->queue_count > device->queue_count)
                return port_fail(error, -E2BIG,
                                 "dataplane: port %s: %u queues asked for, the device has %u; set "
                                 "\"queues\" to %u or less, or give the device more (queues=N in "
                                 "its devargs)",
                                 config->device, config->queue_count, device->queue_count,
                                 device->queue_count);
        // A guest that is offered several queues may use them all; one is offered as one.
        if (config->queue_count == 1)
                device->queue_count = 1;
        if (device->queue_count > queue_max)
                return port_fail(error, -E2BIG,
                                 "dataplane: port %s: %u queues, and %u can be served; give the "
                                 "device no more (queues=N in its devargs)",
                                 config->device, device->queue_count, queue_max);
        p->queue_count = device->queue_count;
        memcpy(p->host.mac, mac != NULL ? mac : by_number, sizeof(p->host.mac));
        p->host.mtu = device->mtu = config->mtu != 0 ? config->mtu : VHOST_MTU;
        return vhost_port_open(device, &p->vhost, error);
}

static int open_memif(struct dpdk_port *p, const struct runtime_port_config *config,
                      struct memif_device *device, const uint8_t *mac,
                      const struct port_error *error)
{
        if (mac != NULL || device->has_mac)
                memcpy(p->host.mac, mac != NULL ? mac : device->mac, sizeof(p->host.mac));
        else
                ethdev_random_mac(p->host.mac);
        p->host.mtu = device->mtu = config->mtu != 0 ? config->mtu : MEMIF_MTU;
        p->queue_count = config->queue_count;
        return memif_port_open(device, p->queue_count, &p->memif, error);
}

static bool shares_socket(const struct runtime_config *all, const char *device)
{
        struct device_backing ours, theirs;
        unsigned users = 0;

        device_backing_parse(device, &ours);
        for (size_t i = 0; i < all->port_count; i++) {
                device_backing_parse(all->ports[i].device, &theirs);
                users += device_has_driver(all->ports[i].device, "memif") &&
                         strcmp(ours.name, theirs.name) == 0;
        }
        return users > 1;
}

// The "mac" of net_tap is that of the kernel's end.
static bool makes_up_mac(const char *device)
{
        return device_has_driver(device, "tap") ||
               (!device_argument(device, "mac", NULL, 0) &&
                (device_has_driver(device, "memif") || device_has_driver(device, "virtio_user")));
}

static void give_mac(void *owner, const struct fd_store_sink *sink)
{
        const struct dpdk_port *p = owner;

        fd_store_give(sink, p->random_mac.name, p->host.mac, sizeof(p->host.mac), -1);
}

// Neighbours know a port by its MAC, so an upgrade keeps one that was made up.
static const uint8_t *inherit_mac(struct dpdk_port *p, const char *device, uint8_t mac[6])
{
        static const struct handover_operations operations = {.describe = give_mac};
        struct fd_store_item item;

        if (!makes_up_mac(device))
                return NULL;
        snprintf(p->random_mac.name, sizeof(p->random_mac.name), "mac %s", p->status.name);
        handover_enlist(&p->random_mac, &operations, p);
        return fd_store_take(p->random_mac.name, &item) ? memcpy(mac, item.bytes, 6) : NULL;
}

static int open_wire(struct dpdk_port *p, const struct runtime_port_config *config,
                     unsigned queue_max, const struct port_error *error)
{
        struct vhost_device vhost;
        struct memif_device memif;
        uint8_t mac[6];
        const uint8_t *chosen = config->mac != NULL ? mac : inherit_mac(p, config->device, mac);

        if (config->mac != NULL && net_mac_parse(config->mac, mac) < 0)
                return port_fail(error, -EINVAL,
                                 "dataplane: port %s: \"%s\" is no MAC address of one host; write "
                                 "it as \"02:00:00:00:00:02\"",
                                 config->device, config->mac);
        if (config->exception != NULL && queue_max > TAP_QUEUE_MAX)
                queue_max = TAP_QUEUE_MAX;
        if (vhost_device_parse(config->device, &vhost))
                return open_vhost(p, config, &vhost, chosen, queue_max, error);
        if (memif_device_parse(config->device, &memif) && !p->shares_socket &&
            config->queue_count <= MEMIF_QUEUE_MAX)
                return open_memif(p, config, &memif, chosen, error);
        return open_ethdev(p, config, chosen, queue_max, error);
}

static int open_kernel(struct dpdk_port *p, const struct runtime_port_config *config,
                       const struct port_error *error)
{
        const struct exception_config exception = {
            .interface_name = config->exception,
            .mac = p->host.mac,
            .pools = p->wire,
            .queue_count = p->queue_count,
        };

        return networks_use_net_tap(config) ? exception_open(&exception, &p->kernel, error) : 0;
}

static int open_networks(struct dpdk_port *p, const struct runtime_port_config *config,
                         const struct port_error *error)
{
        struct network_set *set;
        int ret;

        p->networks.port = &p->host;
        p->networks.taps = taps_create(p->host.mac, p->host.mtu);
        if (p->networks.taps == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory or descriptors",
                                 config->device);
        ret = network_set_prepare(config, NULL, &set, error);
        if (ret < 0)
                return ret;
        pthread_mutex_init(&p->networks.lock, NULL);
        networks_install(&p->networks, set);
        networks_enlist(&p->networks, p->status.name);
        ret = networks_complete(&p->networks, error);
        port_guards_init(&p->guards, config);
        return ret < 0 ? ret : port_guards_open(&p->guards, set, error);
}

static int start_relay(struct dpdk_port *p, const struct port_error *error)
{
        struct kernel_relay_config config = {
            .queue_count = p->queue_count, .mtu = p->host.mtu, .vlans = p->networks.taps};
        int ret;

        for (unsigned i = 0; p->kernel != NULL && i < p->queue_count; i++)
                config.own[i] = ethdev_port_queue(p->kernel, i);
        ret = kernel_relay_start(&config, &p->relay);
        if (ret < 0)
                return port_fail(error, ret,
                                 "dataplane: port %s: no thread for the kernel's frames: %s",
                                 p->status.name, strerror(-ret));
        return 0;
}

int dpdk_port_open(const struct runtime_config *all, size_t index, unsigned queue_max,
                   const int nodes[ETHDEV_QUEUE_MAX], struct dpdk_port **out,
                   const struct port_error *error)
{
        const struct runtime_port_config *config = &all->ports[index];
        struct dpdk_port *p = calloc(1, sizeof(*p));
        int ret;

        if (p == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", config->device);
        snprintf(p->status.name, sizeof(p->status.name), "%.*s", (int)strcspn(config->device, ","),
                 config->device);
        p->host.dns_port = all->dns_port;
        memcpy(p->nodes, nodes, sizeof(p->nodes));
        p->interrupts =
            all->idle != RUNTIME_IDLE_POLL && all->max_idle_wake_us >= IDLE_BUDGET_SLEEP_US;
        p->shares_socket = shares_socket(all, config->device);
        p->networks.port_index = index;
        p->status.member_count = (unsigned)config->bond.member_count;
        ret = open_wire(p, config, queue_max, error);
        if (ret == 0)
                ret = open_kernel(p, config, error);
        if (ret == 0)
                ret = open_networks(p, config, error);
        if (ret == 0)
                ret = start_relay(p, error);
        if (ret < 0) {
                dpdk_port_close(p);
                return ret;
        }
        memcpy(p->status.mac, p->host.mac, sizeof(p->status.mac));
        p->status.mtu = p->host.mtu;
        *out = p;
        return 0;
}

void dpdk_port_close(struct dpdk_port *take_port)
{
        kernel_relay_stop(take_port->relay);
        handover_delist(&take_port->random_mac);
        port_guards_close(&take_port->guards);
        networks_fini(&take_port->networks);
        ethdev_port_close(take_port->kernel);
        ethdev_port_close(take_port->wire);
        vhost_port_close(take_port->vhost);
        memif_port_close(take_port->memif);
        free(take_port->destinations);
        free(take_port);
}

struct port_queue *dpdk_port_queue(const struct dpdk_port *port, unsigned index)
{
        if (port->memif != NULL)
                return memif_port_queue(port->memif, index);
        return port->vhost != NULL ? vhost_port_queue(port->vhost, index)
                                   : ethdev_port_queue(port->wire, index);
}

enum announce_link dpdk_port_link(const struct dpdk_port *port)
{
        if (port->vhost != NULL)
                return vhost_port_has_peer(port->vhost) ? ANNOUNCE_TIMER_UP : ANNOUNCE_TIMER_DOWN;
        if (port->memif != NULL)
                return memif_port_has_peer(port->memif) ? ANNOUNCE_TIMER_UP : ANNOUNCE_TIMER_DOWN;
        return ethdev_port_link(port->wire);
}

int dpdk_port_reopen(struct dpdk_port *port, const struct port_error *error)
{
        int ret = ethdev_port_reopen(port->wire, error);

        return ret < 0 ? ret : port_guards_open(&port->guards, port->networks.set, error);
}

void dpdk_port_change(struct dpdk_port *port, struct network_set *take_set)
{
        const struct network own = port->networks.set->states[0].network;

        networks_install(&port->networks, take_set);
        port->must_guard |= memcmp(&own, &take_set->states[0].network, sizeof(own)) != 0;
        port->kernel_presence.reopen_ms = 0;
        port->unannounced = 0;
        port->has_destinations = false;
        announce_timer_renew(&port->announce_timer);
}
