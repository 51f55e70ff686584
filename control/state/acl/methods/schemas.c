#include "control/base/json/schema_fields.h"
#include "control/state/acl/methods/request.h"

#define INDEXES IGNORED("CreateIndex"), IGNORED("ModifyIndex")

static SCHEMA(link_schema, TEXT("ID"), TEXT("Name"));
static SCHEMA(service_schema, TEXT("ServiceName"), TEXTS("Datacenters"));
static SCHEMA(node_schema, TEXT("NodeName"), TEXT("Datacenter"));
SCHEMA(acl_variables_schema, TEXT("name"));
static SCHEMA(templated_schema, TEXT("TemplateID"), TEXT("TemplateName"),
              OBJECT("TemplateVariables", acl_variables_schema), TEXTS("Datacenters"));

// Of tokens and roles.
#define HOLDER_FIELDS                                                                              \
        TEXT("Description"), OBJECTS("Policies", link_schema),                                     \
            OBJECTS("ServiceIdentities", service_schema), OBJECTS("NodeIdentities", node_schema),  \
            OBJECTS("TemplatedPolicies", templated_schema), TEXT("Hash"), INDEXES

static SCHEMA(token_schema, TEXT("AccessorID"), TEXT("SecretID"), OBJECTS("Roles", link_schema),
              FLAG("Local"), TEXT("AuthMethod"), TEXT("ExpirationTime"), DURATION("ExpirationTTL"),
              TEXT("CreateTime"), HOLDER_FIELDS);
static SCHEMA(policy_schema, TEXT("ID"), TEXT("Name"), TEXT("Description"), TEXT("Rules"),
              TEXTS("Datacenters"), TEXT("Hash"), INDEXES);
static SCHEMA(role_schema, TEXT("ID"), TEXT("Name"), HOLDER_FIELDS);
static SCHEMA(rule_schema, TEXT("ID"), TEXT("Description"), TEXT("AuthMethod"), TEXT("Selector"),
              TEXT("BindType"), TEXT("BindName"), OBJECT("BindVars", acl_variables_schema),
              INDEXES);
static SCHEMA(method_schema, TEXT("Name"), TEXT("Type"), TEXT("DisplayName"), TEXT("Description"),
              DURATION("MaxTokenTTL"), TEXT("TokenLocality"), ANY("Config"), INDEXES);

const struct schema_field *const acl_schemas[ACL_KIND_COUNT] = {
    [ACL_TOKENS] = token_schema,        [ACL_POLICIES] = policy_schema,
    [ACL_ROLES] = role_schema,          [ACL_BINDING_RULES] = rule_schema,
    [ACL_AUTH_METHODS] = method_schema,
};

SCHEMA(acl_login_schema, TEXT("AuthMethod"), TEXT("BearerToken"), TEXT_MAP("Meta"));
