#ifndef LICTOR_ETHDEV_RSS_H
#define LICTOR_ETHDEV_RSS_H

/**
 * Receive side scaling. Most questions come from a few resolvers, so a hash of addresses alone
 * would leave most queues empty: ports are asked for, too, and the result is read back.
 */

#include <stdint.h>

struct ethdev_port;

enum ethdev_rss {
        ETHDEV_RSS_ONE_QUEUE,
        ETHDEV_RSS_PEER,        /* the other end of a virtual wire picks the queue */
        ETHDEV_RSS_PORTS,       /* addresses and UDP ports, of both families */
        ETHDEV_RSS_UNCONFIRMED, /* the driver accepted that, but cannot read it back */
        ETHDEV_RSS_ADDRESSES,   /* in one family at least, without ports */
        ETHDEV_RSS_SOME_QUEUES, /* the redirection table leaves queues out */
        ETHDEV_RSS_NONE
};

/** The hash fields to ask for, of those that a device offers (RTE_ETH_RSS_*). */
uint64_t ethdev_rss_fields(uint64_t offered);

/** Judge a device's hash fields, and the number of queues that its redirection table reaches. */
enum ethdev_rss ethdev_rss_judge(uint64_t fields, unsigned reached, unsigned queue_count);

/** Ask a started device. context  the thread that opened it. */
enum ethdev_rss ethdev_rss_check(const struct ethdev_port *port);

#endif
