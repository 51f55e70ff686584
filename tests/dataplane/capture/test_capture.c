#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/api/v1/lictor/capture/ranking.h"
#include "dataplane/capture/dissect.h"
#include "dataplane/capture/tap.h"
#include "dataplane/dns/dns_types.h"

#define HEADER(flags) "\0\7" flags "\0\1\0\0\0\0\0\0"
#define QUESTION      "\3WeB\7service\6consul\0\0\41\0\1"
#define PACKET(text)                                                                               \
        {                                                                                          \
                (const uint8_t *)(text), sizeof(text) - 1, 0, 0, sizeof(text) - 1                  \
        }

static const struct capture_record answered = {
    .ended_ns = 5000000000,
    .flow = {{{10, 1, 2, 3}, 4000}, {{10, 0, 0, 1}, 53}, 4},
    .query = PACKET(HEADER("\1\0") QUESTION),
    .answer = PACKET(HEADER("\x87\3") QUESTION),
};
static const struct capture_record dropped = {
    .path = CAPTURE_TCP,
    .flow = {{{0xfd, [15] = 9}, 5000}, {{0xfd, [15] = 1}, 53}, 6},
    .query = PACKET("abc"),
    .drop_reason = "short",
};

static struct capture_options options;
static struct capture_filter_error error;
static struct capture_tap tap;
static uint8_t taken[CAPTURE_RECORD_MAX];

static void reset(void)
{
        options = (struct capture_options){.one_in = 1};
        memset(&tap, 0, sizeof(tap));
        tap.options = &options;
}

TestSuite(capture, .init = reset);

Test(capture, filters_select_by_each_field)
{
        static const struct {
                const char *text;
                bool answered, dropped;
        } cases[] = {
            {" ", true, true},
            {"name ~ web and rcode = nxdomain", true, false},
            {"NAME=\"Web.service.consul.\"", true, false},
            {"name = web", false, false},
            {"name != web", true, false},
            {"name !~ service", false, false},
            {"not name ~ web", false, true},
            {"type = srv and type == 33 and type != A", true, false},
            {"rcode != noerror", true, false},
            {"client = 10.1.2.2/31", true, false},
            {"client = 10.1.2.0/31", false, false},
            {"client != 10.1.2.3", false, true},
            {"client = ::/0", false, true},
            {"server = fd00::1", false, true},
            {"port > 4000", false, true},
            {"port >= 4000", true, true},
            {"size <= 36 and answers < 1", true, false},
            {"size < 36", false, false},
            {"drop = short and dropped", false, true},
            {"drop = bad_udp_checksum", false, false},
            {"truncated and udp", true, false},
            {"tcp or udp and slow", false, true},
            {"slow and udp or tcp", false, true},
            {"(tcp or udp) and slow", false, false},
            {"not tcp and not not udp", true, false},
            {"not(tcp and(udp or slow))", true, true},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const char *text = cases[i].text;

                cr_assert_eq(capture_filter_compile(text, &options.filter, &error), 0, "%s", text);
                cr_expect_eq(capture_filter_matches(&options.filter, &answered), cases[i].answered,
                             "%s", text);
                cr_expect_eq(capture_filter_matches(&options.filter, &dropped), cases[i].dropped,
                             "%s", text);
        }
}

Test(capture, a_mistake_in_a_filter_has_a_position)
{
        static const struct {
                const char *text;
                size_t offset;
                const char *part;
        } cases[] = {
            {"nmae = a", 0, "expected name"},
            {"name < a", 5, "~"},
            {"name ~", 6, "a name"},
            {"name ~ ^web", 7, "a name"},
            {"rcode = nxdomian", 8, "response code"},
            {"drop = 2", 7, "reason"},
            {"port = 65536", 7, "65535"},
            {"port = -0", 7, "65535"},
            {"client = 10.0.0.0/33", 9, "network"},
            {"tcp udp", 4, "\"and\""},
            {"tcp and", 7, "expected name"},
            {"(tcp", 4, "expected )"},
            {"tcp)", 3, "closes nothing"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_assert_eq(capture_filter_compile(cases[i].text, &options.filter, &error),
                             -EINVAL, "%s", cases[i].text);
                cr_expect_eq(error.offset, cases[i].offset, "%s", cases[i].text);
                cr_expect_not_null(strstr(error.message, cases[i].part), "%s", cases[i].text);
        }
}

Test(capture, a_filter_is_bounded)
{
        char text[4 * CAPTURE_STEP_MAX + 4];

        for (size_t i = 0; i <= CAPTURE_STEP_MAX; i++)
                memcpy(text + 4 * i, i < CAPTURE_STEP_MAX ? "not " : "tcp", 4);
        cr_expect_eq(capture_filter_compile(text, &options.filter, &error), -EINVAL);
        cr_assert_eq(capture_filter_compile(text + 4, &options.filter, &error), 0);
        cr_expect(capture_filter_matches(&options.filter, &answered));
}

Test(capture, names_are_escaped_and_broken_ones_are_empty)
{
        static const struct {
                struct capture_packet packet;
                const char *name;
                unsigned at;
        } cases[] = {
            {PACKET("\0"), ".", 0},
            {PACKET("\4\33[2J\3a.\xff\0"), "\\027\\0912j.a\\046\\255", 0},
            {PACKET("\1b\0\1a\xc0\0"), "a.b", 3},
            {PACKET("\1a\xc0\4\1b\0"), "", 0},
            {PACKET("\1a\xc0\0"), "", 0},
            {PACKET("\xc0\0"), "", 0},
            {PACKET("\5ab"), "", 0},
            {PACKET("\1a"), "", 0},
        };
        char name[DISSECT_NAME_SIZE];

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_expect_eq(dissect_name(&cases[i].packet, cases[i].at, name),
                             *cases[i].name != '\0');
                cr_expect_str_eq(name, cases[i].name);
        }
}

Test(capture, response_codes_have_one_name_in_filters_lines_and_metrics)
{
        char text[DNS_MNEMONIC_SIZE];

        cr_expect_eq(dns_rcode_parse("nxDomain"), DNS_NXDOMAIN);
        cr_expect_eq(dns_rcode_parse("11"), -1);
        cr_expect_str_eq(dns_rcode_text(23, "RCODE", text), "BADCOOKIE");
        cr_expect_str_eq(dns_rcode_text(4095, "RCODE", text), "RCODE4095");
        cr_expect_str_eq(dns_rcode_label(10, text), "notzone");
        cr_expect_str_eq(dns_rcode_label(11, text), "11");
}

Test(capture, every_drop_has_a_name_that_fits_a_record)
{
        for (unsigned i = DNS_PUNT; i < DROP_REASON_COUNT; i++) {
                if (i >= DROP_FRAME && i < DROP_FRAME + FRAME_DROP_SHORT)
                        continue;
                cr_assert_not_null(dissect_drop_name(i), "%u", i);
                cr_expect_lt(strlen(dissect_drop_name(i)), CAPTURE_REASON_SIZE);
        }
}

static bool take(struct capture_record *out)
{
        return capture_record_decode(taken, capture_tap_take(&tap, taken, sizeof(taken)), out) > 0;
}

Test(capture, a_full_ring_counts_its_losses_and_wraps_around)
{
        const size_t size = CAPTURE_HEAD_SIZE + 2u * answered.query.length;
        struct capture_record record;

        for (size_t round = 1; round <= 5; round++) {
                size_t intact = 0;

                for (size_t i = 0; i < CAPTURE_RING_SIZE / size + 3; i++)
                        capture_tap_offer(&tap, &answered);
                cr_expect_eq(atomic_load(&tap.lost), 3 * round);
                cr_expect_eq(capture_tap_next_ns(&tap), answered.ended_ns);
                cr_expect_eq(capture_tap_take(&tap, taken, size - 1), 0);
                while (take(&record))
                        intact += record.flow.client.port == 4000 &&
                                  memcmp(record.answer.bytes, answered.answer.bytes,
                                         answered.answer.length) == 0;
                cr_expect_eq(intact, CAPTURE_RING_SIZE / size);
        }
}

Test(capture, samples_estimate_the_number_of_packets)
{
        static const struct {
                bool is_survey;
                unsigned one_in, packets, error_max, samples_max;
        } cases[] = {{true, 1, 32, 0, 32},
                     {true, 1, 3200000, 800000, 1100},
                     {false, 3, 9600, 100, 3300},
                     {false, 100, 320000, 20000, 3400}};

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct capture_record record;
                long estimate = 0, samples = 0;

                options.is_survey = cases[i].is_survey;
                options.one_in = cases[i].one_in;
                for (unsigned sent = 0; sent < cases[i].packets; sent += 32)
                        for (uint32_t set = capture_tap_pick(&tap, 32); set != 0; set &= set - 1)
                                capture_tap_offer(&tap, &answered);
                for (; take(&record); samples++)
                        estimate += record.weight;
                cr_expect_leq(labs(estimate - cases[i].packets), cases[i].error_max, "%ld",
                              estimate);
                cr_expect_leq(samples, cases[i].samples_max);
        }
}

Test(capture, frequent_names_stand_out_among_countless_others)
{
        static struct ranking ranking;
        char key[16];

        for (unsigned i = 0; i < 20000; i++) {
                snprintf(key, sizeof(key), "%u", i);
                ranking_add(&ranking, i % 50 == 0 ? "steady" : key, 1);
                if (i >= 19000)
                        ranking_add(&ranking, "late", 2);
        }
        ranking_finish(&ranking);
        cr_expect_str_eq(ranking.entries[0].key, "late");
        cr_expect_eq(ranking.entries[0].count, 2000);
        cr_expect_str_eq(ranking.entries[1].key, "steady");
        cr_expect_eq(ranking.entries[1].count, 400);
        cr_expect_eq(ranking.entries[2].count, 1);
}
