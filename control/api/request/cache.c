#include "control/api/request/cache.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <xxhash.h>

#include "control/agent/metric.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "lictor/bytes.h"

#define ASKED_COUNT 4096u

enum outcome { HIT, MISS_NEW, MISS_BLOCK, OUTCOME_COUNT };

// clang-format off
#define COUNTERS(type)                                                                             \
        {{METRIC_COUNTER, "consul.cache." type ".hit", "Responses with X-Cache: HIT."},            \
         {METRIC_COUNTER, "consul.cache." type ".miss_new", "Responses with X-Cache: MISS."},      \
         {METRIC_COUNTER, "consul.cache." type ".miss_block", "Misses of blocking queries."}}
// clang-format on

// The types of Consul's cache, by the beginnings of their routes.
static const struct {
        struct metric_name counters[OUTCOME_COUNT];
        const char *routes[2];
} types[] = {
    {COUNTERS("catalog-datacenters"), {"/v1/catalog/datacenters"}},
    {COUNTERS("catalog-list-services"), {"/v1/catalog/services"}},
    {COUNTERS("catalog-services"), {"/v1/catalog/service/", "/v1/catalog/connect/"}},
    {COUNTERS("compiled-discovery-chain"), {"/v1/discovery-chain/"}},
    {COUNTERS("connect-ca-root"), {"/v1/agent/connect/ca/roots"}},
    {COUNTERS("health-services"), {"/v1/health/"}},
    {COUNTERS("intention-match"), {"/v1/connect/intentions/match", "/v1/agent/connect/authorize"}},
    {COUNTERS("prepared-query"), {"/v1/query/"}},
};

struct api_cache {
        uint64_t seed;
        uint32_t asked[ASKED_COUNT]; // hashes of requests with ?cached
        uint64_t outcomes[ARRAY_LEN(types)][OUTCOME_COUNT];
};

int api_cache_create(struct api *api)
{
        api->cache = calloc(1, sizeof(*api->cache));
        if (api->cache == NULL)
                return -ENOMEM;
        // With a seed that can be guessed clients could make hashes collide; that only misleads
        // X-Cache.
        if (getrandom(&api->cache->seed, sizeof(api->cache->seed), GRND_NONBLOCK) < 0)
                api->cache->seed = uv_hrtime();
        return 0;
}

void api_cache_destroy(struct api_cache *take_cache)
{
        free(take_cache);
}

static uint64_t hash_question(const struct api *api, const struct http_request *request,
                              const char *const *params)
{
        const char *target = http_request_target(request), *value;
        const char *datacenter = api_options(request)->datacenter;
        uint64_t hash = XXH3_64bits_withSeed(target, strcspn(target, "?"), ~api->cache->seed);

        value = api_secret(api, request);
        hash = XXH3_64bits_withSeed(value, strlen(value), hash);
        if (api_is_elsewhere(api, datacenter))
                hash = XXH3_64bits_withSeed(datacenter, strlen(datacenter), hash);

        for (; *params != NULL; params++) {
                for (size_t n = 0; (value = http_request_param_at(request, *params, n)) != NULL;
                     n++) {
                        hash = XXH3_64bits_withSeed(*params, strlen(*params), hash);
                        hash = XXH3_64bits_withSeed(value, strlen(value), hash);
                }
        }
        return hash;
}

static bool wants_fresh(const struct http_request *request)
{
        const char *control = http_request_header(request, "Cache-Control");

        return control != NULL && (strstr(control, "must-revalidate") != NULL ||
                                   strncmp(control, "max-age=0", 9) == 0);
}

// Whether this request with ?cached came before; it is marked as having come.
static bool was_asked(struct api_cache *cache, uint64_t hash)
{
        uint32_t *asked = &cache->asked[hash % ASKED_COUNT];
        bool was = *asked == (uint32_t)(hash >> 32);

        *asked = (uint32_t)(hash >> 32);
        return was;
}

void api_reply_cache_outcome(const struct api *api, struct http_request *request, bool hit)
{
        const struct api_copy_facts *copy = api_copy_facts_of(request);
        const char *pattern = api_route_of(request)->pattern;
        enum outcome miss = api_options(request)->has_index ? MISS_BLOCK : MISS_NEW;

        for (size_t i = 0; i < ARRAY_LEN(types); i++) {
                for (size_t k = 0; k < ARRAY_LEN(types[i].routes); k++) {
                        const char *route = types[i].routes[k];

                        if (route != NULL && strncmp(pattern, route, strlen(route)) == 0)
                                api->cache->outcomes[i][hit ? HIT : miss]++;
                }
        }
        http_reply_header(request, "X-Cache", hit ? "HIT" : "MISS");
        if (hit)
                http_reply_header_uint(request, "Age", copy != NULL ? copy->age_ms / 1000 : 0);
}

void api_cache_report(const struct api *api, void (*add)(void *arg, const struct metric *metric),
                      void *arg)
{
        struct metric metric = {.kind = METRIC_COUNTER};

        for (size_t i = 0; api->cache != NULL && i < ARRAY_LEN(types); i++) {
                for (size_t k = 0; k < OUTCOME_COUNT; k++) {
                        metric.name = types[i].counters[k].name;
                        metric.help = types[i].counters[k].help;
                        metric.value = (double)api->cache->outcomes[i][k];
                        if (metric.value > 0)
                                add(arg, &metric);
                }
        }
}

void api_reply_cached(const struct api *api, struct http_request *request)
{
        const struct api_route *route = api_route_of(request);
        const struct api_copy_facts *copy = api_copy_facts_of(request);
        bool hit;

        if (!api_options(request)->cached || !api->agent->config->http_use_cache)
                return;
        // The agent's own store takes the place of Consul's cache; only a client's grows old.
        hit = was_asked(api->cache, hash_question(api, request, route->cache_key)) &&
              ((route->rules & RENEWED) || !wants_fresh(request));
        api_reply_cache_outcome(api, request, hit || (copy != NULL && copy->is_cut_off));
}
