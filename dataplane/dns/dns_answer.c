#include "dataplane/dns/dns_answer.h"

#include <string.h>

#include "dataplane/dns/auth/auth.h"

// Of a service with host names, before a worker answers SRV.
#define TARGETS_EXAMINED_MAX 32u

static uint32_t least(uint32_t a, uint32_t b)
{
        return a < b ? a : b;
}

static void close_without_data(struct dns_reply *reply, struct dns_message *message,
                               enum dns_rcode rcode)
{
        dns_reply_soa(reply, DNS_AUTHORITY);
        dns_reply_close(reply, message, rcode);
}

// Random addresses, as many as limits and room allow.
static void emit_many(struct dns_reply *reply, const struct dns_addresses *addresses)
{
        uint32_t picks[DNS_CHOICE_WINDOW];
        uint32_t total = dns_subset_size(reply->env, addresses->a_count + addresses->aaaa_count);
        uint32_t wanted = least(total, reply->env->zone->a_record_limit);
        uint32_t count = least(wanted, least(reply->answer_max, DNS_CHOICE_WINDOW));
        uint32_t smallest = addresses->a_count > 0 ? DNS_RECORD_A_LENGTH : DNS_RECORD_AAAA_LENGTH;
        uint32_t length, emitted = 0;

        count = least(count, dns_reply_room(reply) / dns_reply_size(reply, smallest));
        dns_choose_addresses(reply->env, addresses, count, picks);
        for (; emitted < count; emitted++) {
                const uint8_t *record = dns_address_record(addresses, picks[emitted], &length);

                if (dns_reply_room(reply) < dns_reply_size(reply, length))
                        break;
                dns_reply_emit(reply, DNS_ANSWER, record, length);
        }
        if (emitted < wanted)
                reply->truncated = true;
}

static inline void emit_addresses(struct dns_reply *reply, const struct dns_addresses *addresses)
{
        const uint8_t *record;
        uint32_t length;

        if (addresses->a_count + addresses->aaaa_count != 1) {
                emit_many(reply, addresses);
                return;
        }
        record = dns_address_record(addresses, 0, &length);
        if (reply->answer_max > 0 && dns_reply_room(reply) >= dns_reply_size(reply, length))
                dns_reply_emit(reply, DNS_ANSWER, record, length);
        else
                reply->truncated = true;
}

// Emit a random CNAME and the records of its target. Returns false when only the slow path can.
static bool emit_cname(struct dns_reply *reply, const struct dns_payload *payload)
{
        const struct dns_env *env = reply->env;
        const struct dns_block *block = dns_choose_cname(env, payload);
        const uint8_t *wire = dns_block_wire(block);
        uint32_t at;

        if (!env->follow_aliases && env->zone->recursion && dns_alias_may_leave(env, block))
                return false;
        if (reply->answer_max == 0 ||
            dns_reply_room(reply) < dns_reply_size(reply, block->record_length)) {
                reply->truncated = true;
                return true;
        }
        at = dns_reply_emit(reply, DNS_ANSWER, wire, block->record_length);
        if ((block->flags & DNS_BLOCK_ALIAS) != 0) {
                struct dns_alias alias =
                    dns_alias_begin(reply, payload, DNS_ANSWER, load_be32(wire + DNS_RECORD_TTL));

                dns_alias_follow(reply, &alias, at + block->target);
        }
        return true;
}

// Whether recursors may have to be asked for an SRV target.
static bool needs_slow_path(const struct dns_env *env, const struct dns_payload *payload)
{
        const uint32_t count = dns_payload_lists(payload)->block_count;

        if (env->follow_aliases || !env->zone->recursion ||
            (payload->flags & (DNS_PAYLOAD_SRV_ALIAS | DNS_PAYLOAD_SRV_FOREIGN)) == 0)
                return false;
        if (count > TARGETS_EXAMINED_MAX)
                return true;
        for (uint32_t i = 0; i < count; i++)
                if (dns_alias_may_leave(env, dns_payload_block(payload, i)))
                        return true;
        return false;
}

static inline void answer_service(const struct dns_env *env, struct dns_message *message,
                                  const struct dns_query *query, const struct dns_payload *payload)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        if (query->type == DNS_TYPE_SRV && dns_payload_lists(payload)->block_count > 0) {
                if (needs_slow_path(env, payload)) {
                        message->verdict = DNS_PUNT;
                        return;
                }
                dns_reply_blocks(&reply, payload, DNS_ANSWER, DNS_OWNER_QUESTION, UINT32_MAX);
        } else {
                struct dns_addresses addresses = dns_select_addresses(payload, query->type);

                if (addresses.a_count + addresses.aaaa_count > 0) {
                        emit_addresses(&reply, &addresses);
                } else if (dns_payload_cname_count(payload) == 0 || query->type == DNS_TYPE_SRV) {
                        close_without_data(&reply, message, DNS_NOERROR);
                        return;
                } else if (!emit_cname(&reply, payload)) {
                        message->verdict = DNS_PUNT;
                        return;
                }
        }
        dns_reply_close(&reply, message, DNS_NOERROR);
}

// A node has one address of each family, or a CNAME, and its metadata as TXT.
static void answer_node(const struct dns_env *env, struct dns_message *message,
                        const struct dns_query *query, const struct dns_payload *payload)
{
        struct dns_addresses addresses = dns_select_addresses(payload, query->type);
        bool only_txt = query->type == DNS_TYPE_TXT;
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        if (!only_txt && dns_payload_cname_count(payload) > 0) {
                if (!emit_cname(&reply, payload)) {
                        message->verdict = DNS_PUNT;
                        return;
                }
        } else if (!only_txt && addresses.a_count + addresses.aaaa_count > 0) {
                emit_addresses(&reply, &addresses);
        }
        if (only_txt || query->type == DNS_TYPE_ANY)
                dns_reply_blocks(&reply, payload, DNS_ANSWER, DNS_OWNER_QUESTION, UINT32_MAX);
        else if (env->zone->node_meta_txt)
                dns_reply_blocks(&reply, payload, DNS_ADDITIONAL, DNS_OWNER_QUESTION, UINT32_MAX);
        dns_reply_close(&reply, message, DNS_NOERROR);
}

static void answer_reverse(const struct dns_env *env, struct dns_message *message,
                           const struct dns_query *query, const struct dns_payload *payload)
{
        struct dns_reply reply;

        if (payload == NULL && (env->zone->recursion || env->zone->partial) && !env->answer_all) {
                message->verdict = DNS_PUNT;
                return;
        }
        dns_reply_open(&reply, env, message, query);
        if (payload == NULL) {
                dns_reply_close(&reply, message, DNS_SERVFAIL);
                return;
        }
        dns_reply_blocks(&reply, payload, DNS_ANSWER, DNS_OWNER_QUESTION, UINT32_MAX);
        if (query->type == DNS_TYPE_SOA)
                dns_reply_soa(&reply, DNS_AUTHORITY);
        dns_reply_close(&reply, message, DNS_NOERROR);
}

static void answer_zone(const struct dns_env *env, struct dns_message *message,
                        const struct dns_query *query, const struct dns_payload *servers)
{
        enum dns_section section = DNS_ANSWER;
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        if (query->type == DNS_TYPE_SOA) {
                section = DNS_AUTHORITY;
                if (reply.answer_max > 0)
                        dns_reply_soa(&reply, DNS_ANSWER);
                reply.truncated = reply.counts[DNS_ANSWER] == 0;
        }
        if (servers != NULL)
                dns_reply_blocks(&reply, servers, section, DNS_OWNER_DOMAIN, DNS_NS_MAX);
        dns_reply_close(&reply, message, DNS_NOERROR);
}

// The record of an addr name is computed from its digits; to other types it is additional.
static void answer_address(const struct dns_env *env, struct dns_message *message,
                           const struct dns_query *query)
{
        const uint8_t *text = query->text + DNS_QUERY_NAME;
        const uint16_t type = query->address_length == 4 ? DNS_TYPE_A : DNS_TYPE_AAAA;
        const bool is_answer = query->type == type || query->type == DNS_TYPE_ANY;
        uint32_t owner_length = query->name_length;
        struct dns_reply reply;
        uint8_t *to;

        dns_reply_open(&reply, env, message, query);
        // As in Consul, the owner is in lower case.
        if (!reply.full_owners && memcmp(text, reply.data + DNS_HEADER_LENGTH, owner_length) == 0)
                owner_length = 2;
        if (reply.answer_max == 0 ||
            dns_reply_room(&reply) < owner_length + 10 + query->address_length) {
                reply.truncated = is_answer;
                dns_reply_close(&reply, message, DNS_NOERROR);
                return;
        }
        to = reply.data + reply.at;
        if (owner_length == 2)
                store_be16(to, DNS_POINTER_QUESTION);
        else
                memcpy(to, text, owner_length);
        dns_address_write(to + owner_length, query->address, query->address_length,
                          env->zone->node_ttl_s);
        reply.at += owner_length + 10 + query->address_length;
        reply.counts[is_answer ? DNS_ANSWER : DNS_ADDITIONAL]++;
        dns_reply_close(&reply, message, DNS_NOERROR);
}

void dns_answer_virtual(const struct dns_env *env, struct dns_message *message,
                        const struct dns_query *query, const uint8_t address[4])
{
        uint8_t record[DNS_RECORD_A_LENGTH + DNS_PAYLOAD_SLACK] = {0};
        struct dns_reply reply;

        store_be16(record, DNS_POINTER_QUESTION);
        dns_address_write(record + 2, address, 4, env->zone->node_ttl_s);
        dns_reply_open(&reply, env, message, query);
        emit_addresses(&reply, &(struct dns_addresses){.a = record, .a_count = 1});
        dns_reply_close(&reply, message, DNS_NOERROR);
}

static void answer_plainly(const struct dns_env *env, struct dns_message *message,
                           const struct dns_query *query, enum dns_rcode rcode)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        if (rcode == DNS_NXDOMAIN)
                dns_reply_soa(&reply, DNS_AUTHORITY);
        dns_reply_close(&reply, message, rcode);
}

// RFC 6891 section 6.1.3. BADVERS is 16: its one bit lies in the EDNS record, which comes last.
static void answer_bad_version(const struct dns_env *env, struct dns_message *message,
                               const struct dns_query *query)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        dns_reply_close(&reply, message, DNS_NOERROR);
        message->data[message->length - DNS_OPT_LENGTH + DNS_OPT_RCODE] = 1;
        message->data[2] &= (uint8_t) ~(DNS_FLAG_AA >> 8);
}

// As in Consul, a refusal carries no EDNS record, unless there is something to tell in it.
static void answer_refused(const struct dns_env *env, struct dns_message *message,
                           const struct dns_query *query)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        if (!dns_tells_errors(env) && (!query->has_edns || dns_reply_asked_length(env, query) == 0))
                reply.edns_length = 0;
        dns_reply_close(&reply, message, DNS_REFUSED);
}

static void answer_parent(const struct dns_env *env, struct dns_message *message,
                          const struct dns_query *query)
{
        struct dns_reply reply;

        dns_reply_open(&reply, env, message, query);
        close_without_data(&reply, message, DNS_NOERROR);
}

// Whether _TAG.service.DOMAIN or _TAG.query.DOMAIN was looked up, below which names of RFC 2782 are
// found.
static bool is_tag_of_srv(const struct dns_query *query)
{
        const uint8_t *label = query->text + DNS_QUERY_NAME;

        // The rare mark comes first, since branches on the type are mispredicted.
        return label[1] == '_' && query->action == DNS_LOOK_UP && query->kind <= DNS_KIND_QUERY &&
               query->type != DNS_TYPE_SRV && query->key_length == label[0] + 2u;
}

// Resolvers cache NXDOMAIN, so while a name may exist unknown to the table, it gets SERVFAIL.
static void answer_missing(const struct dns_env *env, struct dns_message *message,
                           const struct dns_query *query)
{
        unsigned flags;

        if (is_tag_of_srv(query)) {
                answer_parent(env, message, query);
                return;
        }
        if (!env->zone->unready && !env->unreached) {
                answer_plainly(env, message, query, DNS_NXDOMAIN);
                return;
        }
        answer_plainly(env, message, query, DNS_SERVFAIL);
        // This server's own SERVFAIL, not one of a recursor: AA is set, and RA only with recursion.
        flags = load_be16(message->data + 2) & ~(unsigned)DNS_FLAG_RA;
        store_be16(message->data + 2, (uint16_t)(flags | env->zone->answer_flags | DNS_FLAG_AA));
}

static void answer_found(const struct dns_env *env, struct dns_message *message,
                         const struct dns_query *query, const struct svc_entry *entry)
{
        const struct dns_payload *payload = entry == NULL ? NULL : dns_payload_of(entry);

        switch (query->kind) {
        case DNS_KIND_REVERSE:
                if (env->auth == NULL || !auth_respond(env, message, query))
                        answer_reverse(env, message, query, payload);
                return;
        case DNS_KIND_NAMESERVERS:
                answer_zone(env, message, query, payload);
                return;
        default:
                break;
        }
        if (payload == NULL && !env->answer_all &&
            (env->zone->partial || (query->kind == DNS_KIND_QUERY && env->zone->query_templates)))
                message->verdict = DNS_PUNT;
        else if (payload == NULL)
                answer_missing(env, message, query);
        else
                answer_node(env, message, query, payload);
}

static void answer_mesh(const struct dns_env *env, struct dns_message *message,
                        const struct dns_query *query)
{
        if (env->mesh_names && !env->answer_all)
                message->verdict = DNS_PUNT;
        else if (query->action == DNS_SAY_VIRTUAL && !env->unreached)
                answer_plainly(env, message, query, DNS_NOERROR);
        else
                answer_missing(env, message, query);
}

void dns_answer_failed(const struct dns_env *env, struct dns_message *message,
                       const struct dns_query *query)
{
        answer_plainly(env, message, query, DNS_SERVFAIL);
}

void dns_answer(const struct dns_env *env, struct dns_message *message,
                const struct dns_query *query, const struct svc_entry *entry)
{
        if (entry != NULL && query->kind <= DNS_KIND_QUERY) {
                answer_service(env, message, query, dns_payload_of(entry));
                return;
        }
        switch ((enum dns_action)query->action) {
        case DNS_LOOK_UP:
                answer_found(env, message, query, entry);
                return;
        case DNS_SAY_NXDOMAIN:
                answer_plainly(env, message, query, DNS_NXDOMAIN);
                return;
        case DNS_SAY_PARENT:
                answer_parent(env, message, query);
                return;
        case DNS_SAY_ELSEWHERE:
                if (env->zone->datacenters && !env->answer_all)
                        message->verdict = DNS_PUNT;
                else
                        answer_missing(env, message, query);
                return;
        case DNS_SAY_CONNECT:
        case DNS_SAY_VIRTUAL:
                answer_mesh(env, message, query);
                return;
        case DNS_SAY_NOTHING:
                answer_plainly(env, message, query, DNS_NOERROR);
                return;
        case DNS_SAY_ADDRESS:
                answer_address(env, message, query);
                return;
        case DNS_SAY_UNSUPPORTED:
                answer_plainly(env, message, query, DNS_NOTIMP);
                return;
        case DNS_SAY_NO_REVERSE:
                answer_reverse(env, message, query, NULL);
                return;
        case DNS_SAY_REVERSE_PARENT:
                if (env->zone->recursion)
                        answer_reverse(env, message, query, NULL);
                else
                        answer_plainly(env, message, query, DNS_NOERROR);
                return;
        case DNS_SAY_BAD_VERSION:
                answer_bad_version(env, message, query);
                return;
        case DNS_SAY_FOREIGN:
                if (env->zone->recursion && env->answer_all)
                        answer_plainly(env, message, query, DNS_SERVFAIL);
                else if (env->zone->recursion)
                        message->verdict = DNS_PUNT;
                else
                        answer_refused(env, message, query);
                return;
        case DNS_SAY_ERROR:
                dns_reply_error(message, (enum dns_rcode)query->rcode);
                return;
        case DNS_SAY_VERDICT:
                message->verdict = query->verdict;
                return;
        }
}
