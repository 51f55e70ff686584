#include "control/api/request/acl/permission.h"

#include <stdio.h>

#include "lictor/bytes.h"

static const struct {
        enum acl_resource resource;
        enum acl_access access;
} rights[BY_HANDLER] = {
    [AGENT_READ] = {ACL_AGENT, ACL_READ},       [AGENT_WRITE] = {ACL_AGENT, ACL_WRITE},
    [OPERATOR_READ] = {ACL_OPERATOR, ACL_READ}, [OPERATOR_WRITE] = {ACL_OPERATOR, ACL_WRITE},
    [KEYRING_READ] = {ACL_KEYRING, ACL_READ},   [KEYRING_WRITE] = {ACL_KEYRING, ACL_WRITE},
    [MESH_READ] = {ACL_MESH, ACL_READ},         [MESH_WRITE] = {ACL_MESH, ACL_WRITE},
    [PEERING_READ] = {ACL_PEERING, ACL_READ},   [PEERING_WRITE] = {ACL_PEERING, ACL_WRITE},
    [ACLS_READ] = {ACL_ACL, ACL_READ},          [ACLS_WRITE] = {ACL_ACL, ACL_WRITE},
};

// DNS traffic cannot be filtered by name. It also holds clients' cookies and their lookups outside
// the zone, which a token for monitoring is not to see.
static bool admits_traffic(const struct acl_identity *identity, const char *node,
                           struct error *error)
{
        static const struct {
                enum acl_resource resource;
                const char *phrase;
        } shown[] = {
            {ACL_SERVICE, "all services"}, {ACL_NODE, "all nodes"}, {ACL_QUERY, "all queries"}};

        if (!acl_require(identity, ACL_AGENT, ACL_WRITE, node, error))
                return false;
        for (size_t i = 0; i < ARRAY_LEN(shown); i++)
                if (!acl_allows_all(identity, shown[i].resource, ACL_READ, ""))
                        return acl_refuse(identity, shown[i].resource, ACL_READ, shown[i].phrase,
                                          error);
        return true;
}

bool api_permission_admits(enum api_permission permission, const struct acl_identity *identity,
                           const char *node, struct error *error)
{
        if (permission == UNDECLARED) {
                error_raise(error, ERROR_ACL_DENIED,
                            ERROR_ACL_DENIED_TEXT ": the endpoint declares no permission");
                return false;
        }
        if (permission == TRAFFIC_READ)
                return admits_traffic(identity, node, error);
        return permission < AGENT_READ || permission >= BY_HANDLER ||
               acl_require(identity, rights[permission].resource, rights[permission].access, node,
                           error);
}

bool api_permission_writes(enum api_permission permission)
{
        switch (permission) {
        case OPERATOR_WRITE:
        case MESH_WRITE:
        case PEERING_WRITE:
        case ACLS_WRITE:
        case NODE_WRITE:
        case SERVICE_WRITE:
        case QUERY_WRITE:
        case KEY_WRITE:
        case SESSION_WRITE:
                return true;
        default:
                return false;
        }
}
