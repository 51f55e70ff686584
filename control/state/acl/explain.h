#ifndef CONTROL_STATE_ACL_EXPLAIN_H
#define CONTROL_STATE_ACL_EXPLAIN_H

// Why an identity has or lacks a right.

#include <jansson.h>

#include "control/state/acl/identity.h"

// The right to write every key that begins with a name, which deleting a tree needs.
#define ACL_OPERATION_TREE "key:write-prefix"

/** Parse "service:write"; ACL_OPERATION_TREE gives key:write. returns  false when that names no
 * right. */
bool acl_operation_parse(const char *text, enum acl_resource *resource, enum acl_access *access);

/**
 * Explain a verdict: Allowed; the deciding Rule in HCL and its Source, both "" when the default
 * policy decides; Reason; and after a denial the Remedy.
 * returns  a new object; NULL without memory, or for a name that is not UTF-8.
 */
json_t *acl_explain(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access, const char *name);
/** Likewise for ACL_OPERATION_TREE. Of several rules in the way, the first is named. */
json_t *acl_explain_tree(const struct acl_identity *identity, const char *prefix);

#endif
