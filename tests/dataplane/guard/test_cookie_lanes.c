// Every form of a burst's cookie hashes that this processor runs, against SipHash of the bytes.

#include <criterion/criterion.h>

#include "dataplane/guard/cookie_lanes.h"
#include "lictor/random.h"

typedef void form_fn(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4);

static uint64_t hash_singly(const uint8_t *secret, const struct lanes *l, size_t i, bool is_ipv4)
{
        uint8_t input[32];

        lictor_store_le64(input, l->own[i]);
        lictor_store_le64(input + 8, l->stamp[i]);
        lictor_store_le64(input + 16, is_ipv4 ? l->address[1][i] >> 32 : l->address[0][i]);
        lictor_store_le64(input + 24, l->address[1][i]);
        return lictor_siphash64(secret, input, is_ipv4 ? 20 : 32);
}

static void check_burst(form_fn *form, const char *name, size_t n, bool is_ipv4)
{
        uint8_t secret[LICTOR_SIPHASH_KEY_SIZE];
        uint64_t random = n;
        struct lanes l = {0};

        lictor_store_le64(secret, random_next(&random));
        lictor_store_le64(secret + 8, random_next(&random));
        for (size_t i = 0; i < n; i++) {
                l.own[i] = random_next(&random);
                l.stamp[i] = random_next(&random);
                l.address[0][i] = random_next(&random);
                l.address[1][i] = random_next(&random);
        }
        form(secret, &l, n, is_ipv4);
        for (size_t i = 0; i < n; i++)
                cr_assert_eq(l.hashes[i], hash_singly(secret, &l, i, is_ipv4),
                             "%s: lane %zu of %zu, IPv%d", name, i, n, is_ipv4 ? 4 : 6);
}

static void hash_lanes_scalar(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        hash_lanes(secret, l, n, is_ipv4);
}

Test(cookie_lanes, every_form_gives_siphash_for_every_size_of_burst)
{
        const struct {
                const char *name;
                form_fn *form;
                bool runs_here;
        } forms[] = {
            {"scalar", hash_lanes_scalar, true},
            {"best", hash_lanes_best, true},
#ifdef __x86_64__
            {"AVX2", hash_lanes_avx2, __builtin_cpu_supports("avx2") != 0},
            {"AVX-512", hash_lanes_avx512, __builtin_cpu_supports("avx512vl") != 0},
#elif defined(__aarch64__) && defined(__ARM_NEON)
            {"NEON", hash_lanes_neon, true},
#endif
        };

        for (size_t f = 0; f < sizeof(forms) / sizeof(forms[0]); f++) {
                for (size_t n = 1; forms[f].runs_here && n <= SVC_BURST_MAX; n++) {
                        check_burst(forms[f].form, forms[f].name, n, true);
                        check_burst(forms[f].form, forms[f].name, n, false);
                }
        }
}
