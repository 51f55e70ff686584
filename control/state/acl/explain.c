#include "control/state/acl/explain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool acl_operation_parse(const char *text, enum acl_resource *resource, enum acl_access *access)
{
        const char *colon = strchr(text, ':');
        char word[16];

        if (colon == NULL)
                return false;
        snprintf(word, sizeof(word), "%.*s", (int)(colon - text), text);
        *resource = acl_resource_parse(word);
        *access = strcmp(text, ACL_OPERATION_TREE) == 0 ? ACL_WRITE : acl_access_parse(colon + 1);
        return *resource != ACL_RESOURCE_COUNT && (*access == ACL_READ || *access == ACL_WRITE ||
                                                   (*access == ACL_LIST && *resource == ACL_KEY));
}

// Intentions are written inside a service rule, for which the identity's present policy is shown.
static json_t *format_rule(const struct acl_identity *identity, const struct acl_rule *rule)
{
        const char *keyword = acl_resource_name(rule->resource),
                   *access = acl_access_name(rule->access);
        const char *suffix = rule->is_prefix ? "_prefix" : "";
        const struct acl_rule *service;
        json_t *text;
        char *name;

        if (!acl_resource_has_names(rule->resource))
                return json_sprintf("%s = \"%s\"", keyword, access);
        text = json_string(rule->name);
        name = json_dumps(text, JSON_ENCODE_ANY);
        json_decref(text);
        if (name == NULL)
                return NULL;
        service = acl_deciding_rule(identity, ACL_SERVICE, rule->name);
        if (rule->resource == ACL_INTENTION)
                text = json_sprintf(
                    "service%s %s { policy = \"%s\" intentions = \"%s\" }", suffix, name,
                    acl_access_name(service != NULL ? service->access : ACL_READ), access);
        else
                text = json_sprintf("%s%s %s { policy = \"%s\" }", keyword, suffix, name, access);
        free(name);
        return text;
}

static const char *reason_of(const struct acl_identity *identity, const struct acl_rule *rule,
                             enum acl_resource resource)
{
        if (rule == NULL && !acl_allows_by_default(identity))
                return "no rule matches, and the default policy is deny";
        if (rule == NULL)
                return resource == ACL_ACL
                           ? "no rule matches, and the default policy does not cover acl"
                           : "no rule matches, and the default policy is allow";
        if (rule->resource != resource)
                return "without a rule for this resource, the operator rule applies";
        return rule->is_prefix ? "this rule has the longest matching prefix"
                               : "this rule matches exactly";
}

// An exact rule beats every other, except an exact deny.
static json_t *remedy_of(const struct acl_identity *identity, const struct acl_rule *deciding,
                         const struct acl_rule *wanted)
{
        bool is_final = deciding != NULL && deciding->access == ACL_DENY &&
                        deciding->is_prefix == wanted->is_prefix &&
                        deciding->resource == wanted->resource &&
                        (!wanted->is_prefix || strcmp(deciding->name, wanted->name) == 0);
        json_t *rule = format_rule(identity, wanted), *text = NULL;

        if (rule != NULL)
                text = json_sprintf("%s %s", is_final ? "replace every such deny rule with" : "add",
                                    json_string_value(rule));
        json_decref(rule);
        return text;
}

// The intention "*" stands for all services, so no single rule decides.
static json_t *explain_wildcard(bool is_allowed, enum acl_access access)
{
        return json_pack(
            "{s:b, s:s, s:s, s:s, s:s}", "Allowed", is_allowed, "Rule", "", "Source", "", "Reason",
            access == ACL_READ ? "\"*\" needs the right for any one service"
                               : "\"*\" needs the right for every service",
            "Remedy",
            is_allowed ? ""
                       : "set intentions in service_prefix \"\" and in all other service rules");
}

// @wanted  the rule that would allow it; NULL when it is allowed.
static json_t *make_verdict(const struct acl_identity *identity, const struct acl_rule *rule,
                            const char *reason, const struct acl_rule *wanted)
{
        return json_pack("{s:b, s:o, s:s, s:s, s:o}", "Allowed", wanted == NULL, "Rule",
                         rule != NULL ? format_rule(identity, rule) : json_string(""), "Source",
                         rule != NULL ? rule->source : "", "Reason", reason, "Remedy",
                         wanted == NULL ? json_string("") : remedy_of(identity, rule, wanted));
}

json_t *acl_explain(const struct acl_identity *identity, enum acl_resource resource,
                    enum acl_access access, const char *name)
{
        const struct acl_rule wanted = {.resource = resource, .access = access, .name = name};
        const struct acl_rule *rule = acl_deciding_rule(identity, resource, name);
        bool is_allowed = acl_allows(identity, resource, access, name);

        if (resource == ACL_INTENTION && strcmp(name, "*") == 0)
                return explain_wildcard(is_allowed, access);
        return make_verdict(identity, rule, reason_of(identity, rule, resource),
                            is_allowed ? NULL : &wanted);
}

json_t *acl_explain_tree(const struct acl_identity *identity, const char *prefix)
{
        const struct acl_rule *rule = acl_deciding_rule_below(identity, ACL_KEY, ACL_WRITE, prefix);
        struct acl_rule wanted = {
            .resource = ACL_KEY, .access = ACL_WRITE, .is_prefix = true, .name = prefix};

        if (rule == NULL || (rule->is_prefix && strlen(rule->name) <= strlen(prefix)))
                return make_verdict(identity, rule, reason_of(identity, rule, ACL_KEY),
                                    acl_allows_all(identity, ACL_KEY, ACL_WRITE, prefix) ? NULL
                                                                                         : &wanted);
        wanted.is_prefix = rule->is_prefix;
        wanted.name = rule->name;
        return make_verdict(identity, rule, "this rule protects a part of the tree", &wanted);
}
