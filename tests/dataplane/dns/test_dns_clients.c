// Views, subsets and what EDNS tells.

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/compile/dns_paged_entry.h"
#include "tests/dataplane/dns/dns_world.h"

enum { INSTANCES = 5000, SET = 4 };

static struct world w;
static struct flat_address source;
static struct dns_paged_entry *paged_entry;
static struct lictor_instance records[INSTANCES];
static struct dns_instance instances[INSTANCES];
static struct dns_member members[INSTANCES];

static void open_world(void)
{
        const struct lictor_zone zone = world_defaults();

        world_open(&w, &zone);
        w.env.sources = &source;
}

static void close_world(void)
{
        dns_paged_entry_destroy(paged_entry);
        free((void *)w.env.policy);
        world_close(&w);
}

TestSuite(dns_clients, .init = open_world, .fini = close_world);

static struct flat_address address_of(const char *text)
{
        const struct lictor_address address = world_address(text);

        return flat_address_of(address.bytes, address.family == 4);
}

static const char *ask(const char *name, const char *type, const char *options, uint16_t length)
{
        return world_ask_with(&w, &(struct dns_text_query){.name = name,
                                                           .type = dns_text_type(type),
                                                           .edns = 1232,
                                                           .options = (const uint8_t *)options,
                                                           .option_length = length});
}

static void add(const char *name, const char *tag, const char *address)
{
        const struct lictor_instance instance = world_instance("n", address, 80);

        world_add_service(&w, name, tag, 0, &instance, 1);
}

static void set_views(void)
{
        struct dns_view views[] = {{.tags = {"\4site", "\6region"}, .tag_count = 2},
                                   {.tags = {"\4site"}, .tag_count = 1, .strict = true},
                                   {.name = "without tags"}};
        struct prefix subnets[] = {{address_of("10.0.0.0"), 104, 1},
                                   {address_of("10.2.0.0"), 112, 2},
                                   {address_of("10.2.3.0"), 120, 3},
                                   {address_of("fd00::"), 16, 2},
                                   {address_of("10.0.0.0"), 104, 3}};
        struct prefix resolver = {address_of("192.0.2.53"), 128, 1};

        w.env.policy =
            dns_policy_compile(&(struct dns_policy_settings){.views = views,
                                                             .view_count = ARRAY_LEN(views),
                                                             .subnets = subnets,
                                                             .subnet_count = ARRAY_LEN(subnets),
                                                             .resolvers = &resolver,
                                                             .resolver_count = 1});
        add("web", "", "1.0.0.0");
        add("web", "site", "1.0.0.1");
        add("web", "region", "1.0.0.2");
        add("db", "", "2.0.0.0");
        add("db", "region", "2.0.0.2");
        add("log", "", "3.0.0.0");
}

Test(dns_clients, the_longest_prefix_chooses_the_view_and_its_first_tag_with_instances)
{
        static const char *const cases[][3] = {
            {"10.1.0.1", "web.service.consul", "A 1.0.0.1"},
            {"10.1.0.1", "WEB.service.dc1.consul", "A 1.0.0.1"},
            {"10.1.0.1", "db.service.consul", "A 2.0.0.2"},
            {"10.1.0.1", "log.service.consul", "A 3.0.0.0"},
            {"10.1.0.1", "region.web.service.consul", "A 1.0.0.2"},
            {"10.2.0.1", "web.service.consul", "A 1.0.0.1"},
            {"10.2.0.1", "db.service.consul", "NXDOMAIN"},
            {"fd00::1", "db.service.consul", "NXDOMAIN"},
            {"10.2.3.1", "web.service.consul", "A 1.0.0.0"},
            {"11.0.0.0", "web.service.consul", "A 1.0.0.0"},
        };

        set_views();
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                source = address_of(cases[i][0]);
                cr_expect(strstr(world_ask(&w, cases[i][1], "A"), cases[i][2]), "%zu: %s", i,
                          w.text);
                cr_expect(strstr(ask(cases[i][1], "SRV", NULL, 0), cases[i][2]), "%zu: %s", i,
                          w.text);
        }
}

Test(dns_clients, a_client_subnet_counts_only_from_listed_resolvers_and_is_then_the_scope)
{
        static const char subnet[] = "\0\10\0\6\0\1\20\0\12\1";

        set_views();
        source = address_of("192.0.2.53");
        cr_expect(strstr(ask("web.service.consul", "A", subnet, 10), "A 1.0.0.1"));
        cr_expect_eq(w.last.data[w.last.length - 3], 16);
        source = address_of("192.0.2.54");
        cr_expect(strstr(ask("web.service.consul", "A", subnet, 10), "A 1.0.0.0"));
        cr_expect_eq(w.last.data[w.last.length - 3], 0);
}

// The service "web" in pages, in reverse order. An instance's address ends in its number.
static void add_large(unsigned count)
{
        static const struct lictor_service web = {.name = "web", .tag = ""};

        w.env.policy = dns_policy_compile(&(struct dns_policy_settings){.subset = SET});
        cr_assert_eq(dns_paged_entry_create(w.table, w.zone, &web, &paged_entry), 0);
        for (unsigned i = count; i-- > 0;) {
                char address[32];

                snprintf(address, sizeof(address), "10.0.%u.%u", i / 256, i % 256);
                records[i] = world_instance("n", address, 80);
                records[i].target_by_address = true;
                instances[i] = (struct dns_instance){records[i], records[i].any.bytes, 4};
                members[i].instance = &instances[i];
                cr_assert_eq(dns_paged_entry_add(paged_entry, w.zone, &members[i]), 0);
        }
        cr_assert_eq(dns_paged_entry_publish(paged_entry, w.zone), 0);
}

// Count the instances in a client's answer.
static void count_set(unsigned client, const char *type, int by, int counts[])
{
        unsigned high, low, found = 0;

        source = address_of("172.16.0.0");
        source.low += client;
        for (const char *at = ask("web.service.consul", type, NULL, 0);
             (at = strstr(at, " A 10.0.")) != NULL && sscanf(at, " A 10.0.%u.%u", &high, &low) == 2;
             at++, found++)
                counts[high * 256 + low] += by;
        if (found != SET || w.last.length > 512)
                cr_assert_fail("%s", w.text);
}

Test(dns_clients, subsets_load_5000_instances_as_evenly_as_chance)
{
        enum { MEAN = 8 };
        static int counts[INSTANCES];
        int squares = 0;

        add_large(INSTANCES);
        for (unsigned client = 0; client < INSTANCES * MEAN / SET; client++)
                count_set(client, "A", 1, counts);
        for (unsigned i = 0; i < INSTANCES; i++)
                squares += (counts[i] - MEAN) * (counts[i] - MEAN);
        // Chi-square has a mean of 4,999 here, and a standard deviation of 100.
        cr_assert_lt(squares / MEAN, 5400);
}

Test(dns_clients, a_set_depends_on_neither_order_nor_pages_nor_weights)
{
        static const int zeros[300];
        int counts[300] = {0};

        add_large(300);
        for (unsigned client = 0; client < 400; client++)
                count_set(client, client % 2 ? "A" : "SRV", (int)client, counts);
        for (unsigned i = 0; i < 300; i++)
                records[i].weight = 9;
        world_add_service(&w, "web", "", 30, records, 300);
        for (unsigned client = 0; client < 400; client++)
                count_set(client, client % 2 ? "A" : "SRV", -(int)client, counts);
        cr_assert_arr_eq(counts, zeros, sizeof(counts));
}

Test(dns_clients, an_instance_that_goes_is_replaced_and_no_other)
{
        static int counts[500][100];
        int affected = 0;

        add_large(100);
        for (unsigned client = 0; client < 500; client++)
                count_set(client, "A", 1, counts[client]);
        dns_paged_entry_remove(paged_entry, &members[70]);
        cr_assert_eq(dns_paged_entry_publish(paged_entry, w.zone), 0);
        for (unsigned client = 0; client < 500; client++) {
                count_set(client, "A", -1, counts[client]);
                affected += counts[client][70];
                for (unsigned i = 0; i < 100; i++)
                        if (i != 70 && counts[client][i] > 0)
                                cr_assert_fail("client %u has lost instance %u", client, i);
        }
        cr_assert_gt(affected, 0);
}

#define ENDS_WITH(bytes)                                                                           \
        (memcmp(w.last.data + w.last.length - (sizeof(bytes) - 1), bytes, sizeof(bytes) - 1) == 0)

Test(dns_clients, options_are_answered_when_asked_for_and_records_make_room)
{
        add_large(100);
        add("one", "", "1.0.0.0");
        ask("one.service.consul", "A", "\0\3\0\0\xff\x14\0\0", 8);
        cr_expect(ENDS_WITH("\4\xd0\0\0\0\0\0\0"), "neither is known: %s", w.text);
        free((void *)w.env.policy);
        w.env.policy = dns_policy_compile(&(struct dns_policy_settings){.nsid = "ams-1"});
        w.env.origin = (struct dns_origin){UINT64_MAX, UINT32_MAX};
        ask("one.service.consul", "A", "\0\3\0\0", 4);
        cr_expect(ENDS_WITH("\0\11\0\3\0\5ams-1"));
        ask("web.service.consul", "A", "\xff\x14\0\0\0\3\0\0", 8);
        cr_expect(ENDS_WITH("ams-1\xff\x14\0\52index=18446744073709551615 age=4294967295s"));
        cr_expect(w.last.length <= 1232 && w.last.length > 1232 - DNS_RECORD_A_LENGTH);
}

Test(dns_clients, extended_errors_give_code_and_reason)
{
        static const struct {
                const char *name, *type, *text;
                uint16_t code;
                uint32_t age_s;
                bool unready;
        } cases[] = {
            {"db.service.consul", "A", "no healthy instance", .code = 0},
            {"x.node.consul", "A", "no such node", .code = 0},
            {"web.service.dc9.consul", "A", "unknown datacenter", .code = 0},
            {"example.org", "A", "another domain, and no recursors", .code = 20},
            {"9.0.0.10.in-addr.arpa", "PTR", "unknown address, and no recursors", .code = 20},
            {"consul", "AXFR", "no zone transfers", .code = 21},
            {"db.service.consul", "A", "the agent cannot read the catalog yet", 14,
             .unready = true},
            {"web.service.consul", "A", "no contact with a leader", 3, .age_s = 16},
            {"db.service.consul", "A", "no contact with a leader", 19, .age_s = 16},
        };
        struct lictor_zone zone = world_defaults();

        w.env.policy = dns_policy_compile(&(struct dns_policy_settings){.extended_errors = true});
        add("web", "", "1.0.0.0");
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                const size_t length = strlen(cases[i].text);
                const uint8_t *option;

                zone.unready = cases[i].unready;
                world_set_zone(&w, &zone);
                w.env.origin.age_s = cases[i].age_s;
                ask(cases[i].name, cases[i].type, NULL, 0);
                cr_assert_gt(w.last.length, length + 6, "%s", w.text);
                option = w.last.data + w.last.length - length - 6;
                cr_expect(load_be16(option) == 15 && load_be16(option + 2) == length + 2 &&
                              load_be16(option + 4) == cases[i].code &&
                              memcmp(option + 6, cases[i].text, length) == 0,
                          "%s", w.text);
                cr_expect_null(strstr(world_ask(&w, cases[i].name, cases[i].type), "OPT"));
        }
}
