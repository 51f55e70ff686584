#ifndef LICTOR_FRAME_INTERNAL_H
#define LICTOR_FRAME_INTERNAL_H

/* Shared by the files of this folder: header layouts and the steps of frame_classify. */

#include <string.h>

#include "dataplane/packet/frame.h"
#include "lictor/bytes.h"

enum {
        ETHER_LENGTH = 14,
        ETHER_SOURCE = 6,
        ETHER_TYPE = 12,
        VLAN_LENGTH = 4,
        VLAN_TAGS_MAX = 2,
        MAC_LENGTH = 6,

        ETHERTYPE_IPV4 = 0x0800,
        ETHERTYPE_ARP = 0x0806,
        ETHERTYPE_VLAN = 0x8100,
        ETHERTYPE_QINQ = 0x88a8,
        ETHERTYPE_QINQ_OLD = 0x9100,
        ETHERTYPE_IPV6 = 0x86dd,

        ARP_LENGTH = 28,
        ARP_OPERATION = 6,
        ARP_SENDER_MAC = 8,
        ARP_SENDER_IP = 14,
        ARP_TARGET_MAC = 18,
        ARP_TARGET_IP = 24,
        ARP_REQUEST = 1,
        ARP_REPLY = 2,

        IPV4_LENGTH = 20,
        IPV4_TOTAL_LENGTH = 2,
        IPV4_ID = 4,
        IPV4_FRAGMENT = 6,
        IPV4_TTL = 8,
        IPV4_PROTOCOL = 9,
        IPV4_CHECKSUM = 10,
        IPV4_SOURCE = 12,
        IPV4_DESTINATION = 16,

        IPV6_LENGTH = 40,
        IPV6_PAYLOAD_LENGTH = 4,
        IPV6_NEXT_HEADER = 6,
        IPV6_HOP_LIMIT = 7,
        IPV6_SOURCE = 8,
        IPV6_DESTINATION = 24,

        UDP_LENGTH = 8,
        UDP_SOURCE_PORT = 0,
        UDP_DESTINATION_PORT = 2,
        UDP_DATAGRAM_LENGTH = 4,
        UDP_CHECKSUM = 6,

        ICMP_LENGTH = 8,
        ICMP_CHECKSUM = 2,

        NDP_LENGTH = 24, /* of a solicitation or advertisement, without options */
        NDP_FLAGS = 4,
        NDP_TARGET = 8,
        NDP_SOLICITATION = 135,
        NDP_ADVERTISEMENT = 136,

        PROTOCOL_ICMP = 1,
        PROTOCOL_UDP = 17,
        PROTOCOL_ICMPV6 = 58,

        REPLY_TTL = 64,
        NDP_HOP_LIMIT = 255,
};

/* One frame on its way through the classifier. */
struct frame_packet {
        const struct frame_host *host;
        uint8_t *data;
        struct frame_info *info;
        uint16_t length;
        uint16_t capacity;
        struct frame_checksums checksums;
        bool unicast; /* sent to our MAC, not to a group */
};

/* Leave a frame that is not ours to the kernel interface, if there is one. */
static inline enum frame_verdict frame_leave(const struct frame_packet *p,
                                             enum frame_verdict without_exception)
{
        return p->host->has_exception ? FRAME_EXCEPTION : without_exception;
}

/* A packet for an address that is not ours. The kernel would answer for those of other VLANs. */
static inline enum frame_verdict frame_leave_foreign(const struct frame_packet *p,
                                                     bool is_link_scoped)
{
        return p->host->is_confined && !is_link_scoped ? FRAME_DROP_NOT_FOR_US
                                                       : frame_leave(p, FRAME_DROP_NOT_FOR_US);
}

/* A packet of which only so many bytes are there: ports cut what their buffers do not hold. */
static inline enum frame_verdict frame_refuse_cut(const struct frame_packet *p, uint16_t available)
{
        return available > p->host->mtu ? FRAME_DROP_OVERSIZED : FRAME_DROP_BAD_IP_HEADER;
}

static inline bool frame_is_tag(uint16_t ethertype)
{
        return ethertype == ETHERTYPE_VLAN || ethertype == ETHERTYPE_QINQ ||
               ethertype == ETHERTYPE_QINQ_OLD;
}

/* Another station uses an address of ours: the length bytes at offset. */
static inline enum frame_verdict frame_contest(const struct frame_packet *p, size_t offset,
                                               uint16_t length)
{
        p->info->message_offset = (uint16_t)offset;
        p->info->message_length = length;
        return FRAME_CONFLICT;
}

static inline bool frame_mac_equal(const uint8_t *a, const uint8_t *b)
{
        return memcmp(a, b, MAC_LENGTH) == 0;
}

static inline bool frame_mac_is_group(const uint8_t *mac)
{
        return (mac[0] & 1) != 0;
}

static inline bool frame_is_our_ipv4(const struct frame_host *host, const uint8_t *address)
{
        if (__builtin_expect(host->ipv4_count == 1, 1))
                return memcmp(host->ipv4[0], address, 4) == 0;
        for (unsigned i = 0; i < host->ipv4_count; i++) {
                if (memcmp(host->ipv4[i], address, 4) == 0)
                        return true;
        }
        return false;
}

static inline bool frame_is_our_ipv6(const struct frame_host *host, const uint8_t *address)
{
        for (unsigned i = 0; i < host->ipv6_count; i++) {
                if (memcmp(host->ipv6[i], address, 16) == 0)
                        return true;
        }
        return false;
}

/* Address the frame to where it came from; frame_send_ether addresses it to a given MAC. */
static inline void frame_turn_ether(const struct frame_host *host, uint8_t *data)
{
        memcpy(data, data + ETHER_SOURCE, MAC_LENGTH);
        memcpy(data + ETHER_SOURCE, host->mac, MAC_LENGTH);
}

static inline void frame_send_ether(const struct frame_host *host, uint8_t *data,
                                    const uint8_t *destination)
{
        memcpy(data, destination, MAC_LENGTH);
        memcpy(data + ETHER_SOURCE, host->mac, MAC_LENGTH);
}

/* May this source be answered? Not group, loopback, unspecified, or our own: 0/8 is "this network",
 * 127/8 loopback, 224/3 multicast, reserved and broadcast (RFC 1122 3.2.1.3). */
static inline bool frame_source_ipv4_good(const struct frame_host *host, const uint8_t *address)
{
        return address[0] != 0 && address[0] != 127 && address[0] < 224 &&
               !frame_is_our_ipv4(host, address);
}
/** May this source be answered? Not group, loopback, unspecified, mapped, or our own. */
bool frame_source_ipv6_good(const struct frame_host *host, const uint8_t *address);

/** Exchange the header's addresses. */
void frame_swap_ipv6(uint8_t *ip);

/** Classify what follows the Ethernet header. */
enum frame_verdict frame_classify_arp(const struct frame_packet *p);
enum frame_verdict frame_classify_ipv4(const struct frame_packet *p);
enum frame_verdict frame_classify_ipv6(const struct frame_packet *p);

/**
 * Classify an IP payload at data + offset, of which length bytes are in the frame.
 * @obstacle  FRAME_DNS, or why a query in this packet cannot be answered: the IP header has
 *            options, or the packet is a first fragment.
 */
enum frame_verdict frame_classify_udp(const struct frame_packet *p, uint16_t offset,
                                      uint16_t length, enum frame_verdict obstacle);
enum frame_verdict frame_classify_icmp(const struct frame_packet *p, uint16_t offset,
                                       uint16_t length);
enum frame_verdict frame_classify_icmpv6(const struct frame_packet *p, uint16_t offset,
                                         uint16_t length);

/* Ethernet, IPv4, and their address lengths (RFC 826). */
extern const uint8_t frame_arp_prefix[6];

/** A neighbour solicitation whose ICMPv6 checksum is right. */
enum frame_verdict frame_answer_solicitation(const struct frame_packet *p, uint16_t offset,
                                             uint16_t length);

/** A neighbour advertisement whose ICMPv6 checksum is right. */
enum frame_verdict frame_check_advertisement(const struct frame_packet *p, uint16_t offset,
                                             uint16_t length);

/**
 * Write the advertisement of the address at icmp + NDP_TARGET, behind an IPv6 header whose first
 * and next-header fields are set.
 * @solicited  it goes to the header's source, otherwise to all nodes.
 * returns  its length from icmp on.
 */
uint16_t frame_write_advertisement(const struct frame_host *host, uint8_t *ip, uint8_t *icmp,
                                   bool solicited, bool with_mac);

#endif
