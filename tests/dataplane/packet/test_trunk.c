#include <criterion/criterion.h>

#include "dataplane/packet/trunk.h"
#include "tests/dataplane/packet/frame_builder.h"

#define MTU  600
#define FULL (MTU - 28)

static struct trunk trunk;

// VLANs 1 and 4094 and the untagged network have the usual addresses, VLAN 7 another.
static void fill(bool ignores_tags)
{
        static const uint16_t vlans[] = {0, 1, TRUNK_ID_MAX, 7};

        trunk = (struct trunk){.ignores_tags = ignores_tags};
        for (size_t i = 0; i < (ignores_tags ? 1 : ARRAY_LEN(vlans)); i++) {
                struct frame_host host = test_host(true);

                host.vlan = vlans[i];
                host.mtu = MTU;
                host.ipv4[0][2] = host.vlan == 7;
                trunk_add(&trunk, &host);
        }
}

static enum frame_verdict judge(struct build b)
{
        enum frame_verdict verdict;
        const struct frame_host *host = trunk_admit(&trunk, b.bytes, b.length, &verdict);

        return host != NULL ? classify(host, &b, &(struct frame_info){0}) : verdict;
}

Test(trunk, queries_are_answered_only_where_configured_and_on_the_fast_path)
{
        static const uint8_t payload[MTU];
        static const struct {
                uint32_t tags[2]; // the inner one first
                size_t length;
                enum frame_verdict verdict;
        } cases[] = {
            {{0}, FULL, FRAME_DNS},
            {{0}, FULL + 1, FRAME_DROP_OVERSIZED},
            {{0x81000001}, FULL, FRAME_DNS},
            {{0x81000001}, FULL + 1, FRAME_DROP_OVERSIZED},
            {{0x8100effe}, 30, FRAME_DNS},
            {{0x8100e000}, 30, FRAME_DNS},
            {{0x81000007}, 30, FRAME_DROP_NOT_FOR_US},
            {{0x81000002}, 30, FRAME_DROP_UNKNOWN_VLAN},
            {{0x81000fff}, 30, FRAME_DROP_UNKNOWN_VLAN},
            {{0x88a80001}, 30, FRAME_DROP_UNKNOWN_VLAN},
            {{0x81000001, 0x81000001}, 30, FRAME_DROP_DOUBLE_TAG},
            {{0x81000001, 0x81000000}, 30, FRAME_DROP_DOUBLE_TAG},
            {{0x81000001, 0x88a80001}, 30, FRAME_DROP_DOUBLE_TAG},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct build b = query4(payload, cases[i].length);
                struct frame_info info;
                bool is_plain;

                for (size_t t = 0; t < 2 && cases[i].tags[t] != 0; t++) {
                        b.length = trunk_push_tag(b.bytes, b.length, 1);
                        store_be32(b.bytes + TRUNK_TAG_OFFSET, cases[i].tags[t]);
                }
                fill(true);
                cr_expect_eq(judge(b), cases[i].length > FULL ? FRAME_DROP_OVERSIZED : FRAME_DNS,
                             "%zu", i);
                fill(false);
                cr_expect_eq(judge(b), cases[i].verdict, "%zu", i);
                is_plain = trunk_classify_plain(&trunk, b.bytes, b.length, BUILD_CAPACITY,
                                                (struct frame_checksums){0}, &info);
                cr_assert_eq(is_plain, cases[i].verdict == FRAME_DNS, "%zu", i);
                if (!is_plain)
                        continue;
                cr_expect_eq(
                    frame_finish_changed(trunk.hosts, b.bytes, &info, info.message_length, 0),
                    b.length);
                cr_expect(checksums_right(b.bytes, info.l2_length), "%zu", i);
        }
}

Test(trunk, the_kernel_is_not_asked_for_the_address_of_another_vlan)
{
        struct build b = {0};

        fill(false);
        build_ether(&b, BROADCAST, CLIENT_MAC, 0x0806);
        build_arp(&b, 1, CLIENT_MAC, CLIENT_IP, ZERO6, HOST_IP);
        cr_expect_eq(judge(b), FRAME_REPLY);
        b.length = trunk_push_tag(b.bytes, b.length, 7);
        cr_expect_eq(judge(b), FRAME_DROP_NOT_FOR_US);
}

Test(trunk, announcements_carry_their_tag)
{
        struct frame_announcement frames[FRAME_ANNOUNCEMENT_MAX];

        fill(false);
        cr_assert_eq(frame_announce(&trunk.hosts[2], frames), 6);
        for (size_t i = 0; i < 6; i++)
                cr_expect_eq(trunk_vlan_of(frames[i].bytes, frames[i].length), TRUNK_ID_MAX);
}
