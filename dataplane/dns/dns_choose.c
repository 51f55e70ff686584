#include "dataplane/dns/dns_random.h"

#include <assert.h>

#include "dataplane/dns/dns_answer.h"

#define FEW 8u

// Cards of a deck that are set at once.
#define DECK_ROW 16u

static_assert(DNS_CHOICE_WINDOW % DECK_ROW == 0, "the deck is whole rows");

// What lies at a place of the deck after @count steps, each of which has moved one card.
static uint32_t card_at(uint32_t place, const uint32_t places[], const uint32_t cards[],
                        uint32_t count)
{
        uint32_t card = place;

        for (uint32_t i = 0; i < count; i++)
                card = places[i] == place ? cards[i] : card;
        return card;
}

// The shuffle of Fisher and Yates without its deck: only the cards that were moved are noted.
static void choose_few(struct dns_random *random, uint32_t n, uint32_t k, uint32_t picks[])
{
        uint32_t places[FEW], cards[FEW];
        uint64_t word = 0;

        for (uint32_t i = 0; i < k; i++) {
                if (i % DNS_DRAWS_PER_WORD == 0 || n > DNS_CHOICE_WINDOW)
                        word = random_next(&random->state);
                places[i] = i + dns_random_take(&word, n - i);
                picks[i] = card_at(places[i], places, cards, i);
                cards[i] = card_at(i, places, cards, i);
        }
}

// Step @i of that shuffle. returns  the card that it draws.
static inline uint32_t draw_card(uint16_t deck[], size_t i, uint32_t n, uint64_t *word)
{
        const size_t other = i + dns_random_take(word, n - (uint32_t)i);
        // NOLINTNEXTLINE(clang-analyzer-core.uninitialized.Assign): other < n
        const uint32_t card = deck[other];

        deck[other] = deck[i];
        return card;
}

static void shuffle(struct dns_random *random, uint32_t n, uint32_t k, uint32_t *restrict picks)
{
        static const uint16_t first_row[DECK_ROW] = {0, 1, 2,  3,  4,  5,  6,  7,
                                                     8, 9, 10, 11, 12, 13, 14, 15};
        uint16_t deck[DNS_CHOICE_WINDOW];
        uint64_t state = random->state, word;
        size_t i = 0;

        for (size_t row = 0; row < n; row += DECK_ROW)
#pragma GCC unroll 1
                for (size_t card = 0; card < DECK_ROW; card++)
                        deck[row + card] = (uint16_t)(first_row[card] + (uint16_t)row);
        for (; i + DNS_DRAWS_PER_WORD <= k; i += DNS_DRAWS_PER_WORD) {
                word = random_next(&state);
                for (size_t step = 0; step < DNS_DRAWS_PER_WORD; step++)
                        picks[i + step] = draw_card(deck, i + step, n, &word);
        }
        for (word = random_next(&state); i < k; i++)
                picks[i] = draw_card(deck, i, n, &word);
        random->state = state;
}

void dns_choose(struct dns_random *random, uint32_t n, uint32_t k, uint32_t picks[])
{
        uint32_t start;

        assert(k <= n && k <= DNS_CHOICE_WINDOW);
        if (k == 3 && n <= DNS_CHOICE_WINDOW) {
                dns_choose_three(random, n, picks);
        } else if (k <= FEW && n > FEW * DECK_ROW) {
                choose_few(random, n, k, picks);
        } else if (n <= DNS_CHOICE_WINDOW) {
                shuffle(random, n, k, picks);
        } else {
                start = dns_random_below(random, n);
                shuffle(random, DNS_CHOICE_WINDOW, k, picks);
                for (uint32_t i = 0; i < k; i++)
                        picks[i] += picks[i] < n - start ? start : start - n;
        }
}

static void choose_from(const struct dns_env *env, struct dns_subset_list first,
                        struct dns_subset_list second, uint32_t count, uint32_t picks[])
{
        const uint32_t total = first.count + second.count, seen = dns_subset_size(env, total);

        dns_choose(env->random, seen, count, picks);
        if (seen < total)
                dns_subset_map(&env->client, (struct dns_subset_list[]){first, second}, count,
                               picks);
}

void dns_choose_addresses(const struct dns_env *env, const struct dns_addresses *addresses,
                          uint32_t count, uint32_t picks[])
{
        const struct dns_subset_list a = {addresses->a, addresses->a_count, DNS_RECORD_A_LENGTH,
                                          addresses->paged};
        const struct dns_subset_list aaaa = {addresses->aaaa, addresses->aaaa_count,
                                             DNS_RECORD_AAAA_LENGTH, addresses->paged};

        choose_from(env, a, aaaa, count, picks);
}

static struct dns_subset_list blocks_at(const struct dns_payload *payload, uint32_t at,
                                        uint32_t count)
{
        return (struct dns_subset_list){dns_payload_at(payload, at), count,
                                        sizeof(struct dns_block),
                                        (payload->flags & DNS_PAYLOAD_PAGED) != 0};
}

void dns_choose_blocks(const struct dns_env *env, const struct dns_payload *payload, uint32_t count,
                       uint32_t picks[])
{
        const struct dns_lists *lists = dns_payload_lists(payload);

        choose_from(env, blocks_at(payload, lists->block_at, lists->block_count),
                    (struct dns_subset_list){0}, count, picks);
}

const struct dns_block *dns_choose_cname(const struct dns_env *env,
                                         const struct dns_payload *payload)
{
        const struct dns_more_lists *more = dns_payload_more(payload);
        uint32_t pick = 0;

        assert(more != NULL);
        if (more->cname_count > 1)
                choose_from(env, blocks_at(payload, more->cname_at, more->cname_count),
                            (struct dns_subset_list){0}, 1, &pick);
        return dns_payload_cname(payload, pick);
}
