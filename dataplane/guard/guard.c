#include "dataplane/guard/guard.h"

#include "dataplane/dns/dns_wire.h"
#include "dataplane/guard/envelope.h"
#include "lictor/siphash.h"

#define COOKIE_ROOM     (ENVELOPE_OPTION_HEADER + COOKIE_SIZE)
#define RCODE_BADCOOKIE 23u
#define EACH_BYTE       UINT64_C(0x0101010101010101)

// Only the upper half of the result is good. The secret factor keeps collisions from being chosen.
static uint64_t mix(uint64_t word, uint64_t factor)
{
        return (word ^ word >> 32) * factor;
}

static uint64_t hash_network(const struct guard_rules *rules, struct guard_address client)
{
        if (guard_address_is_ipv4(client))
                return (client.low & rules->ipv4_mask.low) * rules->hash[1];
        return mix(client.high & rules->ipv6_mask.high, rules->hash[0]) +
               mix(client.low & rules->ipv6_mask.low, rules->hash[1]);
}

// Answers are alike when they have records for one name, whatever its case; or none and one code,
// or else random names would each have their own bucket.
static uint64_t hash_response(const struct guard_rules *rules, const struct dns_message *message,
                              const struct guard_ticket *ticket)
{
        const uint8_t *at = message->data + DNS_HEADER_LENGTH,
                      *end = message->data + message->length;
        uint64_t hash = ticket->network;

        if (load_be16(message->data + 6) == 0)
                return mix(hash + message->rcode, rules->hash[2]);
        if (ticket->name_hash != 0)
                return mix(hash + ticket->name_hash, rules->hash[2]);
        for (uint64_t root = 0; root == 0 && end - at >= 8; at += 8) {
                const uint64_t word = lictor_load_le64(at);

                // Its lowest bit lies in the first byte that is zero.
                root = (word - EACH_BYTE) & ~word & 0x80 * EACH_BYTE;
                hash =
                    mix(hash + ((word | 0x20 * EACH_BYTE) & (root ^ (root - 1))), rules->hash[2]);
        }
        return hash;
}

static void answer_without_records(struct dns_message *message, unsigned rcode)
{
        const unsigned flags = load_be16(message->data + 2) & (DNS_FLAG_RD | DNS_FLAG_CD);

        envelope_empty(message);
        store_be16(message->data + 2, (uint16_t)(DNS_FLAG_QR | flags | (rcode & 15)));
        store_be32(message->data + message->length - DNS_OPT_LENGTH + DNS_OPT_RCODE,
                   rcode >> 4 << 24);
        message->rcode = rcode & 15;
        message->verdict = DNS_ANSWERED;
}

static void reserve_cookie(struct dns_message *message, unsigned opt, enum dns_transport transport,
                           struct guard_ticket *ticket)
{
        unsigned limit = load_be16(message->data + opt + DNS_OPT_UDP_SIZE);

        if (limit < DNS_UDP_PLAIN_MAX)
                limit = DNS_UDP_PLAIN_MAX;
        if (transport == DNS_TCP || limit > message->capacity)
                limit = message->capacity;
        ticket->cookie_limit = (uint16_t)limit;
        if (message->length + COOKIE_ROOM <= limit)
                message->capacity = (uint16_t)(limit - COOKIE_ROOM);
}

// returns  false when the query is answered by that.
__attribute__((noinline)) static bool
take_cookie(const struct guard *g, struct dns_message *message, struct guard_address client,
            enum dns_transport transport, struct guard_ticket *ticket)
{
        const struct envelope found = envelope_read(message);
        const uint8_t *data = message->data;
        enum cookie_verdict verdict;
        unsigned option;

        if (found.opt == 0 || data[found.opt + DNS_OPT_VERSION] != 0 ||
            (load_be16(data + 2) & (DNS_FLAG_QR | DNS_FLAG_OPCODE)) != 0)
                return true;
        option = envelope_find_option(message, found.opt, COOKIE_OPTION);
        if (option == 0)
                return true;
        verdict = cookie_check(&g->rules->settings, client, g->now_s,
                               data + option + ENVELOPE_OPTION_HEADER, load_be16(data + option + 2),
                               ticket->cookie);
        if (verdict == COOKIE_MALFORMED) {
                answer_without_records(message, DNS_FORMERR);
                return false;
        }
        if (verdict == COOKIE_VALID)
                ticket->forgeable_length = 0;
        // A recursor is not to see it, nor to answer with its own.
        envelope_remove_option(message, found.opt, option);
        reserve_cookie(message, found.opt, transport, ticket);
        if (found.question_end > DNS_HEADER_LENGTH)
                return true;
        // RFC 7873 section 5.4: a query for a cookie alone.
        answer_without_records(message, verdict == COOKIE_INVALID ? RCODE_BADCOOKIE : DNS_NOERROR);
        return false;
}

bool guard_admit(struct guard *g, struct dns_message *message, struct guard_address client,
                 enum dns_transport transport, struct guard_ticket *ticket)
{
        const struct guard_rules *rules = g->rules;
        bool is_open = true;

        if (!guard_rules_allow(rules, client)) {
                message->verdict = DNS_DROP_DENIED;
                return false;
        }
        ticket->network = hash_network(rules, client);
        ticket->forgeable_length = transport == DNS_UDP ? message->length : 0;
        ticket->cookie_limit = 0;
        ticket->name_hash = 0;
        if (message->length > DNS_HEADER_LENGTH && message->data[11] != 0 &&
            rules->settings.cookies)
                is_open = take_cookie(g, message, client, transport, ticket);
        // Proven sources have a bucket of their own, which forged queries cannot empty.
        if (rules->client_interval_ns != 0 &&
            !buckets_take(&g->clients,
                          ticket->network + (ticket->forgeable_length == 0 ? rules->hash[3] : 0),
                          rules->client_interval_ns, g->now_ns)) {
                message->verdict = DNS_DROP_CLIENT_RATE;
                return false;
        }
        return is_open;
}

__attribute__((noinline)) static void give_cookie(struct dns_message *message,
                                                  const struct guard_ticket *ticket)
{
        const unsigned opt = envelope_read(message).opt;

        message->sum_change = 0;
        if (opt != 0 && message->length + COOKIE_ROOM <= ticket->cookie_limit)
                envelope_add_option(message, opt, COOKIE_OPTION, ticket->cookie, COOKIE_SIZE);
}

__attribute__((noinline)) static void truncate_answer(struct dns_message *message)
{
        envelope_empty(message);
        message->data[2] |= DNS_FLAG_TC >> 8;
        message->sum_change = 0;
}

static bool slips(struct guard *g)
{
        if (g->rules->settings.slip == 0 || ++g->unslipped < g->rules->settings.slip)
                return false;
        g->unslipped = 0;
        return true;
}

static bool amplifies(const struct guard_rules *rules, const struct dns_message *message,
                      const struct guard_ticket *ticket)
{
        const uint32_t limit = ticket->forgeable_length * rules->settings.amplification;

        return limit != 0 &&
               message->length + (ticket->cookie_limit != 0 ? COOKIE_ROOM : 0) > limit;
}

bool guard_release(struct guard *g, struct dns_message *message, const struct guard_ticket *ticket)
{
        const struct guard_rules *rules = g->rules;
        const bool is_limited = ticket->forgeable_length != 0 && rules->response_interval_ns != 0 &&
                                !buckets_take(&g->responses, hash_response(rules, message, ticket),
                                              rules->response_interval_ns, g->now_ns);
        const bool truncates = is_limited || amplifies(rules, message, ticket);

        if (is_limited && !slips(g)) {
                message->verdict = DNS_DROP_RESPONSE_RATE;
                return false;
        }
        if (truncates)
                truncate_answer(message);
        if (ticket->cookie_limit != 0)
                give_cookie(message, ticket);
        return truncates;
}
