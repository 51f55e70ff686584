#include <errno.h>
#include <net/if.h>
#include <rte_dev.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "dataplane/port/ethdev/device/ethdev_events.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/ethdev_internal.h"
#include "dataplane/port/kernel/kernel_interface.h"
#include "dataplane/port/shm/socket_path.h"
#include "dataplane/port/vhost/port_vhost.h"

// How long a device may take to connect to its peer; doubled while that does not do.
#define PATIENCE_FIRST_MS 250u
#define PATIENCE_MAX_MS   2000u

#define TX_CHECKSUMS (RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM)
#define RX_CHECKSUMS (RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM)

struct ethdev_setup {
        struct ethdev_port *port;
        struct rte_eth_dev_info info;
        struct rte_eth_conf conf;
};

static bool has_driver(const struct ethdev_setup *s, const char *name)
{
        return strcmp(s->info.driver_name, name) == 0;
}

static int fail(const struct port_error *error, const struct ethdev_setup *s, int code,
                const char *what)
{
        return port_fail(error, code, "dataplane: port %s: %s: %s", s->port->device, what,
                         eal_first_error(strerror(-code)));
}

// Whoever is at the other end spreads its packets over every queue these have.
static bool is_spread_by_others(const struct ethdev_setup *s)
{
        return has_driver(s, "net_af_packet") || has_driver(s, "net_af_xdp") ||
               has_driver(s, "net_vhost");
}

static int choose_queues(const struct ethdev_setup *s, const struct port_error *error)
{
        unsigned rx_max = s->info.max_rx_queues, tx_max = s->info.max_tx_queues;
        unsigned device_max = rx_max < tx_max ? rx_max : tx_max;
        struct ethdev_port *p = s->port;

        if (device_max > ETHDEV_QUEUE_MAX)
                device_max = ETHDEV_QUEUE_MAX;
        if (p->queue_count > device_max)
                return port_fail(error, -E2BIG,
                                 "dataplane: port %s: %u queues asked for, the device has %u; set "
                                 "\"queues\" to %u or less, or give the device more (queues=N in "
                                 "its devargs)",
                                 p->device, p->queue_count, device_max, device_max);
        if (p->openings > 0 || !is_spread_by_others(s))
                return 0;
        if (device_max > p->config.queue_max)
                return port_fail(error, -E2BIG,
                                 "dataplane: port %s: it has %u queues and %u can be served; "
                                 "questions on the others would be lost. Give it no more",
                                 p->device, device_max, p->config.queue_max);
        p->queue_count = (uint16_t)device_max;
        return 0;
}

static bool is_jumbo_tap(const struct ethdev_port *p)
{
        return p->backing.kind == BACKING_TAP && p->mtu > RTE_ETHER_MTU;
}

static void choose_configuration(struct ethdev_setup *s)
{
        struct ethdev_port *p = s->port;
        const struct ethdev_tuning *tuning = &p->config.tuning;

        s->conf.rxmode.mtu = ethdev_mtu_of_driver(p);
        s->conf.rxmode.offloads =
            tuning->without_rx_checksum ? 0 : s->info.rx_offload_capa & RX_CHECKSUMS;
        p->joins_vlans = p->config.has_vlans && ethdev_must_join_vlans(&s->info);
        if (p->joins_vlans)
                s->conf.rxmode.offloads |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
        // net_tap sums in software, into a second mbuf, which it leaks if the write fails.
        if (p->openings == 0)
                p->fills_checksums = tuning->with_tx_checksum &&
                                     (s->info.tx_offload_capa & TX_CHECKSUMS) == TX_CHECKSUMS &&
                                     !p->config.copies && p->backing.kind != BACKING_TAP;
        // All packets of a queue come from its own pool and are never shared.
        if (!p->config.copies)
                s->conf.txmode.offloads =
                    (p->fills_checksums ? TX_CHECKSUMS : 0) |
                    (s->info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE);
        else
                s->conf.txmode.offloads = s->info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_MULTI_SEGS;
        // LACP's frames come from a pool of the driver's.
        if (p->bond != NULL || tuning->without_fast_free)
                s->conf.txmode.offloads &= ~RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE;
        if (p->queue_count > 1 && ethdev_rss_fields(s->info.flow_type_rss_offloads) != 0) {
                s->conf.rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;
                s->conf.rx_adv_conf.rss_conf.rss_hf =
                    ethdev_rss_fields(s->info.flow_type_rss_offloads);
        }
        s->conf.intr_conf.rxq = p->config.interrupts;
        // Its driver connects to a peer that was away only when it is interrupted.
        s->conf.intr_conf.lsc =
            has_driver(s, "net_virtio_user") && (*s->info.dev_flags & RTE_ETH_DEV_INTR_LSC) != 0;
        s->conf.intr_conf.rmv = (*s->info.dev_flags & RTE_ETH_DEV_INTR_RMV) != 0;
        p->status.has_rx_checksum = (s->conf.rxmode.offloads & RX_CHECKSUMS) != 0;
        p->status.has_tx_checksum = p->fills_checksums;
        p->status.has_fast_free =
            (s->conf.txmode.offloads & RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE) != 0;
}

static int set_up_queues(struct ethdev_port *p)
{
        int ret = 0;

        for (uint16_t i = 0; i < p->queue_count && ret == 0; i++) {
                const unsigned socket = (unsigned)p->nodes[i];

                ret =
                    rte_eth_rx_queue_setup(p->id, i, p->status.rx_ring, socket, NULL, p->pools[i]);
                if (ret == 0)
                        ret = rte_eth_tx_queue_setup(p->id, i, p->status.tx_ring, socket, NULL);
        }
        return ret;
}

static uint16_t ring_size(uint16_t configured)
{
        return configured != 0 ? configured : ETHDEV_RING_DEFAULT;
}

static int configure(struct ethdev_setup *s, const struct port_error *error)
{
        struct ethdev_port *p = s->port;
        int ret = choose_queues(s, error);

        if (ret < 0)
                return ret;
        ret = p->openings > 0 ? 0 : ethdev_mtu_choose(p, &s->info, error);
        if (ret < 0)
                return ret;
        choose_configuration(s);
        ret = rte_eth_dev_configure(p->id, p->queue_count, p->queue_count, &s->conf);
        if (ret < 0)
                return fail(error, s, ret, "refuses its configuration");
        p->status.rx_ring = ring_size(p->config.tuning.rx_ring);
        p->status.tx_ring = ring_size(p->config.tuning.tx_ring);
        ret = rte_eth_dev_adjust_nb_rx_tx_desc(p->id, &p->status.rx_ring, &p->status.tx_ring);
        if (ret < 0)
                return fail(error, s, ret, "refuses its queue sizes");
        ret = ethdev_pools_provide(p);
        if (ret < 0)
                return port_fail(error, ret,
                                 "dataplane: port %s: no memory for its packet buffers (%s); give "
                                 "EAL more with \"-m\" and reserve the hugepages for it",
                                 p->device, strerror(-ret));
        ret = set_up_queues(p);
        if (ret < 0)
                return fail(error, s, ret, "cannot set up its queues");
        return ethdev_mtu_apply(p, error);
}

// A net_tap port has the MAC of the kernel interface at its other end, whose frames would look like
// our own. So it answers with another MAC.
static bool is_tap_wire(const struct ethdev_setup *s)
{
        return !s->port->config.copies && has_driver(s, "net_tap");
}

static int set_identity(const struct ethdev_setup *s)
{
        struct ethdev_port *p = s->port;
        struct rte_ether_addr mac;
        int ret;

        ret = rte_eth_macaddr_get(p->id, &mac);
        if (ret < 0)
                return ret;
        if (p->openings == 0) {
                memcpy(p->mac, p->config.mac != NULL ? p->config.mac : mac.addr_bytes, 6);
                if (p->config.mac == NULL && is_tap_wire(s))
                        p->mac[5] ^= 1;
        }
        if (p->status.is_isolated)
                return 0;
        if (memcmp(mac.addr_bytes, p->mac, 6) != 0 && !is_tap_wire(s) && p->bond == NULL) {
                memcpy(mac.addr_bytes, p->mac, 6);
                // A device that keeps its own MAC must pass all frames, or it would drop ours.
                if (rte_eth_dev_default_mac_addr_set(p->id, &mac) < 0)
                        (void)rte_eth_promiscuous_enable(p->id);
        }
        // Neighbour solicitations come by multicast; devices that cannot filter pass them anyway.
        (void)rte_eth_allmulticast_enable(p->id);
        return 0;
}

static void attach_queues(struct ethdev_port *p)
{
        for (uint16_t i = 0; i < p->queue_count; i++) {
                p->queues[i].tap_fd = p->interface.tap;
                if (p->openings > 0)
                        ethdev_queue_attach(&p->queues[i], p->id, p->pools[i]);
                else if (p->config.copies)
                        ethdev_copying_queue_init(&p->queues[i], p->id, i, p->pools[i]);
                else
                        ethdev_queue_init(&p->queues[i], p->id, i, p->pools[i], p->fills_checksums);
                if (p->openings == 0 && is_jumbo_tap(p))
                        ethdev_queue_bypass_tap(&p->queues[i], p->interface.tap);
                if (p->openings == 0 && p->config.bond.is_lacp)
                        ethdev_queue_serve_lacp(&p->queues[i]);
                if (p->openings == 0 && p->status.is_card)
                        ethdev_queue_serve_card(&p->queues[i], p->status.rx_ring, p->joins_vlans);
        }
}

static void watch_interface(struct ethdev_port *p, const struct ethdev_setup *s)
{
        char name[IF_NAMESIZE];

        if (p->backing.kind == BACKING_INTERFACE)
                interface_watch_begin(&p->interface, p->backing.name, false);
        if (p->backing.kind != BACKING_TAP || if_indextoname(s->info.if_index, name) == NULL)
                return;
        interface_watch_begin(&p->interface, name, true);
        if (p->config.mtu != 0)
                (void)kernel_interface_up(name, p->mtu);
        // The port's addresses may be those of its exception interface, and it answers for them.
        if (is_tap_wire(s))
                (void)kernel_interface_answer_for_itself(name);
}

static uint64_t monotonic_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

// A link that is still down would be taken for a peer that went away. A peer may also have refused
// the connection without a word, so the wait is short at first.
static void await_peer(struct ethdev_port *p)
{
        const uint64_t begin_ms = monotonic_ms();
        struct rte_eth_link link = {.link_status = RTE_ETH_LINK_DOWN};

        if (p->backing.kind != BACKING_PEER)
                return;
        if (p->patience_ms == 0)
                p->patience_ms = PATIENCE_FIRST_MS;
        while (monotonic_ms() - begin_ms < p->patience_ms) {
                if (rte_eth_link_get_nowait(p->id, &link) < 0 ||
                    link.link_status == RTE_ETH_LINK_UP) {
                        p->patience_ms = PATIENCE_FIRST_MS;
                        return;
                }
                usleep(1000);
        }
        if (p->patience_ms < PATIENCE_MAX_MS)
                p->patience_ms *= 2;
}

static int start(struct ethdev_setup *s, const struct port_error *error)
{
        int ret = configure(s, error);

        if (ret < 0)
                return ret;
        ret = ethdev_events_watch(s->port->id);
        if (ret == 0)
                ret = rte_eth_dev_start(s->port->id);
        s->port->is_started = ret == 0;
        return ret < 0 ? fail(error, s, ret, "does not start") : 0;
}

static void identify(struct ethdev_port *p, const struct rte_eth_dev_info *info)
{
        struct ethdev_status *status = &p->status;

        // The control thread reads the name without a lock.
        if (p->openings == 0) {
                snprintf(status->driver, sizeof(status->driver), "%s", info->driver_name);
                p->card = card_of_driver(info->driver_name);
                status->is_card = p->card != NULL || device_bus(p->device) == DEVICE_BUS_PCI;
        }
        if (rte_eth_dev_fw_version_get(p->id, status->firmware, sizeof(status->firmware)) != 0)
                status->firmware[0] = '\0';
}

static int open_device(struct ethdev_port *p, const struct port_error *error)
{
        struct ethdev_setup setup = {.port = p};
        int ret = p->bond != NULL ? bond_open(p->bond, p->device, p->config.mac, error) : 0;

        if (ret == 0)
                ret = ethdev_probe(p->device, &p->id, error);
        if (ret < 0)
                return ret;
        p->is_open = true;
        eal_forget_error();
        ret = rte_eth_dev_info_get(p->id, &setup.info);
        if (ret < 0)
                return fail(error, &setup, ret, "tells nothing about itself");
        identify(p, &setup.info);
        ret = ethdev_filters_isolate(p, error);
        if (ret < 0)
                return ret;
        ret = start(&setup, error);
        if (p->config.interrupts && p->openings == 0 &&
            (ret < 0 || ethdev_interrupts_are_stuck(p))) {
                p->config.interrupts = false;
                (void)rte_eth_dev_stop(p->id);
                ret = start(&setup, error);
        }
        if (ret < 0)
                return ret;
        ret = set_identity(&setup);
        if (ret < 0)
                return fail(error, &setup, ret, "has no MAC address");
        watch_interface(p, &setup);
        await_peer(p);
        ethdev_health_begin(p);
        attach_queues(p);
        ethdev_interrupts_connect(p);
        p->openings++;
        return 0;
}

// As a server net_virtio_user waits for its first peer, deaf to signals, but not for later ones:
// the first is a device of our own, which leaves when the port is open.
static int open_stand_in(const struct ethdev_port *p, struct vhost_port **out,
                         const struct port_error *error)
{
        struct vhost_device device = {.queue_count = p->queue_count, .is_client = true};

        memcpy(device.path, p->backing.name, sizeof(device.path));
        return vhost_port_open(&device, out, error);
}

int ethdev_device_open(struct ethdev_port *p, const struct port_error *error)
{
        struct vhost_port *stand_in = NULL;
        int ret = 0;

        if (p->backing.kind == BACKING_LISTENER) {
                ret = socket_path_claim(p->device, p->backing.name, error);
                if (ret == -EADDRINUSE && p->config.shares_socket)
                        ret = 0;
                if (ret == 0 && device_has_driver(p->device, "virtio_user"))
                        ret = open_stand_in(p, &stand_in, error);
        }
        if (ret == 0)
                ret = open_device(p, error);
        if (ret < 0)
                ethdev_device_close(p);
        vhost_port_close(stand_in);
        return ret;
}

static void stop(struct ethdev_port *p)
{
        ethdev_filters_forget(p);
        if (p->is_started)
                (void)rte_eth_dev_stop(p->id);
        memset(p->has_joined, 0, sizeof(p->has_joined));
        p->is_started = false;
}

void ethdev_device_reset(struct ethdev_port *p)
{
        stop(p);
        if (rte_eth_dev_reset(p->id) < 0)
                ethdev_device_close(p);
}

void ethdev_device_close(struct ethdev_port *p)
{
        stop(p);
        if (p->is_open && (p->card == NULL || !p->card->stays_probed))
                ethdev_remove(p->id);
        if (p->bond != NULL)
                bond_close_members(p->bond);
        p->is_open = false;
}
