#ifndef LICTOR_HANDLER_H
#define LICTOR_HANDLER_H

/**
 * Traffic beside DNS on a polling worker: heartbeats, probes and their replies. A handler belongs
 * to one worker, which calls it as a registered reader; the rules of the hot path hold.
 */

#include <stdint.h>

struct burst;
struct frame_host;
struct worker;

/* Embedded first in the handler's own state. */
struct handler {
        /**
         * Take frames of a burst that would be dropped or left to the kernel. They are as they came
         * and may be malformed. One that is taken gets the fate BURST_DROP, or BURST_SEND with its
         * new length and whole checksums; the handler counts it.
         * @offered  a bit for each such packet; not 0.
         * returns   the bits of those taken.
         */
        uint32_t (*take)(struct handler *self, const struct frame_host *host, struct burst *b,
                         uint32_t offered);

        /**
         * A bounded piece of timed work, once a turn: every 100 ns when the worker spins, every 2
         * ms when it sleeps. May send by the worker's queues. NULL: there is none. returns  0 when
         * the worker may sleep.
         */
        unsigned (*turn)(struct handler *self, struct worker *w);

        /**
         * A short way past take() for plain frames (frame_classify_plain) to udp_port: their
         * payload is consumed and not answered. NULL: there is none.
         */
        void (*absorb)(struct handler *self, const uint8_t *payload, uint16_t length);
        uint16_t udp_port;
        bool is_self_contained; /* goes on while an upgrade has stopped the control plane */

        struct handler *next; /* the worker's */
};

#endif
