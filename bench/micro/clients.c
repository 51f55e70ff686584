// What it costs to answer by who asks: ACLs, views and subsets, in cycles for an A question, from a
// table that the publisher has filled. Writes one JSON object a line on standard output, and what a
// person wants to see on standard error. The cases take turns, so that they can be compared.

#include "bench/micro/questions.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/dns/publisher/publisher.h"
#include "control/state/acl/identity.h"
#include "control/state/fsm/fsm.h"
#include "dataplane/plane/plane.h"

// The services below SERVICES have one instance; two large ones follow.
enum { SERVICES = 1000, OF_100 = SERVICES, OF_5000, VIEWS = 256, ROUNDS = 300, BURSTS = 32 };

static const struct scenario {
        const char *name;
        unsigned large; // the service that is asked for; 0: any small one
        bool acls, views;
        uint8_t subset;
} scenarios[] = {
    {"ACLs off", .acls = false},
    {"ACLs on", .acls = true},
    {"256 views with a tag", .views = true},
    {"any 3 of 5,000 instances", .large = OF_5000},
    {"a subset of 3 of 100 instances", OF_100, .subset = 3},
    {"a subset of 3 of 5,000 instances", OF_5000, .subset = 3},
};

static void put_instance(struct fsm *fsm, uint64_t index, unsigned service)
{
        static const char *const tags[] = {"site"};
        struct command command = {.type = COMMAND_REGISTER};
        struct byte_buffer bytes = {0};
        struct fsm_result result;
        char name[32], address[24];

        snprintf(name, sizeof(name), "svc-%06u", service);
        snprintf(address, sizeof(address), "10.0.%u.%u", (uint8_t)(index >> 8), (uint8_t)index);
        command.reg.node = (struct catalog_node)CATALOG_NODE_INIT;
        command.reg.service = (struct catalog_service)CATALOG_SERVICE_INIT;
        command.reg.has_service = true;
        command.reg.service.node = command.reg.node.name = command.reg.node.address = address;
        command.reg.service.id = command.reg.service.name = name;
        command.reg.service.tags = (struct text_list){tags, ARRAY_LEN(tags)};
        if (command_encode(&command, &bytes) < 0)
                die("command_encode");
        fsm_apply(fsm, index, bytes.bytes, bytes.len, &result);
        fsm_result_fini(&result);
        byte_buffer_fini(&bytes);
}

static void set_rights(struct publisher *publisher)
{
        struct acl_rules rules = {0};
        struct acl_authorizer *authorizer;
        struct publisher_acl rights = {0};

        acl_rules_add(&rules, &(struct acl_rule){ACL_SERVICE, ACL_READ, true, "svc-", ""});
        acl_rules_add(&rules, &(struct acl_rule){ACL_NODE, ACL_READ, true, "", ""});
        authorizer = acl_authorizer_compile(&rules);
        rights.identity = acl_identity_create("dns", authorizer, ACL_DEFAULT_DENY);
        publisher_set_acl(publisher, &rights);
        acl_identity_release(rights.identity);
        acl_authorizer_release(authorizer);
        acl_rules_fini(&rules);
}

static void set_policy(struct lictor_dataplane *dp, const struct scenario *scenario)
{
        static struct dns_view views[VIEWS];
        static struct prefix subnets[VIEWS];
        const size_t count = scenario->views ? VIEWS : 0;
        const struct dns_policy_settings settings = {views, count, subnets, count,
                                                     .subset = scenario->subset};

        for (size_t i = 0; i < count; i++) {
                views[i] = (struct dns_view){.tags = {"\4site"}, .tag_count = 1};
                subnets[i] = (struct prefix){flat_address_of((uint8_t[4]){(uint8_t)i}, true),
                                             PREFIX_MAPPED_BITS + 8, (uint16_t)(i + 1)};
        }
        if (plane_set_policy(dp, &settings) < 0)
                die("plane_set_policy");
}

static uint64_t time_burst(const struct lictor_dataplane *dp, const struct scenario *scenario)
{
        static uint8_t buffers[SVC_BURST_MAX][BUFFER_STRIDE];
        static struct dns_random random;
        struct dns_message messages[SVC_BURST_MAX];
        struct flat_address sources[SVC_BURST_MAX];
        struct dns_env env = {plane_zone(dp), plane_table(dp), &random, .sources = sources};
        uint64_t cycles;

        plane_fill_env(dp, &env);
        for (size_t i = 0; i < SVC_BURST_MAX; i++) {
                const uint64_t drawn = random_next(&random.state);
                const uint64_t service = scenario->large != 0 ? scenario->large : drawn % SERVICES;

                messages[i] = (struct dns_message){
                    buffers[i], put_question(buffers[i], service, TYPE_A, 0), .capacity = 1500};
                sources[i] = flat_address_of(&drawn, true);
        }
        cycles = cycles_now();
        dns_respond_burst(&env, messages, SVC_BURST_MAX);
        cycles = cycles_now() - cycles;
        if (load_be16(buffers[0] + 6) != (scenario->large != 0 ? 3 : 1))
                die("answering");
        return cycles;
}

static void measure(struct lictor_dataplane *const planes[2])
{
        static struct slices slices[ARRAY_LEN(scenarios)];

        for (size_t turn = 0; turn < ROUNDS * ARRAY_LEN(scenarios); turn++) {
                const size_t i = turn % ARRAY_LEN(scenarios);
                struct lictor_dataplane *dp = planes[scenarios[i].acls];
                uint64_t cycles = 0;

                set_policy(dp, &scenarios[i]);
                // The turns before have pushed this one's entries out of the cache.
                for (unsigned burst = 0; burst < 4 * BURSTS; burst++)
                        time_burst(dp, &scenarios[i]);
                for (unsigned burst = 0; burst < BURSTS; burst++)
                        cycles += time_burst(dp, &scenarios[i]);
                slices_add(&slices[i], cycles);
        }
        for (size_t i = 0; i < ARRAY_LEN(scenarios); i++) {
                const double cycles =
                    slices_result(&slices[i], (size_t)BURSTS * SVC_BURST_MAX).median;

                printf("{\"bench\":\"clients\",\"case\":\"%s\",\"cycles\":%.1f}\n",
                       scenarios[i].name, cycles);
                fprintf(stderr, "%-34s %7.1f cycles\n", scenarios[i].name, cycles);
        }
}

int main(void)
{
        static const struct publisher_config config = {
            .zone = {.domain = "consul", .datacenter = "dc1", .udp_answer_limit = 3}};
        struct store *store = store_create();
        struct fsm *fsm = fsm_create(store);
        struct lictor_dataplane *planes[2]; // without and with ACLs
        struct publisher *publishers[2];

        for (unsigned i = 0; i < SERVICES + 100 + 5000; i++)
                put_instance(fsm, i + 1, i < SERVICES ? i : OF_100 + (i >= SERVICES + 100));
        for (size_t i = 0; i < 2; i++)
                if (lictor_dataplane_create(&config.zone, &planes[i]) < 0 ||
                    publisher_create(store, planes[i], &config, &publishers[i]) < 0)
                        die("publishing");
        set_rights(publishers[1]);
        measure(planes);
        for (size_t i = 0; i < 2; i++) {
                publisher_destroy(publishers[i]);
                lictor_dataplane_destroy(planes[i]);
        }
        fsm_destroy(fsm);
        store_destroy(store);
        return 0;
}
