// Ethernet and IP: finds a frame's binding, and turns the frame around.

#include <linux/if_ether.h>

#include "dataplane/packet/checksum.h"
#include "dataplane/reflect/reflect_internal.h"

enum { TAG_SIZE = 4, TAGS_MAX = 2 };
enum { ARP_SENDER = 14, ARP_TARGET = 24, ARP_SIZE = 28 };
enum {
        V4_LENGTH = 2,
        V4_ID = 4,
        V4_FRAGMENT = 6,
        V4_TTL = 8,
        V4_PROTOCOL = 9,
        V4_CHECKSUM = 10,
        V4_SOURCE = 12,
        V4_SIZE = 20
};
enum { V4_WITHOUT_OPTIONS = 0x45, V4_DONT_FRAGMENT = 0x4000, V4_FRAGMENT_MASK = 0x3fff };
enum { V6_LENGTH = 4, V6_PROTOCOL = 6, V6_HOP_LIMIT = 7, V6_SOURCE = 8, V6_SIZE = 40 };
enum { ND_TARGET = 8, ND_SIZE = 24, ND_SOLICITATION = 135, ND_ADVERTISEMENT = 136 };

// S-BFD requires this TTL (RFC 7881), and it suits the other answers.
#define ANSWER_TTL 255

static bool find_binding(struct reflect_packet *p, const uint8_t *address)
{
        const struct reflect_entry *entry =
            reflect_table_find(p->env->table, p->ip_version, address);

        if (entry == NULL || entry->binding.vlan != p->env->host->vlan)
                return false;
        p->binding = &entry->binding;
        p->health = atomic_load_explicit(&entry->health, memory_order_relaxed);
        return true;
}

// ARP, NDP and echo are answered by the port's classifier, as if the address were the port's.
__attribute__((noinline)) static enum reflect_verdict answer_as_host(struct reflect_packet *p,
                                                                     enum reflect_verdict answer)
{
        const struct frame_host host = reflect_host(p->env->host, p->binding);
        struct frame_info info;

        switch (frame_classify(&host, p->data, p->length, p->capacity, p->checksums, &info)) {
        case FRAME_REPLY:
                p->length = info.frame_length;
                return answer;
        case FRAME_CONFLICT:
                return REFLECT_DROP_CONFLICT;
        case FRAME_DROP_BAD_SOURCE:
                return REFLECT_DROP_BAD_SOURCE;
        case FRAME_DROP_UNHANDLED:
        case FRAME_DROP_NOT_FOR_US:
                return REFLECT_DROP_NOT_A_PROBE;
        default:
                return REFLECT_DROP_MALFORMED;
        }
}

static bool is_group(const uint8_t *mac)
{
        return (mac[0] & 1) != 0;
}

// Not the port's, "this network", loopback, multicast or broadcast.
static bool is_foreign_ipv4(const struct frame_host *host, const uint8_t *address)
{
        bool is_foreign = address[0] != 0 && address[0] != IN_LOOPBACKNET && address[0] < 224;

        for (unsigned i = 0; i < host->ipv4_count; i++)
                is_foreign = is_foreign && memcmp(host->ipv4[i], address, 4) != 0;
        return is_foreign;
}

// ::/64 holds the unspecified, the loopback and the mapped addresses.
static bool is_foreign_ipv6(const struct frame_host *host, const uint8_t *address)
{
        bool is_foreign = load_u64(address) != 0 && address[0] != 0xff;

        for (unsigned i = 0; i < host->ipv6_count; i++)
                is_foreign = is_foreign && memcmp(host->ipv6[i], address, 16) != 0;
        return is_foreign;
}

// A probe goes from one other station to this one: groups would multiply the answers, and a source
// of our own would bring them back.
static bool source_good(const struct reflect_packet *p)
{
        const struct frame_host *host = p->env->host;
        const uint8_t *mac = p->data + ETH_ALEN, *source = p->addresses;

        if (is_group(p->data) || is_group(mac) || memcmp(mac, host->mac, ETH_ALEN) == 0 ||
            reflect_table_find(p->env->table, p->ip_version, source) != NULL)
                return false;
        return p->ip_version == 4 ? is_foreign_ipv4(host, source) : is_foreign_ipv6(host, source);
}

static enum reflect_verdict answer_transport(struct reflect_packet *p, uint8_t icmp_protocol)
{
        if (!source_good(p))
                return REFLECT_DROP_BAD_SOURCE;
        if (p->protocol == IPPROTO_TCP)
                return reflect_tcp(p);
        if (p->protocol == IPPROTO_UDP)
                return reflect_udp(p);
        if (p->protocol != icmp_protocol)
                return REFLECT_DROP_UNSUPPORTED;
        if (p->health.state != REFLECT_UP)
                return REFLECT_DROP_NOT_UP;
        return answer_as_host(p, REFLECT_ANSWER_ECHO);
}

static enum reflect_verdict answer_arp(struct reflect_packet *p, size_t available)
{
        p->ip_version = 4;
        if (available < ARP_SIZE ||
            (!find_binding(p, p->ip + ARP_SENDER) && !find_binding(p, p->ip + ARP_TARGET)))
                return REFLECT_UNBOUND;
        return answer_as_host(p, REFLECT_ANSWER_NEIGHBOUR);
}

static enum reflect_verdict answer_ipv4(struct reflect_packet *p, size_t available)
{
        uint8_t *ip = p->ip;
        uint16_t total_length;

        p->ip_version = 4;
        if (available < V4_SIZE || !find_binding(p, ip + V4_SOURCE + 4))
                return REFLECT_UNBOUND;
        total_length = load_be16(ip + V4_LENGTH);
        if (total_length < V4_SIZE || total_length > available)
                return REFLECT_DROP_MALFORMED;
        if (ip[0] != V4_WITHOUT_OPTIONS || (load_be16(ip + V4_FRAGMENT) & V4_FRAGMENT_MASK) != 0)
                return REFLECT_DROP_UNSUPPORTED;
        if (checksum_fold(checksum_ipv4_header(ip)) != 0xffff)
                return REFLECT_DROP_BAD_CHECKSUM;
        p->addresses = ip + V4_SOURCE;
        p->protocol = ip[V4_PROTOCOL];
        p->l4 = ip + V4_SIZE;
        p->l4_length = (uint16_t)(total_length - V4_SIZE);
        return answer_transport(p, IPPROTO_ICMP);
}

static enum reflect_verdict answer_ipv6(struct reflect_packet *p, size_t available)
{
        if (available < V6_SIZE)
                return REFLECT_UNBOUND;
        p->ip_version = 6;
        p->addresses = p->ip + V6_SOURCE;
        p->protocol = p->ip[V6_PROTOCOL];
        p->l4 = p->ip + V6_SIZE;
        p->l4_length = load_be16(p->ip + V6_LENGTH);
        if (p->protocol == IPPROTO_ICMPV6 && available >= V6_SIZE + ND_SIZE &&
            (p->l4[0] == ND_SOLICITATION || p->l4[0] == ND_ADVERTISEMENT) &&
            find_binding(p, p->l4 + ND_TARGET))
                return answer_as_host(p, REFLECT_ANSWER_NEIGHBOUR);
        if (!find_binding(p, p->addresses + 16))
                return REFLECT_UNBOUND;
        if (p->ip[0] >> 4 != 6 || p->l4_length > available - V6_SIZE)
                return REFLECT_DROP_MALFORMED;
        return answer_transport(p, IPPROTO_ICMPV6);
}

static enum reflect_verdict answer_ethernet(struct reflect_packet *p)
{
        if (p->length < ETH_HLEN ||
            (memcmp(p->data, p->env->host->mac, ETH_ALEN) != 0 && !is_group(p->data)))
                return REFLECT_UNBOUND;
        for (size_t at = ETH_HLEN; at <= p->length && at <= ETH_HLEN + TAGS_MAX * TAG_SIZE;
             at += TAG_SIZE) {
                const uint16_t ethertype = load_be16(p->data + at - ETH_TLEN);

                p->ip = p->data + at;
                if (ethertype == ETH_P_IP)
                        return answer_ipv4(p, p->length - at);
                if (ethertype == ETH_P_IPV6)
                        return answer_ipv6(p, p->length - at);
                if (ethertype == ETH_P_ARP)
                        return answer_arp(p, p->length - at);
                if (ethertype != ETH_P_8021Q && ethertype != ETH_P_8021AD &&
                    ethertype != ETH_P_QINQ1)
                        break;
        }
        return REFLECT_UNBOUND;
}

enum reflect_verdict reflect_frame(const struct reflect_env *env, uint8_t *data, uint16_t *length,
                                   uint16_t capacity, struct frame_checksums checksums)
{
        struct reflect_packet packet = {.env = env,
                                        .data = data,
                                        .length = *length,
                                        .capacity = capacity,
                                        .checksums = checksums};
        const enum reflect_verdict verdict = answer_ethernet(&packet);

        *length = packet.length;
        return verdict;
}

static uint16_t transport_sum(const struct reflect_packet *p)
{
        const uint64_t sum =
            checksum_pseudo_header(p->ip, p->ip_version, p->protocol, p->l4_length);

        return checksum_fold(checksum_add_long(sum, p->l4, p->l4_length));
}

bool reflect_checksum_good(const struct reflect_packet *p)
{
        // A device's verdict on the transport checksum covers TCP as well.
        return p->checksums.udp == FRAME_CHECKSUM_GOOD || transport_sum(p) == 0xffff;
}

// Exchange two adjacent fields of at most 16 bytes.
static inline void swap_pair(uint8_t *pair, size_t field_size)
{
        uint8_t first[16];

        memcpy(first, pair, field_size);
        memcpy(pair, pair + field_size, field_size);
        memcpy(pair + field_size, first, field_size);
}

void reflect_finish(struct reflect_packet *p, uint16_t l4_length, size_t checksum_offset)
{
        uint8_t *ip = p->ip;
        uint16_t checksum;

        swap_pair(p->data, ETH_ALEN);
        swap_pair(p->l4, sizeof(uint16_t));
        checksum_store(p->l4 + checksum_offset, 0);
        // The DSCP is kept; the ECN bits are cleared, as nothing here reacts to congestion.
        if (p->ip_version == 4) {
                swap_pair(p->addresses, 4);
                ip[1] &= 0xfc;
                store_be16(ip + V4_LENGTH, (uint16_t)(V4_SIZE + l4_length));
                store_be16(ip + V4_ID, 0);
                store_be16(ip + V4_FRAGMENT, V4_DONT_FRAGMENT);
                ip[V4_TTL] = ANSWER_TTL;
                checksum_store(ip + V4_CHECKSUM, 0);
                checksum_store(ip + V4_CHECKSUM,
                               (uint16_t)~checksum_fold(checksum_ipv4_header(ip)));
        } else {
                swap_pair(p->addresses, 16);
                ip[1] &= 0xcf;
                store_be16(ip + V6_LENGTH, l4_length);
                ip[V6_HOP_LIMIT] = ANSWER_TTL;
        }
        p->l4_length = l4_length;
        p->length = (uint16_t)(p->l4 - p->data + l4_length);
        checksum = (uint16_t)~transport_sum(p);
        checksum_store(p->l4 + checksum_offset,
                       checksum == 0 && p->protocol == IPPROTO_UDP ? 0xffff : checksum);
}

const char *reflect_verdict_name(enum reflect_verdict verdict)
{
        static const char *const names[] = {
            [REFLECT_ANSWER_NEIGHBOUR] = "neighbour",
            [REFLECT_ANSWER_ECHO] = "echo",
            [REFLECT_ANSWER_UDP] = "udp",
            [REFLECT_ANSWER_SBFD] = "sbfd",
            [REFLECT_ANSWER_SYN] = "syn",
            [REFLECT_ANSWER_RESET] = "reset",
            [REFLECT_ANSWER_HTTP] = "http",
            [REFLECT_ANSWER_AGENT] = "agent",
            [REFLECT_ANSWER_CLOSE] = "close",
            [REFLECT_DROP_NO_REPLY_DUE] = "no_reply_due",
            [REFLECT_DROP_NOT_UP] = "not_up",
            [REFLECT_DROP_MALFORMED] = "malformed",
            [REFLECT_DROP_BAD_CHECKSUM] = "bad_checksum",
            [REFLECT_DROP_BAD_SOURCE] = "bad_source",
            [REFLECT_DROP_BAD_COOKIE] = "bad_cookie",
            [REFLECT_DROP_BAD_DISCRIMINATOR] = "bad_discriminator",
            [REFLECT_DROP_NOT_A_PROBE] = "not_a_probe",
            [REFLECT_DROP_CLOSED_PORT] = "closed_port",
            [REFLECT_DROP_UNSUPPORTED] = "unsupported",
            [REFLECT_DROP_NO_ROOM] = "no_room",
            [REFLECT_DROP_CONFLICT] = "conflict",
            [REFLECT_UNBOUND] = "unbound",
        };

        return names[verdict];
}
