#ifndef LICTOR_FRAME_ORIGINATE_H
#define LICTOR_FRAME_ORIGINATE_H

/** Frames that a port sends unasked to a neighbour on its link, and finding that one's MAC. Pure.
 */

#include "dataplane/packet/frame.h"

#define FRAME_HEADERS_MAX      66u /* Ethernet, a tag, IPv6 and UDP */
#define FRAME_SOLICITATION_MAX 90u

/* One of a port's addresses and a neighbour's. IPv4 takes the first four bytes, then zeros. */
struct frame_link {
        uint8_t local[16];
        uint8_t remote[16];
        uint16_t vlan; /* 0: untagged */
        uint8_t ip_version;
};

struct frame_datagram {
        uint8_t source_mac[6];
        uint8_t destination_mac[6];
        uint16_t source_port;
        uint16_t destination_port;
        uint8_t traffic_class;
        uint8_t hop_limit;
        uint16_t length;
        const uint8_t *payload;
};

/**
 * Write a UDP datagram with its checksums.
 * @out     FRAME_HEADERS_MAX bytes more than the payload.
 * returns  the frame's length.
 */
uint16_t frame_write_datagram(const struct frame_link *link, const struct frame_datagram *datagram,
                              uint8_t *out);

/** Write an ARP request or a neighbour solicitation for the remote address. returns  its length. */
uint16_t frame_write_solicitation(const struct frame_link *link, const uint8_t mac[6],
                                  uint8_t out[FRAME_SOLICITATION_MAX]);

/**
 * Whether any frame is an ARP reply or a neighbour advertisement for the remote address. Its
 * Ethernet source is then the neighbour's MAC. @info  as the classifier has left it.
 */
bool frame_advertises(const struct frame_link *link, const uint8_t *data, uint16_t length,
                      const struct frame_info *info);

#endif
