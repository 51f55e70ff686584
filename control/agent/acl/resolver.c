#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/text/strconv.h"
#include "lictor/bytes.h"

// Longer secrets are unknown without a question to the servers.
#define SECRET_MAX 1024

uint64_t tokens_unix_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

// --- Notices.

void tokens_listen(struct tokens *tokens, struct tokens_listener *listener)
{
        tokens_unlisten(listener);
        LIST_INSERT_HEAD(&tokens->listeners, listener, entry);
}

void tokens_unlisten(struct tokens_listener *listener)
{
        if (listener->entry.le_prev != NULL)
                LIST_REMOVE(listener, entry);
        listener->entry.le_prev = NULL;
}

static void on_notice(uv_timer_t *timer)
{
        struct tokens *tokens = timer->data;
        struct tokens_listener *next = LIST_FIRST(&tokens->listeners), place = {0};

        // A placeholder keeps the position, whichever listeners are removed.
        while (next != NULL) {
                LIST_INSERT_AFTER(next, &place, entry);
                next->changed(next->arg);
                next = LIST_NEXT(&place, entry);
                LIST_REMOVE(&place, entry);
        }
        token_duties_wake(tokens);
}

void tokens_notify(struct tokens *tokens)
{
        if (!tokens->is_stopped && !uv_is_active((uv_handle_t *)&tokens->notice))
                uv_timer_start(&tokens->notice, on_notice, 0, 0);
}

static void on_model_changed(void *arg)
{
        tokens_notify(arg);
}

// --- Resolution.

bool tokens_enabled(const struct tokens *tokens)
{
        return tokens != NULL && tokens->config->enabled;
}

bool tokens_default_allows(const struct tokens *tokens)
{
        return !tokens_enabled(tokens) || tokens->config->default_allows;
}

static bool uses_store(const struct tokens *tokens)
{
        return tokens->model != NULL && (tokens->in_primary || tokens->config->replicates_tokens);
}

// Replication copies the anonymous token last.
bool tokens_are_stored(const struct tokens *tokens)
{
        return uses_store(tokens) &&
               (tokens->in_primary ||
                acl_model_get(tokens->model, ACL_TOKENS, ACL_ANONYMOUS_ACCESSOR) != NULL);
}

bool tokens_may_be_local(const struct tokens *tokens)
{
        return tokens->in_primary ||
               (tokens->config->replicates_tokens && *tokens->own[OWN_TOKEN_REPLICATION] != '\0');
}

const char *tokens_not_found(const struct tokens *tokens)
{
        if (tokens->model != NULL && tokens->in_primary &&
            store_document_get(tokens->agent->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK) ==
                NULL)
                return "ACL system must be bootstrapped before making any requests that require "
                       "authorization: " TOKENS_NOT_FOUND_TEXT;
        return TOKENS_NOT_FOUND_TEXT;
}

// A follower may not have applied a new token yet.
static bool may_lag(const struct server *server)
{
        return server == NULL || !server_has_caught_up(server) ||
               (!server_leads(server) && *server_leader_address(server) != '\0');
}

static const struct acl_identity *resolve_unstored(struct tokens *tokens, const char *secret,
                                                   const char **error)
{
        bool is_complete = tokens_are_stored(tokens);

        if (is_complete && strcmp(secret, ACL_ANONYMOUS_SECRET) == 0)
                return tokens->anonymous;
        if (strcmp(secret, "allow") == 0 || strcmp(secret, "deny") == 0 ||
            strcmp(secret, "manage") == 0)
                *error = TOKENS_ROOT_TEXT;
        else if (strnlen(secret, SECRET_MAX + 1) > SECRET_MAX || tokens->is_stopped ||
                 (is_complete && !may_lag(tokens->agent->server) && !token_is_due(tokens, secret)))
                *error = tokens_not_found(tokens);
        else
                return token_cache_get(tokens, secret, error);
        return NULL;
}

static const struct acl_identity *resolve(struct tokens *tokens, const char *secret,
                                          const char **error)
{
        struct acl_entry *token;

        if (*secret == '\0')
                secret = ACL_ANONYMOUS_SECRET;
        else if (acl_secrets_equal(secret, tokens->own[OWN_TOKEN_RECOVERY]))
                return tokens->recovery;
        token = uses_store(tokens) ? acl_model_find(tokens->model, ACL_TOKENS, secret) : NULL;
        if (token == NULL)
                return resolve_unstored(tokens, secret, error);
        if (token->expiry.at_ms == 0 || !acl_has_expired(token, tokens_unix_ms()))
                return acl_identity_of(&tokens->compiler, tokens->model, token);
        *error = TOKENS_NOT_FOUND_TEXT;
        return NULL;
}

const struct acl_identity *tokens_resolve(struct tokens *tokens, const char *secret,
                                          const char **error)
{
        const struct acl_identity *identity;
        uint64_t start_ns;

        *error = NULL;
        if (!tokens->config->enabled)
                return tokens->unrestricted;
        start_ns = uv_hrtime();
        identity = resolve(tokens, secret, error);
        if (identity != NULL || *error != NULL)
                token_times_add(&tokens->resolve_times, start_ns);
        return identity;
}

struct acl_identity *tokens_compile(struct tokens *tokens, const json_t *grant)
{
        return acl_compile(&tokens->compiler, grant);
}

// --- Start and end.

static struct acl_identity *make_recovery(const char *node)
{
        static const char source[] = "the agent recovery token";
        struct acl_authorizer *authorizer;
        struct acl_identity *identity;
        struct acl_rules rules = {0};
        char accessor[320];

        snprintf(accessor, sizeof(accessor), "agent-recovery:%s", node);
        acl_rules_add(&rules, &(struct acl_rule){ACL_AGENT, ACL_WRITE, false, node, source});
        acl_rules_add(&rules, &(struct acl_rule){ACL_NODE, ACL_READ, true, "", source});
        authorizer = acl_authorizer_compile(&rules);
        identity = acl_identity_create(accessor, authorizer, ACL_DEFAULT_DENY);
        acl_authorizer_release(authorizer);
        acl_rules_fini(&rules);
        return identity;
}

static void log_fault(void *arg, const struct acl_fault *fault)
{
        const struct tokens *tokens = arg;

        log_error(tokens->agent->log, "agent.acl",
                  "tokens with %s have no rights, as its rules cannot be parsed: error=%s",
                  fault->source, GO_QUOTED(fault->error.text));
}

static void make_identities(struct tokens *tokens)
{
        enum acl_default fallback =
            tokens->config->default_allows ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY;

        tokens->compiler.datacenter = tokens->agent->config->datacenter;
        tokens->compiler.fallback = fallback;
        tokens->compiler.on_fault = log_fault;
        tokens->compiler.arg = tokens;
        acl_compiler_init(&tokens->compiler);
        tokens->unrestricted = acl_identity_create("", NULL, ACL_DEFAULT_MANAGE);
        tokens->anonymous = acl_identity_create(ACL_ANONYMOUS_ACCESSOR, NULL, fallback);
        tokens->recovery = make_recovery(tokens->agent->config->node_name);
        if (tokens->config->down_policy <= ACL_DOWN_DENY)
                fallback = tokens->config->down_policy == ACL_DOWN_ALLOW ? ACL_DEFAULT_ALLOW
                                                                         : ACL_DEFAULT_DENY;
        tokens->while_down = acl_identity_create("primary-dc-down", NULL, fallback);
}

int tokens_create(struct agent *agent, char *error, size_t error_size)
{
        struct tokens *tokens = calloc(1, sizeof(*tokens));

        if (tokens == NULL || getentropy(tokens->compiler.key, sizeof(tokens->compiler.key)) < 0) {
                free(tokens);
                return error_set(error, error_size,
                                 "cannot set up ACLs: no memory or no random numbers");
        }
        agent->tokens = tokens;
        tokens->agent = agent;
        tokens->config = &agent->config->acl;
        tokens->in_primary =
            *agent->config->primary_datacenter == '\0' ||
            text_equal_fold(agent->config->datacenter, agent->config->primary_datacenter);
        tokens->key_sets = json_object();
        TAILQ_INIT(&tokens->calls);
        TAILQ_INIT(&tokens->in_turn);
        uv_timer_init(&agent->loop, &tokens->notice);
        uv_timer_init(&agent->loop, &tokens->duty_timer);
        tokens->notice.data = tokens->duty_timer.data = tokens;
        for (enum acl_kind kind = 0; kind < ARRAY_LEN(tokens->streams); kind++) {
                struct replica_stream *stream = &tokens->streams[kind];

                *stream = (struct replica_stream){.tokens = tokens, .kind = kind};
                uv_timer_init(&agent->loop, &stream->timer);
                stream->timer.data = stream;
        }
        make_identities(tokens);
        token_cache_init(tokens);
        if (tokens->config->enabled && agent->config->server)
                tokens->model =
                    acl_model_create(agent->store, tokens->compiler.key, on_model_changed, tokens);
        return own_tokens_load(tokens, error, error_size);
}

void tokens_stop(struct tokens *tokens)
{
        if (tokens == NULL)
                return;
        tokens_set_leading(tokens, false);
        tokens->is_stopped = true;
        token_cache_stop(tokens);
        while (!TAILQ_EMPTY(&tokens->calls))
                acl_call_finish(TAILQ_FIRST(&tokens->calls), NULL, "this agent is stopping");
        asker_destroy(tokens->asker);
        uv_close((uv_handle_t *)&tokens->notice, NULL);
        uv_close((uv_handle_t *)&tokens->duty_timer, NULL);
        for (size_t i = 0; i < ARRAY_LEN(tokens->streams); i++)
                uv_close((uv_handle_t *)&tokens->streams[i].timer, NULL);
}

void tokens_destroy(struct tokens *take_tokens)
{
        if (take_tokens == NULL)
                return;
        acl_model_destroy(take_tokens->model);
        acl_compiler_fini(&take_tokens->compiler);
        acl_identity_release(take_tokens->unrestricted);
        acl_identity_release(take_tokens->anonymous);
        acl_identity_release(take_tokens->recovery);
        acl_identity_release(take_tokens->while_down);
        json_decref(take_tokens->given);
        json_decref(take_tokens->key_sets);
        free(take_tokens);
}
