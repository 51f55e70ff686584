#include <stdio.h>

#include "control/api/consul/consul_internal.h"

bool consul_require(struct consul_call *call, enum acl_resource resource, enum acl_access access,
                    const char *name)
{
        struct acl_error error;

        if (acl_require(call->identity, resource, access, name, &error))
                return true;
        consul_call_refuse(call, "%s", error.text);
        return false;
}

bool consul_may_list(const struct consul_read *read, enum acl_resource resource, const char *name)
{
        if (acl_allows(read->identity, resource, ACL_READ, name))
                return true;
        *read->is_filtered = true;
        return false;
}

bool consul_read_require(const struct consul_read *read, enum acl_resource resource,
                         enum acl_access access, const char *name, struct store_error *error)
{
        struct acl_error why;

        if (acl_require(read->identity, resource, access, name, &why))
                return true;
        snprintf(error->text, sizeof(error->text), "%.*s", (int)sizeof(error->text) - 1, why.text);
        return false;
}
