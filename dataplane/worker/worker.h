#ifndef LICTOR_WORKER_H
#define LICTOR_WORKER_H

/**
 * The worker loop: run to completion over the queues one thread owns.
 *
 * Per turn and queue: receive a burst, classify, answer, send; exceptions go to and come from the
 * kernel interface; queries for the slow path are handed over and their replies sent.
 */

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/dns/dns_burst.h"
#include "dataplane/packet/frame.h"
#include "dataplane/port/port.h"
#include "dataplane/worker/handler.h"
#include "dataplane/worker/idle.h"
#include "dataplane/worker/slow_path.h"
#include "dataplane/worker/worker_counters.h"
#include "lictor/bytes.h"
#include "lictor/dataplane.h"

#define WORKER_UNIT_MAX 16u

/* One queue of one port. */
struct worker_unit {
        struct port_queue *queue;
        struct port_queue *exception;  /* to the kernel's interfaces (kernel_relay.h), or NULL */
        const struct frame_host *host; /* NULL on datagram ports */
        /* The host with the addresses of the moment, under RCU. NULL: they are those of host. */
        const struct frame_host *_Atomic const *published;
        uint8_t port_index;
};

/* Borrowed until the next quiescent state. */
static inline const struct frame_host *worker_unit_host(const struct worker_unit *u)
{
        return u->published != NULL ? atomic_load_explicit(u->published, memory_order_acquire)
                                    : u->host;
}

/* Another station that claims an address of a port's. */
struct worker_claim {
        const struct frame_host *host; /* whose address it is */
        bool is_ipv4;
        uint8_t mac[6];
        uint8_t address[16];
};

/* Frames that another thread has a worker send. */
struct worker_errand {
        struct port_queue *queue;
        unsigned frame_count;
        struct frame_announcement frames[FRAME_ANNOUNCEMENT_MAX];
};

/* A finished frame of another process's, for one of the worker's queues. */
struct worker_frame {
        struct worker_frame *older;
        struct port_queue *queue;
        uint16_t length;
        uint8_t bytes[];
};

enum { WORKER_STOP = 1u, WORKER_ANNOUNCE = 2u, WORKER_FORWARD = 64u, WORKER_GIVE_WAY = 128u };

struct worker {
        _Alignas(LICTOR_CACHE_LINE) struct runtime_counters counters; /* this worker writes */
        _Alignas(LICTOR_CACHE_LINE) struct runtime_counters replied;  /* control thread writes */
        struct worker_idle idle;
        _Alignas(LICTOR_CACHE_LINE) const struct lictor_dataplane *dp;
        struct slow_path *slow;
        struct dns_random random;
        uint64_t started_cycles;
        unsigned unit_count;
        struct worker_unit units[WORKER_UNIT_MAX];
        struct worker_claim claim;                      /* the worker's while has_claim is false */
        _Alignas(LICTOR_CACHE_LINE) atomic_uint orders; /* WORKER_*; other threads set them */
        struct handler *_Atomic handlers;               /* a list that only grows */
        struct capture_tap *_Atomic taps;               /* under RCU; NULL: nobody captures */
        const struct guard_rules *_Atomic guard_rules;  /* under RCU; NULL: no guard */
        struct guard *guard;                            /* published by the first rules */
        _Alignas(LICTOR_CACHE_LINE) atomic_bool has_claim;
        struct worker_errand errand;          /* the worker's while WORKER_ANNOUNCE is set */
        struct worker_frame *_Atomic frames;  /* to send on WORKER_FORWARD; only grows */
        const struct worker_frame *forwarded; /* the newest that the worker has sent */
};

/** Serve until worker_stop. Registers and unregisters the thread as a reader. */
void worker_run(struct worker *w);

/**
 * One turn over all units, without sleeping or reporting a quiescent state.
 * returns  packets moved. context  registered reader.
 */
unsigned worker_turn(struct worker *w);

/** Give a polling worker a handler, borrowed until it has stopped. context  control thread. */
void worker_add_handler(struct worker *w, struct handler *handler);

/** Give a guard its rules and the time. returns  the guard. */
struct guard *worker_ready_guard(struct guard *guard, const struct guard_rules *rules,
                                 uint32_t now_s);

/** Ask worker_run to return soon. context  control thread. */
void worker_stop(struct worker *w);

/**
 * Have the worker announce a host's addresses by one of its queues.
 * returns  false while it has others to announce. context  one thread beside the worker.
 */
bool worker_announce(struct worker *w, struct port_queue *queue, const struct frame_host *host);

/** Have it send up to FRAME_ANNOUNCEMENT_MAX frames, when it has no errand. context  likewise. */
void worker_give_errand(struct worker *w, struct port_queue *queue,
                        const struct frame_announcement frames[], unsigned count);
bool worker_has_errand(const struct worker *w);

/**
 * Take note of a station that claims an address of a port's, unless there is none.
 * context  one thread beside the worker.
 */
bool worker_take_claim(struct worker *w, struct worker_claim *out);

/**
 * Send or drop an answered slow query: here when the port allows that from any thread, else by
 * handing it to its worker. context  control thread.
 */
void worker_reply(struct worker *w, struct slow_item *take_item);

/** Sum of what the worker and the control thread counted for it. context  control thread. */
void worker_counters_read(const struct worker *w, struct runtime_counters *out);

/** A counter of time for busy fractions: the TSC where there is one, else nanoseconds. */
uint64_t worker_cycles(void);

/** Have the worker leave its queues and CPU alone after a grace period, or no longer. */
void worker_give_way(struct worker *w, bool gives_way);

#endif
