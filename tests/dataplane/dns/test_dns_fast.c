// The fast path: the same answers as the general path, the same fairness, and taken when it should.

#include "dataplane/dns/fast/dns_fast.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "dataplane/dns/compile/dns_paged_entry.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/packet/checksum.h"
#include "tests/dataplane/dns/dns_world.h"

enum { SEED = 7, SERVICES = 160, INSTANCES_MAX = 300, CAPACITY_MAX = 4200, QUERY_MAX = 256 };

static const struct lictor_meta agent_meta[] = {{"consul-network-segment", ""},
                                                {"consul-version", "1.16.4"}};

// A service whose entry lies in pages.
struct paged {
        struct dns_paged_entry *entry;
        struct dns_instance instances[INSTANCES_MAX];
        struct dns_member members[INSTANCES_MAX];
        char nodes[INSTANCES_MAX][64];
};

static struct world w;
static uint64_t state;
static char names[SERVICES][64];
static struct paged paged[2];

static unsigned below(unsigned n)
{
        return (unsigned)(random_next(&state) % n);
}

static void set_up(void)
{
        const struct lictor_zone zone = world_defaults();

        state = SEED;
        world_open(&w, &zone);
}

static void tear_down(void)
{
        for (size_t i = 0; i < ARRAY_LEN(paged); i++)
                dns_paged_entry_destroy(paged[i].entry);
        world_close(&w);
}

TestSuite(dns_fast, .init = set_up, .fini = tear_down);

// The instance of an agent's node, whose number is in its address and its port.
static struct lictor_instance numbered_instance(char node[64], unsigned number)
{
        char address[32];
        struct lictor_instance instance;

        snprintf(node, 64, "node-%05u", number);
        snprintf(address, sizeof(address), "10.0.%u.%u", number >> 8 & 255, number & 255);
        instance = world_instance(node, address, (uint16_t)number);
        instance.meta = agent_meta;
        instance.meta_count = ARRAY_LEN(agent_meta);
        return instance;
}

// @oddities  a bit for each way in which some of the service's instances differ from the usual.
static struct lictor_instance odd_instance(char node[64], unsigned number, unsigned oddities)
{
        static char long_text[400];
        static const struct lictor_meta long_meta[] = {{"note", long_text}};
        const unsigned own = oddities & (unsigned)random_next(&state);
        struct lictor_instance instance = numbered_instance(node, own & 1 ? number / 2 : number);

        memset(long_text, 'x', sizeof(long_text) - 1);
        instance.port = (uint16_t)number;
        instance.target_by_address = (own & 2) != 0;
        if ((own & 4) != 0)
                snprintf(node, 64, "%0*u", 1 + (int)below(60), number);
        if ((own & 8) != 0) {
                instance.ipv6 = world_address("fd00::");
                store_be16(instance.ipv6.bytes + 14, (uint16_t)number);
                instance.any = below(2) == 0 ? instance.ipv6 : instance.any;
                instance.ipv4.family = below(2) == 0 ? 0 : 4;
        }
        if ((own & 16) != 0) {
                instance.meta = long_meta;
                instance.meta_count = below(2);
        }
        if ((own & 32) != 0)
                instance.cname = below(2) == 0 ? "db.example.org" : "a0.service.consul";
        if ((own & 64) != 0)
                instance.node = NULL;
        return instance;
}

static void add_paged(struct paged *p, const char *name, unsigned count, unsigned oddities)
{
        const struct lictor_service service = {.name = name, .tag = "", .ttl_s = 5};

        cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &service, &p->entry), 0);
        for (unsigned i = 0; i < count; i++) {
                p->instances[i] = (struct dns_instance){odd_instance(p->nodes[i], i, oddities),
                                                        (const uint8_t *)p->nodes[i], 64};
                p->members[i].instance = &p->instances[i];
                cr_assert_eq(dns_paged_entry_add(p->entry, w.zone, &p->members[i]), 0);
        }
        cr_assert_eq(dns_paged_entry_publish(p->entry, w.zone), 0);
}

static void add_service(struct lictor_service service, unsigned count, unsigned oddities)
{
        static struct lictor_instance instances[INSTANCES_MAX];
        static char nodes[INSTANCES_MAX][64];

        for (unsigned i = 0; i < count; i++)
                instances[i] = odd_instance(nodes[i], i, oddities);
        service.instances = instances;
        service.instance_count = count;
        cr_assert_eq(dns_compile_service(w.table, w.zone, &service), 0, "%s", service.name);
}

// Names of every length and services of every size and form; some have tags, some a query.
static void add_services(void)
{
        static const unsigned sizes[] = {0, 1, 1, 1, 1, 2, 3, 3, 4, 8, 10, 16, 40, INSTANCES_MAX};

        for (unsigned i = 0; i < SERVICES; i++) {
                const unsigned some = i % 2 == 0 ? 0 : below(128);
                const unsigned oddities = some & below(128);
                struct lictor_service service = {.name = names[i], .ttl_s = i};

                snprintf(names[i], sizeof(names[i]), "%c%0*u", i % 40 == 39 ? '_' : 'a',
                         1 + (int)(below(i % 4 == 3 ? 61 : 20) % 61), i);
                if (i - 2 < ARRAY_LEN(paged))
                        add_paged(&paged[i - 2], names[i], 200, i % 2 * 15);
                else
                        add_service(service, sizes[below(ARRAY_LEN(sizes))], oddities);
                service.tag = "eu";
                add_service(service, below(2) * below(6), oddities);
                service.tag = "ams";
                add_service(service, below(2) * below(6), oddities);
                service.kind = LICTOR_QUERY;
                add_service(service, below(6), oddities);
        }
}

static size_t put_random_query(uint8_t data[QUERY_MAX], const char *domain)
{
        static const uint16_t types[] = {DNS_TYPE_A,    DNS_TYPE_A,    DNS_TYPE_A,   DNS_TYPE_SRV,
                                         DNS_TYPE_SRV,  DNS_TYPE_SRV,  DNS_TYPE_ANY, DNS_TYPE_AAAA,
                                         DNS_TYPE_AAAA, DNS_TYPE_HTTPS};
        static const uint16_t sizes[] = {0, 0, 0, 0, 1232, 1232, 100, 512, 513, 700, 4096};
        static const char *const forms[] = {"service",     "service",    "service",
                                            "service",     "service",    "service",
                                            "service.dc1", "query",      "service.consul.service",
                                            "node",        "service.dc2"};
        // A cookie, a client subnet, and a request for NSID.
        static const uint8_t options[][12] = {
            {0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8}, {0, 8, 0, 5, 0, 1, 8, 0, 10}, {0, 3, 0, 0}};
        const uint8_t *option = options[below(4) != 0 ? 0 : 1 + below(2)];
        char text[192];

        snprintf(text, sizeof(text), "%s%s.%s.%s", below(8) == 0 ? "eu." : "",
                 names[below(SERVICES)], forms[below(ARRAY_LEN(forms))],
                 below(32) == 0 ? "alt.test" : domain);
        for (char *c = below(8) == 0 ? text : strchr(text, '\0'); *c != '\0'; c++)
                if (*c >= 'a' && *c <= 'z' && below(2) == 0)
                        *c = (char)(*c - 'a' + 'A');
        return dns_text_encode(
            &(struct dns_text_query){.name = text,
                                     .type = types[below(ARRAY_LEN(types))],
                                     .edns = sizes[below(ARRAY_LEN(sizes))],
                                     .flags = (uint16_t)(below(4) << 4),
                                     .no_rd = below(4) == 0,
                                     .options = option,
                                     .option_length = below(4) == 0 ? 4 + option[3] : 0},
            data, QUERY_MAX);
}

// Now and then flip a bit, cut or lengthen.
static size_t damage(uint8_t *message, size_t length)
{
        if (below(16) == 0)
                message[below((unsigned)length)] ^= (uint8_t)(1u << below(8));
        if (below(64) == 0)
                return below((unsigned)length);
        return below(64) == 0 ? length + 1 + below(8) : length;
}

static uint16_t sum_of(const uint8_t *data, size_t length)
{
        return checksum_fold(checksum_add(0, data, length));
}

// @fast  the answer to @general. returns  what differs, or NULL.
static const char *difference(struct dns_env env, size_t i, const struct dns_message *fast,
                              struct dns_message general, uint64_t hash)
{
        const uint16_t asked_sum = sum_of(general.data, general.length);
        struct dns_random random = dns_random_of_message(*env.random, i);
        struct dns_query query;

        env.random = &random;
        dns_parse(env.zone, &general, &query);
        env.client = dns_policy_client(env.policy, env.sources[i], &query);
        dns_respond(&env, &general, &query);
        if (fast->verdict != general.verdict || fast->rcode != general.rcode)
                return "the verdict";
        if (fast->length != general.length || memcmp(fast->data, general.data, fast->length) != 0)
                return "the answer";
        if (fast->data[fast->capacity] != 0xa5)
                return "the byte behind the buffer";
        if (hash != 0 && !dns_has_records(fast))
                return "the hash";
        if (fast->sum_change != 0 && checksum_fold((uint64_t)asked_sum + fast->sum_change) !=
                                         sum_of(fast->data, fast->length))
                return "the checksum";
        return NULL;
}

// returns  how many of the burst's questions the fast path has answered.
static unsigned compare_burst(const char *domain, unsigned n)
{
        static uint8_t buffers[2][SVC_BURST_MAX][CAPACITY_MAX + 1];
        static const uint16_t capacities[] = {512,  513,          1232,        1452,
                                              1472, CAPACITY_MAX, CAPACITY_MAX};
        struct dns_message fast[SVC_BURST_MAX], general[SVC_BURST_MAX];
        struct flat_address sources[SVC_BURST_MAX];
        uint64_t hashes[SVC_BURST_MAX];
        struct dns_env env = w.env;
        uint32_t left;

        for (unsigned i = 0; i < n; i++) {
                uint8_t *data = buffers[0][i];

                fast[i] = (struct dns_message){
                    data, (uint16_t)damage(data, put_random_query(data, domain)),
                    below(32) == 0 ? (uint16_t)below(600)
                                   : capacities[below(ARRAY_LEN(capacities))],
                    .sum_change = 0};
                data[fast[i].capacity] = 0xa5;
                general[i] = fast[i];
                general[i].data = memcpy(buffers[1][i], data, QUERY_MAX);
                sources[i] =
                    flat_address_of((uint8_t[4]){(uint8_t)below(6), (uint8_t)below(256)}, true);
        }
        env.sources = sources;
        left = dns_fast_respond(&env, fast, hashes, n);
        for (unsigned i = 0; i < n; i++) {
                const char *fault = NULL;

                if ((left >> i & 1) == 0)
                        fault = difference(env, i, &fast[i], general[i], hashes[i]);
                else if (fast[i].length != general[i].length || fast[i].sum_change != 0 ||
                         memcmp(fast[i].data, general[i].data, QUERY_MAX) != 0)
                        fault = "a message that was left";
                if (fault != NULL)
                        cr_assert_fail("seed %u: %s differs for %s, %u bytes for %u", SEED, fault,
                                       general[i].data + DNS_HEADER_LENGTH, fast[i].length,
                                       general[i].length);
        }
        w.random.state = random_next(&state);
        return n - (unsigned)__builtin_popcount(left);
}

static struct dns_policy *random_policy(void)
{
        struct dns_view views[] = {
            {.tags = {"\3ams", "\2eu"}, .tag_count = 2},
            {.tags = {"\4none", "\3ams"}, .tag_count = 2, .strict = true},
            {.tags = {"\2eu"}, .tag_count = 1, .subset = 2},
            {.tags = {"\50a-tag-that-is-longer-than-any-short-key-", "\2eu"}, .tag_count = 2},
            {.subset = 5, .strict = true},
        };
        struct prefix subnets[ARRAY_LEN(views)];
        const size_t count = below(2) * ARRAY_LEN(views);

        for (size_t i = 0; i < count; i++)
                subnets[i] = (struct prefix){flat_address_of((uint8_t[4]){(uint8_t)i}, true),
                                             PREFIX_MAPPED_BITS + 8, (uint16_t)(i + 1)};
        return dns_policy_compile(&(struct dns_policy_settings){
            views, count, subnets, count, .subset = below(4) == 0 ? 3 : 0,
            .extended_errors = below(4) == 0, .nsid = "test"});
}

static struct lictor_zone random_zone(void)
{
        static const char *const domains[] = {"consul", "consul", "c",
                                              "services.of.a-rather-long.example.org"};
        struct lictor_zone zone = world_defaults();

        zone.domain = domains[below(ARRAY_LEN(domains))];
        zone.alt_domain = below(2) == 0 ? "alt.test" : NULL;
        zone.soa.min_ttl_s = below(100);
        zone.udp_answer_limit = (uint16_t)(below(2) == 0 ? 3 : 1 + below(8));
        zone.a_record_limit = (uint16_t)(below(2) == 0 ? 0 : below(12));
        zone.enable_truncate = below(2) == 0;
        zone.recursion = below(2) == 0;
        zone.query_templates = below(2) == 0;
        zone.unready = below(8) == 0;
        return zone;
}

Test(dns_fast, a_million_questions_get_the_answers_of_the_general_path)
{
        unsigned asked = 0, answered = 0;

        add_services();
        while (asked < 1000000) {
                const struct lictor_zone zone = random_zone();
                struct dns_policy *policy = random_policy();

                world_set_zone(&w, &zone);
                w.env.policy = policy;
                for (unsigned burst = 0; burst < 100; burst++) {
                        const unsigned n = below(2) == 0 ? SVC_BURST_MAX : below(SVC_BURST_MAX);

                        answered += compare_burst(zone.domain, n);
                        asked += n;
                }
                free(policy);
        }
        cr_expect_gt(answered, asked / 3);
}

static bool is_fast(const char *name, uint16_t type, uint16_t edns)
{
        uint8_t data[1472] = {0};
        struct dns_message message = {data, .capacity = sizeof(data)};
        uint64_t hash;

        message.length = (uint16_t)dns_text_encode(
            &(struct dns_text_query){.name = name, .type = type, .edns = edns}, data, sizeof(data));
        return dns_fast_respond(&w.env, &message, &hash, 1) == 0;
}

Test(dns_fast, everyday_questions_take_it)
{
        static const uint16_t types[] = {DNS_TYPE_A, DNS_TYPE_AAAA, DNS_TYPE_SRV, DNS_TYPE_HTTPS};
        static const char *const asked[] = {
            "one.service.consul",     "One.SERVICE.Consul",
            "ten.service.dc1.consul", "v1.ten.service.consul",
            "paged.service.consul",   "ten.query.consul",
            "none.service.consul",    "ten.service.consul.service.consul"};

        add_service((struct lictor_service){.name = "one"}, 1, 0);
        add_service((struct lictor_service){.name = "ten"}, 10, 0);
        add_service((struct lictor_service){.name = "ten", .tag = "v1"}, 3, 2);
        add_service((struct lictor_service){.name = "ten", .kind = LICTOR_QUERY}, 10, 8);
        add_paged(&paged[0], "paged", 100, 0);
        for (size_t i = 0; i < ARRAY_LEN(asked); i++)
                for (size_t t = 0; t < 2 * ARRAY_LEN(types); t++)
                        cr_expect(is_fast(asked[i], types[t / 2], t % 2 == 0 ? 0 : 1232), "%s %zu",
                                  asked[i], t);
}

Test(dns_fast, settings_that_it_cannot_follow_turn_it_off)
{
        struct lictor_zone zone = world_defaults();

        add_service((struct lictor_service){.name = "one"}, 1, 0);
        zone.udp_answer_limit = 0;
        world_set_zone(&w, &zone);
        world_ask(&w, "one.service.consul", "A");
        cr_expect_eq(world_count(&w, '='), 0);
        // Under the longer domain "one" is no service's name but a kind, and unknown.
        zone = world_defaults();
        zone.alt_domain = "service.consul";
        world_set_zone(&w, &zone);
        cr_expect_not(is_fast("one.service.consul", DNS_TYPE_A, 0));
}

Test(dns_fast, srv_records_fill_the_size_of_edns)
{
        // With a client subnet the question takes the general path.
        static const uint8_t subnet[] = {0, 8, 0, 4, 0, 0, 0, 0};
        struct dns_text_query query = {"web.service.consul", DNS_TYPE_SRV, 1232, .options = subnet};

        add_service((struct lictor_service){.name = "web"}, 40, 0);
        for (; query.option_length <= sizeof(subnet); query.option_length += sizeof(subnet)) {
                world_ask_with(&w, &query);
                cr_expect_eq(world_count(&w, '='), 18 + (query.option_length == 0), "%s", w.text);
                cr_expect_gt(w.last.length + 62, 1232);
                cr_expect_eq(world_count(&w, '+'), world_count(&w, '=') + 1);
        }
}

// Pearson's test, at six standard deviations. @draws  of each answer, which are without repetition.
static bool is_even(const unsigned counts[], unsigned n, unsigned draws, unsigned answers)
{
        const double expected = (double)answers * draws / n;
        double chi_square = 0, excess;

        for (unsigned i = 0; i < n; i++)
                chi_square += (counts[i] - expected) * (counts[i] - expected) / expected;
        if (draws == n)
                return chi_square == 0;
        excess = chi_square * (n - 1) / (n - draws) - (n - 1);
        return excess < 0 || excess * excess < 36.0 * 2 * (n - 1);
}

static void check_fairness(const char *name, unsigned size, uint16_t type, uint16_t edns)
{
        enum { BURSTS = 200, ANSWERS = BURSTS * SVC_BURST_MAX };
        static uint8_t buffers[SVC_BURST_MAX][1472];
        unsigned first[INSTANCES_MAX] = {0}, any[INSTANCES_MAX] = {0}, count = 0;
        uint8_t query[QUERY_MAX];
        const size_t length = dns_text_encode(
            &(struct dns_text_query){.name = name, .type = type, .edns = edns}, query, QUERY_MAX);

        for (unsigned burst = 0; burst < BURSTS; burst++) {
                struct dns_message messages[SVC_BURST_MAX];

                for (size_t i = 0; i < SVC_BURST_MAX; i++)
                        messages[i] =
                            (struct dns_message){memcpy(buffers[i], query, length),
                                                 (uint16_t)length, .capacity = sizeof(buffers[i])};
                dns_respond_burst(&w.env, messages, SVC_BURST_MAX);
                for (size_t i = 0; i < SVC_BURST_MAX; i++) {
                        const uint8_t *record =
                            buffers[i] + length - (edns != 0 ? DNS_OPT_LENGTH : 0);

                        count = load_be16(buffers[i] + 6);
                        for (unsigned k = 0; k < count; k++, record += dns_glue_length(record)) {
                                const unsigned number = load_be16(record + DNS_RECORD_DATA +
                                                                  (type == DNS_TYPE_A ? 2 : 4));

                                first[number] += k == 0;
                                any[number]++;
                        }
                }
        }
        cr_expect(is_even(first, size, 1, ANSWERS), "the first of %s, %u, %u", name, type, edns);
        cr_expect(is_even(any, size, count, ANSWERS), "all of %s, %u, %u", name, type, edns);
}

Test(dns_fast, every_instance_is_drawn_equally_often_also_as_the_first)
{
        static const unsigned sizes[] = {2, 3, 4, 10, 63, 100, INSTANCES_MAX};
        char labels[ARRAY_LEN(sizes)][16], name[64];

        for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
                snprintf(labels[i], sizeof(labels[i]), "of%u", sizes[i]);
                snprintf(name, sizeof(name), "of%u.service.consul", sizes[i]);
                if (sizes[i] == 100)
                        add_paged(&paged[0], labels[i], sizes[i], 0);
                else
                        add_service((struct lictor_service){.name = labels[i]}, sizes[i], 0);
                for (unsigned k = 0; k < 4; k++)
                        check_fairness(name, sizes[i], k < 2 ? DNS_TYPE_A : DNS_TYPE_SRV,
                                       k % 2 == 0 ? 0 : 1232);
        }
        dns_paged_entry_destroy(paged[0].entry);
        paged[0].entry = NULL;
}
