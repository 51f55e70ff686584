#include "control/local/services/definition/definition.h"
#include "control/local/services/definition/sidecar.h"
#include "control/state/requests/decode.h"

static const struct json_field check_common_fields[] = {
    {"Name", JSON_KIND_STRING, NULL},
    {"Notes", JSON_KIND_STRING, NULL},
    {"Status", JSON_KIND_STRING, NULL},
    {"Args", JSON_KIND_STRINGS, NULL},
    {"ICMP", JSON_KIND_STRING, NULL},
    {"Prober", JSON_KIND_STRING, NULL},
    {"SuccessBeforePassing", JSON_KIND_INT, NULL},
    {"FailuresBeforeWarning", JSON_KIND_INT, NULL},
    {"FailuresBeforeCritical", JSON_KIND_INT, NULL},
};
static const struct json_schema check_common =
    JSON_SCHEMA_WITH(check_common_fields, .more = &api_probe_schema);

static const struct json_field check_fields[] = {
    {"ID", JSON_KIND_STRING, NULL},        {"CheckID", JSON_KIND_STRING, NULL},
    {"ServiceID", JSON_KIND_STRING, NULL}, {"Token", JSON_KIND_STRING, NULL},
    {"Namespace", JSON_KIND_STRING, NULL}, {"ProxyHTTP", JSON_KIND_STRING, NULL},
    {"ProxyGRPC", JSON_KIND_STRING, NULL},
};
const struct json_schema local_check_schema = JSON_SCHEMA_WITH(check_fields, .more = &check_common);

static const struct json_field kept_check_fields[] = {
    {DEFINITION_OF_SERVICE, JSON_KIND_BOOL, NULL}};
const struct json_schema definition_kept_check =
    JSON_SCHEMA_WITH(kept_check_fields, .more = &local_check_schema);

static const struct json_field service_fields[] = {
    {"Name", JSON_KIND_STRING, NULL},
    {"Token", JSON_KIND_STRING, NULL},
    {"Namespace", JSON_KIND_STRING, NULL},
    {"Check", JSON_KIND_OBJECT, &local_check_schema},
    {"Checks", JSON_KIND_OBJECTS, &local_check_schema},
    {SIDECAR_MARK, JSON_KIND_BOOL, NULL},
};
const struct json_schema local_service_schema =
    JSON_SCHEMA_WITH(service_fields, .more = &api_instance_schema);

// Bodies of requests have fewer fields and spellings than files.

static const char *const check_aliases[] = {
    "script_args",
    "deregister_critical_service_after",
    "service_id",
    "docker_container_id",
    "tls_server_name",
    "tls_skip_verify",
    "grpc_use_tls",
    "tcp_use_tls",
    "h2ping_use_tls",
    "disable_redirects",
    NULL,
};

static const struct json_field check_body_fields[] = {
    {"ID", JSON_KIND_STRING, NULL},
    {"ServiceID", JSON_KIND_STRING, NULL},
    {"Token", JSON_KIND_STRING, NULL},
};
const struct json_schema definition_check_body =
    JSON_SCHEMA_WITH(check_body_fields, .more = &check_common, .aliases = check_aliases);

static const struct json_field check_of_service_fields[] = {
    {"CheckID", JSON_KIND_STRING, NULL},
    {"ServiceID", JSON_KIND_IGNORED, NULL}, // always the id of the service around it
    {"ProxyHTTP", JSON_KIND_STRING, NULL},
    {"ProxyGRPC", JSON_KIND_STRING, NULL},
};
static const struct json_schema check_of_service =
    JSON_SCHEMA_WITH(check_of_service_fields, .more = &check_common, .aliases = check_aliases);

static const char *const service_aliases[] = {"enable_tag_override", "tagged_addresses", NULL};

static const struct json_field service_body_fields[] = {
    {"Name", JSON_KIND_STRING, NULL},
    {"Token", JSON_KIND_STRING, NULL},
    {"Check", JSON_KIND_OBJECT, &check_of_service},
    {"Checks", JSON_KIND_OBJECTS, &check_of_service},
};
const struct json_schema definition_service_body =
    JSON_SCHEMA_WITH(service_body_fields, .more = &api_instance_schema, .aliases = service_aliases);
