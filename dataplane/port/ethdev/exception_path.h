#ifndef LICTOR_EXCEPTION_H
#define LICTOR_EXCEPTION_H

/**
 * The exception path: a kernel interface with a port's own MAC and IP addresses, so that whatever
 * the fast path does not own reaches the host through the same NIC.
 *
 * A TAP interface driven by DPDK's net_tap, one queue for each of the port's. Only the
 * port's kernel_relay uses them.
 */

#include <stddef.h>

#include "dataplane/port/ethdev/port_ethdev.h"

struct exception_config {
        const char *interface_name;
        const uint8_t *mac;              /* of the port whose traffic it takes */
        const struct ethdev_port *pools; /* whose pools of mbufs it shares; NULL: it has its own */
        unsigned queue_count;
};

/** Make the interface, without addresses; it ends with ethdev_port_close. */
int exception_open(const struct exception_config *config, struct ethdev_port **out,
                   const struct port_error *error);

#endif
