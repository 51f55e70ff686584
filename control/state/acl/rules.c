#include "control/state/acl/rules.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/memory.h"

static const char *const resource_names[ACL_RESOURCE_COUNT] = {
    [ACL_AGENT] = "agent",       [ACL_EVENT] = "event",
    [ACL_IDENTITY] = "identity", [ACL_INTENTION] = "intention",
    [ACL_KEY] = "key",           [ACL_NODE] = "node",
    [ACL_QUERY] = "query",       [ACL_SERVICE] = "service",
    [ACL_SESSION] = "session",   [ACL_ACL] = "acl",
    [ACL_KEYRING] = "keyring",   [ACL_MESH] = "mesh",
    [ACL_OPERATOR] = "operator", [ACL_PEERING] = "peering",
};

static const char *const access_names[] = {
    [ACL_UNSET] = "unknown", [ACL_READ] = "read", [ACL_LIST] = "list",
    [ACL_WRITE] = "write",   [ACL_DENY] = "deny",
};

const char *acl_resource_name(enum acl_resource resource)
{
        return resource_names[resource];
}

const char *acl_access_name(enum acl_access access)
{
        return access_names[access];
}

enum acl_resource acl_resource_parse(const char *name)
{
        enum acl_resource resource = 0;

        while (resource < ACL_RESOURCE_COUNT && strcasecmp(name, resource_names[resource]) != 0)
                resource++;
        return resource;
}

enum acl_access acl_access_parse(const char *name)
{
        enum acl_access access = ACL_DENY;

        while (access > ACL_UNSET && strcasecmp(name, access_names[access]) != 0)
                access--;
        return access;
}

void acl_rules_add(struct acl_rules *rules, const struct acl_rule *rule)
{
        const char *source = rule->source != NULL ? rule->source : "";
        const char *last = rules->count > 0 ? rules->items[rules->count - 1].source : "";
        const char *name = acl_resource_has_names(rule->resource) ? rule->name : "";
        struct acl_rule copy = *rule;

        copy.name = arena_text(&rules->arena, name, strlen(name));
        copy.source =
            strcmp(source, last) == 0 ? last : arena_text(&rules->arena, source, strlen(source));
        ARRAY_RESERVE(rules->items, rules->count, rules->capacity);
        rules->items[rules->count++] = copy;
}

void acl_rules_fini(struct acl_rules *rules)
{
        free(rules->items);
        arena_fini(&rules->arena);
        *rules = (struct acl_rules){0};
}
