// Tokens that servers have resolved. An entry is fresh for its TTL, or until ACL.Changes names its
// token or one of its roles or policies. Unknown secrets are not remembered.

#include "control/agent/acl/resolver_internal.h"
#include "control/agent/consul_servers.h"
#include "lictor/siphash.h"

#define ENTRIES_MAX    8192
#define FETCHES_MAX    1024
#define TICK_MS        1000
#define DOWN_MS        1000 // between two attempts while no server answers
#define WATCH_PAUSE_MS 100
#define WATCH_WAIT_NS  120000000000LL
#define UNWATCHED_MS   600000 // after servers that lack ACL.Changes

struct tokens_wait {
        tokens_resolved_fn done;
        void *arg;
        struct cached_token *token;
        TAILQ_ENTRY(tokens_wait) entry;
};

TAILQ_HEAD(tokens_waits, tokens_wait);

struct cached_token {
        struct id_node node;
        TAILQ_ENTRY(cached_token) use;
        struct tokens_waits waits;
        struct grant_fetch fetch;
        struct acl_identity *identity; // NULL if there is none to fall back on
        json_t *digests;               // of the IDs that it depends on
        json_int_t change_index;       // of the last change that its grant has
        const char *error;             // instead, for those who have waited
        uint64_t fresh_until_ms;       // loop time; 0 once listeners know that it is stale
        uint64_t expiry_ms;            // Unix time; 0: never
        uint64_t asked_ns;
        bool is_delivering;
        bool is_overtaken; // something changed during the fetch
        char secret[];
};

static uint64_t hash_of(const struct tokens *tokens, const char *secret)
{
        return lictor_siphash64(tokens->compiler.key, secret, strlen(secret));
}

static struct cached_token *find(const struct tokens *tokens, const char *secret)
{
        struct cached_token *token =
            (struct cached_token *)id_table_find(&tokens->cache.table, hash_of(tokens, secret));

        return token != NULL && acl_secrets_equal(token->secret, secret) ? token : NULL;
}

static void set_identity(struct cached_token *token, struct acl_identity *take_identity)
{
        acl_identity_release(token->identity);
        token->identity = take_identity;
}

static void drop(struct token_cache *cache, struct cached_token *take_token)
{
        id_table_remove(&cache->table, &take_token->node);
        TAILQ_REMOVE(&cache->by_use, take_token, use);
        grant_fetch_cancel(&take_token->fetch);
        acl_identity_release(take_token->identity);
        json_decref(take_token->digests);
        free(take_token);
}

static bool has_expired(const struct cached_token *token)
{
        return token->expiry_ms != 0 && token->expiry_ms <= tokens_unix_ms();
}

// --- Outdating entries.

// returns  the index of the last change that concerns the token, or 0.
static json_int_t last_change(const struct cached_token *token, const json_t *changes)
{
        json_int_t last = 0;

        for (size_t i = 0; i < json_array_size(changes); i++) {
                const json_t *change = json_array_get(changes, i);
                json_int_t index = json_integer_value(json_array_get(change, 1));

                for (size_t k = 0; index > last && k < json_array_size(token->digests); k++) {
                        if (json_equal(json_array_get(change, 0),
                                       json_array_get(token->digests, k)))
                                last = index;
                }
        }
        return last;
}

// The old rights stay for the down policy unless they are known to be wrong: news of a change may
// arrive after a grant that already has it. @changes  not an array: anything may have changed.
static void outdate(struct tokens *tokens, const json_t *changes)
{
        struct cached_token *token;

        TAILQ_FOREACH(token, &tokens->cache.by_use, use)
        {
                json_int_t index = last_change(token, changes);

                token->is_overtaken = true;
                if (index > token->change_index)
                        set_identity(token, NULL);
                else if (index == 0 && json_is_array(changes))
                        continue;
                token->fresh_until_ms = 0;
                tokens_notify(tokens);
        }
}

static void watch_changes(uv_timer_t *timer);

static void on_changes(void *arg, json_t *answer, const char *error)
{
        struct tokens *tokens = arg;
        struct token_cache *cache = &tokens->cache;
        json_int_t index = json_schema_int(answer, "Index"),
                   seen = json_schema_int(cache->seen, "Index");

        cache->watch = NULL;
        if (error != NULL) {
                uv_timer_start(&cache->pause, watch_changes,
                               strstr(error, "can't find method") != NULL ? UNWATCHED_MS : DOWN_MS,
                               0);
                return;
        }
        if (index < seen || strcmp(json_text(answer, "SourceDatacenter"),
                                   json_text(cache->seen, "SourceDatacenter")) != 0)
                outdate(tokens, NULL);
        else if (index > seen)
                outdate(tokens, json_object_get(answer, "Changes"));
        json_decref(cache->seen);
        cache->seen = json_incref(answer);
        uv_timer_start(&cache->pause, watch_changes, WATCH_PAUSE_MS, 0);
}

static void watch_changes(uv_timer_t *timer)
{
        struct tokens *tokens = timer->data;
        struct token_cache *cache = &tokens->cache;

        if (cache->watch != NULL || uv_is_active((uv_handle_t *)timer) ||
            tokens_are_stored(tokens) || consul_servers_in_use(tokens->agent->consul_servers))
                return;
        cache->watch = acl_call_start(
            tokens, "ACL.Changes",
            json_pack("{sIsIsssb}", "MinQueryIndex", json_schema_int(cache->seen, "Index"),
                      "MaxQueryTime", WATCH_WAIT_NS, "SourceDatacenter",
                      json_text(cache->seen, "SourceDatacenter"), "AllowStale", true),
            on_changes, tokens);
}

static void on_tick(uv_timer_t *timer)
{
        struct tokens *tokens = timer->data;
        struct token_cache *cache = &tokens->cache;

        for (struct cached_token *token = TAILQ_FIRST(&cache->by_use), *next; token != NULL;
             token = next) {
                bool is_stale = token->fresh_until_ms <= uv_now(timer->loop) || has_expired(token);
                bool is_useless = token->identity == NULL || token->identity == tokens->while_down;

                next = TAILQ_NEXT(token, use);
                if (is_stale && token->fresh_until_ms != 0) {
                        token->fresh_until_ms = 0;
                        tokens_notify(tokens);
                }
                if (token->fetch.call == NULL &&
                    ((is_stale && is_useless) || cache->table.count > ENTRIES_MAX)) {
                        if (!is_stale)
                                tokens_notify(tokens);
                        drop(cache, token);
                }
        }
        if (cache->table.count == 0)
                uv_timer_stop(timer);
}

// --- Fetching.

static void take_grant(struct tokens *tokens, struct cached_token *token, const json_t *grant)
{
        const struct config_acl *config = tokens->config;
        const json_t *own = json_object_get(grant, "Token"), *id;
        uint64_t ttl_ms = config->token_ttl_ms;
        size_t i;

        set_identity(token, acl_compile(&tokens->compiler, grant));
        token->expiry_ms = acl_expiry_ms(own);
        token->change_index = json_schema_int(grant, "ChangeIndex");
        json_decref(token->digests);
        token->digests = json_pack("[I]", (json_int_t)acl_id_digest(json_text(own, "AccessorID")));
        for (enum acl_kind kind = ACL_POLICIES; kind <= ACL_ROLES; kind++) {
                uint64_t limit_ms =
                    kind == ACL_POLICIES ? config->policy_ttl_ms : config->role_ttl_ms;
                json_t *ids = acl_grant_links(grant, kind);

                json_array_foreach(ids, i, id)
                {
                        json_array_append_new(token->digests,
                                              json_integer(acl_id_digest(json_string_value(id))));
                        ttl_ms = limit_ms < ttl_ms ? limit_ms : ttl_ms;
                }
                json_decref(ids);
        }
        token->fresh_until_ms = uv_now(&tokens->agent->loop) + (token->is_overtaken ? 0 : ttl_ms);
        watch_changes(&tokens->cache.pause);
}

// A refusal is an answer: a caller who could provoke one must not get the down policy by it.
static void take_failure(struct tokens *tokens, struct cached_token *token, const char *error)
{
        bool extends = token->identity != NULL && tokens->config->down_policy > ACL_DOWN_DENY;

        token->fresh_until_ms = uv_now(&tokens->agent->loop) + DOWN_MS;
        if (acl_is_refusal(error)) {
                set_identity(token, NULL);
        } else if (tokens_are_stored(tokens)) {
                set_identity(token, NULL);
                token->error = NO_LEADER_TEXT;
        } else if (tokens->model == NULL && strstr(error, ACL_DISABLED_TEXT) != NULL) {
                // ACLs are being rolled out, and this client's servers do not have them yet.
                set_identity(token, acl_identity_hold(tokens->unrestricted));
        } else if (!extends && strstr(error, "rate limit") != NULL) {
                set_identity(token, NULL);
                token->error = ACL_BUSY_TEXT;
        } else if (!extends || token->identity == tokens->unrestricted) {
                log_debug(tokens->agent->log, "agent.acl", "Error resolving token: error=\"%s\"",
                          error);
                set_identity(token, acl_identity_hold(tokens->while_down));
        }
}

static void deliver(struct cached_token *token)
{
        struct tokens_wait *wait;

        token->is_delivering = true;
        while (token->fetch.call == NULL && (wait = TAILQ_FIRST(&token->waits)) != NULL) {
                TAILQ_REMOVE(&token->waits, wait, entry);
                wait->done(wait->arg, token->identity,
                           token->identity == NULL ? token->error : NULL);
                free(wait);
        }
        token->is_delivering = false;
}

static bool is_own(const struct tokens *tokens, const char *secret)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                if (acl_secrets_equal(tokens->own[which], secret))
                        return true;
        }
        return strcmp(secret, ACL_ANONYMOUS_SECRET) == 0;
}

static void on_fetched(void *arg, json_t *grant, const char *error)
{
        struct cached_token *token = arg;
        struct tokens *tokens = token->fetch.tokens;
        struct acl_identity *before = acl_identity_hold(token->identity);

        tokens->cache.fetch_count--;
        token_times_add(&tokens->resolve_times, token->asked_ns);
        token->error = tokens_not_found(tokens);
        if (grant != NULL)
                take_grant(tokens, token, grant);
        else
                take_failure(tokens, token, error);
        if (has_expired(token))
                set_identity(token, NULL);
        if (before != NULL &&
            (token->identity == NULL || !acl_same_rights(before, token->identity)))
                tokens_notify(tokens);
        acl_identity_release(before);
        deliver(token);
        // One of the agent's own stays until the tick, whose notice has its users try again.
        if (token->fetch.call == NULL && token->identity == NULL && !is_own(tokens, token->secret))
                drop(&tokens->cache, token);
}

static bool begin_fetch(struct token_cache *cache, struct cached_token *token)
{
        if (token->fetch.call == NULL && cache->fetch_count < FETCHES_MAX &&
            grant_fetch_start(&token->fetch)) {
                token->is_overtaken = false;
                cache->fetch_count++;
                cache->misses++;
                token->asked_ns = uv_hrtime();
        }
        return token->fetch.call != NULL;
}

const struct acl_identity *token_cache_get(struct tokens *tokens, const char *secret,
                                           const char **error)
{
        struct cached_token *token = find(tokens, secret);

        if (token != NULL && token->is_delivering) {
                *error = token->identity == NULL ? token->error : NULL;
                return token->identity;
        }
        if (token == NULL || token->identity == NULL || has_expired(token) ||
            tokens_are_stored(tokens))
                return NULL;
        TAILQ_REMOVE(&tokens->cache.by_use, token, use);
        TAILQ_INSERT_TAIL(&tokens->cache.by_use, token, use);
        // Servers may be back at any moment, and then the down policy must end.
        if (token->identity == tokens->while_down)
                return NULL;
        if (uv_now(&tokens->agent->loop) < token->fresh_until_ms ||
            (tokens->config->down_policy == ACL_DOWN_ASYNC_CACHE &&
             begin_fetch(&tokens->cache, token))) {
                tokens->cache.hits++;
                return token->identity;
        }
        return NULL;
}

static struct cached_token *find_or_add(struct tokens *tokens, const char *secret)
{
        struct cached_token *token = find(tokens, secret);
        struct token_cache *cache = &tokens->cache;
        size_t size = strlen(secret) + 1;

        if (token != NULL || cache->fetch_count == FETCHES_MAX)
                return token;
        token = calloc(1, sizeof(*token) + size);
        if (token == NULL)
                return NULL;
        memcpy(token->secret, secret, size);
        token->node.id = hash_of(tokens, secret);
        token->fetch = (struct grant_fetch){
            .tokens = tokens, .secret = token->secret, .done = on_fetched, .arg = token};
        TAILQ_INIT(&token->waits);
        id_table_add(&cache->table, &token->node);
        TAILQ_INSERT_TAIL(&cache->by_use, token, use);
        if (!uv_is_active((uv_handle_t *)&cache->tick))
                uv_timer_start(&cache->tick, on_tick, TICK_MS, TICK_MS);
        return token;
}

struct tokens_wait *tokens_resolve_later(struct tokens *tokens, const char *secret,
                                         tokens_resolved_fn done, void *arg)
{
        struct cached_token *token =
            tokens->is_stopped
                ? NULL
                : find_or_add(tokens, *secret != '\0' ? secret : ACL_ANONYMOUS_SECRET);
        struct tokens_wait *wait =
            token != NULL && begin_fetch(&tokens->cache, token) ? malloc(sizeof(*wait)) : NULL;

        if (wait != NULL) {
                *wait = (struct tokens_wait){.done = done, .arg = arg, .token = token};
                TAILQ_INSERT_TAIL(&token->waits, wait, entry);
        }
        return wait;
}

void tokens_cancel(struct tokens_wait *take_wait)
{
        if (take_wait != NULL)
                TAILQ_REMOVE(&take_wait->token->waits, take_wait, entry);
        free(take_wait);
}

void token_cache_init(struct tokens *tokens)
{
        struct token_cache *cache = &tokens->cache;

        id_table_init(&cache->table);
        TAILQ_INIT(&cache->by_use);
        uv_timer_init(&tokens->agent->loop, &cache->tick);
        uv_timer_init(&tokens->agent->loop, &cache->pause);
        cache->tick.data = cache->pause.data = tokens;
}

void token_cache_stop(struct tokens *tokens)
{
        struct token_cache *cache = &tokens->cache;

        for (struct cached_token *token = TAILQ_FIRST(&cache->by_use), *next; token != NULL;
             token = next) {
                next = TAILQ_NEXT(token, use);
                grant_fetch_cancel(&token->fetch);
                set_identity(token, NULL);
                token->error = "this agent is stopping";
                deliver(token);
                drop(cache, token);
        }
        id_table_fini(&cache->table);
        acl_call_cancel(cache->watch);
        json_decref(cache->seen);
        uv_close((uv_handle_t *)&cache->tick, NULL);
        uv_close((uv_handle_t *)&cache->pause, NULL);
}
