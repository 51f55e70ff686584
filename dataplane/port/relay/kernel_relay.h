#ifndef LICTOR_KERNEL_RELAY_H
#define LICTOR_KERNEL_RELAY_H

/**
 * The thread that reads and writes a port's kernel interfaces, so that lcores make no system calls
 * for them. Each of the port's queues exchanges copies of frames with it through two rings.
 *
 * While an lcore polls, the thread looks at the rings by the clock: after 25 us at first, and every
 * millisecond when nothing has come for long. Only an lcore that has slept wakes it.
 */

#include "dataplane/port/ethdev/taps.h"

#define KERNEL_RELAY_QUEUE_MAX 64u

struct kernel_relay;

struct kernel_relay_config {
        unsigned queue_count;
        uint16_t mtu;
        struct taps *vlans; /* their frames come by the first queue */
        /* The queues of the port's own interface, which takes what is for no VLAN's; or NULLs. */
        struct port_queue *own[KERNEL_RELAY_QUEUE_MAX];
};

/**
 * What the configuration points to is borrowed until kernel_relay_stop, and used under RCU.
 * returns  0 or a negative errno. context  control thread.
 */
int kernel_relay_start(const struct kernel_relay_config *config, struct kernel_relay **out);

/** No worker uses its queues any more. NULL is allowed. */
void kernel_relay_stop(struct kernel_relay *take_relay);

/**
 * A worker's end, with send_copies and receive alone. Frames that it receives are lent until the
 * next call. A frame that the kernel refuses is reported by a later send.
 */
struct port_queue *kernel_relay_queue(struct kernel_relay *relay, unsigned index);

#endif
