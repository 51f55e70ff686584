#include <string.h>

#include "control/base/json/json_read.h"
#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// service-defaults and proxy-defaults.

#define SOCKET_DIR_KEY "envoy_hcp_metrics_bind_socket_dir"
#define SOCKET_DIR_MAX 70

SCHEMA(entry_outlier_schema, DURATION("Interval"), COUNT("MaxFailures"),
       FIELD("EnforcingConsecutive5xx", UINT32, SCHEMA_OPTIONAL),
       FIELD("MaxEjectionPercent", UINT32, SCHEMA_OPTIONAL),
       FIELD("BaseEjectionTime", DURATION, SCHEMA_OPTIONAL));
static SCHEMA(limits_schema, FIELD("MaxConnections", INT, SCHEMA_OPTIONAL),
              FIELD("MaxPendingRequests", INT, SCHEMA_OPTIONAL),
              FIELD("MaxConcurrentRequests", INT, SCHEMA_OPTIONAL));
static SCHEMA(upstream_schema, TEXT("Name"), SHOWN_TEXT("Peer"), TEXT("EnvoyListenerJSON"),
              TEXT("EnvoyClusterJSON"), FIELD("Protocol", TEXT, SCHEMA_LOWER),
              NUMBER("ConnectTimeoutMs"), OPTION("Limits", limits_schema),
              OPTION("PassiveHealthCheck", entry_outlier_schema),
              OBJECT("MeshGateway", mesh_gateway_schema), TEXT("BalanceOutboundConnections"));
static SCHEMA(upstreams_schema, OBJECTS("Overrides", upstream_schema),
              OPTION("Defaults", upstream_schema));
static SCHEMA(destination_schema, TEXTS("Addresses"), NUMBER("Port"));

#define PROXY_FIELDS                                                                               \
        TEXT("Mode"), OBJECT("TransparentProxy", transparent_proxy_schema), TEXT("MutualTLSMode"), \
            OBJECT("MeshGateway", mesh_gateway_schema), OBJECT("Expose", expose_schema)

static SCHEMA(service_schema, HEAD_FIELDS, FIELD("Protocol", TEXT, SCHEMA_SHOWN | SCHEMA_LOWER),
              PROXY_FIELDS, TEXT("ExternalSNI"), OPTION("UpstreamConfig", upstreams_schema),
              OPTION("Destination", destination_schema), NUMBER("MaxInboundConnections"),
              NUMBER("LocalConnectTimeoutMs"), NUMBER("LocalRequestTimeoutMs"),
              TEXT("BalanceInboundConnections"), OBJECTS("EnvoyExtensions", envoy_extension_schema),
              TAIL_FIELDS);
static SCHEMA(proxy_defaults_schema, SHOWN_TEXT("Kind"),
              FIELD("Name", TEXT, 0, .fallback = ENTRY_GLOBAL),
              FIELD("Config", ANY, SCHEMA_MAP | SCHEMA_SHOWN), PROXY_FIELDS,
              OBJECT("AccessLogs", access_logs_schema),
              OBJECTS("EnvoyExtensions", envoy_extension_schema),
              OPTION("FailoverPolicy", entry_failover_policy_schema),
              OPTION("PrioritizeByLocality", mesh_gateway_schema), TAIL_FIELDS);

// Numbers of an upstream, which are not negative.
static const struct {
        const char *object, *member, *called;
        bool is_percentage;
} ranges[] = {
    {"PassiveHealthCheck", "Interval", "passive health check interval", false},
    {"PassiveHealthCheck", "EnforcingConsecutive5xx",
     "passive health check enforcing_consecutive_5xx", true},
    {"PassiveHealthCheck", "MaxEjectionPercent", "passive health check max_ejection_percent", true},
    {"PassiveHealthCheck", "BaseEjectionTime", "passive health check base_ejection_time", false},
    {"Limits", "MaxConnections", "max connections", false},
    {"Limits", "MaxPendingRequests", "max pending requests", false},
    {"Limits", "MaxConcurrentRequests", "max concurrent requests", false},
};

static void check_balance(const json_t *object, const char *member, const char *direction,
                          struct error *error)
{
        if (mesh_has(object, member) && !mesh_is(object, member, "exact_balance"))
                mesh_add_fault(error, "invalid value for balance_%s_connections: %s", direction,
                               json_text(object, member));
}

static bool check_upstream(json_t *upstream, bool named, struct error *error)
{
        if (mesh_int(upstream, "ConnectTimeoutMs") < 0)
                json_object_del(upstream, "ConnectTimeoutMs");
        if (mesh_has(upstream, "Name") != named)
                return mesh_fail(error, "Name %s", named ? "is required" : "must be empty");
        if (mesh_is(upstream, "Name", "*"))
                return mesh_fail(error, "Wildcard name is not supported");
        for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
                json_int_t value =
                    mesh_int(json_object_get(upstream, ranges[i].object), ranges[i].member);

                if (value < 0)
                        mesh_add_fault(error, "%s cannot be negative", ranges[i].called);
                else if (ranges[i].is_percentage && value > 100)
                        mesh_add_fault(error, "%s must be a percentage between 0 and 100",
                                       ranges[i].called);
        }
        check_balance(upstream, "BalanceOutboundConnections", "outbound", error);
        return mesh_sum_up(error);
}

static void check_upstreams(const json_t *upstreams, struct error *error)
{
        struct error cause = {0};
        json_t *item;

        for (size_t i = 0; (item = mesh_at(upstreams, "Overrides", i)) != NULL; i++) {
                if (!check_upstream(item, true, &cause))
                        mesh_add_fault(error, "error in upstream override for %s:%s: %s",
                                       json_text(item, "Name"), json_text(item, "Peer"),
                                       cause.text);
                cause.text[0] = '\0';
        }
        if (!check_upstream(json_object_get(upstreams, "Defaults"), false, &cause))
                mesh_add_fault(error, "error in upstream defaults: %s", cause.text);
}

static void check_destination(const json_t *destination, struct error *error)
{
        json_t *seen = json_object(), *item;
        json_int_t port = mesh_int(destination, "Port");

        if (!mesh_has(destination, "Addresses"))
                mesh_add_fault(error, "Destination must contain at least one valid address");
        for (size_t i = 0; (item = mesh_at(destination, "Addresses", i)) != NULL; i++) {
                const char *address = json_string_value(item);

                if (!mesh_set_add(seen, address))
                        mesh_add_fault(error, "Duplicate address '%s' is not allowed", address);
                else if (!entry_is_domain(address) || strchr(address, '*') != NULL)
                        mesh_add_fault(error,
                                       "Destination address '%s' is invalid Could not validate "
                                       "address %s as an IP or Hostname",
                                       address, address);
        }
        if (port < 1 || port > UINT16_MAX)
                mesh_add_fault(error, "Invalid Port number %lld", port);
        json_decref(seen);
}

static bool check_tls_mode(const json_t *entry, struct error *error)
{
        if (!mesh_has(entry, "MutualTLSMode") ||
            mesh_is(entry, "MutualTLSMode", "strict permissive"))
                return true;
        return mesh_fail(
            error,
            "Invalid MutualTLSMode \"%s\". Must be one of \"\", \"strict\", or \"permissive\".",
            json_text(entry, "MutualTLSMode"));
}

static bool check_service(json_t *entry, struct error *error)
{
        if (!entry_check_name(entry, error))
                return false;
        if (mesh_is(entry, "Name", "*"))
                return mesh_fail(
                    error,
                    "service-defaults name must be the name of a service, and not a wildcard");
        entry_add_meta_faults(entry, error);
        check_balance(entry, "BalanceInboundConnections", "inbound", error);
        if (mesh_count(entry, "UpstreamConfig Destination") == 2)
                mesh_add_fault(
                    error,
                    "UpstreamConfig and Destination are mutually exclusive for service defaults");
        else if (mesh_has(entry, "Destination"))
                check_destination(json_object_get(entry, "Destination"), error);
        else
                check_upstreams(json_object_get(entry, "UpstreamConfig"), error);
        entry_add_extension_faults(entry, error);
        return check_tls_mode(entry, error) && mesh_sum_up(error);
}

static bool check_logs(const json_t *logs, struct error *error)
{
        bool to_file = mesh_is(logs, "Type", "file");
        const char *text = mesh_text_or(logs, "JSONFormat", "null");
        json_error_t syntax;
        json_t *format;

        if (mesh_has(logs, "Type") && !mesh_is(logs, "Type", "file stderr stdout"))
                return mesh_fail(error, "invalid access log type: %s", json_text(logs, "Type"));
        if (mesh_count(logs, "JSONFormat TextFormat") == 2)
                return mesh_fail(error, "cannot specify both access log JSONFormat and TextFormat");
        if (to_file != mesh_has(logs, "Path"))
                return mesh_fail(error, "path %s file type access logs",
                                 to_file ? "must be specified when using" : "is only valid for");
        format = json_read(text, strlen(text), JSON_DECODE_ANY | JSON_READ_LOCATE, &syntax);
        if (format == NULL)
                return mesh_fail(error, "invalid access log json for JSON format: %s", syntax.text);
        json_decref(format);
        return true;
}

static bool check_proxy(json_t *entry, struct error *error)
{
        size_t dir_len = strlen(json_text(json_object_get(entry, "Config"), SOCKET_DIR_KEY));
        const json_t *policy = json_object_get(entry, "FailoverPolicy");

        if (!mesh_is(entry, "Name", ENTRY_GLOBAL))
                return mesh_fail(error, "invalid name (\"%s\"), only \"global\" is supported",
                                 json_text(entry, "Name"));
        if (!check_logs(json_object_get(entry, "AccessLogs"), error) ||
            !entry_check_meta(entry, error))
                return false;
        if (dir_len > SOCKET_DIR_MAX)
                return mesh_fail(error, "Config: " SOCKET_DIR_KEY " length %zu exceeds max %d",
                                 dir_len, SOCKET_DIR_MAX);
        if (mesh_has(policy, "Mode") && !mesh_is(policy, "Mode", "sequential order-by-locality"))
                return mesh_fail(
                    error,
                    "Failover-policy mode must be one of '', 'sequential', or 'order-by-locality'");
        entry_add_extension_faults(entry, error);
        return mesh_sum_up(error) && entry_check_locality(entry, error) &&
               check_tls_mode(entry, error);
}

const struct entry_kind entry_service_defaults = {
    ENTRY_SERVICE_DEFAULTS, service_schema, check_service, ENTRY_BY_SERVICE, ENTRY_BY_SERVICE};
const struct entry_kind entry_proxy_defaults = {ENTRY_PROXY_DEFAULTS, proxy_defaults_schema,
                                                check_proxy, ENTRY_UNGUARDED, ENTRY_BY_MESH};
