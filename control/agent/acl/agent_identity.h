#ifndef LICTOR_AGENT_ACL_AGENT_IDENTITY_H
#define LICTOR_AGENT_ACL_AGENT_IDENTITY_H

// Applies the agent's own tokens to the parts that work without a request: DNS, health answers, the
// copy of the catalog and anti-entropy.

#include "control/agent/acl/caller.h"
#include "control/local/services/local.h"

// Not the default token, which would lend its rights to every HTTP request without one.
#define OWN_RIGHTS_DNS_ADVICE                                                                      \
        "lictor acl token create -templated-policy builtin/dns; lictor acl set-agent-token dns "   \
        "SECRET"

/** Called when own_rights_of_dns() may have changed. */
typedef void (*dns_identity_fn)(const struct agent *agent);

/** Make agent->own_rights if ACLs are on, and put the tokens into the local state's options. */
void own_rights_start(struct agent *agent, struct local_options *options,
                      dns_identity_fn on_dns_identity);
/** Stop following changes; the last rights stay in force. NULL is allowed, as below. */
void own_rights_stop(struct own_rights *own);
/** Resolve the DNS token again, because servers may have become known. */
void own_rights_refresh(struct own_rights *own);
/** With ACLs off here: the servers have switched theirs, or this agent's tokens may be others. */
void own_rights_follow_servers(struct agent *agent);
/** After the loop has ended. */
void own_rights_free(struct own_rights *take_own);

/** Whose view DNS and the health port give; NULL with ACLs off. */
const struct acl_identity *own_rights_of_dns(const struct agent *agent);
/** The state of OWN_TOKEN_DNS or OWN_TOKEN_AGENT; NULL with ACLs off. */
const struct rights_hold *own_rights_hold(const struct agent *agent, enum own_token which);
/** Whether a client's copy stands still because its servers refuse the token of DNS. */
bool own_rights_is_copy_refused(const struct agent *agent);

#endif
