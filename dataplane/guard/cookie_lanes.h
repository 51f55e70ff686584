#ifndef LICTOR_GUARD_COOKIE_LANES_H
#define LICTOR_GUARD_COOKIE_LANES_H

/** The hashes of a burst's cookies, side by side, in a form for each instruction set. */

#if defined(__aarch64__) && defined(__ARM_NEON)
#include <arm_neon.h>
#endif

#include "dataplane/table/svc_table.h"
#include "lictor/siphash.h"

// What a burst's hashes cover, word by word, so that one vector instruction serves several.
struct lanes {
        uint64_t own[SVC_BURST_MAX], stamp[SVC_BURST_MAX], address[2][SVC_BURST_MAX];
        uint64_t hashes[SVC_BURST_MAX];
};

// Four fill 256 bits. Wider registers would lower some processors' clocks.
#define LANES_AT_ONCE 4u

// Of a cookie, its hash covers the client's part, the version and the time.
#define LANE_COOKIE_BYTES 16u

// SipHash's last word has the input's length in its top byte.
#define LAST_WORD(length) ((uint64_t)(length) << 56)

/** A cookie's hash in a form that compilers vectorize. */
__attribute__((always_inline)) static inline void
hash_lanes_of(const uint8_t *secret, struct lanes *restrict l, size_t first, bool is_ipv4)
{
        uint64_t start[4];

        lictor_sip_start(start, secret, 0);
        for (size_t k = 0; k < LANES_AT_ONCE; k++) {
                const size_t i = first + k;
                uint64_t v[4] = {start[0], start[1], start[2], start[3]};

                lictor_sip_compress(v, l->own[i]);
                lictor_sip_compress(v, l->stamp[i]);
                if (is_ipv4) {
                        lictor_sip_compress(v, l->address[1][i] >> 32 |
                                                   LAST_WORD(LANE_COOKIE_BYTES + 4));
                } else {
                        lictor_sip_compress(v, l->address[0][i]);
                        lictor_sip_compress(v, l->address[1][i]);
                        lictor_sip_compress(v, LAST_WORD(LANE_COOKIE_BYTES + 16));
                }
                v[2] ^= 0xff;
                l->hashes[i] = lictor_sip_squeeze(v);
        }
}

/** The portable form of hash_lanes_best(). */
__attribute__((always_inline)) static inline void
hash_lanes(const uint8_t *secret, struct lanes *restrict l, size_t n, bool is_ipv4)
{
        for (size_t first = 0; first < n; first += LANES_AT_ONCE) {
                if (is_ipv4)
                        hash_lanes_of(secret, l, first, true);
                else
                        hash_lanes_of(secret, l, first, false);
        }
}

#ifdef __x86_64__

/** AVX-512 is wanted for its rotations. */
__attribute__((target("avx512vl"), flatten)) static void
hash_lanes_avx512(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        hash_lanes(secret, l, n, is_ipv4);
}

/** Rotates by two shifts. */
__attribute__((target("avx2"), flatten)) static void
hash_lanes_avx2(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        hash_lanes(secret, l, n, is_ipv4);
}

#elif defined(__aarch64__) && defined(__ARM_NEON)

// NEON has no rotation: a shift left, into which the shift right is inserted.
#define NEON_ROTATE(v, bits) vsriq_n_u64(vshlq_n_u64(v, bits), v, 64 - (bits))

static inline uint64x2_t neon_swap_halves(uint64x2_t v)
{
        return vreinterpretq_u64_u32(vrev64q_u32(vreinterpretq_u32_u64(v)));
}

static inline void neon_sip_round(uint64x2_t v[4])
{
        v[0] = vaddq_u64(v[0], v[1]);
        v[2] = vaddq_u64(v[2], v[3]);
        v[1] = veorq_u64(NEON_ROTATE(v[1], 13), v[0]);
        v[3] = veorq_u64(NEON_ROTATE(v[3], 16), v[2]);
        v[2] = vaddq_u64(v[2], v[1]);
        v[0] = vaddq_u64(neon_swap_halves(v[0]), v[3]);
        v[1] = veorq_u64(NEON_ROTATE(v[1], 17), v[2]);
        v[3] = veorq_u64(NEON_ROTATE(v[3], 21), v[0]);
        v[2] = neon_swap_halves(v[2]);
}

static inline void neon_sip_compress(uint64x2_t v[4], uint64x2_t word)
{
        v[3] = veorq_u64(v[3], word);
        neon_sip_round(v);
        neon_sip_round(v);
        v[0] = veorq_u64(v[0], word);
}

static inline void hash_lanes_neon(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        const uint64x2_t last = vdupq_n_u64(LAST_WORD(LANE_COOKIE_BYTES + (is_ipv4 ? 4 : 16)));
        uint64_t start[4];

        lictor_sip_start(start, secret, 0);
        for (size_t i = 0; i < n; i += 2) {
                const uint64x2_t low = vld1q_u64(&l->address[1][i]);
                uint64x2_t v[4] = {vdupq_n_u64(start[0]), vdupq_n_u64(start[1]),
                                   vdupq_n_u64(start[2]), vdupq_n_u64(start[3])};

                neon_sip_compress(v, vld1q_u64(&l->own[i]));
                neon_sip_compress(v, vld1q_u64(&l->stamp[i]));
                if (is_ipv4) {
                        neon_sip_compress(v, vorrq_u64(vshrq_n_u64(low, 32), last));
                } else {
                        neon_sip_compress(v, vld1q_u64(&l->address[0][i]));
                        neon_sip_compress(v, low);
                        neon_sip_compress(v, last);
                }
                v[2] = veorq_u64(v[2], vdupq_n_u64(0xff));
                for (unsigned round = 0; round < 4; round++)
                        neon_sip_round(v);
                vst1q_u64(&l->hashes[i], veorq_u64(veorq_u64(v[0], v[1]), veorq_u64(v[2], v[3])));
        }
}

#endif

/** Fill the first n hashes. The lanes up to the next multiple of LANES_AT_ONCE are read too. */
__attribute__((flatten)) static void hash_lanes_best(const uint8_t *secret, struct lanes *l,
                                                     size_t n, bool is_ipv4)
{
#ifdef __x86_64__
        if (__builtin_cpu_supports("avx512vl"))
                hash_lanes_avx512(secret, l, n, is_ipv4);
        else if (__builtin_cpu_supports("avx2"))
                hash_lanes_avx2(secret, l, n, is_ipv4);
        else
                hash_lanes(secret, l, n, is_ipv4);
#elif defined(__aarch64__) && defined(__ARM_NEON)
        hash_lanes_neon(secret, l, n, is_ipv4);
#else
        hash_lanes(secret, l, n, is_ipv4);
#endif
}

#endif
