#ifndef TESTS_CONTROL_STATE_ACL_IDENTITIES_H
#define TESTS_CONTROL_STATE_ACL_IDENTITIES_H

#include <criterion/criterion.h>
#include <string.h>

#include "control/state/acl/identity.h"
#include "lictor/bytes.h"

#define RULE(keyword, name, policy) #keyword " \"" name "\" { policy = \"" #policy "\" }\n"

static inline struct acl_identity *identity_of_rules(const struct acl_rules *rules,
                                                     enum acl_default fallback)
{
        struct acl_authorizer *authorizer = acl_authorizer_compile(rules);
        struct acl_identity *identity = acl_identity_create("id", authorizer, fallback);

        acl_authorizer_release(authorizer);
        return identity;
}

static inline struct acl_identity *identity_of(const char *text, enum acl_default fallback)
{
        struct acl_identity *identity;
        struct acl_rules rules = {0};
        struct error error;

        cr_assert_eq(acl_rules_parse(&rules, text, strlen(text), "test", &error), 0, "%s",
                     error.text);
        identity = identity_of_rules(&rules, fallback);
        acl_rules_fini(&rules);
        return identity;
}

#endif
