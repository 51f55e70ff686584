#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/hosts/cache.h"

#define ADDRESSES_MAX 8

union room {
        struct host_answer answer;
        uint8_t bytes[sizeof(struct host_answer) + ADDRESSES_MAX * sizeof(union name_address)];
};

// One address for each digit of families, 4 or 6; its last byte is its place.
static struct host_answer *make_answer(union room *room, const char *families)
{
        struct host_answer *answer = &room->answer;

        memset(room, 0, sizeof(*room));
        answer->count = (uint32_t)strlen(families);
        for (uint32_t i = 0; i < answer->count; i++) {
                if (families[i] == '6') {
                        answer->addresses[i].six.sin6_family = AF_INET6;
                        answer->addresses[i].six.sin6_addr.s6_addr[15] = (uint8_t)i;
                } else {
                        answer->addresses[i].four.sin_family = AF_INET;
                        answer->addresses[i].four.sin_addr.s_addr = htonl(i);
                }
        }
        return answer;
}

static char place_of(const union name_address *address)
{
        uint32_t place = address->any.sa_family == AF_INET6 ? address->six.sin6_addr.s6_addr[15]
                                                            : ntohl(address->four.sin_addr.s_addr);

        return (char)('0' + place);
}

Test(host_answer, families_take_turns)
{
        static const char *const cases[][2] = {
            {"", ""},           {"4", "0"},           {"44", "01"},
            {"46", "01"},       {"446", "021"},       {"664", "021"},
            {"44466", "03142"}, {"66666644", "0617"}, {"46664444", "01425367"},
        };

        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                union room room;
                struct host_answer *answer = make_answer(&room, cases[i][0]);
                char order[ADDRESSES_MAX + 1] = "";

                host_answer_alternate(answer);
                for (uint32_t j = 0; j < answer->count; j++)
                        order[j] = place_of(&answer->addresses[j]);
                cr_expect(strncmp(order, cases[i][1], strlen(cases[i][1])) == 0, "%s: %s",
                          cases[i][0], order);
        }
}

Test(host_answer, a_copy_has_the_port_in_each_address)
{
        union room room;
        struct host_answer *copy = host_answer_copy(make_answer(&room, "46"), 8500);

        cr_assert_eq(copy->count, 2);
        cr_expect_eq(copy->addresses[0].four.sin_port, htons(8500));
        cr_expect_eq(copy->addresses[1].six.sin6_port, htons(8500));
        cr_expect_eq(room.answer.addresses[0].four.sin_port, 0);
        free(copy);
}

Test(hosts_cache, an_answer_lasts_until_it_expires_or_is_replaced)
{
        struct hosts_cache cache = {0};
        union room room;

        cr_expect_null(hosts_cache_find(&cache, "a", 0));
        hosts_cache_put(&cache, "a", make_answer(&room, "4"), 100);
        cr_assert_not_null(hosts_cache_find(&cache, "a", 99));
        cr_expect_eq(hosts_cache_find(&cache, "a", 99)->count, 1);
        cr_expect_null(hosts_cache_find(&cache, "a", 100));
        cr_expect_null(hosts_cache_find(&cache, "b", 0));
        hosts_cache_put(&cache, "a", make_answer(&room, "46"), 50);
        cr_expect_eq(hosts_cache_find(&cache, "a", 49)->count, 2);
        cr_expect_null(hosts_cache_find(&cache, "a", 50));
        hosts_cache_clear(&cache);
        cr_expect_null(hosts_cache_find(&cache, "a", 0));
}

// What is kept is the newest answer of its name; of too many names those that expire first go.
Test(hosts_cache, a_full_cache_keeps_what_lasts_longest)
{
        enum { NAMES = 4 * HOSTS_CACHE_SETS * HOSTS_CACHE_WAYS };
        struct hosts_cache cache = {0};
        union room room;
        unsigned kept[2] = {0};
        char name[16];

        for (uint32_t i = 0; i < NAMES; i++) {
                snprintf(name, sizeof(name), "n%u", i);
                make_answer(&room, "")->error = -(int)i;
                hosts_cache_put(&cache, name, &room.answer, i < NAMES / 2 ? 1000 : 10);
        }
        for (uint32_t i = 0; i < NAMES; i++) {
                const struct host_answer *found;

                snprintf(name, sizeof(name), "n%u", i);
                found = hosts_cache_find(&cache, name, 0);
                if (found == NULL)
                        continue;
                cr_expect_eq(found->error, -(int)i);
                kept[i >= NAMES / 2]++;
        }
        // A set that is full of lasting answers gives one place to a passing one.
        cr_expect_gt(kept[0], kept[1] * 2, "%u lasting, %u passing", kept[0], kept[1]);
        cr_expect_leq(kept[0] + kept[1], HOSTS_CACHE_SETS * HOSTS_CACHE_WAYS);
        hosts_cache_clear(&cache);
}
