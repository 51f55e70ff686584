#ifndef LICTOR_XDP_QUEUES_H
#define LICTOR_XDP_QUEUES_H

/**
 * An AF_XDP socket gets the packets of one receive queue of its interface; those of queues without
 * a socket go to the kernel, and questions among them would be lost without a trace.
 */

#include <stddef.h>

#include "dataplane/port/ethdev/port_ethdev.h"
#include "dataplane/port/port_error.h"

/* Receive queues in use, as `ethtool -l` shows them. */
struct xdp_channels {
        unsigned combined;
        unsigned receive; /* those that only receive, which DPDK's driver does not open */
        unsigned send;    /* those that only send */
};

/** All zero for an interface without such a setting, which has one queue. */
struct xdp_channels xdp_channels_read(const char *interface);

/**
 * Decide how many sockets a net_af_xdp device needs.
 * returns  the number; 0 when the operator steers packets to some queues (start_queue); or -E2BIG
 *          with the error line written, which has the command that gives the interface fewer.
 */
int xdp_queues_plan(const struct ethdev_config *config, const char *interface,
                    struct xdp_channels channels, const struct port_error *error);

/**
 * Write the devargs to open a device with: those configured, and for a net_af_xdp device a socket
 * for each queue of its interface.
 * returns  0 or a negative errno with the error line written.
 */
int xdp_queues_choose(const struct ethdev_config *config, char *device, size_t size,
                      const struct port_error *error);

#endif
