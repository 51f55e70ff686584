// Arbitrary bytes as a message to the responder, against a table with an entry of every shape.
//
// The first byte chooses transport, zone and buffer; the rest is the message.

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu-qsbr.h>

#include "dataplane/dns/compile/dns_compile.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/dns/dns_wire.h"
#include "dataplane/packet/checksum.h"
#include "lictor/bytes.h"
#include "tests/dataplane/dns/dns_text.h"

enum {
        OPTION_TCP = 1,
        OPTION_BARE = 2, // no compression, TC on, limits of one
        OPTION_RECURSION = 4,
        OPTION_ALIASES = 8,
        OPTION_TIGHT = 16,  // the buffer ends with the query
        OPTION_POLICY = 32, // a view, a subset and all EDNS options
};

static struct {
        struct svc_table *table;
        struct dns_zone *zones[4]; // by OPTION_BARE and OPTION_RECURSION
        char *text;
        struct dns_policy *policy;
} fixture;

#define CHECK(condition)                                                                           \
        do {                                                                                       \
                if (!(condition)) {                                                                \
                        fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition);            \
                        abort();                                                                   \
                }                                                                                  \
        } while (0)

static struct lictor_address address_of(uint8_t family, uint8_t last)
{
        struct lictor_address address = {.family = family, .bytes = {10, 0, 1}};

        address.bytes[family == 4 ? 3 : 15] = last;
        return address;
}

static void add_service(const char *name, const char *tag, unsigned count, const char *host)
{
        static const struct lictor_meta meta[] = {{"role", "db"}, {"rfc1035-note", "raw"}};
        struct lictor_instance instances[100] = {0};
        struct lictor_service service = {
            .name = name, .tag = tag, .ttl_s = 9, .instances = instances, .instance_count = count};
        char nodes[100][12];

        for (unsigned i = 0; i < count; i++) {
                struct lictor_instance *instance = &instances[i];

                snprintf(nodes[i], sizeof(nodes[i]), "n%u", i / 2);
                instance->node = nodes[i];
                instance->ipv4 = address_of(4, (uint8_t)i);
                instance->ipv6 = address_of(i % 3 == 0 ? 6 : 0, (uint8_t)i);
                instance->any = i % 3 == 0 ? instance->ipv6 : instance->ipv4;
                instance->cname = i == 0 ? host : NULL;
                instance->target_by_address = i % 4 == 0;
                instance->port = (uint16_t)(1000 + i);
                instance->weight = 1;
                instance->meta = meta;
                instance->meta_count = i % 3;
        }
        CHECK(dns_compile_service(fixture.table, fixture.zones[0], &service) == 0);
        service.kind = LICTOR_QUERY;
        CHECK(dns_compile_service(fixture.table, fixture.zones[0], &service) == 0);
}

static void add_names(void)
{
        static const struct lictor_meta meta[] = {{"role", "db"}, {"rfc1035-note", "raw"}};
        struct lictor_node nodes[] = {
            {.name = "alpha", .ipv4 = address_of(4, 1), .any = address_of(4, 1), .meta = meta},
            {.name = "a.b", .ipv6 = address_of(6, 1), .any = address_of(6, 1)},
            {.name = "ext", .cname = "web.service.consul", .meta = meta},
        };
        struct lictor_address reverse[] = {address_of(4, 1), address_of(6, 1)};

        nodes[0].meta_count = nodes[2].meta_count = ARRAY_LEN(meta);
        for (size_t i = 0; i < ARRAY_LEN(nodes); i++)
                CHECK(dns_compile_node(fixture.table, fixture.zones[0], &nodes[i]) == 0);
        for (size_t i = 0; i < ARRAY_LEN(reverse); i++)
                CHECK(dns_compile_reverse(fixture.table, fixture.zones[0], &reverse[i],
                                          "alpha.node.dc1.consul") == 0);
        CHECK(dns_compile_nameservers(fixture.table, fixture.zones[0], nodes, 2) == 0);
}

static struct dns_policy *make_policy(void)
{
        struct dns_view view = {.tags = {"\2v2", "\2v1"}, .tag_count = 2, .subset = 2};
        struct prefix lower_half = {.length = 1, .value = 1};

        return dns_policy_compile(&(struct dns_policy_settings){.views = &view,
                                                                .view_count = 1,
                                                                .subnets = &lower_half,
                                                                .subnet_count = 1,
                                                                .resolvers = &lower_half,
                                                                .resolver_count = 1,
                                                                .subset = DNS_SUBSET_MAX,
                                                                .extended_errors = true,
                                                                .nsid = "fuzz"});
}

static void build_fixture(void)
{
        rcu_register_thread();
        CHECK(svc_table_create(64, &fixture.table) == 0);
        for (unsigned i = 0; i < ARRAY_LEN(fixture.zones); i++) {
                struct lictor_zone zone = {
                    .domain = "consul",
                    .alt_domain = "alt.test",
                    .datacenter = "dc1",
                    .udp_answer_limit = i % 2 == 1 ? 1 : 3,
                    .a_record_limit = i % 2 == 1 ? 4 : 0,
                    .enable_truncate = i % 2 == 1,
                    .disable_compression = i % 2 == 1,
                    .node_meta_txt = true,
                    .recursion = i >= 2,
                };

                CHECK(dns_zone_create(&zone, &fixture.zones[i]) == 0);
        }
        add_service("web", "", 1, NULL);
        add_service("big", "", 100, NULL);
        add_service("mix", "v1", 5, "mx.example.net");
        add_service("host", "", 1, "www.example.net");
        add_service("a", "", 1, "b.service.consul");
        add_service("b", "", 1, "a.service.consul");
        add_service("c", "", 3, "ext.node.alt.test");
        add_names();
        fixture.policy = make_policy();
        fixture.text = malloc(DNS_TEXT_MAX);
        CHECK(fixture.text != NULL);
}

static void check_answer(const struct dns_message *message, const uint8_t *query, size_t length,
                         uint8_t options)
{
        const uint8_t *data = message->data;
        unsigned questions = load_be16(data + 4);

        CHECK(message->length >= DNS_HEADER_LENGTH && message->length <= message->capacity);
        CHECK(load_be16(data) == load_be16(query));
        CHECK((data[2] & 0x80) != 0 && (data[2] & 0x78) == (query[2] & 0x78));
        CHECK(message->rcode == (data[3] & 15));
        CHECK(dns_text_decode(data, message->length, fixture.text, DNS_TEXT_MAX));
        CHECK(questions <= 1);
        if (questions == 1) {
                size_t end = DNS_HEADER_LENGTH;

                while (data[end] != 0)
                        end += data[end] + 1u;
                end += 5;
                CHECK(end <= length);
                CHECK(memcmp(data + DNS_HEADER_LENGTH, query + DNS_HEADER_LENGTH,
                             end - DNS_HEADER_LENGTH) == 0);
        }
        if ((options & OPTION_TCP) == 0) {
                const char *opt = strstr(fixture.text, "+ . OPT ");
                unsigned long size = opt == NULL ? 0 : strtoul(opt + 8, NULL, 10);

                CHECK(message->length <= (size > 512 ? size : 512));
        }
}

// The general path alone gives the same answer.
static void check_general(struct dns_env env, const struct dns_message *fast, const uint8_t *query,
                          size_t length)
{
        struct dns_message general = {malloc(fast->capacity + 1u), (uint16_t)length,
                                      .capacity = fast->capacity};
        struct dns_query parsed;

        CHECK(general.data != NULL);
        memcpy(general.data, query, length);
        dns_parse(env.zone, &general, &parsed);
        env.client = dns_policy_client(env.policy, env.sources[0], &parsed);
        dns_respond(&env, &general, &parsed);
        CHECK(general.verdict == fast->verdict && general.length == fast->length);
        CHECK(memcmp(general.data, fast->data, fast->length) == 0);
        free(general.data);
}

// The sum of an answer whose change is known is the query's and that.
static void check_sum(const struct dns_message *message, const uint8_t *query, size_t length)
{
        const uint64_t sum = checksum_fold(checksum_add(0, query, length));

        if (message->sum_change != 0)
                CHECK(checksum_fold(sum + message->sum_change) ==
                      checksum_fold(checksum_add(0, message->data, message->length)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct dns_random random = {size};
        const struct flat_address source = {0, size};
        struct dns_message message;
        struct dns_env env;
        size_t length;
        uint64_t hash = 1;
        uint8_t options;

        if (fixture.table == NULL)
                build_fixture();
        if (size == 0 || size - 1 > UINT16_MAX)
                return 0;
        options = data[0];
        length = size - 1;
        env = (struct dns_env){
            .zone = fixture.zones[options >> 1 & 3],
            .table = fixture.table,
            .random = &random,
            .transport = (options & OPTION_TCP) != 0 ? DNS_TCP : DNS_UDP,
            .follow_aliases = (options & OPTION_ALIASES) != 0,
            .policy = (options & OPTION_POLICY) != 0 ? fixture.policy : NULL,
            .sources = &source,
            .key_hashes = &hash,
            .origin = {size, size % 32},
        };
        message = (struct dns_message){.length = (uint16_t)length, .capacity = UINT16_MAX};
        if ((options & OPTION_TIGHT) != 0)
                message.capacity = (uint16_t)length;
        message.data = malloc(message.capacity > 0 ? message.capacity : 1);
        CHECK(message.data != NULL);
        memcpy(message.data, data + 1, length);
        dns_respond_burst(&env, &message, 1);
        CHECK(hash == 0 || dns_has_records(&message));
        random.state = size;
        check_general(env, &message, data + 1, length);
        check_sum(&message, data + 1, length);
        if (message.verdict == DNS_ANSWERED)
                check_answer(&message, data + 1, length, options);
        else if (message.verdict == DNS_PUNT)
                CHECK(memcmp(message.data, data + 1, length) == 0);
        else
                CHECK(message.verdict == (length < 12 ? DNS_DROP_SHORT : DNS_DROP_NOT_QUERY));
        free(message.data);
        rcu_quiescent_state();
        return 0;
}
