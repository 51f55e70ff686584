#ifndef TESTS_CONTROL_DNS_ZONES_FIXTURE_H
#define TESTS_CONTROL_DNS_ZONES_FIXTURE_H

/* The zone "test", open to all services, for unit tests and fuzz targets. */

#include <stdlib.h>

#include "control/config/config.h"
#include "control/dns/zones/from_catalog/claims.h"
#include "control/dns/zones/from_catalog/rule.h"

#define FIXTURE_ERROR_MAX 512u

/* returns  NULL with an error. */
static inline struct zone_set *fixture_load(const char *text, char error[FIXTURE_ERROR_MAX])
{
        char node[] = "n", datacenter[] = "dc1", domain[] = "consul", none[] = "";
        const struct config config = {.node_name = node,
                                      .datacenter = datacenter,
                                      .domain = domain,
                                      .alt_domain = none,
                                      .merged = json_pack("{s{s[{sss[s]s[o]}]}}", "dns_config",
                                                          "zones", "name", "test", "services", "*",
                                                          "records", json_string_nocheck(text))};
        struct zone_set *set;

        error[0] = '\0';
        zone_set_load(&config, &set, error, FIXTURE_ERROR_MAX);
        json_decref(config.merged);
        return set;
}

static inline struct rule_job fixture_job(const struct zone_set *set)
{
        static const struct catalog_service service = {.node = "n", .id = "gw1", .name = "gw"};

        return (struct rule_job){
            .set = set,
            .service = &service,
            .instance = {.ipv4 = {4, {10, 0, 0, 1}}, .port = 2123, .weight = 1}};
}

struct fixture_answer {
        unsigned verdict, rcode, flags, answers;
        uint8_t start[512]; /* of the response */
        uint16_t start_length;
};

/* Ask over TCP in a buffer with @room behind the question. Ends the process on a broken answer. */
static inline struct fixture_answer fixture_ask(const struct zone_set *set,
                                                struct lictor_zone catalog, const uint8_t *name,
                                                uint16_t type, unsigned room)
{
        const unsigned end = DNS_HEADER_LENGTH + auth_name_length(name) + 4;
        uint8_t *data = calloc(1, end + room);
        struct dns_message message = {
            .data = data, .length = (uint16_t)end, .capacity = (uint16_t)(end + room)};
        struct dns_random random = {1};
        struct dns_env env = {
            .table = set->auth.table, .auth = &set->auth, .random = &random, .transport = DNS_TCP};
        struct fixture_answer answer;
        struct dns_zone *zone;
        unsigned at = end;

        catalog.domain = "consul";
        catalog.datacenter = "dc1";
        if (data == NULL || dns_zone_create(&catalog, &zone) < 0)
                abort();
        env.zone = zone;
        data[5] = 1;
        memcpy(data + DNS_HEADER_LENGTH, name, auth_name_length(name));
        store_be32(data + end - 4, (uint32_t)type << 16 | DNS_CLASS_IN);
        dns_respond_burst(&env, &message, 1);
        for (int left = load_be16(data + 6) + load_be16(data + 8) + load_be16(data + 10); left > 0;
             left--) {
                at = dns_name_skip(data, message.length, at);
                if (at == 0 || at + 10 > message.length)
                        abort();
                at += 10u + load_be16(data + at + 8);
        }
        if (at != message.length || at > end + room)
                abort();
        answer = (struct fixture_answer){
            .verdict = message.verdict,
            .rcode = message.rcode,
            .flags = load_be16(data + 2),
            .answers = load_be16(data + 6),
            .start_length = (uint16_t)(at < sizeof(answer.start) ? at : sizeof(answer.start))};
        memcpy(answer.start, data, answer.start_length);
        dns_zone_destroy(zone);
        free(data);
        return answer;
}

/* The owner of an item of a record_list. */
static inline struct dns_name fixture_owner(const struct btree_entry *item)
{
        struct dns_name name = {0};

        dns_name_append_wire(&name, item->key + AUTH_LAYER_BYTES,
                             record_owner_length(item->key) - AUTH_LAYER_BYTES - 1);
        dns_name_append_wire(&name, (const uint8_t *)"\4test", 6);
        return name;
}

#endif
