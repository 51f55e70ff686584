#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "dataplane/guard/edns_edit.h"
#include "dataplane/guard/guard.h"
#include "lictor/random.h"

static struct guard g;

static void start(struct guard_settings settings)
{
        static const struct guard_seed seed = {.hash = {0x9e3779b97f4a7c15, 0xc2b2ae3d27d4eb4f,
                                                        0xd6e8feb86659fd93, 0xa0761d6478bd642f}};

        settings.ipv4_prefix = 24;
        settings.ipv6_prefix = 56;
        g = (struct guard){.rules = guard_rules_compile(&settings, &seed), .now_ns = 5};
}

static void stop(void)
{
        free((void *)g.rules);
}

TestSuite(guard, .fini = stop);

static struct flat_address address(const char *text)
{
        const bool is_ipv4 = strchr(text, ':') == NULL;
        uint8_t bytes[16];

        cr_assert_eq(inet_pton(is_ipv4 ? AF_INET : AF_INET6, text, bytes), 1);
        return flat_address_of(bytes, is_ipv4);
}

static size_t unhex(const char *text, uint8_t *out)
{
        size_t length = 0;

        while (sscanf(text + 2 * length, "%2hhx", &out[length]) == 1)
                length++;
        return length;
}

// Ask for a name that has so many addresses. returns  'A'nswered, 'T'runcated or '-'.
static char ask(struct flat_address client, const char *label, uint8_t records,
                enum dns_transport transport)
{
        uint8_t data[512] = {[5] = 1, [12] = (uint8_t)strlen(label)};
        const uint16_t length = (uint16_t)(18 + data[12]);
        struct dns_message message = {.data = data, .length = length, .capacity = sizeof(data)};
        struct guard_ticket ticket;

        memcpy(data + 13, label, data[12]);
        if (!guard_admit(&g, &message, client, transport, &ticket))
                return '-';
        data[7] = records;
        message.length = (uint16_t)(length + 16 * records);
        if (!guard_release(&g, &message, &ticket, 0))
                return message.verdict == DNS_ANSWERED ? 'A' : '-';
        return message.length == length && data[2] == 2 && data[7] == 0 ? 'T' : '?';
}

struct step {
        const char *client, *label;
        uint8_t records;
        enum dns_transport transport;
        unsigned later_ms;
        const char *outcomes;
};

static void run(const struct step steps[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                char got[16] = "";

                g.now_ns += steps[i].later_ms * UINT64_C(1000000);
                for (size_t n = 0; n < strlen(steps[i].outcomes); n++)
                        got[n] = ask(address(steps[i].client), steps[i].label, steps[i].records,
                                     steps[i].transport);
                cr_expect_str_eq(got, steps[i].outcomes, "step %zu: %s", i, got);
        }
}

Test(guard, a_network_asks_at_its_rate)
{
        static const struct step steps[] = {
            {"10.0.0.1", "web", 1, DNS_UDP, 0, "AAAA--"},
            {"10.0.0.2", "db", 1, DNS_UDP, 0, "-"},
            {"10.0.1.1", "web", 1, DNS_UDP, 0, "A"},
            {"10.0.0.1", "web", 1, DNS_TCP, 0, "AAAA-"},
            {"10.0.0.1", "web", 1, DNS_UDP, 249, "-"},
            {"10.0.0.1", "web", 1, DNS_UDP, 1, "A-"},
            {"10.0.0.1", "web", 1, DNS_UDP, 9000, "AAAA-"},
            {"fd00::1", "web", 1, DNS_UDP, 0, "AAAA"},
            {"fd00:0:0:ff::2", "web", 1, DNS_UDP, 0, "-"},
            {"fd00:0:0:100::1", "web", 1, DNS_UDP, 0, "A"},
        };

        start((struct guard_settings){.client_rate = 4});
        run(steps, ARRAY_LEN(steps));
}

Test(guard, like_answers_above_their_rate_slip_or_are_dropped)
{
        static const struct step steps[] = {
            {"10.0.0.1", "a-service-with-a-long-name-1", 1, DNS_UDP, 0, "AA-T-T"},
            {"10.0.0.9", "A-Service-with-a-long-NAME-1", 2, DNS_UDP, 0, "-T"},
            {"10.0.0.1", "a-service-with-a-long-name-2", 1, DNS_UDP, 0, "AA"},
            {"10.0.0.1", "a-service-with-a-long-name-1", 1, DNS_TCP, 0, "AAA"},
            {"10.0.0.1", "random-1", 0, DNS_UDP, 0, "AA"},
            {"10.0.0.1", "random-2", 0, DNS_UDP, 0, "-T"},
            {"10.0.1.1", "random-2", 0, DNS_UDP, 0, "A"},
        };

        start((struct guard_settings){.response_rate = 2, .slip = 2});
        run(steps, ARRAY_LEN(steps));
}

Test(guard, an_answer_above_the_factor_is_truncated)
{
        static const struct step steps[] = {
            {"10.0.0.1", "fourteen-bytes", 2, DNS_UDP, 0, "A"},
            {"10.0.0.1", "thirteenbytes", 2, DNS_UDP, 0, "T"},
            {"10.0.0.1", "web", 20, DNS_TCP, 0, "A"},
        };

        start((struct guard_settings){.amplification = 2});
        run(steps, ARRAY_LEN(steps));
}

Test(guard, forged_sources_neither_starve_others_nor_free_the_limited)
{
        struct flat_address forged = address("20.0.0.0");
        unsigned dropped = 0;

        start((struct guard_settings){.client_rate = 10});
        while (ask(address("10.0.0.1"), "web", 1, DNS_UDP) == 'A')
                continue;
        for (unsigned i = 0; i < 200000; i++, forged.low += 256)
                dropped += ask(forged, "web", 1, DNS_UDP) != 'A';
        cr_expect_eq(dropped, 0);
        cr_expect_eq(ask(address("10.0.0.1"), "web", 1, DNS_UDP), '-');
}

Test(guard, a_burst_of_one_client_gets_what_its_queries_would_singly)
{
        static const uint32_t refused[] = {0, 0, 0xc, 0xf};
        const struct flat_address one = address("10.0.0.1"), clients[] = {one, one, one, one};
        struct dns_message messages[4] = {0};
        struct guard_tickets tickets;

        start((struct guard_settings){.client_rate = 10});
        for (size_t i = 0; i < ARRAY_LEN(refused); i++)
                cr_expect_eq(guard_admit_burst(&g, messages, clients, &tickets, 4), refused[i]);
        cr_expect_eq(ask(one, "web", 1, DNS_TCP), 'A');
}

static struct dns_message query_in(uint8_t data[512], bool has_cookie)
{
        // Header and question, 25 bytes; then an OPT record with a client's cookie.
        const size_t length = unhex("000000000001000000000001"
                                    "07616e796e616d650000010001"
                                    "000029020000000000000c000a00080102030405060708",
                                    data);

        data[11] = has_cookie;
        return (struct dns_message){
            .data = data, .length = (uint16_t)(has_cookie ? length : 25), .capacity = 512};
}

// Like the responder, drop all options and put a record of so many bytes, or none, behind the
// question. returns  the responder's hash.
static uint64_t answer_with(struct dns_message *message, uint8_t size, uint64_t name)
{
        uint8_t *record = message->data + 25;

        if (message->length > 25)
                edns_edit_end_options(message, 25, 25 + DNS_OPT_LENGTH);
        if (size == 0)
                return 0;
        memmove(record + size, record, message->length - 25u);
        memset(record, 0, size);
        record[10] = (uint8_t)(size - 11);
        message->data[7] = 1;
        message->length += size;
        return name;
}

Test(guard, forged_queries_do_not_use_up_the_rate_of_those_with_a_valid_cookie)
{
        const struct flat_address client = address("10.0.0.1");
        uint8_t data[512], signed_query[512];
        struct dns_message message = query_in(data, true);
        struct guard_tickets tickets;
        uint16_t length;

        start((struct guard_settings){.client_rate = 2, .cookies = true});
        cr_assert_eq(guard_admit_burst(&g, &message, &client, &tickets, 1), 0);
        // An answer without records is, with its cookie, a query again.
        answer_with(&message, 0, 0);
        guard_release_burst(&g, &message, &tickets, (uint64_t[]){0}, 1);
        length = message.length;
        memcpy(signed_query, data, length);
        while (ask(client, "web", 1, DNS_UDP) == 'A')
                continue;
        for (unsigned i = 0; i < 3; i++) {
                message = (struct dns_message){
                    .data = memcpy(data, signed_query, length), .length = length, .capacity = 512};
                cr_expect_eq(guard_admit_burst(&g, &message, &client, &tickets, 1), i == 2);
        }
}

Test(guard, a_punted_query_loses_its_cookie_and_its_answer_gets_ours)
{
        const struct flat_address client = address("10.0.0.1");
        uint8_t data[512];
        struct dns_message message = query_in(data, true);
        struct guard_tickets tickets;
        struct guard_ticket ticket;

        start((struct guard_settings){.cookies = true});
        cr_assert_eq(guard_admit_burst(&g, &message, &client, &tickets, 1), 0);
        message.verdict = DNS_PUNT;
        cr_expect_eq(guard_release_burst(&g, &message, &tickets, (uint64_t[]){0}, 1).punted, 1);
        cr_expect_eq(message.length, 25 + DNS_OPT_LENGTH);
        cr_expect_eq(load_be16(data + message.length - 2), 0);
        message.verdict = DNS_ANSWERED;
        ticket = guard_tickets_get(&tickets, 0);
        guard_release(&g, &message, &ticket, 0);
        cr_expect_eq(message.length, 25 + DNS_OPT_LENGTH + DNS_OPTION_HEADER + COOKIE_SIZE);
}

Test(guard, bursts_and_single_queries_end_alike)
{
        static const char *const sources[] = {"10.0.0.1", "10.0.1.1", "10.66.0.1", "10.99.0.1",
                                              "fd00::1"};
        enum { N = ARRAY_LEN(sources) };
        static struct guard singly;
        struct prefix denied = {address("10.66.0.0"), 96 + 16, false};
        unsigned verdicts = 0, truncated = 0;
        uint64_t seed = 1;

        start((struct guard_settings){.prefixes = &denied,
                                      .prefix_count = 1,
                                      .client_rate = 80,
                                      .response_rate = 20,
                                      .slip = 2,
                                      .amplification = 3,
                                      .cookies = true});
        singly = g;
        for (unsigned round = 0; round < 1000; round++, singly.now_ns = g.now_ns += 10000000) {
                uint8_t data[2][N][512];
                struct dns_message burst[N], single[N];
                struct flat_address clients[N];
                struct guard_tickets tickets;
                uint64_t hashes[N] = {0};
                uint32_t refused;

                for (unsigned i = 0; i < N; i++) {
                        const bool has_cookie = random_next(&seed) % 4 == 0;

                        clients[i] = address(sources[(round + i) % N]);
                        burst[i] = query_in(data[0][i], has_cookie);
                        single[i] = query_in(data[1][i], has_cookie);
                }
                refused = guard_admit_burst(&g, burst, clients, &tickets, N);
                for (unsigned i = 0; i < N; i++) {
                        const uint8_t size = (uint8_t)(random_next(&seed) % 4 * 25);
                        const uint64_t name = 1 + random_next(&seed) % 2;
                        struct guard_ticket ticket;

                        if ((refused >> i & 1) == 0)
                                hashes[i] = answer_with(&burst[i], size, name);
                        if (guard_admit(&singly, &single[i], clients[i], DNS_UDP, &ticket))
                                guard_release(&singly, &single[i], &ticket,
                                              answer_with(&single[i], size, name));
                }
                truncated += guard_release_burst(&g, burst, &tickets, hashes, N).truncated;
                for (unsigned i = 0; i < N; i++) {
                        cr_assert(burst[i].verdict == single[i].verdict &&
                                      (burst[i].verdict != DNS_ANSWERED ||
                                       (burst[i].length == single[i].length &&
                                        memcmp(data[0][i], data[1][i], burst[i].length) == 0)),
                                  "round %u, query %u", round, i);
                        verdicts |= 1u << burst[i].verdict;
                }
        }
        cr_expect_gt(truncated, 0);
        cr_expect_eq(verdicts, 1u << DNS_ANSWERED | 1u << DNS_DROP_DENIED |
                                   1u << DNS_DROP_CLIENT_RATE | 1u << DNS_DROP_RESPONSE_RATE);
}

// The values are those of RFC 9018, appendix A.
#define SECRET     "e5e973e5a6b2a43f48e7dc849e37bfcf"
#define NEW_SECRET "445536bcd2513298075a5d379663c962"
#define CLIENT     "198.51.100.100"
#define FIRST      "2464c4abcf10c957010000005cf79f111f8130c3eee29480"
#define FIRST_S    1559731985

Test(cookie, is_checked_and_renewed_as_rfc_9018_says)
{
        static const struct {
                const char *secrets, *client, *given;
                uint32_t now_s;
                enum cookie_verdict verdict;
                const char *reply;
        } rows[] = {
            {SECRET, CLIENT, "2464c4abcf10c957", FIRST_S, COOKIE_CLIENT_ONLY, FIRST},
            {SECRET, CLIENT, FIRST, FIRST_S + 1800, COOKIE_VALID, FIRST},
            {SECRET, CLIENT, FIRST, FIRST_S + 2400, COOKIE_VALID,
             "2464c4abcf10c957010000005cf7a871d4a564a1442aca77"},
            {NEW_SECRET, "2001:db8:220:1:59de:d0f4:8769:82b8", "22681ab97d52c298", 1559741961,
             COOKIE_CLIENT_ONLY, "22681ab97d52c298010000005cf7c609a6bb79d16625507a"},
            {SECRET, CLIENT, FIRST, FIRST_S + 3601, COOKIE_INVALID, ""},
            {SECRET, CLIENT, FIRST, FIRST_S - 301, COOKIE_INVALID, ""},
            {SECRET, "198.51.100.101", FIRST, FIRST_S, COOKIE_INVALID, ""},
            {NEW_SECRET, CLIENT, FIRST, FIRST_S, COOKIE_INVALID, ""},
            {NEW_SECRET SECRET, CLIENT, FIRST, FIRST_S, COOKIE_VALID, ""},
            {SECRET, CLIENT, FIRST "00", FIRST_S, COOKIE_INVALID, FIRST},
            {SECRET, CLIENT, "2464c4abcf10c95701", FIRST_S, COOKIE_MALFORMED, ""},
            {SECRET, CLIENT, FIRST FIRST, FIRST_S, COOKIE_MALFORMED, ""},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct guard_settings settings = {0};
                uint8_t given[64], wanted[64], reply[COOKIE_SIZE] = {0};
                const size_t length = unhex(rows[i].given, given);

                settings.secret_count =
                    (unsigned)unhex(rows[i].secrets, (uint8_t *)settings.secrets) /
                    GUARD_SECRET_SIZE;
                cr_expect_eq(cookie_check(&settings, address(rows[i].client), rows[i].now_s, given,
                                          length, reply),
                             rows[i].verdict, "%zu", i);
                cr_expect_eq(memcmp(reply, wanted, unhex(rows[i].reply, wanted)), 0, "%zu", i);

                uint8_t alike[COOKIE_SIZE] = {0};
                struct cookie_job job = {.client = address(rows[i].client),
                                         .given = given,
                                         .reply = alike,
                                         .length = (uint16_t)length};

                cookie_check_burst(&settings, rows[i].now_s, &job, 1);
                cr_expect_eq(job.verdict, rows[i].verdict, "%zu", i);
                cr_expect_arr_eq(alike, reply, COOKIE_SIZE, "%zu", i);
        }
}
