#include "control/agent/limits/limiter.h"

#include <string.h>
#include <xxhash.h>

#define BURST_S    10
#define RENEWAL_MS 1000u

static void fill(struct rate_limit *bucket, double rate, uint64_t now_ms)
{
        const double whole = rate >= 0 && rate < UINT32_MAX ? (double)(uint32_t)rate : rate;

        rate_limit_init(bucket, rate, whole * BURST_S, now_ms);
}

// To rate_limit_take(), a rate of 0 is no limit.
static bool take(struct rate_limit *bucket, uint64_t now_ms)
{
        return bucket->per_s != 0 && rate_limit_take(bucket, now_ms);
}

void limiter_init(struct limiter *limiter, uint64_t seed)
{
        memset(limiter, 0, sizeof(*limiter));
        limiter->seed = seed;
        limiter->global.per_s = limiter->source_rate = -1;
}

void limiter_set(struct limiter *limiter, double rate, double source_rate, uint64_t now_ms)
{
        if (rate != limiter->global.per_s) {
                if (!take(&limiter->global, now_ms))
                        limiter->closed_until_ms = now_ms + RENEWAL_MS;
                fill(&limiter->global, rate, now_ms);
        }
        if (source_rate != limiter->source_rate)
                memset(limiter->sources, 0, sizeof(limiter->sources));
        limiter->source_rate = source_rate;
}

static struct rate_limit *bucket_of(struct limiter *limiter, const char *source, uint64_t now_ms)
{
        const char *port = strrchr(source, ':');
        const size_t len = port != NULL ? (size_t)(port - source) : strlen(source);
        const uint64_t hash = XXH3_64bits_withSeed(source, len, limiter->seed);
        struct limiter_source *set = limiter->sources[hash % LIMITER_SETS], *quietest = set;

        for (unsigned way = 0; way < LIMITER_WAYS; way++) {
                if (set[way].hash == hash)
                        return &set[way].bucket;
                if (set[way].bucket.at_ms < quietest->bucket.at_ms)
                        quietest = &set[way];
        }
        quietest->hash = hash;
        fill(&quietest->bucket, limiter->source_rate, now_ms);
        return &quietest->bucket;
}

// The source's first: what it sends beyond its own rate must not use up everybody's.
enum limiter_verdict limiter_take(struct limiter *limiter, const char *source, uint64_t now_ms)
{
        if (source != NULL && limiter->source_rate >= 0 &&
            !take(bucket_of(limiter, source, now_ms), now_ms))
                return LIMITER_OVER_SOURCE;
        if (now_ms < limiter->closed_until_ms || !take(&limiter->global, now_ms))
                return LIMITER_OVER_GLOBAL;
        return LIMITER_ALLOWS;
}

void limiter_charge(struct limiter *limiter, uint64_t now_ms)
{
        struct rate_limit *bucket = &limiter->global;

        if (!take(bucket, now_ms) && bucket->tokens > -bucket->burst)
                bucket->tokens--;
}
