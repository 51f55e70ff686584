#ifndef LICTOR_PORT_XDP_H
#define LICTOR_PORT_XDP_H

/**
 * AF_XDP as a shortcut in front of the kernel's UDP sockets, on an interface that stays the
 * kernel's. The filter is attached by a BPF link, which replaces no other program and ends with the
 * process. Needs Linux 5.9, CAP_BPF, CAP_NET_ADMIN and CAP_NET_RAW; neither EAL nor huge pages.
 */

#include "dataplane/port/handover/fd_store.h"
#include "dataplane/port/port.h"
#include "dataplane/port/port_error.h"
#include "dataplane/port/xdp/xdp_interface.h"

struct xdp_port;

/**
 * Take an interface's questions from now on.
 * @listeners   borrowed for the life of the port.
 * @worker_max  at least 1; the interface's receive queues are spread over at most so many workers.
 * returns  0, or a negative errno with the reason written and the interface as it was.
 */
int xdp_port_open(const struct xdp_interface *interface, struct xdp_listeners listeners,
                  unsigned worker_max, struct xdp_port **out, const struct port_error *error);

/** No worker may use its queues any more. */
void xdp_port_close(struct xdp_port *take_port);

/** A worker's queue, owned by the port. returns  NULL from the number of workers on. */
struct port_queue *xdp_port_queue(const struct xdp_port *port, unsigned index);

/**
 * Follow the interface's addresses, MAC and MTU; detach for good when it is gone.
 * @list  from getifaddrs.
 * returns  0, or a negative errno when it should be called again.
 * context  one thread beside the workers; may wait for the kernel.
 */
int xdp_port_update(struct xdp_port *port, const struct ifaddrs *list);

/** Give a successor the BPF link, so that it exchanges the filter and the driver restarts nothing.
 */
void xdp_port_describe(const struct xdp_port *port, const struct fd_store_sink *sink);

/** Take questions; a port opened beside a predecessor waits for this. returns  0 or -errno. */
int xdp_port_attract(const struct xdp_port *port);

/** Leave further questions to the kernel's sockets. */
void xdp_port_divert(const struct xdp_port *port);

/** Free the interface's queues. No worker runs, and the port is not updated any more. */
void xdp_port_unbind(struct xdp_port *port);

#endif
