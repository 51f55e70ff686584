#include "dataplane/dns/dns_random.h"

#include <assert.h>

#include "dataplane/dns/dns_answer.h"

#define FEW 8u

// Floyd's permutation of a random subset (Bentley, "A Sample of Brilliance"): an index drawn twice
// is replaced by the newest one, put right behind its double.
static void choose_few(struct dns_random *random, uint32_t n, uint32_t k, uint32_t picks[])
{
        for (uint32_t count = 0; count < k; count++) {
                uint32_t newest = n - k + count;
                uint32_t drawn = dns_random_below(random, newest + 1);
                uint32_t place = 0;

                for (uint32_t i = 0; i < count; i++) {
                        if (picks[i] == drawn) {
                                place = i + 1;
                                drawn = newest;
                                break;
                        }
                }
                for (uint32_t i = count; i > place; i--)
                        picks[i] = picks[i - 1];
                picks[place] = drawn;
        }
}

void dns_choose(struct dns_random *random, uint32_t n, uint32_t k, uint32_t picks[])
{
        uint16_t deck[DNS_CHOICE_WINDOW];
        uint32_t window = n < DNS_CHOICE_WINDOW ? n : DNS_CHOICE_WINDOW;
        uint32_t start = 0;

        assert(k <= window);
        if (k <= FEW) {
                choose_few(random, n, k, picks);
                return;
        }
        if (n > window)
                start = dns_random_below(random, n);
        for (uint32_t i = 0; i < window; i++)
                deck[i] = (uint16_t)i;
        for (uint32_t i = 0; i < k; i++) {
                uint32_t other = i + dns_random_below(random, window - i);
                uint64_t pick = (uint64_t)start + deck[other];

                deck[other] = deck[i];
                picks[i] = (uint32_t)(pick < n ? pick : pick - n);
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
