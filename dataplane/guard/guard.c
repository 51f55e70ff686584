#include "dataplane/guard/guard.h"

#include "dataplane/dns/dns_wire.h"
#include "dataplane/guard/envelope.h"
#include "lictor/siphash.h"

#define COOKIE_ROOM     (ENVELOPE_OPTION_HEADER + COOKIE_SIZE)
#define RCODE_BADCOOKIE 23u
#define EACH_BYTE       UINT64_C(0x0101010101010101)

// A loop over a burst, with the registers to itself.
#define STAGE __attribute__((flatten, noinline)) static

// Only the upper half of the result is good. The secret factor keeps collisions from being chosen.
static uint64_t mix(uint64_t word, uint64_t factor)
{
        return (word ^ word >> 32) * factor;
}

static uint64_t hash_ipv4_network(const struct guard_rules *rules, struct guard_address client)
{
        return (client.low & rules->ipv4_mask.low) * rules->hash[1];
}

static uint64_t hash_network(const struct guard_rules *rules, struct guard_address client)
{
        if (guard_address_is_ipv4(client))
                return hash_ipv4_network(rules, client);
        return mix(client.high & rules->ipv6_mask.high, rules->hash[0]) +
               mix(client.low & rules->ipv6_mask.low, rules->hash[1]);
}

// Whatever the case of its letters.
__attribute__((noinline)) static uint64_t hash_name(const struct guard_rules *rules,
                                                    const struct dns_message *message)
{
        const uint8_t *at = message->data + DNS_HEADER_LENGTH,
                      *end = message->data + message->length;
        uint64_t hash = 0;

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

// Clients mostly lie in one allowed range, which is looked up once a burst.
// returns  the set of those that are denied.
STAGE uint32_t issue_tickets(struct guard *g, const struct dns_message messages[],
                             const struct guard_address clients[], enum dns_transport transport,
                             struct guard_ticket *restrict tickets, size_t n)
{
        const struct guard_rules *rules = g->rules;
        const struct guard_span usual = guard_rules_allowed_span(rules, clients[0]);
        const uint16_t forgeable = transport == DNS_UDP ? UINT16_MAX : 0;
        uint32_t denied = 0;

        for (size_t i = 0; i < n; i++) {
                if (__builtin_expect(
                        clients[i].high == 0 && clients[i].low - usual.first < usual.count, 1)) {
                        tickets[i].network = hash_ipv4_network(rules, clients[i]);
                } else {
                        tickets[i].network = hash_network(rules, clients[i]);
                        denied |= (uint32_t)!guard_rules_allow(rules, clients[i]) << i;
                }
                __builtin_prefetch(buckets_pair(&g->clients, tickets[i].network));
                // An empty datagram proves nothing.
                tickets[i].forgeable_length =
                    (uint16_t)(messages[i].length + (messages[i].length == 0)) & forgeable;
                tickets[i].cookie_limit = 0;
        }
        return denied;
}

// Proven sources have a bucket of their own, which forged queries cannot empty.
// returns  the set of those above their rate.
STAGE uint32_t count_clients(struct guard *restrict g, const struct guard_ticket tickets[],
                             uint32_t denied, size_t n)
{
        const uint64_t proven = g->rules->hash[3], interval_ns = g->rules->client_interval_ns,
                       now_ns = g->now_ns;
        uint32_t limited = 0;

        for (size_t i = 0; i < n; i++) {
                const uint64_t hash =
                    tickets[i].network + (tickets[i].forgeable_length == 0 ? proven : 0);

                if ((denied >> i & 1) == 0 && !buckets_take(&g->clients, hash, interval_ns, now_ns))
                        limited |= 1u << i;
        }
        return limited;
}

static void drop(struct dns_message messages[], uint32_t set, enum dns_verdict verdict)
{
        for (; set != 0; set &= set - 1)
                messages[__builtin_ctz(set)].verdict = (uint8_t)verdict;
}

uint32_t guard_admit_burst(struct guard *g, struct dns_message messages[],
                           const struct guard_address clients[], enum dns_transport transport,
                           struct guard_ticket tickets[], unsigned n)
{
        const bool cookies = g->rules->settings.cookies;
        const uint32_t denied = issue_tickets(g, messages, clients, transport, tickets, n);
        uint32_t answered = 0, limited = 0;

        for (size_t i = 0; cookies && i < n; i++) {
                if (messages[i].length <= DNS_HEADER_LENGTH || messages[i].data[11] == 0 ||
                    (denied >> i & 1) != 0)
                        continue;
                if (!take_cookie(g, &messages[i], clients[i], transport, &tickets[i]))
                        answered |= 1u << i;
        }
        if (g->rules->client_interval_ns != 0)
                limited = count_clients(g, tickets, denied, n);
        drop(messages, denied, DNS_DROP_DENIED);
        drop(messages, limited, DNS_DROP_CLIENT_RATE);
        return denied | limited | answered;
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

// Answers are alike when they have records for one name; or none and one code, or else random
// names would each have their own bucket. returns  the set of those above their rate.
STAGE uint32_t count_responses(struct guard *restrict g, const struct dns_message messages[],
                               const struct guard_ticket tickets[], uint64_t *restrict hashes,
                               size_t n)
{
        const uint64_t factor = g->rules->hash[2], interval_ns = g->rules->response_interval_ns,
                       now_ns = g->now_ns;
        uint32_t limited = 0;

        for (size_t i = 0; i < n; i++) {
                uint64_t subject = hashes[i];

                if (messages[i].verdict != DNS_ANSWERED || tickets[i].forgeable_length == 0) {
                        hashes[i] = 0;
                        continue;
                }
                if (__builtin_expect(load_be16(messages[i].data + 6) == 0, 0))
                        subject = messages[i].rcode;
                else if (__builtin_expect(subject == 0, 0))
                        subject = hash_name(g->rules, &messages[i]);
                hashes[i] = (tickets[i].network ^ subject) * factor | 1;
                __builtin_prefetch(buckets_pair(&g->responses, hashes[i]));
        }
        for (size_t i = 0; i < n; i++)
                if (hashes[i] != 0 && !buckets_take(&g->responses, hashes[i], interval_ns, now_ns))
                        limited |= 1u << i;
        return limited;
}

// returns  whether the answer was truncated.
static bool edit_answer(struct guard *g, struct dns_message *message,
                        const struct guard_ticket *ticket, bool is_limited)
{
        const bool truncates = is_limited || amplifies(g->rules, message, ticket);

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

unsigned guard_release_burst(struct guard *g, struct dns_message messages[],
                             const struct guard_ticket tickets[], uint64_t hashes[], unsigned n)
{
        const uint32_t limited = g->rules->response_interval_ns != 0
                                     ? count_responses(g, messages, tickets, hashes, n)
                                     : 0;
        const uint32_t factor =
            g->rules->settings.amplification != 0 ? g->rules->settings.amplification : DNS_UDP_MAX;
        uint32_t edited = limited;
        unsigned truncated = 0;

        for (size_t i = 0; i < n; i++)
                if (__builtin_expect(tickets[i].cookie_limit != 0 ||
                                         messages[i].length > tickets[i].forgeable_length * factor,
                                     0))
                        edited |= 1u << i;
        for (; edited != 0; edited &= edited - 1) {
                const int i = __builtin_ctz(edited);

                if (messages[i].verdict == DNS_ANSWERED)
                        truncated += edit_answer(g, &messages[i], &tickets[i], limited >> i & 1);
        }
        return truncated;
}
