#include "dataplane/packet/frame_originate.h"

#include "dataplane/packet/checksum.h"
#include "dataplane/packet/frame_internal.h"
#include "dataplane/packet/trunk.h"

#define DONT_FRAGMENT 0x4000u

enum { OPTION_LENGTH = 8, OPTION_SOURCE_MAC = 1 };

// returns  where the payload goes.
static uint8_t *write_ip(const struct frame_link *link, const struct frame_datagram *d,
                         uint8_t protocol, uint16_t payload_length, uint8_t *out)
{
        uint8_t *ip = out + ETHER_LENGTH;

        memcpy(out, d->destination_mac, MAC_LENGTH);
        memcpy(out + ETHER_SOURCE, d->source_mac, MAC_LENGTH);
        if (link->ip_version == 6) {
                store_be16(out + ETHER_TYPE, ETHERTYPE_IPV6);
                store_be32(ip, 6u << 28 | (uint32_t)d->traffic_class << 20);
                store_be16(ip + IPV6_PAYLOAD_LENGTH, payload_length);
                ip[IPV6_NEXT_HEADER] = protocol;
                ip[IPV6_HOP_LIMIT] = d->hop_limit;
                memcpy(ip + IPV6_SOURCE, link->local, 16);
                memcpy(ip + IPV6_DESTINATION, link->remote, 16);
                return ip + IPV6_LENGTH;
        }
        store_be16(out + ETHER_TYPE, ETHERTYPE_IPV4);
        memset(ip, 0, IPV4_LENGTH);
        ip[0] = 4 << 4 | IPV4_LENGTH / 4;
        ip[1] = d->traffic_class;
        store_be16(ip + IPV4_TOTAL_LENGTH, (uint16_t)(IPV4_LENGTH + payload_length));
        store_be16(ip + IPV4_FRAGMENT, DONT_FRAGMENT);
        ip[IPV4_TTL] = d->hop_limit;
        ip[IPV4_PROTOCOL] = protocol;
        memcpy(ip + IPV4_SOURCE, link->local, 4);
        memcpy(ip + IPV4_DESTINATION, link->remote, 4);
        checksum_store(ip + IPV4_CHECKSUM, (uint16_t)~checksum_fold(checksum_ipv4_header(ip)));
        return ip + IPV4_LENGTH;
}

static uint16_t payload_checksum(const uint8_t *frame, uint8_t ip_version, uint8_t protocol,
                                 const uint8_t *payload, uint16_t length)
{
        const uint64_t sum =
            checksum_pseudo_header(frame + ETHER_LENGTH, ip_version, protocol, length);

        return (uint16_t)~checksum_fold(checksum_add(sum, payload, length));
}

uint16_t frame_write_datagram(const struct frame_link *link, const struct frame_datagram *datagram,
                              uint8_t *out)
{
        const uint16_t length = (uint16_t)(UDP_LENGTH + datagram->length);
        uint8_t *udp = write_ip(link, datagram, PROTOCOL_UDP, length, out);
        uint16_t checksum;

        store_be16(udp + UDP_SOURCE_PORT, datagram->source_port);
        store_be16(udp + UDP_DESTINATION_PORT, datagram->destination_port);
        store_be16(udp + UDP_DATAGRAM_LENGTH, length);
        checksum_store(udp + UDP_CHECKSUM, 0);
        memcpy(udp + UDP_LENGTH, datagram->payload, datagram->length);
        checksum = payload_checksum(out, link->ip_version, PROTOCOL_UDP, udp, length);
        // Zero means "no checksum" (RFC 768).
        checksum_store(udp + UDP_CHECKSUM, checksum != 0 ? checksum : UINT16_MAX);
        return trunk_push_tag(out, (uint16_t)(udp + length - out), link->vlan);
}

static uint16_t write_arp_request(const struct frame_link *link, const uint8_t *mac, uint8_t *out)
{
        uint8_t *arp = out + ETHER_LENGTH;

        memset(out, 0xff, MAC_LENGTH);
        memcpy(out + ETHER_SOURCE, mac, MAC_LENGTH);
        store_be16(out + ETHER_TYPE, ETHERTYPE_ARP);
        memcpy(arp, frame_arp_prefix, sizeof(frame_arp_prefix));
        store_be16(arp + ARP_OPERATION, ARP_REQUEST);
        memcpy(arp + ARP_SENDER_MAC, mac, MAC_LENGTH);
        memcpy(arp + ARP_SENDER_IP, link->local, 4);
        memcpy(arp + ARP_TARGET_IP, link->remote, 4);
        return ETHER_LENGTH + ARP_LENGTH;
}

// It goes to the solicited-node group of the address (RFC 4291 2.7.1, RFC 2464 7).
static uint16_t write_neighbour_solicitation(const struct frame_link *link, const uint8_t *mac,
                                             uint8_t *out)
{
        const uint16_t length = NDP_LENGTH + OPTION_LENGTH;
        struct frame_link to_group = {.remote = {0xff, 2, [11] = 1, [12] = 0xff}, .ip_version = 6};
        struct frame_datagram header = {.destination_mac = {0x33, 0x33, 0xff},
                                        .hop_limit = NDP_HOP_LIMIT};
        uint8_t *icmp;

        memcpy(to_group.local, link->local, 16);
        memcpy(to_group.remote + 13, link->remote + 13, 3);
        memcpy(header.destination_mac + 3, link->remote + 13, 3);
        memcpy(header.source_mac, mac, MAC_LENGTH);
        icmp = write_ip(&to_group, &header, PROTOCOL_ICMPV6, length, out);
        icmp[0] = NDP_SOLICITATION;
        memcpy(icmp + NDP_TARGET, link->remote, 16);
        icmp[NDP_LENGTH] = OPTION_SOURCE_MAC;
        icmp[NDP_LENGTH + 1] = 1;
        memcpy(icmp + NDP_LENGTH + 2, mac, MAC_LENGTH);
        checksum_store(icmp + ICMP_CHECKSUM,
                       payload_checksum(out, 6, PROTOCOL_ICMPV6, icmp, length));
        return (uint16_t)(icmp + length - out);
}

uint16_t frame_write_solicitation(const struct frame_link *link, const uint8_t mac[6],
                                  uint8_t out[FRAME_SOLICITATION_MAX])
{
        memset(out, 0, FRAME_SOLICITATION_MAX);
        return trunk_push_tag(out,
                              link->ip_version == 4 ? write_arp_request(link, mac, out)
                                                    : write_neighbour_solicitation(link, mac, out),
                              link->vlan);
}

bool frame_advertises(const struct frame_link *link, const uint8_t *data, uint16_t length,
                      const struct frame_info *info)
{
        const uint8_t *l3 = data + info->l2_length;

        // The classifier sets the length once it has found nothing wrong with the MACs.
        if (info->l2_length == 0)
                return false;
        if (link->ip_version == 4)
                return length >= info->l2_length + ARP_LENGTH &&
                       load_be16(l3 - 2) == ETHERTYPE_ARP &&
                       load_be16(l3 + ARP_OPERATION) == ARP_REPLY &&
                       memcmp(l3 + ARP_SENDER_IP, link->remote, 4) == 0;
        return info->ip_version == 6 && length >= info->l2_length + IPV6_LENGTH + NDP_LENGTH &&
               l3[IPV6_NEXT_HEADER] == PROTOCOL_ICMPV6 && l3[IPV6_HOP_LIMIT] == NDP_HOP_LIMIT &&
               l3[IPV6_LENGTH] == NDP_ADVERTISEMENT &&
               memcmp(l3 + IPV6_LENGTH + NDP_TARGET, link->remote, 16) == 0;
}
