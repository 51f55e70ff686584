#ifndef LICTOR_ETHDEV_QUEUE_H
#define LICTOR_ETHDEV_QUEUE_H

/** One receive and send queue of a DPDK port; for port_ethdev.c. */

#include "dataplane/port/port.h"

struct rte_mbuf;
struct rte_mempool;

/* Written by the worker. All but received are counted for cards only. */
struct ethdev_progress {
        uint64_t received, polls;
        uint64_t backlogs;          /* times a good part of the receive ring was waiting */
        uint64_t accepted, refused; /* frames to send */
};

struct ethdev_queue {
        struct port_queue base;
        const struct port_operations *attached; /* what the worker uses while there is a device */
        uint16_t port_id;
        uint16_t queue_id;
        bool restores_tags;
        int tap_fd;                     /* after ethdev_queue_bypass_tap */
        uint16_t lent_count;            /* of a copying queue: mbufs of its last receive */
        uint32_t backlog, long_backlog; /* frames in an unbroken run of full bursts */
        struct rte_mempool *pool;
        struct ethdev_progress progress;
        struct rte_mbuf *lent[PORT_BURST_MAX];
};

/** @pool  buffers for what is sent as a copy. */
void ethdev_queue_init(struct ethdev_queue *q, uint16_t port_id, uint16_t queue_id,
                       struct rte_mempool *pool, bool fills_checksums);

/**
 * The same for packets exchanged with a port that has no mbufs: those sent are copied into mbufs of
 * pool, those received are valid until the next receive.
 */
void ethdev_copying_queue_init(struct ethdev_queue *q, uint16_t port_id, uint16_t queue_id,
                               struct rte_mempool *pool);

/** Have a new queue of net_tap, which sends no jumbo frames, write to the descriptor itself. */
void ethdev_queue_bypass_tap(struct ethdev_queue *q, int tap_fd);

/** Have a new queue of a bond send LACP's frames even while there is nothing else to send. */
void ethdev_queue_serve_lacp(struct ethdev_queue *q);

/**
 * Have a new queue count its progress and make up for what cards get wrong.
 * @restores_tags  put VLAN tags that the card has stripped back into their frames.
 */
void ethdev_queue_serve_card(struct ethdev_queue *q, uint16_t rx_ring, bool restores_tags);

/**
 * Take a queue from its device: nothing is received any more and what is sent is dropped. The
 * worker goes on using the device until a grace period has passed.
 */
void ethdev_queue_detach(struct ethdev_queue *q);

/** Give a detached queue another device, whose buffers are in pool. */
void ethdev_queue_attach(struct ethdev_queue *q, uint16_t port_id, struct rte_mempool *pool);

/**
 * Write the TCP or UDP checksum of a packet whose device only vouched for it, as virtio peers of
 * one host do: the next receiver may check it. Other packets stay as they are.
 */
void ethdev_complete_checksum(struct rte_mbuf *m);

#endif
