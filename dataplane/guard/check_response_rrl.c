// Behind the responder: the response's cookie, response rate limiting (RRL), and amplification.

#include "dataplane/guard/guard_internal.h"
#include "dataplane/packet/checksum.h"
#include "lictor/siphash.h"

#define EACH_BYTE UINT64_C(0x0101010101010101)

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
                hash = guard_mix(hash + ((word | 0x20 * EACH_BYTE) & (root ^ (root - 1))),
                                 rules->hash[2]);
        }
        return hash;
}

__attribute__((noinline)) static void give_cookie(struct dns_message *message,
                                                  const struct guard_cookie *cookie)
{
        const unsigned opt = edns_edit_read(message).opt;

        message->sum_change = 0;
        if (opt != 0 && message->length + COOKIE_ROOM <= cookie->limit)
                edns_edit_add_option(message, opt, COOKIE_OPTION, cookie->bytes, COOKIE_SIZE);
}

static bool slips(struct guard *g)
{
        if (g->rules->settings.slip == 0 || ++g->unslipped < g->rules->settings.slip)
                return false;
        g->unslipped = 0;
        return true;
}

static uint32_t response_key(const struct guard_rules *rules, uint32_t network, uint64_t subject)
{
        return upper_half((network ^ subject) * rules->hash[2]);
}

// Answers are alike when they have records for one name; or none and one code, or else random
// names would each have their own bucket.
static bool exceeds_rate(struct guard *g, const struct dns_message *message,
                         const struct guard_ticket *ticket, uint64_t subject)
{
        if (g->rules->response_interval_ns == 0)
                return false;
        if (!dns_has_records(message))
                subject = message->rcode;
        else if (subject == 0)
                subject = hash_name(g->rules, message);
        return !buckets_take(&g->responses, response_key(g->rules, ticket->network, subject),
                             bucket_clock(g->rules->response_interval_ns, g->now_ns));
}

// Drop or truncate an answer, which has its cookie, if it may go to a forged address and is too
// frequent or too long. returns  whether it was truncated.
static bool restrain(struct guard *g, struct dns_message *message,
                     const struct guard_ticket *ticket, uint64_t hash)
{
        const uint32_t longest = ticket->forgeable_length * g->rules->settings.amplification;

        if (ticket->forgeable_length == 0)
                return false;
        if (!exceeds_rate(g, message, ticket, hash)) {
                if (longest == 0 || message->length <= longest)
                        return false;
        } else if (!slips(g)) {
                message->verdict = DNS_DROP_RESPONSE_RATE;
                return false;
        }
        edns_edit_empty(message);
        message->data[2] |= DNS_FLAG_TC >> 8;
        message->sum_change = 0;
        if (ticket->cookie.limit != 0)
                give_cookie(message, &ticket->cookie);
        return true;
}

bool guard_release(struct guard *g, struct dns_message *message, const struct guard_ticket *ticket,
                   uint64_t hash)
{
        if (message->verdict != DNS_ANSWERED)
                return false;
        if (ticket->cookie.limit != 0)
                give_cookie(message, &ticket->cookie);
        return restrain(g, message, ticket, hash);
}

// What a cookie adds to the checksum of a message that ends in an OPT record without options.
static uint64_t sum_of_cookie(const struct dns_message *message, const uint8_t cookie[COOKIE_SIZE])
{
        const uint64_t lengths = (uint64_t)checksum_word(COOKIE_ROOM) +
                                 checksum_word(COOKIE_OPTION) + checksum_word(COOKIE_SIZE);

        return checksum_move(checksum_add_long(lengths, cookie, COOKIE_SIZE), message->length);
}

// A recursor is not to see a query's cookie, nor to answer with its own.
__attribute__((noinline)) static void strip_cookie(struct dns_message *query)
{
        const unsigned opt = edns_edit_read(query).opt;
        const unsigned option = opt != 0 ? edns_edit_find_option(query, opt, COOKIE_OPTION) : 0;

        if (option != 0)
                edns_edit_remove_option(query, opt, option);
}

// returns  the answers that go to proven sources, and are released by that.
STAGE uint32_t give_cookies(struct dns_message messages[], const struct guard_tickets *tickets)
{
        uint32_t proven = 0;

        for (uint32_t set = tickets->with_cookie; set != 0; set &= set - 1) {
                const int i = __builtin_ctz(set);
                struct dns_message *message = &messages[i];
                const struct guard_cookie *cookie = &tickets->cookies[i];
                const unsigned opt = message->length - DNS_OPT_LENGTH;

                if (message->verdict == DNS_PUNT && cookie->is_in_query)
                        strip_cookie(message);
                if (message->verdict != DNS_ANSWERED)
                        continue;
                proven |= (uint32_t)(tickets->forgeable_lengths[i] == 0) << i;
                // Only of a ready answer is the sum known, and that ends in an OPT without options.
                if (message->sum_change == 0 || !cookie->is_in_query ||
                    message->length + COOKIE_ROOM > cookie->limit) {
                        give_cookie(message, cookie);
                        continue;
                }
                message->sum_change = checksum_fold(
                    checksum_add_word(sum_of_cookie(message, cookie->bytes), message->sum_change));
                edns_edit_add_option(message, opt, COOKIE_OPTION, cookie->bytes, COOKIE_SIZE);
        }
        return proven;
}

// Most answers have records, a known name and a harmless size.
// returns  the other messages of the set, and the answers above their rate.
STAGE uint32_t release_usual(struct guard *restrict g, const struct dns_message messages[],
                             const struct guard_tickets *tickets, const uint64_t hashes[],
                             uint32_t set)
{
        const struct guard_rules *rules = g->rules;
        const uint32_t factor =
            rules->settings.amplification != 0 ? rules->settings.amplification : DNS_UDP_MAX;
        uint32_t keys[SVC_BURST_MAX];
        uint32_t others = 0;

        for (uint32_t left = set; left != 0; left &= left - 1) {
                const unsigned i = (unsigned)__builtin_ctz(left);

                keys[i] = response_key(rules, tickets->networks[i], hashes[i]);
                __builtin_prefetch(buckets_pair(&g->responses, keys[i]));
                if (UNLIKELY(hashes[i] == 0) ||
                    UNLIKELY(messages[i].length > tickets->forgeable_lengths[i] * factor))
                        others |= 1u << i;
        }
        return others | take_tokens(&g->responses, keys, set & ~others,
                                    bucket_clock(rules->response_interval_ns, g->now_ns));
}

struct guard_released guard_release_burst(struct guard *g, struct dns_message messages[],
                                          const struct guard_tickets *tickets,
                                          const uint64_t hashes[], unsigned n)
{
        const uint32_t proven = tickets->with_cookie != 0 ? give_cookies(messages, tickets) : 0;
        struct guard_released released = {0};

        for (uint32_t set = release_usual(g, messages, tickets, hashes, set_of_all(n) & ~proven);
             set != 0; set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);
                const struct guard_ticket ticket = guard_tickets_get(tickets, i);

                if (messages[i].verdict == DNS_PUNT)
                        released.punted |= 1u << i;
                else if (messages[i].verdict == DNS_ANSWERED)
                        released.truncated += restrain(g, &messages[i], &ticket, hashes[i]);
        }
        return released;
}
