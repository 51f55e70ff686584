#ifndef LICTOR_CAPTURE_TAP_H
#define LICTOR_CAPTURE_TAP_H

/**
 * One capture's tap on one thread: it picks packets, filters their records and puts them into a
 * ring that the control thread reads. A full ring loses records and counts them. Pure.
 */

#include <stdatomic.h>

#include "dataplane/capture/filter.h"
#include "lictor/bytes.h"

#define CAPTURE_RING_SIZE (1u << 20)

struct capture_options {
        struct capture_filter filter;
        uint32_t one_in; /* packets, at random; at least 1 */
        /*
         * Sample for statistics instead: only questions, and the more sparsely the more of them are
         * unread. So a trickle is counted exactly, and a flood costs the logarithm of its rate.
         */
        bool is_survey;
};

/* All but the ring is zeroed at first; then the owner sets the members up to `random`. */
struct capture_tap {
        const struct capture_options *options;
        struct capture_tap *_Atomic next; /* on the same thread, under RCU */
        struct capture_endpoint listener; /* where a datagram worker's socket is bound */
        uint8_t worker;
        uint64_t random;
        uint32_t picked, weight; /* of the burst under way */
        _Atomic uint64_t written, lost;
        _Alignas(LICTOR_CACHE_LINE) _Atomic uint64_t read;
        _Alignas(LICTOR_CACHE_LINE) uint8_t ring[CAPTURE_RING_SIZE];
};

/** Set `picked` and `weight` for up to 32 packets. returns  picked. context  producer. */
uint32_t capture_tap_pick(struct capture_tap *tap, unsigned count);

/** Put a picked packet's record into the ring if the capture wants it. context  producer. */
void capture_tap_offer(struct capture_tap *tap, const struct capture_record *record);

/** The ended_ns of the next record; UINT64_MAX without one. context  consumer. */
uint64_t capture_tap_next_ns(const struct capture_tap *tap);

/** Move the next record out, encoded. returns  its size; 0 if none fits. context  consumer. */
size_t capture_tap_take(struct capture_tap *tap, uint8_t *out, size_t size);

#endif
