#include "dataplane/guard/cookie.h"

#include "dataplane/guard/cookie_lanes.h"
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
