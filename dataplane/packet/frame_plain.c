#include <assert.h>

#include "dataplane/packet/checksum.h"
#include "dataplane/packet/frame_internal.h"

#define PLAIN_HEADERS (IPV4_LENGTH + UDP_LENGTH)

// Addresses, UDP header and the shortest question for a service are at least so many words.
#define SUMMED_WORDS 5u

// Eight bytes as one word, on either endianness.
#define WORD(...) load_u64((const uint8_t[8]){__VA_ARGS__})

static_assert(offsetof(struct frame_host, mac) == 0, "the MAC is read as the first word");

// A sum that is not zero folds to 0xffff when it is a multiple of that: one multiplication tells.
static inline bool is_right(uint64_t sum)
{
        return sum % 0xffff == 0;
}

// Whether the frame is to our MAC, from one other station, and UDP in an unfragmented IPv4 packet
// without options.
static inline bool has_plain_headers(const struct frame_host *host, const uint8_t *data,
                                     const uint8_t *ip)
{
        const uint64_t mac = WORD(255, 255, 255, 255, 255, 255), group = WORD([ETHER_SOURCE] = 1);
        const uint64_t us = load_u64(host) & mac;

        return (load_u64(data) & (mac | group)) == us &&
               (load_u64(data + ETHER_SOURCE) & mac) != us &&
               (load_u64(ip - 2) & WORD(255, 255, 255)) == WORD(8, 0, 0x45) &&
               (load_u64(ip + IPV4_FRAGMENT) & WORD(0x3f, 255, 0, 255)) ==
                   WORD(0, 0, 0, PROTOCOL_UDP);
}

static inline bool is_for_us(const struct frame_host *host, uint16_t port, const uint8_t *ip)
{
        const uint8_t *udp = ip + IPV4_LENGTH;

        return load_be16(udp + UDP_DESTINATION_PORT) == port &&
               checksum_load(udp + UDP_SOURCE_PORT) != 0 &&
               frame_is_our_ipv4(host, ip + IPV4_DESTINATION) &&
               frame_source_ipv4_good(host, ip + IPV4_SOURCE);
}

// The pseudo-header's addresses lie right before the datagram, and are summed with it.
static inline bool has_right_udp_checksum(const uint8_t *ip, size_t udp_length)
{
        const uint8_t *at = ip + IPV4_SOURCE, *end = ip + IPV4_LENGTH + udp_length;
        uint64_t sum = checksum_word(PROTOCOL_UDP) +
                       (uint64_t)checksum_load(ip + IPV4_LENGTH + UDP_DATAGRAM_LENGTH);

        if (__builtin_expect(udp_length >= SUMMED_WORDS * 8, 1))
                for (unsigned i = 0; i < SUMMED_WORDS; i++, at += 8)
                        sum = checksum_add_word(sum, load_u64(at));
        for (; at < end - 8; at += 8)
                sum = checksum_add_word(sum, load_u64(at));
        return is_right(checksum_add_word(sum, checksum_load_last(end, (size_t)(end - at))));
}

// Compiled for each length of the Ethernet header, so that all offsets are constants.
__attribute__((always_inline)) static inline bool
classify(uint16_t l2_length, const struct frame_host *host, uint16_t port, const uint8_t *data,
         uint16_t length, uint16_t capacity, struct frame_checksums checksums,
         struct frame_info *info)
{
        const uint8_t *ip = data + l2_length;
        unsigned total_length, udp_length, room;
        bool must_sum;

        if (length < l2_length + PLAIN_HEADERS || !has_plain_headers(host, data, ip) ||
            !is_for_us(host, port, ip) || checksums.ip == FRAME_CHECKSUM_BAD)
                return false;
        total_length = load_be16(ip + IPV4_TOTAL_LENGTH);
        udp_length = load_be16(ip + IPV4_LENGTH + UDP_DATAGRAM_LENGTH);
        if (total_length > (unsigned)length - l2_length || udp_length < UDP_LENGTH ||
            udp_length + IPV4_LENGTH > total_length)
                return false;
        if (checksums.ip == FRAME_CHECKSUM_UNKNOWN && !is_right(checksum_ipv4_header(ip)))
                return false;
        // With a checksum verified by the port the field may hold something else.
        must_sum = checksums.udp != FRAME_CHECKSUM_GOOD &&
                   checksum_load(ip + IPV4_LENGTH + UDP_CHECKSUM) != 0;
        if (must_sum &&
            (checksums.udp == FRAME_CHECKSUM_BAD || !has_right_udp_checksum(ip, udp_length)))
                return false;
        room = (unsigned)capacity - l2_length;
        if (room > host->mtu)
                room = host->mtu;
        if (room < IPV4_LENGTH + UDP_LENGTH)
                return false;
        info->l2_length = l2_length;
        info->l3_length = IPV4_LENGTH;
        info->message_offset = (uint16_t)(l2_length + PLAIN_HEADERS);
        info->message_length = (uint16_t)(udp_length - UDP_LENGTH);
        info->message_max = (uint16_t)(room - (IPV4_LENGTH + UDP_LENGTH));
        info->frame_length = 0;
        info->ip_version = 4;
        info->sum_known = must_sum;
        return true;
}

bool frame_classify_plain(const struct frame_host *host, uint16_t port, const uint8_t *data,
                          uint16_t length, uint16_t capacity, struct frame_checksums checksums,
                          struct frame_info *info)
{
        return classify(ETHER_LENGTH, host, port, data, length, capacity, checksums, info);
}

bool frame_classify_tagged(const struct frame_host *host, uint16_t port, const uint8_t *data,
                           uint16_t length, uint16_t capacity, struct frame_checksums checksums,
                           struct frame_info *info)
{
        return classify(ETHER_LENGTH + VLAN_LENGTH, host, port, data, length, capacity, checksums,
                        info);
}
