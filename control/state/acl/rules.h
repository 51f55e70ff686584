#ifndef CONTROL_STATE_ACL_RULES_H
#define CONTROL_STATE_ACL_RULES_H

// The rules of ACL policies, parsed from HCL or JSON.

#include <stdbool.h>
#include <stddef.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/error.h"

enum acl_resource {
        // With names.
        ACL_AGENT,
        ACL_EVENT,
        ACL_IDENTITY,
        ACL_INTENTION, // `intentions` of service rules
        ACL_KEY,
        ACL_NODE,
        ACL_QUERY,
        ACL_SERVICE,
        ACL_SESSION,
        // Without: their name is "".
        ACL_ACL,
        ACL_KEYRING,
        ACL_MESH,
        ACL_OPERATOR,
        ACL_PEERING,
        ACL_RESOURCE_COUNT,
};

// Of two rules for the same name or prefix, the greater wins.
enum acl_access { ACL_UNSET, ACL_READ, ACL_LIST, ACL_WRITE, ACL_DENY };

struct acl_rule {
        enum acl_resource resource;
        enum acl_access access;
        bool is_prefix;
        const char *name;
        const char *source; // such as `policy "web"`
};

// The rules of any number of policies. All zero: none.
struct acl_rules {
        struct acl_rule *items;
        size_t count, capacity;
        struct arena arena;
};

/**
 * Add the rules of a policy.
 * @source  where they come from, for `lictor acl why`; copied.
 * returns  0, or -EINVAL with @error set and nothing added.
 */
int acl_rules_parse(struct acl_rules *rules, const char *text, size_t length, const char *source,
                    struct error *error);
/** Add one rule; its texts are copied. */
void acl_rules_add(struct acl_rules *rules, const struct acl_rule *rule);
void acl_rules_fini(struct acl_rules *rules);

static inline bool acl_resource_has_names(enum acl_resource resource)
{
        return resource < ACL_ACL;
}

/** "service", "write". */
const char *acl_resource_name(enum acl_resource resource);
const char *acl_access_name(enum acl_access access);
/** The reverse. returns  ACL_RESOURCE_COUNT or ACL_UNSET for an unknown word. */
enum acl_resource acl_resource_parse(const char *name);
enum acl_access acl_access_parse(const char *name);

#endif
