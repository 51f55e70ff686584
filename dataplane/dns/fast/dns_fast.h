#ifndef LICTOR_FAST_DNS_FAST_H
#define LICTOR_FAST_DNS_FAST_H

/**
 * The fast path: plain questions (parse/dns_plain.h) over UDP.
 *
 * Real traffic mixes types, sizes and EDNS at random, so that a branch on any of them is
 * mispredicted, at the price of a third of an answer. So a burst is sorted by the shape of its
 * answers (enum dns_shape), and each shape has a loop of its own. The answers are byte for byte
 * those of the general path, which takes whatever is left.
 */

#include "dataplane/dns/dns_burst.h"

/* A set of a burst's messages is the bits of a word. */
static_assert(SVC_BURST_MAX <= 32, "a bit for each message");

static inline uint32_t dns_set_of_first(unsigned n)
{
        return (uint32_t)((UINT64_C(1) << n) - 1);
}

/* Run a statement for each member of a set, in ascending order. */
// NOLINTBEGIN(bugprone-macro-parentheses): i is a declarator
#define DNS_FOR_EACH(i, set)                                                                       \
        for (size_t i##_left = (set), i;                                                           \
             i##_left != 0 && (i = (size_t)__builtin_ctzl(i##_left), true);                        \
             i##_left &= i##_left - 1)
// NOLINTEND(bugprone-macro-parentheses)

static inline bool dns_is_by_client(const struct dns_env *env)
{
        return env->sources != NULL && env->policy != NULL && env->policy->by_client;
}

/**
 * Answer the plain questions among @n messages. env->random is read, but not advanced.
 * @hashes  gets those of the answered, as env->key_hashes does.
 * returns  the set of messages that are left, untouched.
 */
uint32_t dns_fast_respond(const struct dns_env *env, struct dns_message messages[],
                          uint64_t hashes[], unsigned n);

#endif
