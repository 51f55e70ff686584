#include "control/state/acl/explain.h"
#include "lictor/random.h"
#include "tests/control/state/acl/identities.h"

static const struct {
        const char *rules, *operation, *name;
        enum acl_default fallback;
        bool allowed;
} verdicts[] = {
    {"", "key:write", "a", ACL_DEFAULT_ALLOW, true},
    {"", "acl:read", "", ACL_DEFAULT_ALLOW, false},
    {"", "acl:write", "", ACL_DEFAULT_MANAGE, true},
    {RULE(key, "a", read), "key:write", "a", ACL_DEFAULT_ALLOW, false},
    {RULE(key, "a", READ), "key:read", "a", ACL_DEFAULT_DENY, true},
    {RULE(key, "a", read), "key:read", "A", ACL_DEFAULT_DENY, false},
    {RULE(key, "a", deny) RULE(key, "a", write), "key:read", "a", ACL_DEFAULT_ALLOW, false},
    {"{\"key\": {\"a\": {\"policy\": \"list\"}}}", "key:read", "a", ACL_DEFAULT_DENY, true},
    {" {\"node\": [{\"a\": [{\"Policy\": \"read\"}]}]}", "node:read", "a", ACL_DEFAULT_DENY, true},
    {"{\"key\": [{\"\\\",}\": {\"policy\": \"read\",}, },\n],}", "key:read", "\",}",
     ACL_DEFAULT_DENY, true},
    {"key_prefix { policy = \"read\" }", "key:read", "policy", ACL_DEFAULT_DENY, true},
    {"key_prefix { policy = \"read\" }", "key:read", "a", ACL_DEFAULT_DENY, false},
    {"{\"operator\": null, \"service\": {\"a\": {\"policy\": \"read\", \"intentions\": null}}}",
     "intention:read", "a", ACL_DEFAULT_DENY, true},
    {"key \"\\xc3\\xa9\" { policy = \"read\" }", "key:read", "\xc3\xa9", ACL_DEFAULT_DENY, true},
    {"operator = \"write\"", "mesh:write", "", ACL_DEFAULT_DENY, true},
    {"operator = \"write\" peering = \"read\"", "peering:write", "", ACL_DEFAULT_DENY, false},
    {RULE(service, "w", write), "intention:read", "w", ACL_DEFAULT_DENY, true},
    {RULE(service, "w", write), "intention:write", "w", ACL_DEFAULT_ALLOW, false},
    {RULE(service, "w", read), "intention:read", "*", ACL_DEFAULT_DENY, true},
    {RULE(service, "w", read), "intention:write", "*", ACL_DEFAULT_ALLOW, false},
    {RULE(service, "w", deny) "service \"w\" { policy = \"read\" intentions = \"write\" }",
     "intention:write", "w", ACL_DEFAULT_DENY, true},
    {RULE(key_suffix, "a", read), "key:read", "a", ACL_DEFAULT_DENY, false},
};

Test(acl_rules, policies_give_their_verdicts)
{
        for (size_t i = 0; i < ARRAY_LEN(verdicts); i++) {
                struct acl_identity *identity =
                    identity_of(verdicts[i].rules, verdicts[i].fallback);
                enum acl_resource resource;
                enum acl_access access;

                cr_assert(acl_operation_parse(verdicts[i].operation, &resource, &access));
                cr_expect_eq(acl_allows(identity, resource, access, verdicts[i].name),
                             verdicts[i].allowed, "case %zu", i);
                acl_identity_release(identity);
        }
}

Test(acl_rules, an_invalid_policy_adds_no_rule)
{
        static const char *const cases[][2] = {
            {RULE(key, "a", read) RULE(event, "e", list),
             "Invalid event policy: &acl.EventRule{Event:\"e\", Policy:\"list\"}"},
            {"keyring = \"all\"", "Invalid keyring policy: \"all\""},
            {"node \"a\" {}", "Invalid node policy"},
            {"service \"a\" { policy = \"read\" intentions = \"x\" }",
             "Invalid service intentions"},
            {"key \"a\" {", "Failed to parse ACL rules: At 1:"},
            {"key \"\\xc3\" { policy = \"read\" }", "Failed to parse"},
            {"{\"key\": {\"a\": {\"policy\": null}}}", "Invalid key policy"},
            {"key = \"read\"", "Failed to parse"},
            {"{\"acl\": \"deny\", \"acl\": \"write\"}", "Failed to parse"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct acl_rules rules = {0};
                struct error error;

                cr_assert_lt(acl_rules_parse(&rules, cases[i][0], strlen(cases[i][0]), "", &error),
                             0, "case %zu", i);
                cr_expect_eq(strstr(error.text, cases[i][1]), error.text, "%s", error.text);
                cr_expect_eq(rules.count, 0);
                acl_rules_fini(&rules);
        }
}

static void random_name(uint64_t *random, char out[8])
{
        memset(out, 0, 8);
        for (size_t i = random_next(random) % 5; i > 0; i--)
                out[i - 1] = "ab\xe4"[random_next(random) % 3];
}

static bool naive_allows(const struct acl_rules *rules, bool fallback, enum acl_access access,
                         const char *name)
{
        size_t best = 0;

        for (size_t i = 0; i < rules->count; i++) {
                const struct acl_rule *rule = &rules->items[i];
                size_t matched = strlen(rule->name) + !rule->is_prefix,
                       rank = 10 * matched + rule->access;

                if (rule->resource == ACL_KEY && strncmp(rule->name, name, matched) == 0 &&
                    rank > best)
                        best = rank;
        }
        return best == 0 ? fallback : best % 10 != ACL_DENY && best % 10 >= access;
}

// Every verdict below a prefix is that of a rule's name, or of a name just below one.
static bool naive_allows_all(const struct acl_rules *rules, bool fallback, enum acl_access access,
                             const char *prefix)
{
        for (size_t i = 0; i <= rules->count; i++) {
                const char *name = i < rules->count ? rules->items[i].name : prefix;
                char below[16];

                snprintf(below, sizeof(below), "%sz", name);
                if (strncmp(name, prefix, strlen(prefix)) == 0 &&
                    !(naive_allows(rules, fallback, access, name) &&
                      naive_allows(rules, fallback, access, below)))
                        return false;
        }
        return true;
}

Test(acl_rules, the_authorizer_agrees_with_a_naive_model)
{
        for (unsigned seed = 1; seed <= 1000; seed++) {
                struct acl_identity *identity;
                struct acl_rules rules = {0};
                uint64_t random = seed;
                bool fallback = seed % 2, agrees = true;
                char name[8];

                for (unsigned i = 0; i < seed % 61; i++) {
                        uint64_t bits = random_next(&random);

                        random_name(&random, name);
                        acl_rules_add(&rules, &(struct acl_rule){
                                                  (enum acl_resource)(ACL_KEY - 1 + bits % 3),
                                                  (enum acl_access)(ACL_READ + (bits >> 8) % 4),
                                                  bits >> 16 & 1, name, ""});
                }
                identity =
                    identity_of_rules(&rules, fallback ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY);
                for (unsigned i = 0; i < 100 && agrees; i++) {
                        enum acl_access access = ACL_READ + i % 3;

                        random_name(&random, name);
                        agrees = acl_allows(identity, ACL_KEY, access, name) ==
                                     naive_allows(&rules, fallback, access, name) &&
                                 acl_allows_all(identity, ACL_KEY, access, name) ==
                                     naive_allows_all(&rules, fallback, access, name);
                }
                cr_assert(agrees, "seed %u", seed);
                acl_identity_release(identity);
                acl_rules_fini(&rules);
        }
}

Test(acl_rules, equal_rights_have_equal_digests)
{
        struct acl_identity *a = identity_of(RULE(key, "a", read) RULE(node, "b", write), 0);
        struct acl_identity *b =
            identity_of(RULE(node, "b", read) RULE(node, "b", write) RULE(key, "a", read), 0);
        struct acl_identity *c = identity_of(RULE(key_prefix, "a", read) RULE(node, "b", write), 0);

        cr_expect(acl_same_rights(a, b) && !acl_same_rights(a, c) && !acl_same_rights(a, NULL));
        cr_expect_eq(acl_rights_digest(a, 1), acl_rights_digest(b, 1));
        cr_expect_neq(acl_rights_digest(a, 1), acl_rights_digest(c, 1));
        cr_expect_neq(acl_rights_digest(a, 1), acl_rights_digest(a, 2));
        acl_identity_release(a);
        acl_identity_release(b);
        acl_identity_release(c);
}
