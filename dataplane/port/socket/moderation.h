#ifndef LICTOR_MODERATION_H
#define LICTOR_MODERATION_H

/**
 * Decides how long a busy worker lets messages gather, as a card moderates its interrupts:
 * larger batches take fewer wake-ups and system calls at both ends. There is no pause at low rates,
 * nor for clients that keep few questions outstanding, which would only wait. No I/O, no clock.
 */

#include <stdint.h>

#define MODERATION_PAUSE_MAX_NS 200000u

/* All zero at first, but for the setting. */
struct moderation {
        uint32_t gap_min_ns; /* setting: no pause when messages are closer than this on average */
        uint64_t window_start_ns;
        uint32_t message_count; /* in this window */
        uint32_t depth; /* the largest recent batch: clients have at least so many outstanding */
        uint32_t pause_ns;
};

/** Note a received batch of at least one. returns  how long to sleep before the next, or 0. */
uint32_t moderation_step(struct moderation *m, uint64_t now_ns, unsigned batch_count);

#endif
