#include <stdlib.h>

#include "control/state/acl/explain.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct acl_authorizer *authorizer;
        struct acl_identity *identity;
        struct acl_rules rules = {0};
        struct error error;

        if (acl_rules_parse(&rules, (const char *)data, size, "fuzzed", &error) < 0 &&
            rules.count > 0)
                abort();
        authorizer = acl_authorizer_compile(&rules);
        identity = acl_identity_create("a", authorizer, ACL_DEFAULT_ALLOW);
        for (size_t i = 0; i < rules.count; i++) {
                const struct acl_rule *rule = &rules.items[i];
                const struct acl_rule *found =
                    acl_authorizer_match(authorizer, rule->resource, rule->name);

                // Only a stronger rule for the same name beats an exact one.
                if (found == NULL || (!rule->is_prefix && found->access < rule->access))
                        abort();
                json_decref(acl_explain(identity, rule->resource, ACL_WRITE, rule->name));
        }
        acl_identity_release(identity);
        acl_authorizer_release(authorizer);
        acl_rules_fini(&rules);
        return 0;
}
