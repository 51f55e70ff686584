#ifndef LICTOR_AGENT_ACL_AGENT_IDENTITY_H
#define LICTOR_AGENT_ACL_AGENT_IDENTITY_H

// Applies the agent's own tokens to the parts that work without a request: DNS, health answers, the
// copy of the catalog and anti-entropy.

#include "control/agent/acl/caller.h"
#include "control/local/services/local.h"

// Not the default token, which would lend its rights to every HTTP request without one.
#define AGENT_IDENTITY_DNS_ADVICE                                                                  \
        "lictor acl token create -templated-policy builtin/dns; lictor acl set-agent-token dns "   \
        "SECRET"

/** Called when agent_identity_of_dns() may have changed. */
typedef void (*dns_identity_fn)(const struct agent *agent);

/** Make agent->agent_identity if ACLs are on, and put the tokens into the local state's options. */
void agent_identity_start(struct agent *agent, struct local_options *options,
                          dns_identity_fn on_dns_identity);
/** Stop following changes; the last rights stay in force. NULL is allowed, as below. */
void agent_identity_stop(struct agent_identity *own);
/** Resolve the DNS token again, because servers may have become known. */
void agent_identity_refresh(struct agent_identity *own);
/** With ACLs off here: the servers have switched theirs, or this agent's tokens may be others. */
void agent_identity_follow_servers(struct agent *agent);
/** After the loop has ended. */
void agent_identity_free(struct agent_identity *take_own);

/** Whose view DNS and the health port give; NULL with ACLs off. */
const struct acl_identity *agent_identity_of_dns(const struct agent *agent);
/** The state of OWN_TOKEN_DNS or OWN_TOKEN_AGENT; NULL with ACLs off. */
const struct acl_hold *agent_identity_hold(const struct agent *agent, enum own_token which);
/** Whether a client's copy stands still because its servers refuse the token of DNS. */
bool agent_identity_is_copy_refused(const struct agent *agent);

#endif
