#ifndef LICTOR_ETHDEV_TAPS_H
#define LICTOR_ETHDEV_TAPS_H

/**
 * The kernel interfaces of a port's VLANs: a TAP interface for each, whose frames lose and get
 * their tags here, so that the kernel needs no 8021q. DPDK's net_tap would allow some thirty of
 * them, and no jumbo frames.
 *
 * A thread waits for the kernel's frames and marks their interfaces: a worker makes a system call
 * only where there is a frame.
 */

#include "dataplane/port/port.h"
#include "dataplane/port/port_error.h"

struct taps;

/* The workers' side. */
struct taps_queue {
        /**
         * Give the kernel a copy of a frame. context  any worker.
         * returns  0, -ENODEV when its VLAN has no interface here, or -EIO.
         */
        int (*send)(const struct taps_queue *q, const struct port_packet *frame);

        /** returns  how many frames came; valid until the next call. context  one worker. */
        unsigned (*receive)(struct taps_queue *q, struct port_packet frames[PORT_BURST_MAX]);
        _Atomic uint64_t readable; /* a bit for each interface that may have frames */
};

/**
 * Make an interface, which is down and ends with its descriptor. context  any thread but a worker.
 * returns  the descriptor, or a negative errno with the error line written.
 */
int tap_open(const char *name, const struct port_error *error);

/** Without interfaces. @mac  theirs; borrowed. returns  NULL without memory. */
struct taps *taps_create(const uint8_t *mac, uint16_t mtu);

/** Name the eventfd that wakes the reading worker; once. returns  0 or a negative errno. */
int taps_set_wake(struct taps *taps, int fd);

/** No worker uses it any more. NULL is allowed. */
void taps_destroy(struct taps *take_taps);

/**
 * Exchange the frames of a VLAN, which has no interface yet, with this one.
 * @fd  borrowed until a grace period after taps_detach.
 * returns  0 or a negative errno. context  one thread beside the workers.
 */
int taps_attach(struct taps *taps, uint16_t vlan, int fd);

/** Fine for a VLAN without an interface. A grace period must pass before the next taps_attach. */
void taps_detach(struct taps *taps, uint16_t vlan);

/** Borrowed until taps_destroy. */
struct taps_queue *taps_queue(struct taps *taps);

#endif
