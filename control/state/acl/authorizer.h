#ifndef CONTROL_STATE_ACL_AUTHORIZER_H
#define CONTROL_STATE_ACL_AUTHORIZER_H

// Rules merged and compiled for lookups. An authorizer is immutable and reference-counted, so that
// tokens with the same policies can share one. Checks go through identity.h.

#include "control/state/acl/rules.h"

struct acl_authorizer;

/** Compile rules, which are borrowed until return. returns  a reference; never NULL. */
struct acl_authorizer *acl_authorizer_compile(const struct acl_rules *rules);
/** Take or drop a reference. NULL is allowed. */
struct acl_authorizer *acl_authorizer_hold(struct acl_authorizer *authorizer);
void acl_authorizer_release(struct acl_authorizer *take_authorizer);
/** Whether two hold the same rules, whatever their sources. */
bool acl_authorizer_equal(const struct acl_authorizer *a, const struct acl_authorizer *b);
/** Equal for equal ones; not keyed. NULL is allowed. */
uint64_t acl_authorizer_hash(const struct acl_authorizer *authorizer);

/** The exact rule for a name, or else the one with the longest prefix; NULL without either. */
const struct acl_rule *acl_authorizer_match(const struct acl_authorizer *authorizer,
                                            enum acl_resource resource, const char *name);
/** Likewise among prefix rules only. */
const struct acl_rule *acl_authorizer_match_prefix(const struct acl_authorizer *authorizer,
                                                   enum acl_resource resource, const char *name);
/** The @count rules whose names begin with a prefix. */
const struct acl_rule *acl_authorizer_below(const struct acl_authorizer *authorizer,
                                            enum acl_resource resource, const char *prefix,
                                            size_t *count);

#endif
