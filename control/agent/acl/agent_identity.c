#include "control/agent/acl/agent_identity.h"

#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/checked_proposer.h"
#include "control/agent/copies.h"
#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher.h"
#include "control/state/acl/methods/model.h"

// No request makes these tokens resolve again when a cached answer expires or servers come back.
#define REFRESH_MS 1000u

// The token of one or more prepared queries.
struct query_token {
        struct acl_hold hold;
        struct query_token *next;
};

struct agent_identity {
        struct agent *agent;
        dns_identity_fn on_dns_identity;
        struct checked_proposer log;
        char *secrets[OWN_TOKEN_COUNT]; // as last applied
        struct acl_hold dns, node;      // the DNS token and the agent token
        struct query_token *query_tokens;
        size_t query_token_count;
        bool is_publishing; // the publisher is asking for a query's identity
        bool is_stopped;
        struct acl_resolver_listener listener;
        uv_timer_t timer;
};

// --- Prepared queries.

static bool has_query_with(const struct store *store, const char *secret)
{
        const struct query_record *record;
        struct store_iter it;

        store_queries(store, &it);
        while ((record = store_next_query(&it)) != NULL) {
                if (acl_secrets_equal(record->query.token, secret))
                        return true;
        }
        return false;
}

static void drop_unused_tokens(struct agent_identity *own)
{
        for (struct query_token **link = &own->query_tokens; *link != NULL;) {
                struct query_token *token = *link;

                if (!own->is_stopped && has_query_with(own->agent->store, token->hold.secret)) {
                        link = &token->next;
                        continue;
                }
                *link = token->next;
                own->query_token_count--;
                acl_hold_end(&token->hold);
                free(token);
        }
}

static void on_query_rights(void *arg, const struct error *error)
{
        const struct agent_identity *own = arg;

        (void)error;
        if (!own->is_publishing)
                publisher_renew_token_queries(own->agent->publisher);
}

// A client's copy has only what its DNS token may read, so its servers execute such queries.
static const struct acl_identity *leave_to_servers(void *arg, const char *secret)
{
        (void)arg;
        (void)secret;
        return acl_nobody();
}

static const struct acl_identity *identity_of_query(void *arg, const char *secret)
{
        struct agent_identity *own = arg;
        struct query_token *token;

        if (own->is_stopped)
                return acl_nobody();
        for (token = own->query_tokens; token != NULL; token = token->next) {
                if (acl_secrets_equal(token->hold.secret, secret))
                        return token->hold.identity;
        }
        token = memory_get(sizeof(*token));
        token->next = own->query_tokens;
        own->query_tokens = token;
        own->query_token_count++;
        own->is_publishing = true;
        acl_hold_begin(&token->hold, own->agent, secret, on_query_rights, own);
        own->is_publishing = false;
        return token->hold.identity;
}

// --- The agent's tokens.

const struct acl_identity *agent_identity_of_dns(const struct agent *agent)
{
        return publisher_identity(agent->publisher);
}

const struct acl_hold *agent_identity_hold(const struct agent *agent, enum own_token which)
{
        if (agent->agent_identity == NULL)
                return NULL;
        return which == OWN_TOKEN_DNS ? &agent->agent_identity->dns : &agent->agent_identity->node;
}

bool agent_identity_is_copy_refused(const struct agent *agent)
{
        return agent->server == NULL && agent->agent_identity != NULL &&
               agent->agent_identity->dns.is_refused;
}

static void on_dns_rights(void *arg, const struct error *error)
{
        struct agent_identity *own = arg;
        const struct agent *agent = own->agent;
        const struct publisher_acl rights = {.identity = own->dns.identity,
                                             .lacks_queries = agent->server == NULL,
                                             .of_query = agent->server != NULL ? identity_of_query
                                                                               : leave_to_servers,
                                             .arg = own};

        // A flood of invented tokens must not switch DNS off.
        if (error != NULL && error_is_rate_limit(error))
                return;
        if (error != NULL && agent->started)
                log_warn(agent->log, "agent.dns",
                         "DNS fails until its token resolves: error=\"%s\"", error->text);
        publisher_set_acl(agent->publisher, &rights);
        own->on_dns_identity(agent);
}

// The agent token may come into being, or get its rights, after the node was refused.
static void on_node_rights(void *arg, const struct error *error)
{
        const struct agent_identity *own = arg;

        if (error == NULL && own->agent->local != NULL)
                local_sync(own->agent->local);
}

// returns  whether the secret is another than at the last call.
static bool take_secret(struct agent_identity *own, enum own_token which)
{
        const char *secret = acl_own_secret(own->agent, which);

        if (own->secrets[which] != NULL && acl_secrets_equal(own->secrets[which], secret))
                return false;
        free(own->secrets[which]);
        own->secrets[which] = acl_copy_secret(secret);
        return true;
}

static void apply_secrets(void *arg)
{
        struct agent_identity *own = arg;
        struct agent *agent = own->agent;
        bool should_sync = take_secret(own, OWN_TOKEN_DEFAULT);

        should_sync |= take_secret(own, OWN_TOKEN_REGISTRATION);
        if (should_sync && agent->local != NULL)
                local_sync(agent->local);
        if (take_secret(own, OWN_TOKEN_AGENT)) {
                acl_hold_end(&own->node);
                acl_hold_begin(&own->node, agent, own->secrets[OWN_TOKEN_AGENT], on_node_rights,
                               own);
                copies_restart(agent->copies, OWN_TOKEN_AGENT);
        }
        if (!take_secret(own, OWN_TOKEN_DNS))
                return;
        acl_hold_end(&own->dns);
        acl_hold_begin(&own->dns, agent, own->secrets[OWN_TOKEN_DNS], on_dns_rights, own);
        copies_restart(agent->copies, OWN_TOKEN_DNS);
}

static void on_timer(uv_timer_t *timer)
{
        struct agent_identity *own = timer->data;

        if (own->query_token_count > store_count(own->agent->store, STORE_QUERIES))
                drop_unused_tokens(own);
        acl_hold_refresh(&own->dns);
        acl_hold_refresh(&own->node);
        for (struct query_token *token = own->query_tokens; token != NULL; token = token->next)
                acl_hold_refresh(&token->hold);
}

// --- A client with ACLs off. Its servers filter the copy, and all of that is published.

static void publish_unchecked(const struct agent *agent)
{
        const bool is_filtered = acl_need_tokens(agent);

        publisher_set_acl(agent->publisher, &(struct publisher_acl){
                                                .lacks_queries = is_filtered,
                                                .of_query = is_filtered ? leave_to_servers : NULL});
        publisher_renew_token_queries(agent->publisher);
}

void agent_identity_follow_servers(struct agent *agent)
{
        if (acl_enforced(agent) || agent->local == NULL)
                return;
        publish_unchecked(agent);
        copies_restart(agent->copies, OWN_TOKEN_DNS);
        copies_restart(agent->copies, OWN_TOKEN_AGENT);
        local_sync(agent->local);
}

// --- Start and stop.

static const char *token_for_local(void *agent, enum local_token which)
{
        static const enum own_token own[] = {[LOCAL_TOKEN_AGENT] = OWN_TOKEN_AGENT,
                                             [LOCAL_TOKEN_DEFAULT] = OWN_TOKEN_DEFAULT,
                                             [LOCAL_TOKEN_CONFIGURED] = OWN_TOKEN_REGISTRATION};

        return acl_own_secret(agent, own[which]);
}

static bool needs_tokens(void *agent)
{
        return acl_need_tokens(agent);
}

static void warn_of_open_ports(const struct agent *agent)
{
        const struct config_tls *tls = &agent->config->tls;

        if (!tls->listeners[TLS_RPC].verify_incoming || !tls->verify_server_hostname)
                log_warn(agent->log, "agent.acl",
                         "ACLs do not guard Raft on the server port: set verify_incoming and "
                         "verify_server_hostname for tls.internal_rpc");
}

void agent_identity_start(struct agent *agent, struct local_options *options,
                          dns_identity_fn on_dns_identity)
{
        struct agent_identity *own;

        options->own_token = token_for_local;
        options->token_arg = agent;
        options->has_acls = needs_tokens;
        if (!acl_enforced(agent)) {
                if (acl_need_tokens(agent))
                        publish_unchecked(agent);
                return;
        }
        own = agent->agent_identity = memory_get(sizeof(*own));
        *own = (struct agent_identity){.agent = agent,
                                       .on_dns_identity = on_dns_identity,
                                       .listener = {.changed = apply_secrets, .arg = own}};
        if (agent->server != NULL) {
                warn_of_open_ports(agent);
                checked_proposer_init(&own->log, agent);
                options->proposer = &own->log.proposer;
                options->catalog = &own->log.catalog;
        }
        uv_timer_init(&agent->loop, &own->timer);
        own->timer.data = own;
        uv_timer_start(&own->timer, on_timer, REFRESH_MS, REFRESH_MS);
        acl_resolver_listen(agent->acl_resolver, &own->listener);
        apply_secrets(own);
        // Nothing may be published while the token is still being resolved.
        on_dns_rights(own, NULL);
}

void agent_identity_refresh(struct agent_identity *own)
{
        if (own != NULL && !own->is_stopped)
                acl_hold_refresh(&own->dns);
}

void agent_identity_stop(struct agent_identity *own)
{
        if (own == NULL)
                return;
        own->is_stopped = true;
        acl_resolver_unlisten(&own->listener);
        acl_hold_end(&own->node);
        acl_hold_end(&own->dns);
        drop_unused_tokens(own);
        uv_close((uv_handle_t *)&own->timer, NULL);
}

void agent_identity_free(struct agent_identity *take_own)
{
        for (size_t i = 0; take_own != NULL && i < OWN_TOKEN_COUNT; i++)
                free(take_own->secrets[i]);
        free(take_own);
}
