// Before the responder: who may ask, the query's cookie, and the client's rate.

#include "dataplane/guard/guard_internal.h"

#define RCODE_BADCOOKIE 23u

static uint32_t hash_network(const struct guard_rules *rules, struct flat_address client,
                             bool is_ipv4)
{
        if (is_ipv4)
                return upper_half((client.low & rules->ipv4_mask.low) * rules->hash[1]);
        return upper_half(guard_mix(client.high & rules->ipv6_mask.high, rules->hash[0]) +
                          guard_mix(client.low & rules->ipv6_mask.low, rules->hash[1]));
}

// Proven sources have a bucket of their own, which forged queries cannot empty.
static uint32_t proven_network(const struct guard_rules *rules, uint32_t network)
{
        return network + upper_half(rules->hash[3]);
}

static void answer_without_records(struct dns_message *message, unsigned rcode)
{
        const unsigned flags = load_be16(message->data + 2) & (DNS_FLAG_RD | DNS_FLAG_CD);

        edns_edit_empty(message);
        store_be16(message->data + 2, (uint16_t)(DNS_FLAG_QR | flags | (rcode & 15)));
        store_be32(message->data + message->length - DNS_OPT_LENGTH + DNS_OPT_RCODE,
                   rcode >> 4 << 24);
        message->rcode = rcode & 15;
        message->verdict = DNS_ANSWERED;
}

static void reserve_cookie(struct dns_message *message, unsigned opt, enum dns_transport transport,
                           struct guard_cookie *cookie)
{
        unsigned limit = load_be16(message->data + opt + DNS_OPT_UDP_SIZE);

        if (limit < DNS_UDP_PLAIN_MAX)
                limit = DNS_UDP_PLAIN_MAX;
        if (transport == DNS_TCP || limit > message->capacity)
                limit = message->capacity;
        cookie->limit = (uint16_t)limit;
        if (message->length + COOKIE_ROOM <= limit)
                message->capacity = (uint16_t)(limit - COOKIE_ROOM);
}

// Whether a query surely has no cookie: no additional record, or at its end an OPT without options.
static bool lacks_options(const struct dns_message *message)
{
        const uint8_t *end;

        if (message->length < DNS_HEADER_LENGTH + DNS_OPT_LENGTH)
                return true;
        end = message->data + message->length;
        return __builtin_expect(message->data[11] == 0, 1) ||
               (load_be32(end - DNS_OPT_LENGTH) >> 8 == DNS_TYPE_OPT && load_be16(end - 2) == 0);
}

// returns  false when the query is answered by that.
__attribute__((noinline)) static bool
take_cookie(const struct guard *g, struct dns_message *message, struct flat_address client,
            enum dns_transport transport, struct guard_ticket *ticket)
{
        const struct edns_edit found = edns_edit_read(message);
        const uint8_t *data = message->data;
        enum cookie_verdict verdict;
        unsigned option;

        if (found.opt == 0 || data[found.opt + DNS_OPT_VERSION] != 0 ||
            (load_be16(data + 2) & (DNS_FLAG_QR | DNS_FLAG_OPCODE)) != 0)
                return true;
        option = edns_edit_find_option(message, found.opt, COOKIE_OPTION);
        if (option == 0)
                return true;
        verdict =
            cookie_check(&g->rules->settings, client, g->now_s, data + option + DNS_OPTION_HEADER,
                         load_be16(data + option + 2), ticket->cookie.bytes);
        if (verdict == COOKIE_MALFORMED) {
                answer_without_records(message, DNS_FORMERR);
                return false;
        }
        if (verdict == COOKIE_VALID && transport == DNS_UDP) {
                ticket->forgeable_length = 0;
                ticket->network = proven_network(g->rules, ticket->network);
        }
        // A recursor is not to see it, nor to answer with its own.
        edns_edit_remove_option(message, found.opt, option);
        reserve_cookie(message, found.opt, transport, &ticket->cookie);
        if (found.question_end > DNS_HEADER_LENGTH)
                return true;
        // RFC 7873 section 5.4: a query for a cookie alone.
        answer_without_records(message, verdict == COOKIE_INVALID ? RCODE_BADCOOKIE : DNS_NOERROR);
        return false;
}

bool guard_admit(struct guard *g, struct dns_message *message, struct flat_address client,
                 enum dns_transport transport, struct guard_ticket *ticket)
{
        const struct guard_rules *rules = g->rules;
        const struct bucket_clock clock = bucket_clock(rules->client_interval_ns, g->now_ns);
        const uint32_t network = hash_network(rules, client, flat_address_is_ipv4(client));
        bool is_open = true;

        *ticket =
            transport == DNS_UDP
                ? (struct guard_ticket){.network = network, .forgeable_length = message->length}
                : (struct guard_ticket){.network = proven_network(rules, network)};
        if (!guard_rules_allow(rules, client)) {
                message->verdict = DNS_DROP_DENIED;
                return false;
        }
        if (rules->settings.cookies && !lacks_options(message))
                is_open = take_cookie(g, message, client, transport, ticket);
        if (clock.cost != 0 && !buckets_take(&g->clients, ticket->network, clock)) {
                message->verdict = DNS_DROP_CLIENT_RATE;
                return false;
        }
        return is_open;
}

// The queries of a burst that need a second look.
struct unusual {
        uint32_t sources, options;
};

// Most queries have no options and come from one allowed range, which is looked up once a burst.
__attribute__((always_inline)) static inline struct unusual
screen_family(struct guard *restrict g, const struct dns_message messages[],
              const struct flat_address clients[], struct guard_tickets *restrict tickets, size_t n,
              bool is_ipv4)
{
        const struct guard_rules *rules = g->rules;
        const struct guard_span usual = guard_rules_allowed_span(rules, clients[0]);
        struct unusual unusual = {0};

        for (size_t i = n; i-- > 0;) {
                const struct flat_address client = clients[i];
                const uint32_t key = hash_network(rules, client, is_ipv4);

                __builtin_prefetch(buckets_pair(&g->clients, key));
                tickets->networks[i] = key;
                tickets->forgeable_lengths[i] = messages[i].length;
                if (UNLIKELY(is_ipv4 && client.high != 0) ||
                    UNLIKELY((is_ipv4 ? client.low : client.high) - usual.first >= usual.count))
                        unusual.sources |= 1u << i;
                if (UNLIKELY(!lacks_options(&messages[i])))
                        unusual.options |= 1u << i;
        }
        return unusual;
}

STAGE struct unusual screen(struct guard *restrict g, const struct dns_message messages[],
                            const struct flat_address clients[],
                            struct guard_tickets *restrict tickets, size_t n)
{
        if (flat_address_is_ipv4(clients[0]))
                return screen_family(g, messages, clients, tickets, n, true);
        return screen_family(g, messages, clients, tickets, n, false);
}

// returns  those of the set that are denied.
STAGE uint32_t look_up_sources(struct guard *restrict g, const struct flat_address clients[],
                               struct guard_tickets *restrict tickets, uint32_t set)
{
        uint32_t denied = 0;

        for (; set != 0; set &= set - 1) {
                const int i = __builtin_ctz(set);

                tickets->networks[i] =
                    hash_network(g->rules, clients[i], flat_address_is_ipv4(clients[i]));
                if (!guard_rules_allow(g->rules, clients[i]))
                        denied |= 1u << i;
        }
        return denied;
}

// returns  the size of a cookie that ends a query as its only option; 0 for any other query.
static uint16_t usual_cookie_size(const struct dns_message *message)
{
        const unsigned room =
            message->capacity < DNS_UDP_PLAIN_MAX ? message->capacity : DNS_UDP_PLAIN_MAX;

        // The query has to fit the capacity that is left.
        if (message->length + COOKIE_ROOM > room)
                return 0;
        if (edns_edit_ends_with_option(message, COOKIE_OPTION, COOKIE_SIZE))
                return COOKIE_SIZE;
        return edns_edit_ends_with_option(message, COOKIE_OPTION, COOKIE_CLIENT_SIZE)
                   ? COOKIE_CLIENT_SIZE
                   : 0;
}

// take_cookie() without an edit of the query. One that only seems to end in a cookie gains nothing:
// those bytes prove its source only if they are signed for it. returns  the others of the set.
STAGE uint32_t take_usual_cookies(struct guard *restrict g, struct dns_message messages[],
                                  const struct flat_address clients[],
                                  struct guard_tickets *restrict tickets, uint32_t set)
{
        struct cookie_job jobs[SVC_BURST_MAX], *job = jobs;
        uint32_t taken = 0;

        for (uint32_t left = set; left != 0; left &= left - 1) {
                const int i = __builtin_ctz(left);
                struct dns_message *message = &messages[i];
                const uint16_t size = usual_cookie_size(message);
                const unsigned at = message->length - size;

                if (size == 0)
                        continue;
                taken |= 1u << i;
                tickets->cookies[i].is_in_query = true;
                *job++ = (struct cookie_job){.client = clients[i],
                                             .given = message->data + at,
                                             .reply = tickets->cookies[i].bytes,
                                             .length = size};
                reserve_cookie(message, at - DNS_OPTION_HEADER - DNS_OPT_LENGTH, DNS_UDP,
                               &tickets->cookies[i]);
        }
        if (taken == 0)
                return set;
        cookie_check_burst(&g->rules->settings, g->now_s, jobs, (size_t)(job - jobs));
        job = jobs;
        for (uint32_t left = taken; left != 0; left &= left - 1) {
                const int i = __builtin_ctz(left);

                if (job++->verdict != COOKIE_VALID)
                        continue;
                tickets->forgeable_lengths[i] = 0;
                tickets->networks[i] = proven_network(g->rules, tickets->networks[i]);
                __builtin_prefetch(buckets_pair(&g->clients, tickets->networks[i]));
        }
        tickets->with_cookie = taken;
        return set & ~taken;
}

// returns  the queries of the set that are answered by that.
static uint32_t take_cookies(struct guard *g, struct dns_message messages[],
                             const struct flat_address clients[], struct guard_tickets *tickets,
                             uint32_t set)
{
        uint32_t answered = 0;

        for (set = take_usual_cookies(g, messages, clients, tickets, set); set != 0;
             set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);
                struct guard_ticket ticket = guard_tickets_get(tickets, i);

                if (!take_cookie(g, &messages[i], clients[i], DNS_UDP, &ticket))
                        answered |= 1u << i;
                guard_tickets_set(tickets, i, ticket);
        }
        return answered;
}

static void drop(struct dns_message messages[], uint32_t set, enum dns_verdict verdict)
{
        for (; set != 0; set &= set - 1)
                messages[__builtin_ctz(set)].verdict = (uint8_t)verdict;
}

uint32_t guard_admit_burst(struct guard *g, struct dns_message messages[],
                           const struct flat_address clients[], struct guard_tickets *tickets,
                           unsigned n)
{
        const struct unusual unusual = screen(g, messages, clients, tickets, n);
        uint32_t denied = 0, answered = 0, refused;

        tickets->with_cookie = 0;
        if (unusual.sources != 0)
                denied = look_up_sources(g, clients, tickets, unusual.sources);
        if (unusual.options != 0 && g->rules->settings.cookies)
                answered = take_cookies(g, messages, clients, tickets, unusual.options & ~denied);
        refused = take_tokens(&g->clients, tickets->networks, set_of_all(n) & ~denied,
                              bucket_clock(g->rules->client_interval_ns, g->now_ns));
        drop(messages, denied, DNS_DROP_DENIED);
        drop(messages, refused, DNS_DROP_CLIENT_RATE);
        return denied | answered | refused;
}
