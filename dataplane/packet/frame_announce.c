#include "dataplane/packet/checksum.h"
#include "dataplane/packet/frame_internal.h"
#include "dataplane/packet/trunk.h"

static uint8_t *begin(struct frame_announcement *a, const struct frame_host *host,
                      const uint8_t *destination, uint16_t ethertype, uint16_t length)
{
        memset(a, 0, sizeof(*a));
        a->length = (uint16_t)(ETHER_LENGTH + length);
        frame_send_ether(host, a->bytes, destination);
        store_be16(a->bytes + ETHER_TYPE, ethertype);
        return a->bytes + ETHER_LENGTH;
}

// Both are requests for the address: a probe names no sender, an announcement its owner.
static void write_arp(struct frame_announcement *a, const struct frame_host *host,
                      const uint8_t *address, bool is_probe)
{
        static const uint8_t everybody[MAC_LENGTH] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
        uint8_t *arp = begin(a, host, everybody, ETHERTYPE_ARP, ARP_LENGTH);

        memcpy(arp, frame_arp_prefix, sizeof(frame_arp_prefix));
        store_be16(arp + ARP_OPERATION, ARP_REQUEST);
        memcpy(arp + ARP_SENDER_MAC, host->mac, MAC_LENGTH);
        if (!is_probe)
                memcpy(arp + ARP_SENDER_IP, address, 4);
        memcpy(arp + ARP_TARGET_IP, address, 4);
}

static uint8_t *begin_ndp(struct frame_announcement *a, const struct frame_host *host,
                          const uint8_t *destination, const uint8_t *address)
{
        uint8_t *ip = begin(a, host, destination, ETHERTYPE_IPV6, IPV6_LENGTH + NDP_LENGTH);

        ip[0] = 0x60;
        ip[IPV6_NEXT_HEADER] = PROTOCOL_ICMPV6;
        memcpy(ip + IPV6_LENGTH + NDP_TARGET, address, 16);
        return ip;
}

static void write_advertisement(struct frame_announcement *a, const struct frame_host *host,
                                const uint8_t *address)
{
        static const uint8_t all_nodes[MAC_LENGTH] = {0x33, 0x33, 0, 0, 0, 1};
        uint8_t *ip = begin_ndp(a, host, all_nodes, address);

        a->length = (uint16_t)(ETHER_LENGTH + IPV6_LENGTH +
                               frame_write_advertisement(host, ip, ip + IPV6_LENGTH, false, true));
}

// Duplicate address detection: from nobody, to the group of the address.
static void write_solicitation(struct frame_announcement *a, const struct frame_host *host,
                               const uint8_t *address)
{
        const uint8_t mac[MAC_LENGTH] = {0x33, 0x33, 0xff, address[13], address[14], address[15]};
        static const uint8_t group[13] = {0xff, 2, [11] = 1, [12] = 0xff};
        uint8_t *ip = begin_ndp(a, host, mac, address), *icmp = ip + IPV6_LENGTH;

        store_be16(ip + IPV6_PAYLOAD_LENGTH, NDP_LENGTH);
        ip[IPV6_HOP_LIMIT] = NDP_HOP_LIMIT;
        memcpy(ip + IPV6_DESTINATION, group, sizeof(group));
        memcpy(ip + IPV6_DESTINATION + sizeof(group), address + sizeof(group), 3);
        icmp[0] = NDP_SOLICITATION;
        checksum_store(
            icmp + ICMP_CHECKSUM,
            (uint16_t)~checksum_fold(checksum_add(
                checksum_pseudo_header(ip, 6, PROTOCOL_ICMPV6, NDP_LENGTH), icmp, NDP_LENGTH)));
}

unsigned frame_announce(const struct frame_host *host,
                        struct frame_announcement out[FRAME_ANNOUNCEMENT_MAX])
{
        unsigned n = 0;

        for (unsigned i = 0; i < host->ipv4_count; i++) {
                write_arp(&out[n++], host, host->ipv4[i], true);
                write_arp(&out[n++], host, host->ipv4[i], false);
        }
        for (unsigned i = 0; i < host->ipv6_count; i++) {
                write_solicitation(&out[n++], host, host->ipv6[i]);
                write_advertisement(&out[n++], host, host->ipv6[i]);
        }
        for (unsigned i = 0; i < n; i++)
                out[i].length = trunk_push_tag(out[i].bytes, out[i].length, host->vlan);
        return n;
}
