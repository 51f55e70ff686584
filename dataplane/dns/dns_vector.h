#ifndef LICTOR_DNS_VECTOR_H
#define LICTOR_DNS_VECTOR_H

/** Sixteen bytes of a name at once: an SSE2 or NEON register, or two words on other processors. */

#include "dataplane/dns/dns_name.h"

#define DNS_VECTOR_BYTES 16u

#ifdef __SSE2__

#include <emmintrin.h>

typedef __m128i dns_vector;

static inline dns_vector dns_vector_and(dns_vector a, dns_vector b)
{
        return _mm_and_si128(a, b);
}

static inline dns_vector dns_vector_or(dns_vector a, dns_vector b)
{
        return _mm_or_si128(a, b);
}

static inline dns_vector dns_vector_xor(dns_vector a, dns_vector b)
{
        return _mm_xor_si128(a, b);
}

static inline bool dns_vector_is_zero(dns_vector v)
{
        return _mm_movemask_epi8(_mm_cmpeq_epi8(v, _mm_setzero_si128())) == 0xffff;
}

static inline dns_vector dns_vector_lower(dns_vector v)
{
        // Moved to the top of the signed range, capitals are found by one comparison.
        const __m128i moved = _mm_add_epi8(v, _mm_set1_epi8(INT8_MAX - 'Z'));
        const __m128i capital = _mm_cmpgt_epi8(moved, _mm_set1_epi8(INT8_MAX - 26));

        return _mm_or_si128(v, _mm_and_si128(capital, _mm_set1_epi8('a' - 'A')));
}

#elif defined(__aarch64__) && defined(__ARM_NEON)

#include <arm_neon.h>

typedef uint8x16_t dns_vector;

static inline dns_vector dns_vector_and(dns_vector a, dns_vector b)
{
        return vandq_u8(a, b);
}

static inline dns_vector dns_vector_or(dns_vector a, dns_vector b)
{
        return vorrq_u8(a, b);
}

static inline dns_vector dns_vector_xor(dns_vector a, dns_vector b)
{
        return veorq_u8(a, b);
}

static inline bool dns_vector_is_zero(dns_vector v)
{
        // Pairwise maxima fold the vector into one word, without a reduction across all lanes.
        return vgetq_lane_u64(vreinterpretq_u64_u8(vpmaxq_u8(v, v)), 0) == 0;
}

static inline dns_vector dns_vector_lower(dns_vector v)
{
        const uint8x16_t capital = vcltq_u8(vsubq_u8(v, vdupq_n_u8('A')), vdupq_n_u8(26));

        return vorrq_u8(v, vandq_u8(capital, vdupq_n_u8('a' - 'A')));
}

#else

typedef struct {
        uint64_t first, second;
} dns_vector;

static inline dns_vector dns_vector_and(dns_vector a, dns_vector b)
{
        return (dns_vector){a.first & b.first, a.second & b.second};
}

static inline dns_vector dns_vector_or(dns_vector a, dns_vector b)
{
        return (dns_vector){a.first | b.first, a.second | b.second};
}

static inline dns_vector dns_vector_xor(dns_vector a, dns_vector b)
{
        return (dns_vector){a.first ^ b.first, a.second ^ b.second};
}

static inline bool dns_vector_is_zero(dns_vector v)
{
        return (v.first | v.second) == 0;
}

static inline dns_vector dns_vector_lower(dns_vector v)
{
        return (dns_vector){dns_lower_word(v.first), dns_lower_word(v.second)};
}

#endif

static inline dns_vector dns_vector_load(const uint8_t *from)
{
        dns_vector v;

        memcpy(&v, from, sizeof(v));
        return v;
}

static inline void dns_vector_store(uint8_t *to, dns_vector v)
{
        memcpy(to, &v, sizeof(v));
}

/** A mask of two vectors: n bytes of ones (0 to 64), then zeros. */
static inline const uint8_t *dns_vector_mask(size_t n)
{
        static _Alignas(LICTOR_CACHE_LINE)
            const int64_t ones_then_zeros[16] = {0, 0, 0, 0, -1, -1, -1, -1, -1, -1, -1, -1};

        return (const uint8_t *)&ones_then_zeros[12] - n;
}

#endif
