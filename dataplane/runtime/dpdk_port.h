#ifndef LICTOR_DPDK_PORT_H
#define LICTOR_DPDK_PORT_H

/**
 * A port as the configuration describes it: its wire, its identity there and, when it has one, its
 * kernel interface. Opened and closed by the control thread, kept alive in between by the recovery
 * thread.
 */

#include "dataplane/packet/announce_timer.h"
#include "dataplane/packet/frame.h"
#include "dataplane/port/ethdev/exception_path.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/port/kernel/interface_watch.h"
#include "dataplane/port/memif/port_memif.h"
#include "dataplane/port/net_address.h"
#include "dataplane/port/relay/kernel_relay.h"
#include "dataplane/port/vhost/port_vhost.h"
#include "dataplane/runtime/networks/multicast.h"
#include "dataplane/runtime/networks/port_guards.h"
#include "dataplane/runtime/runtime.h"

struct dpdk_port {
        struct ethdev_port *wire;
        struct vhost_port *vhost;          /* instead of wire, with our own driver */
        struct memif_port *memif;          /* likewise */
        struct ethdev_port *kernel;        /* NULL: no kernel interface of net_tap's */
        struct kernel_relay *relay;        /* between the workers and all kernel interfaces */
        struct port_guards guards;         /* of a wire that the kernel listens to as well */
        struct handover_device random_mac; /* enlisted if the port has made up its MAC */
        unsigned queue_count;
        int nodes[ETHDEV_QUEUE_MAX];
        bool interrupts;        /* are asked of DPDK's driver */
        bool shares_socket;     /* another memif port uses it; only DPDK's driver supports that */
        struct frame_host host; /* what its networks have in common: no addresses */
        struct networks networks;

        struct announce_timer announce_timer; /* this and the rest is the recovery thread's */
        struct announce_timer kernel_presence;
        bool is_claimed;      /* an address, by another station, since it was last looked at */
        unsigned unannounced; /* networks, which wait until the worker has time */
        bool must_guard;      /* anew, for other addresses or members */
        bool is_kernel_incomplete;
        unsigned failures; /* to open a device, one after the other */
        struct ethdev_destination *destinations;
        size_t destination_count;
        bool has_destinations; /* those of its networks, and of this generation of the runtime's */
        unsigned generation;
        struct multicast_reporter multicast;
        uint64_t heard, silent_ms; /* frames received, and when that counts as long ago */
        uint64_t statistics_ms;    /* of the next reading */

        struct runtime_port_status status; /* this and the rest is read under the thread's lock */
        unsigned statistic_count;
        struct ethdev_statistic statistics[ETHDEV_STATISTIC_MAX];
};

/**
 * Open the configuration's port with that index.
 * @queue_max  how many queues can be polled, at least those configured.
 * @nodes      the NUMA node for each queue's buffers.
 * returns  0, or a negative errno with the error line written; then nothing is left open.
 */
int dpdk_port_open(const struct runtime_config *all, size_t index, unsigned queue_max,
                   const int nodes[ETHDEV_QUEUE_MAX], struct dpdk_port **out,
                   const struct port_error *error);
void dpdk_port_close(struct dpdk_port *take_port);

/** Borrowed until the port is closed. @index  below its queue_count. */
struct port_queue *dpdk_port_queue(const struct dpdk_port *port, unsigned index);

enum announce_link dpdk_port_link(const struct dpdk_port *port);

/** The contract of ethdev_port_reopen. */
int dpdk_port_reopen(struct dpdk_port *port, const struct port_error *error);

/** Install and announce a set of networks. context  the recovery thread, which completes them. */
void dpdk_port_change(struct dpdk_port *port, struct network_set *take_set);

#endif
