#ifndef LICTOR_REQUEST_ACL_PERMISSION_H
#define LICTOR_REQUEST_ACL_PERMISSION_H

// What an HTTP route or an RPC method needs when ACLs are on: a column of both tables. The names
// have no prefix, so that an endpoint takes one line there.

#include "control/state/acl/identity.h"

enum api_permission {
        UNDECLARED, // always refused
        ANYONE,     // the token is not resolved, and the handler's identity may do nothing
        ANY_TOKEN,  // a token that resolves, even the anonymous one

        // Checked before the handler runs.
        AGENT_READ, // for this agent's node
        AGENT_WRITE,
        OPERATOR_READ,
        OPERATOR_WRITE,
        KEYRING_READ,
        KEYRING_WRITE,
        MESH_READ,
        MESH_WRITE,
        PEERING_READ,
        PEERING_WRITE,
        ACLS_READ,
        ACLS_WRITE,
        TRAFFIC_READ, // AGENT_WRITE, and read on all services, nodes and prepared queries

        // These depend on names in the request or in the data. The token is resolved before the
        // handler runs, which asks for the right, filters its list, or proposes a command.
        BY_HANDLER, // several resources, or after checks of its own
        NODE_READ,
        NODE_WRITE,
        SERVICE_READ,
        SERVICE_WRITE,
        QUERY_READ,
        QUERY_WRITE,
        KEY_READ,
        KEY_WRITE,
        SESSION_READ,
        SESSION_WRITE,
        EVENT_READ,
        EVENT_WRITE,
};

/** Whether the handler may run; if not, @error is set. @node  this agent's name. */
bool api_permission_admits(enum api_permission permission, const struct acl_identity *identity,
                           const char *node, struct error *error);

/** Whether a permission is one to change the replicated state. */
bool api_permission_writes(enum api_permission permission);

#endif
