#include "control/state/acl/methods/request.h"

// clang-format off
#define FIELD(name, kind)  {name, JSON_KIND_##kind, NULL}
#define TEXT(name)         FIELD(name, STRING)
#define LIST(name, schema) {name, JSON_KIND_OBJECTS, &(schema)}
// clang-format on
#define INDEXES FIELD("CreateIndex", IGNORED), FIELD("ModifyIndex", IGNORED)

static const struct json_field link_fields[] = {TEXT("ID"), TEXT("Name")};
static const struct json_field service_fields[] = {TEXT("ServiceName"),
                                                   FIELD("Datacenters", STRINGS)};
static const struct json_field node_fields[] = {TEXT("NodeName"), TEXT("Datacenter")};
static const struct json_field variable_fields[] = {TEXT("name")};
const struct json_schema acl_variables_schema = JSON_SCHEMA(variable_fields);
static const struct json_field templated_fields[] = {
    TEXT("TemplateID"),
    TEXT("TemplateName"),
    {"TemplateVariables", JSON_KIND_OBJECT, &acl_variables_schema},
    FIELD("Datacenters", STRINGS),
};

static const struct json_schema link = JSON_SCHEMA(link_fields);
static const struct json_schema service = JSON_SCHEMA(service_fields);
static const struct json_schema node = JSON_SCHEMA(node_fields);
static const struct json_schema templated = JSON_SCHEMA(templated_fields);

// Of tokens and roles.
static const struct json_field holder_fields[] = {
    TEXT("Description"),
    LIST("Policies", link),
    LIST("ServiceIdentities", service),
    LIST("NodeIdentities", node),
    LIST("TemplatedPolicies", templated),
    TEXT("Hash"),
    INDEXES,
};
static const struct json_schema holder = JSON_SCHEMA(holder_fields);

static const struct json_field token_fields[] = {
    TEXT("AccessorID"),
    TEXT("SecretID"),
    LIST("Roles", link),
    FIELD("Local", BOOL),
    TEXT("AuthMethod"),
    TEXT("ExpirationTime"),
    FIELD("ExpirationTTL", DURATION),
    TEXT("CreateTime"),
};
static const struct json_field policy_fields[] = {
    TEXT("ID"),   TEXT("Name"), TEXT("Description"), TEXT("Rules"), FIELD("Datacenters", STRINGS),
    TEXT("Hash"), INDEXES,
};
static const struct json_field rule_fields[] = {
    TEXT("ID"),
    TEXT("Description"),
    TEXT("AuthMethod"),
    TEXT("Selector"),
    TEXT("BindType"),
    TEXT("BindName"),
    {"BindVars", JSON_KIND_OBJECT, &acl_variables_schema},
    INDEXES,
};
static const struct json_field method_fields[] = {
    TEXT("Name"),
    TEXT("Type"),
    TEXT("DisplayName"),
    TEXT("Description"),
    FIELD("MaxTokenTTL", DURATION),
    TEXT("TokenLocality"),
    FIELD("Config", ANY),
    INDEXES,
};

const struct json_schema acl_schemas[ACL_KIND_COUNT] = {
    [ACL_TOKENS] = JSON_SCHEMA_WITH(token_fields, .more = &holder),
    [ACL_POLICIES] = JSON_SCHEMA(policy_fields),
    [ACL_ROLES] = JSON_SCHEMA_WITH(link_fields, .more = &holder),
    [ACL_BINDING_RULES] = JSON_SCHEMA(rule_fields),
    [ACL_AUTH_METHODS] = JSON_SCHEMA(method_fields),
};

static const struct json_field login_fields[] = {TEXT("AuthMethod"), TEXT("BearerToken"),
                                                 FIELD("Meta", STRING_MAP)};
const struct json_schema acl_login_schema = JSON_SCHEMA(login_fields);
