#ifndef LICTOR_SHM_SLOTS_H
#define LICTOR_SHM_SLOTS_H

/**
 * The common part of queues that copy frames out of a peer's memory. A received frame lies in a
 * slot of the queue's own until the next receive, so nothing is ever freed.
 */

#include "dataplane/port/port.h"
#include "dataplane/virtio/virtqueue.h"

/** The size of a slot for an MTU: VIRTQUEUE_SLOT_BYTES or more. */
uint16_t slots_bytes(uint16_t mtu);

/** PORT_BURST_MAX slots, to be given to free(); NULL without memory. */
uint8_t *slots_create(uint16_t slot_bytes);

/** Describe the frames in the first n slots. */
void slots_describe(uint8_t *slots, uint16_t slot_bytes, const uint16_t lengths[],
                    struct port_packet packets[], unsigned n);

/* For struct port_operations. */
void slots_drop(struct port_queue *q, const struct port_packet take_packets[], unsigned n);
bool slots_retain(struct port_queue *q, const struct port_packet *packet,
                  struct port_retained *slot);
bool slots_send_retained(struct port_queue *q, const struct port_retained *slot);
void slots_drop_retained(struct port_queue *q, const struct port_retained *slot);

#endif
