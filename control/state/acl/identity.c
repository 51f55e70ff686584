#include "control/state/acl/identity.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "lictor/siphash.h"

struct acl_identity {
        unsigned references;
        enum acl_default fallback;
        struct acl_authorizer *authorizer;
        const char *accessor; // stored behind the structure
};

static const struct acl_identity nobody = {.fallback = ACL_DEFAULT_DENY, .accessor = ""};

struct acl_identity *acl_identity_create(const char *accessor, struct acl_authorizer *authorizer,
                                         enum acl_default fallback)
{
        size_t size = strlen(accessor) + 1;
        struct acl_identity *identity = memory_get(sizeof(*identity) + size);

        *identity = (struct acl_identity){.references = 1,
                                          .fallback = fallback,
                                          .authorizer = acl_authorizer_hold(authorizer),
                                          .accessor = memcpy(identity + 1, accessor, size)};
        return identity;
}

struct acl_identity *acl_identity_hold(const struct acl_identity *identity)
{
        struct acl_identity *held = (struct acl_identity *)identity;

        if (held != NULL && held != &nobody)
                held->references++;
        return held;
}

void acl_identity_release(struct acl_identity *take_identity)
{
        if (take_identity == NULL || take_identity == &nobody || --take_identity->references > 0)
                return;
        acl_authorizer_release(take_identity->authorizer);
        free(take_identity);
}

const struct acl_identity *acl_nobody(void)
{
        return &nobody;
}

const char *acl_identity_accessor(const struct acl_identity *identity)
{
        return identity != NULL ? identity->accessor : "";
}

bool acl_allows_by_default(const struct acl_identity *identity)
{
        return identity == NULL || identity->fallback != ACL_DEFAULT_DENY;
}

bool acl_same_rights(const struct acl_identity *a, const struct acl_identity *b)
{
        if (a == NULL || b == NULL)
                return a == b;
        return a->fallback == b->fallback && acl_authorizer_equal(a->authorizer, b->authorizer);
}

uint64_t acl_rights_hash(const struct acl_identity *identity)
{
        return identity != NULL ? acl_authorizer_hash(identity->authorizer) + identity->fallback
                                : 0;
}

uint64_t acl_rights_digest(const struct acl_identity *identity, uint64_t key)
{
        const uint8_t fallback = (uint8_t)identity->fallback;
        uint8_t chain[LICTOR_SIPHASH_KEY_SIZE] = {0};

        for (unsigned i = 0; i < sizeof(key); i++)
                chain[i] = (uint8_t)(key >> 8 * i);
        lictor_siphash128(chain, &fallback, 1, chain);
        for (enum acl_resource resource = 0; resource < ACL_RESOURCE_COUNT; resource++) {
                size_t count;
                const struct acl_rule *rules =
                    acl_authorizer_below(identity->authorizer, resource, "", &count);

                for (size_t i = 0; i < count; i++) {
                        const uint8_t head[] = {(uint8_t)resource, (uint8_t)rules[i].access,
                                                rules[i].is_prefix};

                        lictor_siphash128(chain, head, sizeof(head), chain);
                        lictor_siphash128(chain, rules[i].name, strlen(rules[i].name), chain);
                }
        }
        return lictor_load_le64(chain);
}

// @rule  NULL: the default decides.
static bool grants(const struct acl_identity *identity, const struct acl_rule *rule,
                   enum acl_resource resource, enum acl_access access)
{
        if (rule != NULL)
                return rule->access != ACL_DENY && rule->access >= access;
        return identity->fallback >= (resource == ACL_ACL ? ACL_DEFAULT_MANAGE : ACL_DEFAULT_ALLOW);
}

// Whether some name that begins with a prefix gets this verdict.
static bool occurs_below(const struct acl_identity *identity, enum acl_resource resource,
                         enum acl_access access, const char *prefix, bool verdict)
{
        const struct acl_rule *rules =
            acl_authorizer_match_prefix(identity->authorizer, resource, prefix);
        size_t count;

        if (grants(identity, rules, resource, access) == verdict)
                return true;
        rules = acl_authorizer_below(identity->authorizer, resource, prefix, &count);
        for (size_t i = 0; i < count; i++) {
                if (grants(identity, &rules[i], resource, access) == verdict)
                        return true;
        }
        return false;
}

bool acl_allows_any(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access)
{
        return acl_allows_any_below(identity, resource, access, "");
}

bool acl_allows_any_below(const struct acl_identity *identity, enum acl_resource resource,
                          enum acl_access access, const char *prefix)
{
        return identity == NULL || occurs_below(identity, resource, access, prefix, true);
}

bool acl_allows_all(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access, const char *prefix)
{
        return identity == NULL || !occurs_below(identity, resource, access, prefix, false);
}

const struct acl_rule *acl_deciding_rule(const struct acl_identity *identity,
                                         enum acl_resource resource, const char *name)
{
        const struct acl_rule *rule;

        if (identity == NULL)
                return NULL;
        rule = acl_authorizer_match(identity->authorizer, resource,
                                    acl_resource_has_names(resource) ? name : "");
        if (rule == NULL && (resource == ACL_MESH || resource == ACL_PEERING))
                rule = acl_authorizer_match(identity->authorizer, ACL_OPERATOR, "");
        return rule;
}

const struct acl_rule *acl_deciding_rule_below(const struct acl_identity *identity,
                                               enum acl_resource resource, enum acl_access access,
                                               const char *prefix)
{
        const struct acl_rule *above, *rules;
        size_t count;

        if (identity == NULL)
                return NULL;
        above = acl_authorizer_match_prefix(identity->authorizer, resource, prefix);
        if (!grants(identity, above, resource, access))
                return above;
        rules = acl_authorizer_below(identity->authorizer, resource, prefix, &count);
        for (size_t i = 0; i < count; i++) {
                if (!grants(identity, &rules[i], resource, access))
                        return &rules[i];
        }
        return above;
}

bool acl_allows(const struct acl_identity *identity, enum acl_resource resource,
                enum acl_access access, const char *name)
{
        if (identity == NULL)
                return true;
        if (resource == ACL_INTENTION && strcmp(name, "*") == 0)
                return access == ACL_READ ? acl_allows_any(identity, resource, access)
                                          : acl_allows_all(identity, resource, access, "");
        return grants(identity, acl_deciding_rule(identity, resource, name), resource, access);
}

bool acl_is_management(const struct acl_identity *identity)
{
        for (enum acl_resource resource = 0; resource < ACL_RESOURCE_COUNT; resource++) {
                // Consul 1.16's global-management has no rule for workload identities.
                if (resource == ACL_IDENTITY)
                        continue;
                if (acl_resource_has_names(resource)
                        ? !acl_allows_all(identity, resource, ACL_WRITE, "")
                        : !acl_allows(identity, resource, ACL_WRITE, ""))
                        return false;
        }
        return true;
}

bool acl_refuse(const struct acl_identity *identity, enum acl_resource resource,
                enum acl_access access, const char *name, struct error *error)
{
        const char *accessor = acl_identity_accessor(identity);
        bool is_anonymous = strcmp(accessor, ACL_ANONYMOUS_ACCESSOR) == 0;
        char who[160] = "anonymous token", what[640] = "";

        if (!is_anonymous)
                snprintf(who, sizeof(who), "token with AccessorID '%.128s'", accessor);
        if (acl_resource_has_names(resource) && *name != '\0')
                snprintf(what, sizeof(what), " on \"%.600s\"", name);
        error_raise(
            error, ERROR_ACL_DENIED, ERROR_ACL_DENIED_TEXT ": %s lacks permission '%s:%s'%s%s", who,
            acl_resource_name(resource), acl_access_name(access), what,
            is_anonymous ? ". The anonymous token is used implicitly when a request does not "
                           "specify a token."
                         : "");
        return false;
}

bool acl_require(const struct acl_identity *identity, enum acl_resource resource,
                 enum acl_access access, const char *name, struct error *error)
{
        return acl_allows(identity, resource, access, name) ||
               acl_refuse(identity, resource, access, name, error);
}
