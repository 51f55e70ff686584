#include "dataplane/dns/dns_answer.h"

#include <string.h>

#define NAMES_MAX     3u // as in Consul: names followed in a chain
#define PLAIN_RECORDS 5u // as in Consul: records added to a service's without EDNS

struct dns_alias dns_alias_begin(const struct dns_reply *reply, const struct dns_payload *first,
                                 enum dns_section section, uint32_t ttl_s)
{
        bool service = first->kind != DNS_KIND_NODE;

        return (struct dns_alias){
            .first = first,
            .section = section,
            .ttl_fixed = service,
            .ttl_s = ttl_s,
            .records_left = service && !reply->query->has_edns ? PLAIN_RECORDS : UINT32_MAX,
        };
}

// The length of an uncompressed name already checked and written.
static uint32_t name_length_at(const uint8_t *name)
{
        uint32_t length = 0;

        while (name[length] != 0)
                length += name[length] + 1u;
        return length + 1;
}

bool dns_alias_may_leave(const struct dns_env *env, const struct dns_block *block)
{
        for (unsigned names = 0; names < NAMES_MAX && (block->flags & DNS_BLOCK_ALIAS) != 0;
             names++) {
                const struct svc_entry *entry = NULL;
                struct dns_query target;

                if (dns_parse_target(env->zone, dns_block_wire(block) + block->target,
                                     (size_t)block->record_length - block->target, &target) &&
                    target.action == DNS_LOOK_UP)
                        entry = dns_find(env, &target);
                if (entry == NULL || dns_payload_cname_count(dns_payload_of(entry)) == 0)
                        return false;
                // Which of several would be drawn is not known.
                if (dns_payload_cname_count(dns_payload_of(entry)) > 1)
                        return true;
                block = dns_payload_cname(dns_payload_of(entry), 0);
        }
        return (block->flags & DNS_BLOCK_FOREIGN) != 0;
}

// Emit a record owned by the name at owner_at. Returns its offset, or 0 when it is left out.
static uint32_t emit_below(struct dns_reply *reply, struct dns_alias *alias, uint32_t owner_at,
                           const uint8_t *record, uint32_t length)
{
        bool pointer = !reply->full_owners && owner_at < DNS_POINTER_REACH;
        uint32_t owner = pointer ? 2 : name_length_at(reply->data + owner_at);
        uint32_t at;

        if (alias->records_left == 0)
                return 0;
        if ((alias->section == DNS_ANSWER && reply->counts[DNS_ANSWER] >= reply->answer_max) ||
            dns_reply_room(reply) < length - 2 + owner) {
                reply->truncated |= alias->section == DNS_ANSWER;
                return 0;
        }
        at = reply->at + owner - 2;
        if (pointer)
                store_be16(reply->data + reply->at, (uint16_t)(DNS_POINTER | owner_at));
        else
                memcpy(reply->data + reply->at, reply->data + owner_at, owner);
        memcpy(reply->data + at + 2, record + 2, length - 2);
        if (alias->ttl_fixed)
                store_be32(reply->data + at + DNS_RECORD_TTL, alias->ttl_s);
        reply->at = at + length;
        reply->counts[alias->section]++;
        if (alias->records_left != UINT32_MAX)
                alias->records_left--;
        return at;
}

static void emit_computed(struct dns_reply *reply, struct dns_alias *alias, uint32_t owner_at,
                          const struct dns_query *target)
{
        uint8_t record[DNS_RECORD_AAAA_LENGTH];

        store_be16(record, DNS_POINTER_QUESTION);
        dns_address_write(record + 2, target->address, target->address_length,
                          reply->env->zone->node_ttl_s);
        emit_below(reply, alias, owner_at, record, DNS_RECORD_DATA + target->address_length);
}

static void emit_all_addresses(struct dns_reply *reply, struct dns_alias *alias, uint32_t owner_at,
                               const struct dns_addresses *addresses)
{
        uint32_t picks[DNS_CHOICE_WINDOW];
        uint32_t total = dns_subset_size(reply->env, addresses->a_count + addresses->aaaa_count);
        uint32_t limit = reply->env->zone->a_record_limit;
        uint32_t count = total < limit ? total : limit;

        // One more than fits, which marks the answer as truncated.
        if (count > dns_reply_room(reply) / DNS_RECORD_A_LENGTH + 1)
                count = dns_reply_room(reply) / DNS_RECORD_A_LENGTH + 1;
        static_assert(DNS_UDP_MAX / DNS_RECORD_A_LENGTH < DNS_CHOICE_WINDOW,
                      "so many can be drawn");
        dns_choose_addresses(reply->env, addresses, count, picks);
        for (uint32_t i = 0; i < count; i++) {
                uint32_t length;
                const uint8_t *record = dns_address_record(addresses, picks[i], &length);

                if (emit_below(reply, alias, owner_at, record, length) == 0)
                        return;
        }
}

// The first service in the chain sets the TTL and the limit of all records that follow.
static void enter_service(const struct dns_reply *reply, struct dns_alias *alias,
                          const struct dns_payload *payload, uint32_t ttl_s)
{
        if (alias->ttl_fixed || payload->kind == DNS_KIND_NODE)
                return;
        alias->ttl_fixed = true;
        alias->ttl_s = ttl_s;
        // One more than the limit, for the service's own CNAME.
        if (!reply->query->has_edns)
                alias->records_left = PLAIN_RECORDS + 1;
}

void dns_alias_follow(struct dns_reply *reply, struct dns_alias *alias, uint32_t target_at)
{
        const struct dns_payload *visited[NAMES_MAX + 1] = {alias->first};

        for (unsigned names = 1; names <= NAMES_MAX; names++) {
                const uint8_t *name = reply->data + target_at;
                const struct dns_payload *payload;
                const struct svc_entry *entry;
                const struct dns_block *block;
                struct dns_addresses addresses;
                struct dns_query target;
                const uint8_t *wire;

                if (!dns_parse_target(reply->env->zone, name, name_length_at(name), &target))
                        return;
                if (target.action == DNS_SAY_ADDRESS)
                        emit_computed(reply, alias, target_at, &target);
                if (target.action != DNS_LOOK_UP)
                        return;
                entry = dns_find(reply->env, &target);
                if (entry == NULL)
                        return;
                payload = dns_payload_of(entry);
                for (unsigned i = 0; i < names; i++)
                        if (payload == visited[i])
                                return;
                visited[names] = payload;
                addresses = dns_any_addresses(payload);
                if (addresses.a_count + addresses.aaaa_count > 0) {
                        emit_all_addresses(reply, alias, target_at, &addresses);
                        return;
                }
                if (dns_payload_cname_count(payload) == 0)
                        return;
                block = dns_choose_cname(reply->env, payload);
                wire = dns_block_wire(block);
                enter_service(reply, alias, payload, load_be32(wire + DNS_RECORD_TTL));
                target_at = emit_below(reply, alias, target_at, wire, block->record_length);
                if (target_at == 0)
                        return;
                target_at += block->target;
        }
}
