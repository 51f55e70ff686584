#ifndef LICTOR_AGENT_ACL_CALLER_H
#define LICTOR_AGENT_ACL_CALLER_H

// Resolving a caller's token: once for a request, or continuously for a stream. Control thread
// only.

#include "control/agent/acl/resolver.h"
#include "control/agent/agent.h"
#include "control/agent/consul_servers.h"
#include "control/state/acl/identity.h"

static inline bool acl_enforced(const struct agent *agent)
{
        return acl_resolver_enabled(agent->acl_resolver);
}

/** Whether this agent is judged by its tokens: ACLs are on here, or at a client's servers. */
static inline bool acl_need_tokens(const struct agent *agent)
{
        return acl_enforced(agent) || consul_servers_have_acls(agent->consul_servers);
}

/** Whether listing keys needs the right `list`. */
static inline bool acl_govern_key_lists(const struct agent *agent)
{
        return agent->config->acl.key_list_policy;
}

/** acl_agent_token(), also before agent->acl_resolver exists. */
static inline const char *acl_own_secret(const struct agent *agent, enum own_token which)
{
        return agent->acl_resolver != NULL ? acl_agent_token(agent->acl_resolver, which) : "";
}

/** A token for relay_question, which only servers with ACLs are sure to understand. */
static inline const char *acl_relay_secret(const struct agent *agent, enum own_token which)
{
        return acl_need_tokens(agent) ? acl_agent_token(agent->acl_resolver, which) : "";
}

// A resolution that may be under way. All zero: none is.
struct acl_lookup {
        struct acl_resolver_wait *wait;
        acl_resolved_fn done;
        void *arg;
};

/**
 * Resolve a secret, instead of what @lookup was resolving.
 * @done  called once unless cancelled, usually before return. With ACLs off it gets two NULLs; with
 *        an error the identity is acl_nobody().
 */
void acl_lookup_begin(struct acl_lookup *lookup, const struct agent *agent, const char *secret,
                      acl_resolved_fn done, void *arg);
void acl_lookup_cancel(struct acl_lookup *lookup);

// A secret whose identity is kept up to date. All zero: not in use.
struct acl_hold {
        struct acl_identity *identity; // NULL with ACLs off; acl_nobody() while unresolved
        bool is_refused;               // the secret is known to be no token
        const struct agent *agent;
        char *secret;
        void (*changed)(void *arg, const struct error *error);
        void *arg;
        bool has_reported;
        struct acl_lookup lookup;
        struct acl_resolver_listener listener;
};

/**
 * @changed  called with the first outcome, usually before return, and whenever the rights change.
 *           @error is NULL while the secret resolves. It may end the hold.
 */
void acl_hold_begin(struct acl_hold *hold, const struct agent *agent, const char *secret,
                    void (*changed)(void *arg, const struct error *error), void *arg);
/** Resolve the secret again, unless that is under way. */
void acl_hold_refresh(struct acl_hold *hold);
void acl_hold_end(struct acl_hold *hold);

/** A copy to be freed; never NULL. */
char *acl_copy_secret(const char *secret);

#endif
