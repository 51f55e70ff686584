#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

#include "control/agent/acl/resolver_internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/text/strconv.h"

// Longer secrets are unknown without a question to the servers.
#define SECRET_MAX 1024

uint64_t acl_resolver_unix_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

// --- Notices.

void acl_resolver_listen(struct acl_resolver *resolver, struct acl_resolver_listener *listener)
{
        acl_resolver_unlisten(listener);
        LIST_INSERT_HEAD(&resolver->listeners, listener, entry);
}

void acl_resolver_unlisten(struct acl_resolver_listener *listener)
{
        if (listener->entry.le_prev != NULL)
                LIST_REMOVE(listener, entry);
        listener->entry.le_prev = NULL;
}

static void on_notice(uv_timer_t *timer)
{
        struct acl_resolver *resolver = timer->data;
        struct acl_resolver_listener *next = LIST_FIRST(&resolver->listeners), place = {0};

        // A placeholder keeps the position, whichever listeners are removed.
        while (next != NULL) {
                LIST_INSERT_AFTER(next, &place, entry);
                next->changed(next->arg);
                next = LIST_NEXT(&place, entry);
                LIST_REMOVE(&place, entry);
        }
        acl_leader_wake(resolver);
}

void acl_resolver_notify(struct acl_resolver *resolver)
{
        if (!resolver->is_stopped && !uv_is_active((uv_handle_t *)&resolver->notice))
                uv_timer_start(&resolver->notice, on_notice, 0, 0);
}

static void on_model_changed(void *arg)
{
        acl_resolver_notify(arg);
}

// --- Resolution.

bool acl_resolver_enabled(const struct acl_resolver *resolver)
{
        return resolver != NULL && resolver->config->enabled;
}

bool acl_resolver_default_allows(const struct acl_resolver *resolver)
{
        return !acl_resolver_enabled(resolver) || resolver->config->default_allows;
}

static bool uses_store(const struct acl_resolver *resolver)
{
        return resolver->model != NULL &&
               (resolver->in_primary || resolver->config->replicates_tokens);
}

// Replication copies the anonymous token last.
bool tokens_are_stored(const struct acl_resolver *resolver)
{
        return uses_store(resolver) &&
               (resolver->in_primary ||
                acl_model_get(resolver->model, ACL_TOKENS, ACL_ANONYMOUS_ACCESSOR) != NULL);
}

bool tokens_may_be_local(const struct acl_resolver *resolver)
{
        return resolver->in_primary || (resolver->config->replicates_tokens &&
                                        *resolver->own[OWN_TOKEN_REPLICATION] != '\0');
}

const struct error *acl_resolver_not_found(const struct acl_resolver *resolver)
{
        static const struct error too_early = {
            .text = "ACL system must be bootstrapped before making any requests that require "
                    "authorization: " ERROR_ACL_NOT_FOUND_TEXT,
            .code = ERROR_ACL_NOT_FOUND};

        if (resolver->model != NULL && resolver->in_primary &&
            store_document_get(resolver->agent->store, ACL_BOOTSTRAP_MARK, ACL_BOOTSTRAP_MARK) ==
                NULL)
                return &too_early;
        return error_of(ERROR_ACL_NOT_FOUND);
}

// A follower may not have applied a new token yet.
static bool may_lag(const struct server *server)
{
        return server == NULL || !server_has_caught_up(server) ||
               (!server_leads(server) && *server_leader_address(server) != '\0');
}

static const struct acl_identity *resolve_unstored(struct acl_resolver *resolver,
                                                   const char *secret, const struct error **error)
{
        bool is_complete = tokens_are_stored(resolver);

        if (is_complete && strcmp(secret, ACL_ANONYMOUS_SECRET) == 0)
                return resolver->anonymous;
        if (strcmp(secret, "allow") == 0 || strcmp(secret, "deny") == 0 ||
            strcmp(secret, "manage") == 0)
                *error = error_of(ERROR_ACL_ROOT);
        else if (strnlen(secret, SECRET_MAX + 1) > SECRET_MAX || resolver->is_stopped ||
                 (is_complete && !may_lag(resolver->agent->server) &&
                  !token_is_due(resolver, secret)))
                *error = acl_resolver_not_found(resolver);
        else
                return token_cache_get(resolver, secret, error);
        return NULL;
}

static const struct acl_identity *resolve(struct acl_resolver *resolver, const char *secret,
                                          const struct error **error)
{
        struct acl_entry *token;

        if (*secret == '\0')
                secret = ACL_ANONYMOUS_SECRET;
        else if (acl_secrets_equal(secret, resolver->own[OWN_TOKEN_RECOVERY]))
                return resolver->recovery;
        token = uses_store(resolver) ? acl_model_find(resolver->model, ACL_TOKENS, secret) : NULL;
        if (token == NULL)
                return resolve_unstored(resolver, secret, error);
        if (token->expiry.at_ms == 0 || !acl_has_expired(token, acl_resolver_unix_ms()))
                return acl_identity_of(&resolver->compiler, resolver->model, token);
        *error = error_of(ERROR_ACL_NOT_FOUND);
        return NULL;
}

const struct acl_identity *acl_resolve(struct acl_resolver *resolver, const char *secret,
                                       const struct error **error)
{
        const struct acl_identity *identity;
        uint64_t start_ns;

        *error = NULL;
        if (!resolver->config->enabled)
                return resolver->unrestricted;
        start_ns = uv_hrtime();
        identity = resolve(resolver, secret, error);
        if (identity != NULL || *error != NULL)
                token_times_add(&resolver->resolve_times, start_ns);
        return identity;
}

uint64_t acl_resolver_change_index(const struct acl_resolver *resolver)
{
        return tokens_are_stored(resolver) ? acl_model_change_index(resolver->model) : 0;
}

enum acl_standing acl_resolver_standing(const struct acl_resolver *resolver,
                                        const struct acl_identity *identity)
{
        if (identity == resolver->while_down)
                return ACL_BY_DOWN_POLICY;
        return identity == resolver->unrestricted || identity == resolver->recovery
                   ? ACL_ONLY_HERE
                   : ACL_AS_AT_SERVERS;
}

struct acl_identity *acl_resolver_compile(struct acl_resolver *resolver, const json_t *grant)
{
        return acl_compile(&resolver->compiler, grant);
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
        const struct acl_resolver *resolver = arg;

        log_error(resolver->agent->log, "agent.acl",
                  "tokens with %s have no rights, as its rules cannot be parsed: error=%s",
                  fault->source, GO_QUOTED(fault->error.text));
}

static void make_identities(struct acl_resolver *resolver)
{
        enum acl_default fallback =
            resolver->config->default_allows ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY;

        resolver->compiler.datacenter = resolver->agent->config->datacenter;
        resolver->compiler.fallback = fallback;
        resolver->compiler.on_fault = log_fault;
        resolver->compiler.arg = resolver;
        acl_compiler_init(&resolver->compiler);
        resolver->unrestricted = acl_identity_create("", NULL, ACL_DEFAULT_MANAGE);
        resolver->anonymous = acl_identity_create(ACL_ANONYMOUS_ACCESSOR, NULL, fallback);
        resolver->recovery = make_recovery(resolver->agent->config->node_name);
        if (resolver->config->down_policy <= ACL_DOWN_DENY)
                fallback = resolver->config->down_policy == ACL_DOWN_ALLOW ? ACL_DEFAULT_ALLOW
                                                                           : ACL_DEFAULT_DENY;
        resolver->while_down = acl_identity_create("primary-dc-down", NULL, fallback);
}

int acl_resolver_create(struct agent *agent, char *error, size_t error_size)
{
        struct acl_resolver *resolver = calloc(1, sizeof(*resolver));

        if (resolver == NULL ||
            getentropy(resolver->compiler.key, sizeof(resolver->compiler.key)) < 0) {
                free(resolver);
                return error_set(error, error_size,
                                 "cannot set up ACLs: no memory or no random numbers");
        }
        agent->acl_resolver = resolver;
        resolver->agent = agent;
        resolver->config = &agent->config->acl;
        resolver->in_primary =
            *agent->config->primary_datacenter == '\0' ||
            text_equal_fold(agent->config->datacenter, agent->config->primary_datacenter);
        resolver->key_sets = json_object();
        uv_timer_init(&agent->loop, &resolver->notice);
        uv_timer_init(&agent->loop, &resolver->duty_timer);
        resolver->notice.data = resolver->duty_timer.data = resolver;
        make_identities(resolver);
        token_cache_init(resolver);
        if (resolver->config->enabled && agent->config->server)
                resolver->model = acl_model_create(agent->store, resolver->compiler.key,
                                                   on_model_changed, resolver);
        return acl_agent_tokens_load(resolver, error, error_size);
}

void acl_resolver_stop(struct acl_resolver *resolver)
{
        if (resolver == NULL)
                return;
        acl_resolver_set_leading(resolver, false);
        resolver->is_stopped = true;
        token_cache_stop(resolver);
        http_client_destroy(resolver->http_client);
        uv_close((uv_handle_t *)&resolver->notice, NULL);
        uv_close((uv_handle_t *)&resolver->duty_timer, NULL);
}

void acl_resolver_destroy(struct acl_resolver *take_resolver)
{
        if (take_resolver == NULL)
                return;
        acl_model_destroy(take_resolver->model);
        acl_compiler_fini(&take_resolver->compiler);
        acl_identity_release(take_resolver->unrestricted);
        acl_identity_release(take_resolver->anonymous);
        acl_identity_release(take_resolver->recovery);
        acl_identity_release(take_resolver->while_down);
        json_decref(take_resolver->given);
        json_decref(take_resolver->key_sets);
        free(take_resolver);
}
