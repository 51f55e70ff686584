#ifndef LICTOR_BENCH_TRAFFIC_H
#define LICTOR_BENCH_TRAFFIC_H

/** Frames with random A and SRV questions, half and half, from clients in many networks. */

#include "bench/micro/questions.h"
#include "dataplane/dns/dns_wire.h"
#include "dataplane/guard/cookie.h"
#include "dataplane/packet/checksum.h"
#include "dataplane/packet/frame.h"
#include "lictor/siphash.h"

enum { NETWORKS = 1000, IP_AT = 14, NOW_S = 1700000000 };

static const struct frame_host host = {
    .mac = {2, 0, 0, 0, 0, 2},
    .mtu = 1500,
    .dns_port = 53,
    .ipv4_count = 1,
    .ipv6_count = 1,
    .ipv4 = {{10, 99, 0, 2}},
    .ipv6 = {{0xfd, [15] = 2}},
};

struct traffic {
        uint64_t names;
        bool is_ipv6;
        unsigned cookie_size;                /* 0, COOKIE_CLIENT_SIZE or COOKIE_SIZE */
        const struct guard_settings *signer; /* of whole cookies */
};

static inline uint16_t put_cookie(uint8_t *question, uint16_t length, struct flat_address client,
                                  const struct traffic *traffic)
{
        uint8_t *opt = question + length, *option = opt + DNS_OPT_LENGTH;
        uint8_t own[COOKIE_CLIENT_SIZE], whole[COOKIE_SIZE];

        lictor_store_le64(own, client.high ^ client.low);
        cookie_check(traffic->signer, client, NOW_S, own, sizeof(own), whole);
        question[11] = 1;
        memset(opt, 0, DNS_OPT_LENGTH);
        store_be16(opt + 1, DNS_TYPE_OPT);
        store_be16(opt + DNS_OPT_UDP_SIZE, 1232);
        store_be16(option - 2, (uint16_t)(4 + traffic->cookie_size));
        store_be16(option, COOKIE_OPTION);
        store_be16(option + 2, (uint16_t)traffic->cookie_size);
        memcpy(option + 4, whole, traffic->cookie_size);
        return (uint16_t)(length + DNS_OPT_LENGTH + 4 + traffic->cookie_size);
}

/* From 10.0.0.1, 10.0.1.1 and so on. returns  the client. */
static inline struct flat_address put_ipv4(uint8_t *ip, uint16_t network, uint16_t id)
{
        static const uint8_t header[] = {8, 0,  0x45, 0, 0, 0,  0, 0, 0x40,
                                         0, 64, 17,   0, 0, 10, 0, 0, 1};

        memcpy(ip - 2, header, sizeof(header));
        store_be16(ip + 4, id);
        store_be16(ip + 13, network);
        memcpy(ip + 16, host.ipv4[0], 4);
        return flat_address_of(ip + 12, true);
}

/* From fd00::1, fd00:0:0:100::1 and so on. returns  the client. */
static inline struct flat_address put_ipv6(uint8_t *ip, uint16_t network)
{
        static const uint8_t header[] = {0x86, 0xdd, 0x60, [8] = 17, 64, 0xfd, [25] = 1};

        memcpy(ip - 2, header, sizeof(header));
        store_be16(ip + 13, network);
        memcpy(ip + 24, host.ipv6[0], 16);
        return flat_address_of(ip + 8, false);
}

/** returns  the frame's length. */
static inline uint16_t put_frame(uint8_t *frame, uint64_t drawn, const struct traffic *traffic)
{
        const uint16_t network = (uint16_t)((drawn >> 48) % NETWORKS);
        uint8_t *ip = frame + IP_AT, *udp = ip + (traffic->is_ipv6 ? 40 : 20);
        const struct flat_address client = traffic->is_ipv6
                                               ? put_ipv6(ip, network)
                                               : put_ipv4(ip, network, (uint16_t)(drawn >> 16));
        uint16_t length = put_question(udp + 8, (drawn >> 8) % traffic->names,
                                       drawn >> 63 != 0 ? TYPE_SRV : TYPE_A, (uint16_t)drawn);

        if (traffic->cookie_size != 0)
                length = put_cookie(udp + 8, length, client, traffic);
        length += 8;
        memcpy(frame, (const uint8_t[]){2, 0, 0, 0, 0, 2, 2, 0, 0, 0, 0, 1}, 12);
        if (traffic->is_ipv6) {
                store_be16(ip + 4, length);
        } else {
                store_be16(ip + 2, (uint16_t)(20 + length));
                checksum_store(ip + 10, (uint16_t)~checksum_fold(checksum_ipv4_header(ip)));
        }
        store_be16(udp, (uint16_t)(1024 + (drawn >> 32) % 60000));
        store_be16(udp + 2, host.dns_port);
        store_be16(udp + 4, length);
        store_be16(udp + 6, 0);
        checksum_store(
            udp + 6,
            (uint16_t)~checksum_fold(checksum_add(
                checksum_pseudo_header(ip, traffic->is_ipv6 ? 6 : 4, 17, length), udp, length)));
        // Zero would mean no checksum, which IPv6 forbids.
        if (checksum_load(udp + 6) == 0)
                checksum_store(udp + 6, 0xffff);
        return (uint16_t)(udp + length - frame);
}

#endif
