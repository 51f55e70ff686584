#ifndef LICTOR_PACKET_GUARD_H
#define LICTOR_PACKET_GUARD_H

/**
 * On a kernel interface that a port only listens in on, the kernel gets every packet, too, and
 * would answer what is meant for the port. A guard drops such packets on their way to the kernel:
 * all for the port's addresses if they get there by the port's own kernel interface. Otherwise, and
 * for addresses that the host has on this interface, it drops only what the port answers itself.
 *
 * It is a table of nftables' that belongs to this process and ends with it, however it ends.
 * context  CAP_NET_ADMIN.
 */

#include <stddef.h>

#include "dataplane/packet/frame.h"
#include "dataplane/port/net_address.h"
#include "dataplane/port/port_error.h"

struct packet_guard;

/** returns  0, or a negative errno with the error line written. */
int packet_guard_open(const char *interface, const struct frame_host *host,
                      const struct net_address addresses[], size_t count, struct packet_guard **out,
                      const struct port_error *error);

/** Let the kernel have all packets again. NULL is allowed and does nothing. */
void packet_guard_close(struct packet_guard *take_guard);

#endif
