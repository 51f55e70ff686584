// The fast path's answers for zones against those of the general path.

#include <criterion/criterion.h>

#include "dataplane/dns/dns_answer.h"
#include "tests/control/dns/zones/fixture.h"

#define X63   "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
#define ROUTE "u E2U+sip \"!^.*$!sip:" X63 "!\" .\n"
#define DEEP  X63 "." X63 "." X63 ".xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"

enum { BURSTS = 1000, CAPACITY_MAX = 700 };

#define RECORDS                                                                                    \
        "a A 1.2.3.4\na TXT x\nb A 1.2.3.4\nb A 1.2.3.5\nb AAAA ::1\nc CNAME b\n"                  \
        "1.2.3 NAPTR 1 1 " ROUTE "*.3 NAPTR 1 1 " ROUTE DEEP " NAPTR 1 1 " ROUTE                   \
        "$GENERATE 1-5 five NAPTR \"$ 1 u E2U+sip !^.*$$!" X63 "! .\"\n"                           \
        "$GENERATE 1-6 six NAPTR \"$ 1 u E2U+sip !^.*$$!" X63 "! .\"\n"                            \
        "n NAPTR 1 1 s x \"\" s\ns SRV 1 1 1 b\n"                                                  \
        "key-of-thirty-two-bytes-in-a A 1.1.1.1\nkey-of-thirty-three-bytes-in- A 1.1.1.2\n"

static uint64_t state = 29;

static uint32_t below(size_t n)
{
        return (uint32_t)(random_next(&state) % n);
}

static uint16_t put_question(uint8_t *data)
{
        static const char *const names[] = {"a.test",
                                            "B.Test",
                                            "c.test",
                                            "1.2.3.test",
                                            "9.3.test",
                                            "2.3.test",
                                            "five.test",
                                            "six.test",
                                            "n.test",
                                            "s.test",
                                            "test",
                                            "x.cut.test",
                                            DEEP ".test",
                                            "key-of-thirty-two-bytes-in-a.test",
                                            "KEY-of-thirty-three-bytes-in-.test",
                                            "a.other",
                                            "web.service.consul",
                                            "a.b.service.consul"};
        static const uint16_t types[] = {
            DNS_TYPE_A,   DNS_TYPE_A,   DNS_TYPE_NAPTR, DNS_TYPE_NAPTR, DNS_TYPE_AAAA,
            DNS_TYPE_TXT, DNS_TYPE_SRV, DNS_TYPE_SOA,   DNS_TYPE_ANY,   DNS_TYPE_AXFR};
        struct dns_name name;
        size_t length;

        memset(data, 0, CAPACITY_MAX);
        cr_assert_eq(dns_name_from_text(&name, names[below(ARRAY_LEN(names))]), 0);
        data[2] = (uint8_t)below(2);
        data[5] = 1;
        memcpy(data + DNS_HEADER_LENGTH, name.wire, name.length);
        length = DNS_HEADER_LENGTH + name.length + 4u;
        store_be32(data + length - 4,
                   (uint32_t)types[below(ARRAY_LEN(types))] << 16 | DNS_CLASS_IN);
        if (below(2) == 0) {
                data[11] = 1;
                data[length + 2] = DNS_TYPE_OPT;
                store_be16(data + length + DNS_OPT_UDP_SIZE, (uint16_t)(500 + below(200)));
                length += DNS_OPT_LENGTH;
        }
        if (below(4) == 0)
                data[below(length)] = (uint8_t)below(256);
        return (uint16_t)(below(16) == 0 ? below(length) : length);
}

// returns  how many of a burst's answers have records.
static unsigned compare_burst(struct dns_env env)
{
        static uint8_t questions[SVC_BURST_MAX][CAPACITY_MAX];
        struct dns_message fast[SVC_BURST_MAX], general[SVC_BURST_MAX];
        const struct dns_random first = {random_next(&state)};
        struct dns_random random = first;
        uint64_t hashes[SVC_BURST_MAX];
        unsigned with_records = 0;

        for (size_t i = 0; i < SVC_BURST_MAX; i++) {
                general[i] = (struct dns_message){.data = questions[i],
                                                  .length = put_question(questions[i]),
                                                  .capacity = (uint16_t)(500 + below(200))};
                fast[i] = general[i];
                fast[i].data = memcpy(malloc(fast[i].capacity), questions[i], fast[i].capacity);
        }
        env.random = &random;
        env.key_hashes = hashes;
        dns_respond_burst(&env, fast, SVC_BURST_MAX);
        for (size_t i = 0; i < SVC_BURST_MAX; i++) {
                struct dns_query query;
                uint64_t hash = 0;

                random = dns_random_of_message(first, i);
                env.key_hashes = &hash;
                dns_parse(env.zone, &general[i], &query);
                dns_respond(&env, &general[i], &query);
                with_records += dns_has_records(&general[i]);
                // Of the catalog's names only a burst tells the hash.
                if (fast[i].verdict != general[i].verdict || fast[i].length != general[i].length ||
                    memcmp(fast[i].data, questions[i], fast[i].length) != 0 ||
                    (query.action != DNS_LOOK_UP &&
                     hashes[i] != (dns_has_records(&general[i]) ? hash : 0)))
                        cr_assert_fail("message %zu of the burst %#lx", i, first.state);
                free(fast[i].data);
        }
        return with_records;
}

Test(zones, a_burst_gets_the_answers_that_its_questions_get_one_by_one)
{
        static const char *const texts[] = {RECORDS, RECORDS "cut NS b\nx.cut A 1.2.3.6\n"};
        const struct lictor_zone catalog = {
            .domain = "consul", .datacenter = "dc1", .udp_answer_limit = 3};
        char error[FIXTURE_ERROR_MAX];
        struct dns_zone *zone;

        cr_assert_eq(dns_zone_create(&catalog, &zone), 0);
        for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
                struct zone_set *set = fixture_load(texts[i], error);
                unsigned with_records = 0;

                cr_assert_not_null(set, "%s", error);
                for (unsigned burst = 0; burst < BURSTS; burst++)
                        with_records += compare_burst((struct dns_env){
                            .zone = zone, .table = set->auth.table, .auth = &set->auth});
                cr_expect_gt(with_records, BURSTS);
                zone_set_destroy(set);
        }
        dns_zone_destroy(zone);
}
