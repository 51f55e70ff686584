#ifndef LICTOR_FRAME_RING_H
#define LICTOR_FRAME_RING_H

/** Copies of frames on their way from one thread to one other. All zeros is an empty ring. */

#include <stdatomic.h>
#include <string.h>

#include "dataplane/port/port.h"

#define FRAME_RING_BYTES  (1u << 19) /* 7,000 short frames, or 340 of 1,500 bytes */
#define FRAME_RING_HEADER 8u         /* before each frame: its length */

struct frame_ring {
        _Alignas(LICTOR_CACHE_LINE) _Atomic uint32_t head; /* the producer writes */
        _Alignas(LICTOR_CACHE_LINE) _Atomic uint32_t tail; /* the consumer writes */
        _Alignas(LICTOR_CACHE_LINE) uint32_t lent; /* the consumer's: bytes after the tail */
        /* A frame that begins near the end runs on beyond it, and so stays in one piece. */
        _Alignas(LICTOR_CACHE_LINE) uint8_t bytes[FRAME_RING_BYTES + UINT16_MAX];
};

/* What a frame takes of the ring. */
static inline uint32_t frame_ring_cost(uint16_t length)
{
        return (2 * FRAME_RING_HEADER - 1 + length) / FRAME_RING_HEADER * FRAME_RING_HEADER;
}

/* context  either side. */
static inline uint32_t frame_ring_used(const struct frame_ring *r)
{
        return atomic_load_explicit(&r->head, memory_order_acquire) -
               atomic_load_explicit(&r->tail, memory_order_acquire);
}

/** returns  how many frames, from the first on, had room. context  the producer. */
static inline unsigned frame_ring_put(struct frame_ring *r, const struct port_packet frames[],
                                      unsigned n)
{
        uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed);
        uint32_t room = FRAME_RING_BYTES - frame_ring_used(r);
        unsigned i;

        for (i = 0; i < n && frame_ring_cost(frames[i].length) <= room; i++) {
                uint8_t *at = r->bytes + head % FRAME_RING_BYTES;

                store_be16(at, frames[i].length);
                memcpy(at + FRAME_RING_HEADER, frames[i].data, frames[i].length);
                head += frame_ring_cost(frames[i].length);
                room -= frame_ring_cost(frames[i].length);
        }
        atomic_store_explicit(&r->head, head, memory_order_release);
        return i;
}

/** returns  how many frames it lends, until the next call. context  the consumer. */
static inline unsigned frame_ring_take(struct frame_ring *r, struct port_packet frames[],
                                       unsigned n)
{
        const uint32_t head = atomic_load_explicit(&r->head, memory_order_acquire);
        const uint32_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed) + r->lent;
        uint32_t next = tail;
        unsigned i;

        if (r->lent > 0)
                atomic_store_explicit(&r->tail, tail, memory_order_release);
        for (i = 0; i < n && next != head; i++) {
                uint8_t *at = r->bytes + next % FRAME_RING_BYTES;

                frames[i] =
                    (struct port_packet){.data = at + FRAME_RING_HEADER, .length = load_be16(at)};
                next += frame_ring_cost(frames[i].length);
        }
        r->lent = next - tail;
        return i;
}

#endif
