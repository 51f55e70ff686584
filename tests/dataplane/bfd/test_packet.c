#include <criterion/criterion.h>

#include "dataplane/packet/frame_originate.h"
#include "lictor/bytes.h"
#include "tests/dataplane/bfd/mixed_digest.h"

// Up with Poll and the diagnostic Path Down; 3 x 100 ms to send, 50 ms to receive.
static const uint8_t plain[BFD_PACKET_SIZE] = {
    0x25, 0xe0, 3, 24, 0, 0, 0, 5, 0, 0, 1, 0, 0, 1, 0x86, 0xa0, 0, 0, 0xc3, 0x50, 0, 0, 0, 0};
static const struct bfd_auth signing = {BFD_AUTH_KEYED_SHA1, 1, {{7, "secret"}}, mixed_digest};

Test(packet, fields_stand_where_the_rfc_puts_them)
{
        uint8_t again[BFD_PACKET_SIZE];
        struct bfd_packet p;

        cr_assert(bfd_packet_read(plain, sizeof(plain), &p));
        cr_assert(p.state == BFD_UP && p.diagnostic == BFD_PATH_DOWN && p.flags == BFD_POLL);
        cr_assert(p.multiplier == 3 && p.my_discriminator == 5 && p.your_discriminator == 256);
        cr_assert(p.desired_tx_us == 100000 && p.required_rx_us == 50000);
        cr_assert_eq(bfd_packet_write(&p, NULL, again), sizeof(plain));
        cr_assert_arr_eq(again, plain, sizeof(plain));
}

Test(packet, malformed_ones_are_refused)
{
        static const struct {
                const char *name;
                uint8_t at, value, length;
                bool is_good;
        } cases[] = {
            {"version 0", 0, 0x05, 24, false},
            {"version 2", 0, 0x45, 24, false},
            {"multipoint", 1, 0xc1, 24, false},
            {"multiplier 0", 2, 0, 24, false},
            {"multiplier 255", 2, 255, 24, true},
            {"length 23", 3, 23, 24, false},
            {"length beyond it", 3, 25, 24, false},
            {"padded", 3, 24, 40, true},
            {"cut", 3, 24, 23, false},
            {"empty", 3, 24, 0, false},
            {"discriminator 0", 7, 0, 24, false},
            {"unknown diagnostic", 0, 0x3f, 24, true},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                uint8_t data[40] = {0};
                struct bfd_packet p;

                memcpy(data, plain, sizeof(plain));
                data[cases[i].at] = cases[i].value;
                cr_expect_eq(bfd_packet_read(data, cases[i].length, &p), cases[i].is_good, "%s",
                             cases[i].name);
        }
}

static bool is_accepted(const struct bfd_auth *auth, const uint8_t *data, size_t length)
{
        struct bfd_packet p;

        return bfd_packet_read(data, length, &p) && bfd_packet_verify(auth, data, &p);
}

static void sign(uint8_t out[BFD_PACKET_MAX])
{
        struct bfd_packet p;

        cr_assert(bfd_packet_read(plain, sizeof(plain), &p));
        cr_assert_eq(bfd_packet_write(&p, &signing, out), BFD_PACKET_MAX);
}

Test(packet, no_bit_of_a_signed_one_can_be_changed)
{
        uint8_t data[BFD_PACKET_MAX];

        sign(data);
        cr_assert(is_accepted(&signing, data, sizeof(data)));
        for (unsigned bit = 0; bit < 8 * sizeof(data); bit++) {
                data[bit / 8] ^= (uint8_t)(1u << bit % 8);
                cr_expect(!is_accepted(&signing, data, sizeof(data)), "bit %u", bit);
                data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
}

Test(packet, type_and_key_must_be_the_receivers)
{
        static const struct {
                struct bfd_auth auth;
                bool takes_signed, takes_plain;
        } cases[] = {
            {{BFD_AUTH_NONE, 0, {{0}}, NULL}, false, true},
            {{BFD_AUTH_KEYED_SHA1, 2, {{8, "next"}, {7, "secret"}}, mixed_digest}, true, false},
            {{BFD_AUTH_KEYED_SHA1, 1, {{8, "secret"}}, mixed_digest}, false, false},
            {{BFD_AUTH_KEYED_SHA1, 1, {{7, "secreT"}}, mixed_digest}, false, false},
            {{BFD_AUTH_METICULOUS_SHA1, 1, {{7, "secret"}}, mixed_digest}, false, false},
        };
        uint8_t data[BFD_PACKET_MAX];

        sign(data);
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_expect_eq(is_accepted(&cases[i].auth, data, sizeof(data)), cases[i].takes_signed,
                             "case %zu", i);
                cr_expect_eq(is_accepted(&cases[i].auth, plain, sizeof(plain)),
                             cases[i].takes_plain, "case %zu", i);
        }
}

// The classifier is the router here: it checks what is sent, and answers solicitations.
Test(frames, a_neighbour_takes_datagrams_and_answers_solicitations_in_any_vlan)
{
        static const struct frame_link links[] = {
            {{10, 0, 0, 2}, {10, 0, 0, 1}, 0, 4},
            {{10, 0, 0, 2}, {10, 0, 0, 1}, 100, 4},
            {{0xfd, [15] = 2}, {0xfd, [15] = 1}, 0, 6},
            {{0xfd, [15] = 2}, {0xfd, [15] = 1}, 4094, 6},
        };
        const struct frame_host router = {.mac = {2, [5] = 1},
                                          .mtu = 1500,
                                          .dns_port = 3784,
                                          .ipv4_count = 1,
                                          .ipv4 = {{10, 0, 0, 1}},
                                          .ipv6_count = 1,
                                          .ipv6 = {{0xfd, [15] = 1}}};
        const struct frame_host own = {.mac = {2, [5] = 2},
                                       .mtu = 1500,
                                       .ipv4_count = 1,
                                       .ipv4 = {{10, 0, 0, 2}},
                                       .ipv6_count = 1,
                                       .ipv6 = {{0xfd, [15] = 2}}};
        const struct frame_datagram datagram = {{2, [5] = 2}, {2, [5] = 1}, 49152,         3784,
                                                0xc0,         255,          sizeof(plain), plain};
        const struct frame_checksums unknown = {0};

        for (const struct frame_link *link = links; link < links + ARRAY_LEN(links); link++) {
                struct frame_link other = *link;
                uint8_t frame[128];
                struct frame_info info;
                uint16_t length = frame_write_datagram(link, &datagram, frame);

                cr_assert_eq(frame_classify(&router, frame, length, 128, unknown, &info),
                             FRAME_DNS);
                cr_assert_eq(info.l2_length, link->vlan != 0 ? 18 : 14);
                cr_assert_eq(frame[info.l2_length + (link->ip_version == 4 ? 8 : 7)], 255);
                cr_assert_arr_eq(frame + info.message_offset, plain, sizeof(plain));
                length = frame_write_solicitation(link, own.mac, frame);
                cr_assert_eq(frame_classify(&router, frame, length, 128, unknown, &info),
                             FRAME_REPLY);
                length = info.frame_length;
                (void)frame_classify(&own, frame, length, 128, unknown, &info);
                cr_assert(frame_advertises(link, frame, length, &info));
                other.remote[3] ^= 4;
                cr_assert(!frame_advertises(&other, frame, length, &info));
        }
}
