#ifndef LICTOR_MEMIF_QUEUE_H
#define LICTOR_MEMIF_QUEUE_H

/**
 * One receive and send queue of a memif server: two rings of the client's, which come and go while
 * the worker polls. Frames are copied in both directions (slots.h).
 */

#include "dataplane/memif/memif_ring.h"
#include "dataplane/port/port.h"
#include "dataplane/port/rx_interrupt.h"
#include "lictor/bytes.h"

struct memif_queue {
        struct port_queue base;
        /* NULL: the worker must not touch that ring; read under RCU. */
        struct memif_ring *_Atomic published[MEMIF_DIRECTION_COUNT];
        struct memif_ring rings[MEMIF_DIRECTION_COUNT];
        int interrupt_fd; /* of the ring to the client; -1: none */
        int kick_fd;      /* of the ring from the client; -1: none */
        struct rx_interrupt kicks;
        uint64_t dropped;      /* frames of the client that could not be read; the worker writes */
        struct slot_size slot; /* for the ring from the peer */
        uint8_t *slots;
};

/** Without rings: nothing is received and what is sent is dropped. returns 0 or -errno. */
int memif_queue_init(struct memif_queue *q, uint16_t mtu);
void memif_queue_fini(struct memif_queue *q);

#endif
