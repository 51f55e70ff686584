#ifndef LICTOR_SOCKET_BATCH_H
#define LICTOR_SOCKET_BATCH_H

/**
 * Sends a batch of UDP datagrams by one system call. Those of one length to one client cross the
 * kernel's stack as one buffer, which is cut up at its end (UDP_SEGMENT).
 */

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "dataplane/port/port.h"

#define SOCKET_BATCH_MAX 128u

/* The longest datagram that is sent as a segment: segments cannot be fragmented, and this fits the
 * smallest MTU of IPv6. */
#define SOCKET_SEGMENT_MAX 1232u

struct socket_batch {
        int fd; /* borrowed */
        bool can_segment;
        unsigned plain_batches; /* to be sent without segments, since the kernel refused some */
        struct mmsghdr messages[SOCKET_BATCH_MAX];
        struct iovec vectors[SOCKET_BATCH_MAX];
        _Alignas(struct cmsghdr)
            uint8_t controls[SOCKET_BATCH_MAX][PORT_CONTROL_MAX + CMSG_SPACE(sizeof(uint16_t))];
        uint8_t segments[SOCKET_BATCH_MAX * SOCKET_SEGMENT_MAX];
};

/** Prepare to send by a UDP socket, and find out whether the kernel can segment. */
void socket_batch_init(struct socket_batch *batch, int fd);

/**
 * Send up to SOCKET_BATCH_MAX datagrams without waiting. Those of different lengths may overtake
 * each other.
 * @packets  each handle is a struct msghdr with the client's address and the control data.
 * returns  how many the kernel took.
 */
unsigned socket_batch_send(struct socket_batch *batch, const struct port_packet packets[],
                           unsigned n);

#endif
