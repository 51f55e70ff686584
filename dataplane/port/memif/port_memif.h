#ifndef LICTOR_PORT_MEMIF_H
#define LICTOR_PORT_MEMIF_H

/**
 * A memif server for one client at a time. DPDK's driver waits for each buffer's cache lines in
 * turn, which costs twice as much as answering; this one fetches them a burst ahead.
 *
 * A thread of the port's own speaks with clients, which may come and go at any time.
 * context  control thread, but for the queues.
 */

#include "dataplane/memif/memif_session.h"
#include "dataplane/port/memif/memif_device.h"
#include "dataplane/port/port.h"
#include "dataplane/port/port_error.h"

#define MEMIF_MTU 1500u

struct memif_port;

/**
 * Listen on the device's socket, in place of a killed program.
 * @queue_count  1..MEMIF_QUEUE_MAX.
 * returns  0 or a negative errno with the error line written.
 */
int memif_port_open(const struct memif_device *device, unsigned queue_count,
                    struct memif_port **out, const struct port_error *error);

/** Part from the client; no worker may use the queues any more. NULL is allowed. */
void memif_port_close(struct memif_port *take_port);

/** Whether a client is connected. context  any thread. */
bool memif_port_has_peer(const struct memif_port *port);

/** Borrowed until the port is closed. @index  below its queue_count. */
struct port_queue *memif_port_queue(struct memif_port *port, unsigned index);

#endif
