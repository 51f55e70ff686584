#ifndef CONTROL_STATE_ACL_IDENTITY_H
#define CONTROL_STATE_ACL_IDENTITY_H

// A resolved token, and what it may do. Identities are immutable and reference-counted, on one
// thread. With ACLs off the identity is NULL, which every function takes and which may do anything.

#include <stdint.h>

#include "control/state/acl/authorizer.h"

#define ACL_ANONYMOUS_ACCESSOR "00000000-0000-0000-0000-000000000002"

// The verdict where no rule matches.
enum acl_default {
        ACL_DEFAULT_DENY,
        ACL_DEFAULT_ALLOW,  // anything but the resource `acl`
        ACL_DEFAULT_MANAGE, // anything
};

struct acl_identity;

/** @accessor  copied. @authorizer  held by the identity; NULL: no rules. returns  a reference. */
struct acl_identity *acl_identity_create(const char *accessor, struct acl_authorizer *authorizer,
                                         enum acl_default fallback);
struct acl_identity *acl_identity_hold(const struct acl_identity *identity);
void acl_identity_release(struct acl_identity *take_identity);
/** An identity that may do nothing. It is static; holding and releasing it have no effect. */
const struct acl_identity *acl_nobody(void);

/** "" for NULL. */
const char *acl_identity_accessor(const struct acl_identity *identity);
/** Whether the default policy allows, which is also the default of intentions. */
bool acl_allows_by_default(const struct acl_identity *identity);
/** Whether two identities have the same rules and default. */
bool acl_same_rights(const struct acl_identity *a, const struct acl_identity *b);
/** A hash of those for tables, in constant time. */
uint64_t acl_rights_hash(const struct acl_identity *identity);
/** A keyed hash of those, the same on every server. @identity  not NULL. */
uint64_t acl_rights_digest(const struct acl_identity *identity, uint64_t key);

/**
 * Whether an identity has a right. Mesh and peering fall back on the operator rule. The intention
 * "*" may be read if any may, and written if all may.
 * @name  ignored, and may be NULL, for resources without names.
 */
bool acl_allows(const struct acl_identity *identity, enum acl_resource resource,
                enum acl_access access, const char *name);
/** Whether it has the right for at least one name; for all names that begin with @prefix. */
bool acl_allows_any(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access);
bool acl_allows_all(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access, const char *prefix);
/** Whether it has the right for at least one name that begins with @prefix. */
bool acl_allows_any_below(const struct acl_identity *identity, enum acl_resource resource,
                          enum acl_access access, const char *prefix);
/** Whether it may write every resource, as the policy global-management does. */
bool acl_is_management(const struct acl_identity *identity);
/** The rule by which acl_allows() decides; NULL when the default does. */
const struct acl_rule *acl_deciding_rule(const struct acl_identity *identity,
                                         enum acl_resource resource, const char *name);
/** Likewise for acl_allows_all(): the first rule that stands in the way, or else the prefix's. */
const struct acl_rule *acl_deciding_rule_below(const struct acl_identity *identity,
                                               enum acl_resource resource, enum acl_access access,
                                               const char *prefix);

/** acl_allows(), which also sets @error when it returns false. */
bool acl_require(const struct acl_identity *identity, enum acl_resource resource,
                 enum acl_access access, const char *name, struct error *error);
/** Set the text for a missing right. @name  may be a phrase, "any service". returns  false. */
bool acl_refuse(const struct acl_identity *identity, enum acl_resource resource,
                enum acl_access access, const char *name, struct error *error);

#endif
