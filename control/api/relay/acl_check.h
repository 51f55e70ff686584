#ifndef LICTOR_API_RELAY_ACL_CHECK_H
#define LICTOR_API_RELAY_ACL_CHECK_H

// Relayed calls whose kinds have no token of their own, served with the rights of the one that
// came in their envelope.

#include "control/agent/acl/caller.h"
#include "control/cluster/feed/feed.h"
#include "control/wire/relay/relay_server.h"

/** Serve FOLLOW, DNS or LOADS with ACLs on. A token that does not resolve learns nothing. */
void api_relay_serve_checked(struct agent *agent, struct feed *feed,
                             struct relay_incoming *take_incoming,
                             const struct relay_envelope *call);

#endif
