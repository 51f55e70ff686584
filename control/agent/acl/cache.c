// Tokens that servers have resolved. An entry is fresh for its TTL, or until ACL.Changes names its
// token or one of its roles or policies. Unknown secrets are not remembered.

#include "control/agent/acl/resolver_internal.h"
#include "control/agent/consul_servers.h"
#include "control/agent/task/remote_watch.h"
#include "lictor/siphash.h"

#define ENTRIES_MAX    8192
#define FETCHES_MAX    1024
#define TICK_MS        1000
#define DOWN_MS        1000 // between two attempts while no server answers
#define WATCH_PAUSE_MS 100
#define WATCH_WAIT_NS  120000000000LL
#define UNWATCHED_MS   600000 // after servers that lack ACL.Changes

struct acl_resolver_wait {
        acl_resolved_fn done;
        void *arg;
        struct cached_token *token;
        uint64_t announced_index; // the cache's, when it began
        TAILQ_ENTRY(acl_resolver_wait) entry;
};

TAILQ_HEAD(acl_resolver_waits, acl_resolver_wait);

struct cached_token {
        struct id_node node;
        TAILQ_ENTRY(cached_token) use;
        struct acl_resolver_waits waits;
        struct acl_resolver *resolver;
        struct task *fetch;            // NULL unless one is under way
        struct acl_identity *identity; // NULL if there is none to fall back on
        json_t *digests;               // of the IDs that it depends on
        json_int_t change_index;       // of the last change that its grant has
        uint64_t asked_index;          // announced when the last fetch began
        uint64_t known_index;          // the same for the last that has ended, or its grant's
        const struct error *error;     // instead, for those who have waited
        uint64_t fresh_until_ms;       // loop time; 0 once listeners know that it is stale
        uint64_t expiry_ms;            // Unix time; 0: never
        uint64_t asked_ns;
        bool is_delivering;
        bool is_overtaken; // something changed during the fetch
        char secret[];
};

static uint64_t hash_of(const struct acl_resolver *resolver, const char *secret)
{
        return lictor_siphash64(resolver->compiler.key, secret, strlen(secret));
}

static struct cached_token *find(const struct acl_resolver *resolver, const char *secret)
{
        struct cached_token *token =
            (struct cached_token *)id_table_find(&resolver->cache.table, hash_of(resolver, secret));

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
        task_cancel(take_token->fetch);
        acl_identity_release(take_token->identity);
        json_decref(take_token->digests);
        free(take_token);
}

static bool has_expired(const struct cached_token *token)
{
        return token->expiry_ms != 0 && token->expiry_ms <= acl_resolver_unix_ms();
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
static void outdate(struct acl_resolver *resolver, const json_t *changes)
{
        struct cached_token *token;

        // Indexes may have begun anew.
        if (changes == NULL)
                resolver->cache.announced_index = 0;
        TAILQ_FOREACH(token, &resolver->cache.by_use, use)
        {
                json_int_t index = last_change(token, changes);

                if (changes == NULL)
                        token->asked_index = token->known_index = 0;
                token->is_overtaken = true;
                if (index > token->change_index)
                        set_identity(token, NULL);
                else if (index == 0 && json_is_array(changes))
                        continue;
                token->fresh_until_ms = 0;
                acl_resolver_notify(resolver);
        }
}

static void on_changes(struct task *task)
{
        struct acl_resolver *resolver = task->agent->acl_resolver;
        const json_t *answer = task->result, *before = task_var(task, "Seen");
        json_int_t index = json_schema_int(answer, "Index"),
                   seen = json_schema_int(before, "Index");

        resolver->cache.watched_index = (uint64_t)index;
        if (index < seen || strcmp(json_text(answer, "SourceDatacenter"),
                                   json_text(before, "SourceDatacenter")) != 0)
                outdate(resolver, NULL);
        else if (index > seen)
                outdate(resolver, json_object_get(answer, "Changes"));
        task_keep(task, "Seen");
        remote_watch_again(task, index);
}

// The index of the answer Seen holds after failures too, for the changes since then are wanted.
static void watch_changes(struct task *task)
{
        const json_t *seen = task_var(task, "Seen");

        if (json_object_del(task->vars, "Unsupported") == 0)
                remote_watch_postpone(task, UNWATCHED_MS);
        else if (tokens_are_stored(task->agent->acl_resolver) ||
                 consul_servers_in_use(task->agent->consul_servers))
                remote_watch_postpone(task, TICK_MS);
        else
                acl_await(task, acl_method_find("ACL.Changes"),
                          json_pack("{sIsIsssb}", "MinQueryIndex", json_schema_int(seen, "Index"),
                                    "MaxQueryTime", WATCH_WAIT_NS, "SourceDatacenter",
                                    json_text(seen, "SourceDatacenter"), "AllowStale", true),
                          on_changes);
}

static void on_watch_failed(struct task *task)
{
        if (task->error.code == ERROR_NO_METHOD)
                json_object_set_new(task->vars, "Unsupported", json_true());
}

static const struct remote_watch changes_watch = {watch_changes, on_watch_failed, WATCH_PAUSE_MS,
                                                  WATCH_PAUSE_MS, DOWN_MS};

static void on_tick(uv_timer_t *timer)
{
        struct acl_resolver *resolver = timer->data;
        struct token_cache *cache = &resolver->cache;

        for (struct cached_token *token = TAILQ_FIRST(&cache->by_use), *next; token != NULL;
             token = next) {
                bool is_stale = token->fresh_until_ms <= uv_now(timer->loop) || has_expired(token);
                bool is_useless =
                    token->identity == NULL || token->identity == resolver->while_down;

                next = TAILQ_NEXT(token, use);
                if (is_stale && token->fresh_until_ms != 0) {
                        token->fresh_until_ms = 0;
                        acl_resolver_notify(resolver);
                }
                if (token->fetch == NULL &&
                    ((is_stale && is_useless) || cache->table.count > ENTRIES_MAX)) {
                        if (!is_stale)
                                acl_resolver_notify(resolver);
                        drop(cache, token);
                }
        }
        if (cache->table.count == 0)
                uv_timer_stop(timer);
}

void acl_resolver_announce(struct acl_resolver *resolver, uint64_t index)
{
        if (index > resolver->cache.announced_index)
                resolver->cache.announced_index = index;
}

// --- Fetching.

static void take_grant(struct acl_resolver *resolver, struct cached_token *token,
                       const json_t *grant)
{
        const struct config_acl *config = resolver->config;
        const json_t *own = json_object_get(grant, "Token"), *id;
        uint64_t ttl_ms = config->token_ttl_ms;
        size_t i;

        set_identity(token, acl_compile(&resolver->compiler, grant));
        token->expiry_ms = acl_expiry_ms(own);
        token->change_index = json_schema_int(grant, "ChangeIndex");
        if ((uint64_t)token->change_index > token->known_index)
                token->known_index = (uint64_t)token->change_index;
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
        token->fresh_until_ms = uv_now(&resolver->agent->loop) + (token->is_overtaken ? 0 : ttl_ms);
        if (resolver->cache.watch == NULL && !tokens_are_stored(resolver) &&
            !consul_servers_in_use(resolver->agent->consul_servers))
                resolver->cache.watch =
                    remote_watch_start(resolver->agent, &changes_watch, json_object(), NULL);
}

// A refusal is an answer: a caller who could provoke one must not get the down policy by it.
static void take_failure(struct acl_resolver *resolver, struct cached_token *token,
                         const struct error *error)
{
        bool extends = token->identity != NULL && resolver->config->down_policy > ACL_DOWN_DENY;

        token->fresh_until_ms = uv_now(&resolver->agent->loop) + DOWN_MS;
        if (error_is_acl_refusal(error)) {
                set_identity(token, NULL);
        } else if (tokens_are_stored(resolver)) {
                set_identity(token, NULL);
                token->error = error_of(ERROR_NO_LEADER);
        } else if (resolver->model == NULL && error->code == ERROR_ACL_DISABLED) {
                // ACLs are being rolled out, and this client's servers do not have them yet.
                set_identity(token, acl_identity_hold(resolver->unrestricted));
        } else if (!extends && error_is_rate_limit(error)) {
                set_identity(token, NULL);
                token->error = error_of(ERROR_ACL_BUSY);
        } else if (!extends || token->identity == resolver->unrestricted) {
                log_debug(resolver->agent->log, "agent.acl", "Error resolving token: error=\"%s\"",
                          error->text);
                set_identity(token, acl_identity_hold(resolver->while_down));
        }
}

static bool begin_fetch(struct token_cache *cache, struct cached_token *token);

static void deliver(struct cached_token *token)
{
        struct token_cache *cache = &token->resolver->cache;
        struct acl_resolver_wait *wait;

        token->is_delivering = true;
        while (token->fetch == NULL && (wait = TAILQ_FIRST(&token->waits)) != NULL) {
                // It has joined a fetch that may have come before a change which it knows of.
                // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the one freed below has left the list
                if (token->identity != NULL && wait->announced_index > token->known_index &&
                    cache->announced_index > token->known_index && begin_fetch(cache, token))
                        break;
                TAILQ_REMOVE(&token->waits, wait, entry);
                wait->done(wait->arg, token->identity,
                           token->identity == NULL ? token->error : NULL);
                free(wait);
        }
        token->is_delivering = false;
}

static bool is_own(const struct acl_resolver *resolver, const char *secret)
{
        for (enum own_token which = 0; which < OWN_TOKEN_COUNT; which++) {
                if (acl_secrets_equal(resolver->own[which], secret))
                        return true;
        }
        return strcmp(secret, ACL_ANONYMOUS_SECRET) == 0;
}

static void on_fetched(void *arg, const struct error *error, json_t *grant)
{
        struct cached_token *token = arg;
        struct acl_resolver *resolver = token->resolver;
        struct acl_identity *before = acl_identity_hold(token->identity);

        token->fetch = NULL;
        resolver->cache.fetch_count--;
        token_times_add(&resolver->resolve_times, token->asked_ns);
        token->error = acl_resolver_not_found(resolver);
        token->known_index = token->asked_index;
        if (grant != NULL)
                take_grant(resolver, token, grant);
        else
                take_failure(resolver, token, error);
        if (has_expired(token))
                set_identity(token, NULL);
        if (before != NULL &&
            (token->identity == NULL || !acl_same_rights(before, token->identity)))
                acl_resolver_notify(resolver);
        acl_identity_release(before);
        deliver(token);
        // One of the agent's own stays until the tick, whose notice has its users try again.
        if (token->fetch == NULL && token->identity == NULL && !is_own(resolver, token->secret))
                drop(&resolver->cache, token);
}

static bool begin_fetch(struct token_cache *cache, struct cached_token *token)
{
        if (token->fetch == NULL && cache->fetch_count < FETCHES_MAX) {
                token->fetch =
                    task_start(token->resolver->agent, grant_fetch,
                               json_pack("{so}", "Secret", json_string_nocheck(token->secret)),
                               on_fetched, token);
                token->is_overtaken = false;
                token->asked_index = cache->announced_index;
                cache->fetch_count++;
                cache->misses++;
                token->asked_ns = uv_hrtime();
        }
        return token->fetch != NULL;
}

const struct acl_identity *token_cache_get(struct acl_resolver *resolver, const char *secret,
                                           const struct error **error)
{
        struct cached_token *token = find(resolver, secret);

        if (token != NULL && token->is_delivering) {
                *error = token->identity == NULL ? token->error : NULL;
                return token->identity;
        }
        if (token == NULL || token->identity == NULL || has_expired(token) ||
            tokens_are_stored(resolver))
                return NULL;
        TAILQ_REMOVE(&resolver->cache.by_use, token, use);
        TAILQ_INSERT_TAIL(&resolver->cache.by_use, token, use);
        // Servers may be back at any moment, and then the down policy must end.
        if (token->identity == resolver->while_down)
                return NULL;
        if (resolver->cache.announced_index > token->known_index &&
            resolver->cache.announced_index > resolver->cache.watched_index)
                return NULL;
        if (uv_now(&resolver->agent->loop) < token->fresh_until_ms ||
            (resolver->config->down_policy == ACL_DOWN_ASYNC_CACHE &&
             begin_fetch(&resolver->cache, token))) {
                resolver->cache.hits++;
                return token->identity;
        }
        return NULL;
}

static struct cached_token *find_or_add(struct acl_resolver *resolver, const char *secret)
{
        struct cached_token *token = find(resolver, secret);
        struct token_cache *cache = &resolver->cache;
        size_t size = strlen(secret) + 1;

        if (token != NULL || cache->fetch_count == FETCHES_MAX)
                return token;
        token = calloc(1, sizeof(*token) + size);
        if (token == NULL)
                return NULL;
        memcpy(token->secret, secret, size);
        token->node.id = hash_of(resolver, secret);
        token->resolver = resolver;
        TAILQ_INIT(&token->waits);
        id_table_add(&cache->table, &token->node);
        TAILQ_INSERT_TAIL(&cache->by_use, token, use);
        if (!uv_is_active((uv_handle_t *)&cache->tick))
                uv_timer_start(&cache->tick, on_tick, TICK_MS, TICK_MS);
        return token;
}

struct acl_resolver_wait *acl_resolve_later(struct acl_resolver *resolver, const char *secret,
                                            acl_resolved_fn done, void *arg)
{
        struct cached_token *token =
            resolver->is_stopped
                ? NULL
                : find_or_add(resolver, *secret != '\0' ? secret : ACL_ANONYMOUS_SECRET);
        struct acl_resolver_wait *wait =
            token != NULL && begin_fetch(&resolver->cache, token) ? malloc(sizeof(*wait)) : NULL;

        if (wait != NULL) {
                *wait =
                    (struct acl_resolver_wait){.done = done,
                                               .arg = arg,
                                               .token = token,
                                               .announced_index = resolver->cache.announced_index};
                TAILQ_INSERT_TAIL(&token->waits, wait, entry);
        }
        return wait;
}

void acl_resolver_cancel(struct acl_resolver_wait *take_wait)
{
        if (take_wait != NULL)
                TAILQ_REMOVE(&take_wait->token->waits, take_wait, entry);
        free(take_wait);
}

void token_cache_init(struct acl_resolver *resolver)
{
        struct token_cache *cache = &resolver->cache;

        id_table_init(&cache->table);
        TAILQ_INIT(&cache->by_use);
        uv_timer_init(&resolver->agent->loop, &cache->tick);
        cache->tick.data = resolver;
}

void token_cache_stop(struct acl_resolver *resolver)
{
        static const struct error stopping = {.text = "this agent is stopping"};
        struct token_cache *cache = &resolver->cache;

        for (struct cached_token *token = TAILQ_FIRST(&cache->by_use), *next; token != NULL;
             token = next) {
                next = TAILQ_NEXT(token, use);
                task_cancel(token->fetch);
                token->fetch = NULL;
                set_identity(token, NULL);
                token->error = &stopping;
                deliver(token);
                drop(cache, token);
        }
        id_table_fini(&cache->table);
        task_cancel(cache->watch);
        uv_close((uv_handle_t *)&cache->tick, NULL);
}
