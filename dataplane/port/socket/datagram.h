#ifndef LICTOR_DATAGRAM_H
#define LICTOR_DATAGRAM_H

/** What datagram ports share: buffers belong to the queue, which receives into them again.
 */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/port/port.h"
#include "dataplane/port/socket/moderation.h"

/* A buffer holds the largest datagram with its headers. Buffers are not a power of two apart, or
 * the first lines of all would compete for one cache set. */
#define DATAGRAM_STRIDE (65536u + 320u)

/** Buffers that take memory as far as they are written. returns  NULL without. */
uint8_t *datagram_buffers_map(size_t count);

/** NULL does nothing. */
void datagram_buffers_unmap(uint8_t *take_buffers, size_t count);

/** Between two batches: sleep as long as the moderation says after one of that size, if any. */
void datagram_moderate(struct moderation *moderation, unsigned batch_count);

/** Copy a message into the slot's buffer, without its addresses. returns  whether it fits. */
bool datagram_retain(const struct port_packet *packet, struct port_retained *slot);

/** The port operations drop and drop_retained, which have nothing to free. */
void datagram_drop(struct port_queue *q, const struct port_packet take_packets[], unsigned n);
void datagram_drop_retained(struct port_queue *q, const struct port_retained *slot);

#endif
