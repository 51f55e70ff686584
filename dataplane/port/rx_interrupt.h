#ifndef LICTOR_RX_INTERRUPT_H
#define LICTOR_RX_INTERRUPT_H

/**
 * A queue's receive interrupt. The descriptor that a device or peer signals comes and goes while
 * the worker sleeps outside RCU, so the worker waits on an epoll instance that lives as long as the
 * queue. The source is watched for edges and never read: a peer cannot make the worker block.
 */

#include <stdbool.h>

struct port_queue;

/**
 * Ask the device or peer for interrupts, or for none. context  the queue's worker, a reader.
 * returns  false when packets may come without one.
 */
typedef bool rx_interrupt_switch(struct port_queue *q, bool on);

/* All zeros: not initialised, which the functions below allow. */
struct rx_interrupt {
        rx_interrupt_switch *set;
        int epoll_fd;  /* readable from an interrupt until epoll_wait takes it */
        int change_fd; /* signalled with each new source, which the worker has yet to switch on */
        int source_fd; /* borrowed; -1: none */
};

/** returns  0 or a negative errno. */
int rx_interrupt_init(struct rx_interrupt *interrupt, rx_interrupt_switch *set);
void rx_interrupt_fini(struct rx_interrupt *interrupt);

/**
 * Watch a descriptor, and wake the worker. Called after the worker was given the ring or device.
 * @fd  borrowed until rx_interrupt_disconnect; negative: there is none. context  any one thread.
 */
void rx_interrupt_connect(struct rx_interrupt *interrupt, int fd);
void rx_interrupt_disconnect(struct rx_interrupt *interrupt);

/** context  any thread. */
bool rx_interrupt_is_connected(const struct rx_interrupt *interrupt);

#endif
