#ifndef LICTOR_MEMIF_RING_H
#define LICTOR_MEMIF_RING_H

/**
 * The server's side of a memif 2.0 ring. In both directions the client offers buffers by moving the
 * head, and the server gives them back, read or filled, by moving the tail.
 *
 * Ring and buffers are the client's memory, which it may change at any time: each word is read once
 * and checked before use, and frames are copied before anyone looks at them. The cache misses of
 * buffers are started a burst ahead.
 *
 * Pure; one thread, the peer being any.
 */

#include "dataplane/virtio/virtqueue.h"

#define MEMIF_REGION_MAX    256u
#define MEMIF_RING_LOG2_MAX 14u
#define MEMIF_COOKIE        0x3e31f20u
#define MEMIF_NEXT          1u /* in a descriptor's flags: the frame goes on in the next buffer */
#define MEMIF_NO_INTERRUPT  1u /* in a ring's flags */

struct memif_descriptor {
        uint16_t flags;
        uint16_t region;
        uint32_t length;
        uint32_t offset;
        uint32_t metadata;
};

struct memif_shared {
        uint32_t cookie;
        uint16_t flags;
        uint16_t head;
        uint8_t rest_of_first_line[56];
        uint16_t tail;
        uint8_t rest_of_second_line[62];
        struct memif_descriptor descriptors[];
};

enum memif_direction { MEMIF_TO_CLIENT, MEMIF_FROM_CLIENT, MEMIF_DIRECTION_COUNT };

/* Where the client says that a ring is. */
struct memif_place {
        uint32_t offset;
        uint16_t region;
        uint8_t log2_size;
};

struct memif_ring {
        struct memif_shared *shared;
        const struct guest_region *regions;
        struct slot_size slot; /* as in a virtqueue */
        uint16_t mask;
        uint16_t head; /* the client's, when last looked at */
        uint16_t tail;
        uint16_t fetched; /* buffers from the tail on that were prefetched */
};

/**
 * Serve a ring. A client that sends is told that it need not interrupt us.
 * @regions  MEMIF_REGION_MAX with the guest address 0, empty where there is none; borrowed.
 * returns   0, or -EINVAL when there is no whole ring at that place.
 */
int memif_ring_init(struct memif_ring *ring, enum memif_direction direction,
                    const struct guest_region regions[], struct memif_place place);

/** The contracts of virtqueue_receive and virtqueue_send. */
unsigned memif_ring_receive(struct memif_ring *ring, uint8_t *slots, uint16_t lengths[], unsigned n,
                            uint64_t *dropped);
unsigned memif_ring_send(struct memif_ring *ring, const uint8_t *const frames[],
                         const uint16_t lengths[], unsigned n);

/** Whether the client wants an interrupt for frames that were sent. */
bool memif_ring_wants_signal(const struct memif_ring *ring);

/** The contract of virtqueue_want_kicks, for a ring from the client. */
void memif_ring_want_kicks(struct memif_ring *ring, bool on);

#endif
