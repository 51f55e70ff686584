// Answers that depend on the client: the tags of its view, and its subset.

#include "dataplane/dns/fast/dns_fast_internal.h"

void fast_choose(const struct fast_burst *b, size_t i, struct dns_subset_list list, uint32_t count,
                 uint32_t picks[])
{
        struct dns_random random = dns_random_of_message(*b->env->random, i);
        const uint32_t seen = fast_seen(b, i, list.count);

        dns_choose(&random, seen, count, picks);
        if (seen < list.count)
                dns_subset_map(
                    &(struct dns_client){.address = b->env->sources[i], .subset = (uint8_t)seen},
                    (struct dns_subset_list[]){list, {0}}, count, picks);
}

// returns  the set of questions that a view's tags narrow: for a service, without a tag.
DNS_STAGE static uint32_t find_views(struct fast_burst *restrict b, uint32_t set)
{
        const struct dns_policy *policy = b->env->policy;
        uint32_t narrowed = 0;

        DNS_FOR_EACH(i, set) {
                const struct dns_plain *plain = &b->questions[i].plain;
                const struct dns_view *view;

                b->views[i] = prefix_map_find(&policy->subnets, b->env->sources[i])->value;
                view = &policy->views[b->views[i]];
                b->with_subset |= (uint32_t)(view->subset != 0) << i;
                narrowed |= (uint32_t)((view->tag_count > 0) & (plain->key[0] == DNS_KIND_SERVICE) &
                                       (plain->key_length == plain->key[1] + 2u))
                            << i;
        }
        return narrowed;
}

// Give questions the key with their view's tag number @turn, and after the last the one without.
// returns  those that are left to the general path, as the key would be long.
DNS_STAGE static uint32_t put_tags(struct fast_burst *restrict b, uint32_t set, unsigned turn)
{
        uint32_t others = 0;

        DNS_FOR_EACH(i, set) {
                const struct dns_view *view = &b->env->policy->views[b->views[i]];
                const uint8_t *name = b->messages[i].data + DNS_HEADER_LENGTH;
                const size_t name_length = name[0] + 1u;
                struct dns_plain *plain = &b->questions[i].plain;
                size_t tag_length = 0;

                if (turn < view->tag_count) {
                        tag_length = view->tags[turn][0] + 1u;
                        memcpy(plain->key + 1, view->tags[turn], SVC_SHORT_KEY);
                }
                if ((tag_length | name_length) >= SVC_SHORT_KEY) {
                        others |= 1u << i;
                        continue;
                }
                dns_plain_copy_lower(plain->key + 1 + tag_length, name, name_length);
                plain->key_length = (uint8_t)(1 + tag_length + name_length);
        }
        return others;
}

void fast_sort_by_client(struct fast_burst *b, uint32_t set)
{
        uint32_t narrowed = find_views(b, set);

        for (unsigned turn = 0; set != 0; turn++) {
                const uint32_t others = put_tags(b, narrowed, turn);

                b->sets[DNS_SHAPE_GENERAL] |= others;
                fast_sort(b, set ^ others);
                set = 0;
                DNS_FOR_EACH(i, narrowed & b->sets[DNS_SHAPE_NO_NAME]) {
                        const struct dns_view *view = &b->env->policy->views[b->views[i]];

                        set |= (uint32_t)(turn + view->strict < view->tag_count) << i;
                }
                b->sets[DNS_SHAPE_NO_NAME] ^= set;
                narrowed = set;
        }
}
