#include "control/api/request/cache.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <xxhash.h>

#include "control/agent/acl/caller.h"
#include "control/agent/metric.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/context.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/service_counts.h"
#include "control/api/routes.h"
#include "lictor/bytes.h"

// A kept answer holds the watches that a blocking query would, and the first that fires drops it.
// So an answer is never older than the store.

// Powers of two. A dashboard has a few hundred different requests, a service mesh a thousand, and
// programs that read their configuration some thousands of keys.
#define SET_COUNT   2048u
#define WAYS        4u
#define SEEN_WAYS   8u
#define ASKED_COUNT 4096u
// Bigger answers are rare enough to be written anew each time.
#define ANSWER_MAX (256u << 10)
#define TOTAL_MAX  (32u << 20)
// Estimated bytes of an answer's headers and watches.
#define ANSWER_OVERHEAD 1536u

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

struct kept {
        struct api_cache *cache;
        struct read_scope scope;
        struct watch_set watches;
        struct kept **place;
        uint64_t hash;
        uint64_t applied; // the log's index up to which the answer is known to be up to date
        uint64_t index;   // its X-Consul-Index
        size_t size;
        struct http_answer *answer;
        struct acl_identity *identity; // to which it was given
        struct service_tally tally;
        bool gzip;
        char text[]; // the target, then the read's name
};

struct api_cache {
        uint64_t seed;
        size_t total; // bytes
        struct kept *sets[SET_COUNT][WAYS];
        uint8_t next_way[SET_COUNT];
        uint32_t seen[SET_COUNT][SEEN_WAYS]; // hashes of targets that came once
        uint8_t next_seen[SET_COUNT];
        uint32_t asked[ASKED_COUNT]; // hashes of requests with ?cached
        uint64_t outcomes[ARRAY_LEN(types)][OUTCOME_COUNT];
};

int api_cache_create(struct api *api)
{
        api->cache = calloc(1, sizeof(*api->cache));
        if (api->cache == NULL)
                return -ENOMEM;
        // With a seed that can be guessed clients could make hashes collide; that only costs kept
        // answers.
        if (getrandom(&api->cache->seed, sizeof(api->cache->seed), GRND_NONBLOCK) < 0)
                api->cache->seed = uv_hrtime();
        return 0;
}

static void drop(struct api_cache *cache, struct kept *kept)
{
        watch_set_clear(&kept->watches);
        *kept->place = NULL;
        cache->total -= kept->size;
        http_answer_release(kept->answer);
        acl_identity_release(kept->identity);
        free(kept);
}

static void clear(struct api_cache *cache)
{
        for (size_t set = 0; set < SET_COUNT; set++) {
                for (size_t way = 0; way < WAYS; way++) {
                        if (cache->sets[set][way] != NULL)
                                drop(cache, cache->sets[set][way]);
                }
        }
}

void api_cache_destroy(struct api_cache *take_cache)
{
        if (take_cache == NULL)
                return;
        clear(take_cache);
        free(take_cache);
}

static void on_touched(struct watch *watch)
{
        struct kept *kept = watch->arg;

        drop(kept->cache, kept);
}

static uint64_t hash_of(const struct api_cache *cache, const char *target, size_t len, bool gzip)
{
        return XXH3_64bits_withSeed(target, len, cache->seed ^ (gzip ? 1 : 0));
}

// An unfired watch means that the body is up to date. X-Consul-Index may have grown without it.
static bool is_true(struct kept *kept)
{
        uint64_t applied = store_applied_index(kept->scope.store);

        if (kept->applied == applied)
                return true;
        kept->applied = applied;
        return read_scope_index(&kept->scope) == kept->index;
}

// Only requests without a token get kept answers, and so the default token's rights decide.
static bool is_permitted(const struct api *api, const struct kept *kept)
{
        struct acl_resolver *tokens = api->agent->acl_resolver;
        const struct acl_identity *now;
        const struct error *error;

        if (kept->identity == NULL)
                return !acl_enforced(api->agent);
        now = acl_resolve(tokens, acl_agent_token(tokens, OWN_TOKEN_DEFAULT), &error);
        return acl_same_rights(now, kept->identity) &&
               strcmp(acl_identity_accessor(now), acl_identity_accessor(kept->identity)) == 0;
}

struct http_answer *api_cache_recall(void *app, const char *target, bool gzip)
{
        struct api *api = app;
        struct api_cache *cache = api->cache;
        uint64_t hash = hash_of(cache, target, strlen(target), gzip);
        struct kept **set = cache->sets[hash % SET_COUNT];

        // Requests that count against a limit must come to api_dispatch().
        if (api->agent->limiter != NULL || api->own_calls.per_s > 0)
                return NULL;
        for (size_t way = 0; way < WAYS; way++) {
                struct kept *kept = set[way];

                if (kept == NULL || kept->hash != hash || kept->gzip != gzip ||
                    strcmp(kept->text, target) != 0)
                        continue;
                if (api_reads_at_once(api) && is_true(kept) && is_permitted(api, kept)) {
                        service_tally_add(&kept->tally);
                        return kept->answer;
                }
                drop(cache, kept);
                return NULL;
        }
        return NULL;
}

// Whether the same target gives the same answer until one of the read's watches fires.
static bool may_keep(const struct api_read *read)
{
        static const char *const known[] = {"passing", "tag",  "filter",    "dc",    "stale",
                                            "raw",     "keys", "separator", "pretty"};
        const struct http_request *request = read->request;
        size_t count = 0;

        if (!http_request_is_plain(request) || read->query->has_changed != NULL)
                return false;
        for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
                for (size_t n = 0; http_request_param_at(request, known[i], n) != NULL; n++)
                        count++;
        }
        return count == http_request_param_count(request);
}

// Answers are kept from the second request on; the first one costs a word.
static bool comes_often(struct api_cache *cache, uint64_t hash)
{
        size_t set = hash % SET_COUNT;
        uint32_t mark = (uint32_t)(hash >> 32);

        for (size_t way = 0; way < SEEN_WAYS; way++) {
                if (cache->seen[set][way] == mark)
                        return true;
        }
        cache->seen[set][cache->next_seen[set]++ % SEEN_WAYS] = mark;
        return false;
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
                http_reply_header(request, "Age", "0");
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
        bool hit;

        if (!api_options(request)->cached || !api->agent->config->http_use_cache)
                return;
        // The agent's own store takes the place of Consul's cache; its answers are never old.
        hit = was_asked(api->cache, hash_question(api, request, route->cache_key)) &&
              ((route->rules & RENEWED) || !wants_fresh(request));
        api_reply_cache_outcome(api, request, hit);
}

static struct kept **find_place(struct api_cache *cache, uint64_t hash)
{
        size_t set = hash % SET_COUNT;
        struct kept **place = &cache->sets[set][cache->next_way[set]++ % WAYS];

        for (size_t way = 0; way < WAYS && *place != NULL; way++) {
                if (cache->sets[set][way] == NULL)
                        place = &cache->sets[set][way];
        }
        if (*place != NULL)
                drop(cache, *place);
        return place;
}

void api_cache_keep(const struct api_read *read, size_t size, const struct service_tally *tally)
{
        struct api_cache *cache = read->api->cache;
        const char *target = http_request_target(read->request);
        size_t target_size = strlen(target) + 1, name_size = strlen(read->base.name) + 1;
        bool gzip = http_request_takes_gzip(read->request);
        uint64_t hash = hash_of(cache, target, target_size - 1, gzip);
        struct kept *kept;

        size += sizeof(*kept) + target_size + name_size + ANSWER_OVERHEAD;
        if (size > ANSWER_MAX || !may_keep(read) || !api_reads_at_once(read->api) ||
            !comes_often(cache, hash))
                return;
        if (cache->total + size > TOTAL_MAX)
                clear(cache);
        kept = calloc(1, sizeof(*kept) + target_size + name_size);
        if (kept == NULL)
                return;
        kept->answer = http_request_keep_answer(read->request);
        if (kept->answer == NULL) {
                free(kept);
                return;
        }
        memcpy(kept->text, target, target_size);
        kept->cache = cache;
        kept->scope = read_scope_of(&read->base);
        kept->scope.name = memcpy(kept->text + target_size, read->base.name, name_size);
        kept->watches = (struct watch_set){.fire = on_touched, .arg = kept};
        kept->identity = acl_identity_hold(api_identity(read->request));
        if (tally != NULL)
                kept->tally = *tally;
        kept->hash = hash;
        kept->gzip = gzip;
        kept->size = size;
        kept->index = read_scope_index(&kept->scope);
        kept->applied = store_applied_index(read->api->agent->store);
        kept->place = find_place(cache, hash);
        *kept->place = kept;
        cache->total += size;
        read_scope_watch(&kept->scope, &kept->watches);
}
