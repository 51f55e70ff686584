#ifndef LICTOR_AGENT_ACL_CALLER_H
#define LICTOR_AGENT_ACL_CALLER_H

// Resolving a caller's token: once for a request, or continuously for a stream. Control thread
// only.

#include "control/agent/acl/resolver.h"
#include "control/agent/agent.h"
#include "control/agent/consul_servers.h"
#include "control/state/acl/identity.h"

/** Whether a token was not resolved for lack of capacity, which says nothing about the token. */
bool rights_is_busy(const char *error);

static inline bool rights_enforced(const struct agent *agent)
{
        return tokens_enabled(agent->tokens);
}

/** Whether this agent is judged by its tokens: ACLs are on here, or at a client's servers. */
static inline bool rights_need_tokens(const struct agent *agent)
{
        return rights_enforced(agent) || consul_servers_have_acls(agent->consul_servers);
}

/** Whether listing keys needs the right `list`. */
static inline bool rights_govern_key_lists(const struct agent *agent)
{
        return agent->config->acl.key_list_policy;
}

/** tokens_own(), also before agent->tokens exists. */
static inline const char *rights_own_secret(const struct agent *agent, enum own_token which)
{
        return agent->tokens != NULL ? tokens_own(agent->tokens, which) : "";
}

/** A token for relay_question, which only servers with ACLs are sure to understand. */
static inline const char *rights_relay_secret(const struct agent *agent, enum own_token which)
{
        return rights_need_tokens(agent) ? tokens_own(agent->tokens, which) : "";
}

// A resolution that may be under way. All zero: none is.
struct rights_lookup {
        struct tokens_wait *wait;
        tokens_resolved_fn done;
        void *arg;
};

/**
 * Resolve a secret, instead of what @lookup was resolving.
 * @done  called once unless cancelled, usually before return. With ACLs off it gets two NULLs; with
 *        an error the identity is acl_nobody().
 */
void rights_resolve(struct rights_lookup *lookup, const struct agent *agent, const char *secret,
                    tokens_resolved_fn done, void *arg);
void rights_cancel(struct rights_lookup *lookup);

// A secret whose identity is kept up to date. All zero: not in use.
struct rights_hold {
        struct acl_identity *identity; // NULL with ACLs off; acl_nobody() while unresolved
        bool is_refused;               // the secret is known to be no token
        const struct agent *agent;
        char *secret;
        void (*changed)(void *arg, const char *error);
        void *arg;
        bool has_reported;
        struct rights_lookup lookup;
        struct tokens_listener listener;
};

/**
 * @changed  called with the first outcome, usually before return, and whenever the rights change.
 *           @error is NULL while the secret resolves. It may end the hold.
 */
void rights_hold_begin(struct rights_hold *hold, const struct agent *agent, const char *secret,
                       void (*changed)(void *arg, const char *error), void *arg);
/** Resolve the secret again, unless that is under way. */
void rights_hold_refresh(struct rights_hold *hold);
void rights_hold_end(struct rights_hold *hold);

/** A copy to be freed; never NULL. */
char *rights_copy_secret(const char *secret);

#endif
