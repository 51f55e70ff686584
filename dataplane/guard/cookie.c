#include "dataplane/guard/cookie.h"

#include "lictor/siphash.h"

enum { AT_VERSION = 8, AT_TIME = 12, AT_HASH = 16 };

#define VERSION 1u
// RFC 7873 section 4: the sizes of an option with a server cookie.
#define FULL_SIZE_MIN 16u
#define FULL_SIZE_MAX 40u
// RFC 9018 section 4.3.
#define AGE_MAX_S   3600
#define AGE_RENEW_S 1800
#define AHEAD_MAX_S 300

static uint64_t hash_of(const uint8_t *secret, const uint8_t *cookie, struct flat_address client)
{
        uint8_t input[AT_HASH + 16];

        memcpy(input, cookie, AT_HASH);
        if (flat_address_is_ipv4(client)) {
                store_be32(input + AT_HASH, (uint32_t)client.low);
                return lictor_siphash64(secret, input, AT_HASH + 4);
        }
        lictor_store_le64(input + AT_HASH, __builtin_bswap64(client.high));
        lictor_store_le64(input + AT_HASH + 8, __builtin_bswap64(client.low));
        return lictor_siphash64(secret, input, sizeof(input));
}

static int32_t age_s(const uint8_t *cookie, uint32_t now_s)
{
        return (int32_t)(now_s - load_be32(cookie + AT_TIME));
}

// Whether a cookie is good as it is, if its hash is.
static bool is_young(const uint8_t *cookie, uint32_t now_s)
{
        return cookie[AT_VERSION] == VERSION && age_s(cookie, now_s) <= AGE_RENEW_S &&
               age_s(cookie, now_s) >= -AHEAD_MAX_S;
}

// returns  the index of the secret that signed a cookie which is still good, or -1.
static int find_secret(const struct guard_settings *settings, struct flat_address client,
                       uint32_t now_s, const uint8_t *cookie)
{
        if (cookie[AT_VERSION] != VERSION || age_s(cookie, now_s) > AGE_MAX_S ||
            age_s(cookie, now_s) < -AHEAD_MAX_S)
                return -1;
        for (unsigned i = 0; i < settings->secret_count; i++)
                if (hash_of(settings->secrets[i], cookie, client) ==
                    lictor_load_le64(cookie + AT_HASH))
                        return (int)i;
        return -1;
}

enum cookie_verdict cookie_check(const struct guard_settings *settings, struct flat_address client,
                                 uint32_t now_s, const uint8_t *given, size_t length,
                                 uint8_t reply[COOKIE_SIZE])
{
        const int secret = length == COOKIE_SIZE ? find_secret(settings, client, now_s, given) : -1;

        if (length != COOKIE_CLIENT_SIZE && (length < FULL_SIZE_MIN || length > FULL_SIZE_MAX))
                return COOKIE_MALFORMED;
        if (secret == 0 && is_young(given, now_s)) {
                memcpy(reply, given, COOKIE_SIZE);
                return COOKIE_VALID;
        }
        memcpy(reply, given, COOKIE_CLIENT_SIZE);
        store_be32(reply + AT_VERSION, VERSION << 24);
        store_be32(reply + AT_TIME, now_s);
        lictor_store_le64(reply + AT_HASH, hash_of(settings->secrets[0], reply, client));
        if (secret >= 0)
                return COOKIE_VALID;
        return length == COOKIE_CLIENT_SIZE ? COOKIE_CLIENT_ONLY : COOKIE_INVALID;
}

// What a burst's hashes cover, word by word, so that one vector instruction serves several.
struct lanes {
        uint64_t own[SVC_BURST_MAX], stamp[SVC_BURST_MAX], address[2][SVC_BURST_MAX];
        uint64_t hashes[SVC_BURST_MAX];
};

// Four fill 256 bits. Wider registers would lower some processors' clocks.
#define LANES_AT_ONCE 4u

// SipHash's last word has the input's length in its top byte.
#define LAST_WORD(length) ((uint64_t)(length) << 56)

// hash_of() in a form that compilers vectorize.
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
                        lictor_sip_compress(v, l->address[1][i] >> 32 | LAST_WORD(AT_HASH + 4));
                } else {
                        lictor_sip_compress(v, l->address[0][i]);
                        lictor_sip_compress(v, l->address[1][i]);
                        lictor_sip_compress(v, LAST_WORD(AT_HASH + 16));
                }
                v[2] ^= 0xff;
                l->hashes[i] = lictor_sip_squeeze(v);
        }
}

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

// AVX-512 is wanted for its rotations.
__attribute__((target("avx512vl"), flatten)) static void
hash_lanes_avx512(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        hash_lanes(secret, l, n, is_ipv4);
}

__attribute__((target("avx2"), flatten)) static void
hash_lanes_avx2(const uint8_t *secret, struct lanes *l, size_t n, bool is_ipv4)
{
        hash_lanes(secret, l, n, is_ipv4);
}

#endif

__attribute__((flatten)) static void hash_lanes_best(const uint8_t *secret, struct lanes *l,
                                                     size_t n, bool is_ipv4)
{
#ifdef __x86_64__
        if (__builtin_cpu_supports("avx512vl"))
                hash_lanes_avx512(secret, l, n, is_ipv4);
        else if (__builtin_cpu_supports("avx2"))
                hash_lanes_avx2(secret, l, n, is_ipv4);
        else
#endif
                hash_lanes(secret, l, n, is_ipv4);
}

// One hash signs a new cookie or proves a young one of the first secret. Others are checked singly.
void cookie_check_burst(const struct guard_settings *settings, uint32_t now_s,
                        struct cookie_job jobs[], size_t n)
{
        const bool is_ipv4 = flat_address_is_ipv4(jobs[0].client);
        const uint64_t new_stamp = VERSION | (uint64_t)__builtin_bswap32(now_s) << 32;
        struct lanes l;

        for (size_t i = 0; i < n; i++) {
                const struct cookie_job *job = &jobs[i];

                l.own[i] = job->length >= COOKIE_CLIENT_SIZE ? lictor_load_le64(job->given) : 0;
                l.stamp[i] = job->length == COOKIE_SIZE ? lictor_load_le64(job->given + AT_VERSION)
                                                        : new_stamp;
                l.address[0][i] = __builtin_bswap64(job->client.high);
                l.address[1][i] = __builtin_bswap64(job->client.low);
        }
        for (size_t i = n; i % LANES_AT_ONCE != 0; i++)
                l.own[i] = l.stamp[i] = l.address[0][i] = l.address[1][i] = 0;
        hash_lanes_best(settings->secrets[0], &l, n, is_ipv4);
        for (size_t i = 0; i < n; i++) {
                struct cookie_job *job = &jobs[i];
                const bool is_new = job->length == COOKIE_CLIENT_SIZE;

                if (flat_address_is_ipv4(job->client) != is_ipv4 ||
                    !(is_new || (job->length == COOKIE_SIZE && is_young(job->given, now_s) &&
                                 lictor_load_le64(job->given + AT_HASH) == l.hashes[i]))) {
                        job->verdict = (uint8_t)cookie_check(settings, job->client, now_s,
                                                             job->given, job->length, job->reply);
                        continue;
                }
                lictor_store_le64(job->reply, l.own[i]);
                lictor_store_le64(job->reply + AT_VERSION, l.stamp[i]);
                lictor_store_le64(job->reply + AT_HASH, l.hashes[i]);
                job->verdict = is_new ? COOKIE_CLIENT_ONLY : COOKIE_VALID;
        }
}
