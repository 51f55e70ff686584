#ifndef LICTOR_PORT_ETHDEV_H
#define LICTOR_PORT_ETHDEV_H

/** Any DPDK port. EAL must be up. context  control thread, but for the queues. */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/packet/announce_timer.h"
#include "dataplane/port/ethdev/bond.h"
#include "dataplane/port/ethdev/ethdev_rss.h"
#include "dataplane/port/ethdev/ethdev_status.h"
#include "dataplane/port/port.h"
#include "dataplane/port/port_error.h"

struct ethdev_port;

struct ethdev_config {
        const char *device;              /* devargs of a vdev, or a PCI address */
        const uint8_t *mac;              /* NULL: the device's own */
        uint16_t mtu;                    /* 0: the device's own */
        struct bond_config bond;         /* its members are borrowed for the opening */
        unsigned queue_count;            /* at least 1 */
        unsigned queue_max;              /* at least queue_count: what can be served at most */
        unsigned spare_buffers;          /* a queue's buffers held outside the device's rings */
        const struct ethdev_port *pools; /* NULL, or the port whose buffers are used */
        const int *nodes; /* NULL, or the NUMA node for each of ETHDEV_QUEUE_MAX queues */
        struct ethdev_tuning tuning;
        bool has_vlans;
        bool interrupts;    /* on receiving, if the driver has them; net_tap's are always on */
        bool copies;        /* packets come from and go to a port without mbufs */
        bool shares_socket; /* with other memif ports of this process */
};

/**
 * Probe a device if EAL has not yet, configure and start it. What a killed program left of the UNIX
 * socket it listens on is removed.
 * returns  0 or a negative errno with the error line written.
 */
int ethdev_port_open(const struct ethdev_config *config, struct ethdev_port **out,
                     const struct port_error *error);

/** Stop and close it; no worker may use its queues any more. */
void ethdev_port_close(struct ethdev_port *take_port);

/** What has become of its link, its peer, or the device itself. context  the thread of reopen. */
enum announce_link ethdev_port_link(const struct ethdev_port *port);

/**
 * Reset a device that has failed, or close one that is gone and open what has taken its place;
 * identity, queues and their buffers stay, and workers may go on polling. May wait for the device:
 * not on the control thread. returns  0; -EAGAIN while nothing has taken its place; or another
 * negative errno with the error line written. It may be called again.
 */
int ethdev_port_reopen(struct ethdev_port *port, const struct port_error *error);

/**
 * How many queues it has, to be polled all: at least as many as configured, and where its other end
 * spreads packets over more, as many as that.
 */
unsigned ethdev_port_queue_count(const struct ethdev_port *port);

/** Borrowed until the port is closed. @index  below ethdev_port_queue_count. */
struct port_queue *ethdev_port_queue(struct ethdev_port *port, unsigned index);
/** The address and the MTU it answers with; the MAC is borrowed. */
const uint8_t *ethdev_port_mac(const struct ethdev_port *port);
uint16_t ethdev_port_mtu(const struct ethdev_port *port);

/** DPDK's name of the driver, as "net_tap". */
const char *ethdev_port_driver(const struct ethdev_port *port);

/**
 * Look after the device or a bond's members: take note of events, losses and stalled queues.
 * returns  a bit for each member that has traffic. context  the thread of reopen, regularly.
 */
unsigned ethdev_port_keep(struct ethdev_port *port, uint64_t now_ms);

/** context  of this and the next three: the thread of reopen. */
void ethdev_port_status(const struct ethdev_port *port, struct ethdev_status *out);

/** Read the extended statistics that are not zero. returns  how many. */
unsigned ethdev_port_statistics(const struct ethdev_port *port,
                                struct ethdev_statistic out[ETHDEV_STATISTIC_MAX]);

/* Packets that a port wants. */
struct ethdev_destination {
        uint8_t address[16]; /* IPv4 in the first four bytes */
        bool is_ipv4;
        uint16_t vlan;     /* 0: untagged */
        uint16_t udp_port; /* 0: all packets for the address */
};

/**
 * Have a card deliver these and no others of a kernel that shares it, and the neighbour
 * solicitations for them. returns  0, or a negative errno with the reason; the rest is in force.
 */
int ethdev_port_set_filters(struct ethdev_port *port, const struct ethdev_destination wanted[],
                            size_t count, const struct port_error *error);

/** Whether the device waits for that, being new or repaired. */
bool ethdev_port_lacks_filters(const struct ethdev_port *port);

/** Whether it has to make itself known: not to a capture, nor where the kernel does so. */
bool ethdev_port_has_neighbours(const struct ethdev_port *port);

/** How it spread packets over its queues when it was first opened. */
enum ethdev_rss ethdev_port_rss(const struct ethdev_port *port);

/** A NUMA node that had no memory for its buffers then, so that they lie on another; -1: none. */
int ethdev_port_starved_node(const struct ethdev_port *port);

/** Make up a locally administered unicast address. */
void ethdev_random_mac(uint8_t mac[6]);

struct trunk;

/**
 * Make an SR-IOV VF a member of exactly these VLANs; other devices need nothing.
 * returns  0, or a negative errno with the error line written.
 */
int ethdev_port_join_vlans(struct ethdev_port *port, const struct trunk *trunk,
                           const struct port_error *error);

#endif
