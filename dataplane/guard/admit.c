#include "dataplane/guard/guard.h"

#include "dataplane/dns/dns_wire.h"
#include "dataplane/guard/envelope.h"
#include "lictor/siphash.h"

#define COOKIE_ROOM     (ENVELOPE_OPTION_HEADER + COOKIE_SIZE)
#define RCODE_BADCOOKIE 23u
#define EACH_BYTE       UINT64_C(0x0101010101010101)

// The key of messages that a burst leaves for later: its bucket is charged in vain, to save a test.
#define NOBODY 0u

#define UNLIKELY(condition) __builtin_expect((condition), 0)

// A loop over a burst, with the registers to itself.
#define STAGE __attribute__((flatten, noinline)) static

// Only the upper half of the result is good. The secret factor keeps collisions from being chosen.
static uint64_t mix(uint64_t word, uint64_t factor)
{
        return (word ^ word >> 32) * factor;
}

static uint32_t upper_half(uint64_t word)
{
        return (uint32_t)(word >> 32);
}

static uint32_t hash_ipv4_network(const struct guard_rules *rules, struct flat_address client)
{
        return upper_half((client.low & rules->ipv4_mask.low) * rules->hash[1]);
}

static uint32_t hash_network(const struct guard_rules *rules, struct flat_address client)
{
        if (flat_address_is_ipv4(client))
                return hash_ipv4_network(rules, client);
        return upper_half(mix(client.high & rules->ipv6_mask.high, rules->hash[0]) +
                          mix(client.low & rules->ipv6_mask.low, rules->hash[1]));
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
take_cookie(const struct guard *g, struct dns_message *message, struct flat_address client,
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

// Whether a query surely has no cookie: no additional record, or at its end an OPT without options.
static bool lacks_options(const struct dns_message *message)
{
        const uint8_t *end = message->data + message->length;

        if (message->length < DNS_HEADER_LENGTH + DNS_OPT_LENGTH)
                return false;
        return __builtin_expect(message->data[11] == 0, 1) ||
               (load_be32(end - DNS_OPT_LENGTH) >> 8 == DNS_TYPE_OPT && load_be16(end - 2) == 0);
}

// Take a token for each key. Apart from the loops that prefetch the buckets, which are rarely in
// the cache. returns  the set of those that get none.
static uint32_t take_tokens(struct buckets *restrict table, const uint32_t keys[],
                            struct bucket_clock clock, size_t n)
{
        uint32_t refused = 0;

        if (clock.cost == 0)
                return 0;
        for (size_t i = 0; i < n; i++)
                if (UNLIKELY(!buckets_take(table, keys[i], clock)))
                        refused |= 1u << i;
        return refused;
}

// Nearly all queries have no cookie and come from one allowed range of IPv4 addresses, which is
// looked up once a burst. returns  the set of the others, and of those above their rate.
STAGE uint32_t admit_usual(struct guard *restrict g, const struct dns_message messages[],
                           const struct flat_address clients[],
                           struct guard_tickets *restrict tickets, size_t n)
{
        const struct guard_rules *rules = g->rules;
        const struct guard_span usual = guard_rules_allowed_span(rules, clients[0]);
        uint32_t others = 0;

        for (size_t i = 0; i < n; i++) {
                const uint32_t key = hash_ipv4_network(rules, clients[i]);

                __builtin_prefetch(buckets_pair(&g->clients, key));
                tickets->networks[i] = key;
                tickets->forgeable_lengths[i] = messages[i].length;
                if (UNLIKELY(clients[i].high != 0) ||
                    UNLIKELY(clients[i].low - usual.first >= usual.count) ||
                    UNLIKELY(!lacks_options(&messages[i]))) {
                        others |= 1u << i;
                        tickets->networks[i] = NOBODY;
                }
        }
        return others | take_tokens(&g->clients, tickets->networks,
                                    bucket_clock(rules->client_interval_ns, g->now_ns), n);
}

bool guard_admit(struct guard *g, struct dns_message *message, struct flat_address client,
                 enum dns_transport transport, struct guard_ticket *ticket)
{
        const struct guard_rules *rules = g->rules;
        const struct bucket_clock clock = bucket_clock(rules->client_interval_ns, g->now_ns);
        bool is_open = true;

        ticket->network = hash_network(rules, client);
        // An empty datagram proves nothing.
        ticket->forgeable_length =
            transport == DNS_UDP ? (uint16_t)(message->length + (message->length == 0)) : 0;
        ticket->cookie_limit = 0;
        if (!guard_rules_allow(rules, client)) {
                message->verdict = DNS_DROP_DENIED;
                return false;
        }
        if (rules->settings.cookies && message->length > DNS_HEADER_LENGTH &&
            !lacks_options(message))
                is_open = take_cookie(g, message, client, transport, ticket);
        // Proven sources have a bucket of their own, which forged queries cannot empty.
        if (clock.cost != 0 &&
            !buckets_take(&g->clients,
                          ticket->network +
                              (ticket->forgeable_length == 0 ? upper_half(rules->hash[3]) : 0),
                          clock)) {
                message->verdict = DNS_DROP_CLIENT_RATE;
                return false;
        }
        return is_open;
}

uint32_t guard_admit_burst(struct guard *g, struct dns_message messages[],
                           const struct flat_address clients[], struct guard_tickets *tickets,
                           unsigned n)
{
        uint32_t settled = 0;

        for (uint32_t set = admit_usual(g, messages, clients, tickets, n); set != 0;
             set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);
                struct guard_ticket ticket = {0};

                if (!guard_admit(g, &messages[i], clients[i], DNS_UDP, &ticket))
                        settled |= 1u << i;
                guard_tickets_set(tickets, i, ticket);
        }
        return settled;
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

static uint32_t response_key(const struct guard_rules *rules, uint32_t network, uint64_t subject)
{
        return upper_half((network ^ subject) * rules->hash[2]);
}

// Nearly all answers have records, a known name, no cookie and a harmless size.
// returns  the set of the other messages, and of answers above their rate.
STAGE uint32_t release_usual(struct guard *restrict g, const struct dns_message messages[],
                             const struct guard_tickets *tickets, const uint64_t hashes[], size_t n)
{
        const struct guard_rules *rules = g->rules;
        const uint32_t factor =
            rules->settings.amplification != 0 ? rules->settings.amplification : DNS_UDP_MAX;
        uint32_t keys[SVC_BURST_MAX];
        uint32_t others = 0;

        for (size_t i = 0; i < n; i++) {
                const uint32_t key = response_key(rules, tickets->networks[i], hashes[i]);

                __builtin_prefetch(buckets_pair(&g->responses, key));
                keys[i] = key;
                if (UNLIKELY(hashes[i] == 0) ||
                    UNLIKELY(messages[i].length > tickets->forgeable_lengths[i] * factor)) {
                        others |= 1u << i;
                        keys[i] = NOBODY;
                }
        }
        return others | take_tokens(&g->responses, keys,
                                    bucket_clock(rules->response_interval_ns, g->now_ns), n);
}

// Answers are alike when they have records for one name; or none and one code, or else random
// names would each have their own bucket.
static bool exceeds_rate(struct guard *g, const struct dns_message *message,
                         const struct guard_ticket *ticket, uint64_t subject)
{
        if (g->rules->response_interval_ns == 0 || ticket->forgeable_length == 0)
                return false;
        if (!dns_has_records(message))
                subject = message->rcode;
        else if (subject == 0)
                subject = hash_name(g->rules, message);
        return !buckets_take(&g->responses, response_key(g->rules, ticket->network, subject),
                             bucket_clock(g->rules->response_interval_ns, g->now_ns));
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

bool guard_release(struct guard *g, struct dns_message *message, const struct guard_ticket *ticket,
                   uint64_t hash)
{
        return message->verdict == DNS_ANSWERED &&
               edit_answer(g, message, ticket, exceeds_rate(g, message, ticket, hash));
}

struct guard_released guard_release_burst(struct guard *g, struct dns_message messages[],
                                          const struct guard_tickets *tickets,
                                          const uint64_t hashes[], unsigned n)
{
        struct guard_released released = {0};

        for (uint32_t set = release_usual(g, messages, tickets, hashes, n); set != 0;
             set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);
                const struct guard_ticket ticket = guard_tickets_get(tickets, i);

                if (messages[i].verdict == DNS_PUNT)
                        released.punted |= 1u << i;
                released.truncated += guard_release(g, &messages[i], &ticket, hashes[i]);
        }
        return released;
}
