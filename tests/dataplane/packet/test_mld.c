#include <criterion/criterion.h>

#include "dataplane/packet/mld.h"
#include "lictor/bytes.h"
#include "tests/dataplane/packet/frame_builder.h"

#define LINK_LOCAL "\xfe\x80\0\0\0\0\0\0\0\0\0\0\0\0\0\x01"

// The ICMPv6 checksum of an untagged frame with 8 bytes of options; 0xffff when it checks.
static uint16_t icmp_sum(const uint8_t *frame, size_t length)
{
        uint8_t pseudo[40] = {[35] = (uint8_t)(length - 62), [39] = 58};

        memcpy(pseudo, frame + 22, 32);
        return naive_sum(pseudo, sizeof(pseudo), frame + 62, length - 62);
}

static struct build query(const char *group, uint16_t code, uint16_t length)
{
        struct build b = {0};

        build_ether(&b, "\x33\x33\0\0\0\x01", CLIENT_MAC, 0x86dd);
        build_ipv6(&b, LINK_LOCAL, ALL_NODES6, 0);
        build_bytes(&b, "\x3a\0\x01\0\x05\x02\0\0\x82\0\0\0\0\0\0\0", 16);
        build_bytes(&b, group, 16);
        b.length = (uint16_t)(62 + length);
        b.bytes[21] = 1;
        store_be16(b.bytes + 18, (uint16_t)(8 + length));
        store_be16(b.bytes + 66, code);
        store_be16(b.bytes + 64, (uint16_t)~icmp_sum(b.bytes, b.length));
        return b;
}

Test(mld, queries_of_both_versions_are_read_and_spoilt_ones_are_not)
{
        const uint8_t *ours = (const uint8_t *)HOST_IP6;
        // The hop limit, the next header, the router alert, the type and the checksum.
        static const unsigned spoilt[] = {21, 54, 58, 62, 64};
        struct build b = query(ZERO6, 0x8000, 28);
        struct mld_query q;

        cr_assert(mld_parse_query(b.bytes, b.length, &q));
        cr_expect(!q.is_version_1 && q.max_delay_ms == 32768 && mld_asks_for(&q, ours));
        for (uint16_t length = 0; length < b.length; length++)
                cr_expect_not(mld_parse_query(b.bytes, length, &q));
        for (size_t i = 0; i < ARRAY_LEN(spoilt); i++) {
                b.bytes[spoilt[i]] ^= 2;
                cr_expect_not(mld_parse_query(b.bytes, b.length, &q), "byte %u", spoilt[i]);
                b.bytes[spoilt[i]] ^= 2;
        }
        b = query(SOLICITED6, 1000, 24);
        cr_assert(mld_parse_query(b.bytes, b.length, &q));
        cr_expect(q.is_version_1 && q.max_delay_ms == 1000 && mld_asks_for(&q, ours));
        cr_expect_not(mld_asks_for(&q, (const uint8_t *)OTHER_IP6));
        b = query(ZERO6, 1000, 26);
        cr_expect_not(mld_parse_query(b.bytes, b.length, &q));
}

Test(mld, reports_name_the_solicited_node_group)
{
        struct frame_host host = test_host(false);
        struct frame_announcement r;

        mld_write_report(&host, host.ipv6[0], MLD_JOIN, &r);
        cr_assert_eq(r.length, 90);
        cr_expect_arr_eq(r.bytes,
                         "\x33\x33\0\0\0\x16" HOST_MAC "\x86\xdd\x60\0\0\0\0\x24\0\x01"
                         "\xfe\x80\0\0\0\0\0\0\0\0\0\xff\xfe\0\0\x02",
                         38);
        cr_expect_arr_eq(r.bytes + 66, "\0\0\0\x01\x04\0\0\0" SOLICITED6, 24);
        cr_expect(r.bytes[62] == 143 && icmp_sum(r.bytes, r.length) == 0xffff);
        mld_write_report(&host, host.ipv6[0], MLD_VERSION_1, &r);
        cr_expect_arr_eq(r.bytes, "\x33\x33\xff\xab\xcd\xef", 6);
        cr_expect_arr_eq(r.bytes + 70, SOLICITED6, 16);
        cr_expect(r.length == 86 && r.bytes[62] == 131 && icmp_sum(r.bytes, r.length) == 0xffff);
        host.vlan = 7;
        mld_write_report(&host, host.ipv6[0], MLD_CURRENT_STATE, &r);
        cr_expect(r.length == 94 && load_be32(r.bytes + 12) == 0x81000007 && r.bytes[74] == 2);
}

Test(mld, a_join_is_sent_twice_and_a_flood_of_queries_gets_few_answers)
{
        const struct mld_query slow = {.max_delay_ms = 10000}, old = {.is_version_1 = true};
        struct mld_timer timer = {0};
        unsigned reports = 0;

        mld_timer_join(&timer);
        cr_expect_eq(mld_timer_step(&timer, 0), MLD_JOIN);
        cr_expect_eq(mld_timer_step(&timer, 999), MLD_NO_REPORT);
        cr_expect_eq(mld_timer_step(&timer, 1000), MLD_JOIN);
        cr_expect_eq(mld_timer_step(&timer, 9000), MLD_NO_REPORT);
        mld_timer_ask(&timer, &slow, 10000, 3000);
        mld_timer_ask(&timer, &slow, 11000, 5000);
        cr_expect_eq(mld_timer_step(&timer, 12999), MLD_NO_REPORT);
        cr_expect_eq(mld_timer_step(&timer, 13000), MLD_CURRENT_STATE);
        for (uint64_t ms = 20000; ms < 30000; ms++) {
                mld_timer_ask(&timer, &old, ms, 7);
                reports += mld_timer_step(&timer, ms) == MLD_VERSION_1;
        }
        cr_expect_eq(reports, 20);
        cr_expect_eq(mld_timer_step(&timer, 290000), MLD_CURRENT_STATE);
}
