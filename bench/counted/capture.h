#ifndef LICTOR_BENCH_CAPTURE_H
#define LICTOR_BENCH_CAPTURE_H

/** UDP datagrams in Ethernet frames, and a pcap of them as bench/traffic.py writes it. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define UDP_HEADER_LENGTH 8u

struct datagram {
        uint8_t *frame;
        uint16_t length; /* of the frame, without padding */
        uint8_t ip_offset;
        uint8_t payload_offset;
        bool is_ipv6;
};

struct capture {
        struct datagram *datagrams;
        size_t count;
};

/** returns  false unless the frame holds a UDP datagram, behind at most one VLAN tag. */
bool datagram_parse(uint8_t *frame, size_t length, struct datagram *out);

static inline uint8_t *datagram_udp(const struct datagram *d)
{
        return d->frame + d->payload_offset - UDP_HEADER_LENGTH;
}

static inline const uint8_t *datagram_source(const struct datagram *d)
{
        return d->frame + d->ip_offset + (d->is_ipv6 ? 8 : 12);
}

static inline const uint8_t *datagram_destination(const struct datagram *d)
{
        return d->frame + d->ip_offset + (d->is_ipv6 ? 24 : 16);
}

/** Read at least @count_min frames, which last as long as the process. A failure ends it. */
struct capture capture_read(const char *path, size_t count_min);

/** The first datagram of a family, or NULL. */
const struct datagram *capture_first(const struct capture *capture, bool is_ipv6);

#endif
