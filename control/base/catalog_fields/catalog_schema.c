#include "control/base/catalog_fields/catalog_schema.h"

#include "control/base/catalog_fields/catalog_fields.h"
#include "control/base/json/schema_fields.h"

// A field that subscriptions carry, with its number in Consul's proto/pbservice.
#define SENT(n, key, kind, ...) FIELD(key, kind, __VA_ARGS__, .number = (n))

// --- Proxies. The API shows members in this order once central defaults are merged in.

SCHEMA(mesh_gateway_schema, SENT(1, "Mode", TEXT, 0));
SCHEMA(transparent_proxy_schema, SENT(1, "OutboundListenerPort", INT, 0),
       SENT(2, "DialedDirectly", BOOL, 0));
static SCHEMA(path_schema, SENT(1, "ListenerPort", INT, 0), SENT(2, "Path", TEXT, 0),
              SENT(3, "LocalPathPort", INT, 0), SENT(4, "Protocol", TEXT, 0),
              SENT(5, "ParsedFromCheck", BOOL, SCHEMA_NOT_IN_FILES));
SCHEMA(expose_schema, SENT(1, "Checks", BOOL, 0), FIELD("Port", INT, SCHEMA_NOT_WEAK),
       SENT(2, "Paths", OBJECT, SCHEMA_LIST, .fields = path_schema));
SCHEMA(access_logs_schema, FLAG("Enabled"), FLAG("DisableListenerLogs"), TEXT("Type"), TEXT("Path"),
       TEXT("JSONFormat"), TEXT("TextFormat"));
SCHEMA(envoy_extension_schema, SHOWN_TEXT("Name"), SHOWN_FLAG("Required"),
       FIELD("Arguments", ANY, SCHEMA_MAP | SCHEMA_SHOWN), SHOWN_TEXT("ConsulVersion"),
       SHOWN_TEXT("EnvoyVersion"));

static const struct schema_field upstream_schema[] = {
    SENT(1, "DestinationType", TEXT, SCHEMA_SHOWN),
    SENT(2, "DestinationNamespace", TEXT, 0),
    TEXT("DestinationPartition"),
    TEXT("DestinationPeer"),
    SENT(3, "DestinationName", TEXT, SCHEMA_SHOWN),
    SENT(4, "Datacenter", TEXT, SCHEMA_SHOWN),
    SENT(5, "LocalBindAddress", TEXT, 0),
    SENT(6, "LocalBindPort", INT, 0),
    SENT(10, "LocalBindSocketPath", TEXT, 0),
    SENT(11, "LocalBindSocketMode", TEXT, 0),
    SENT(7, "Config", ANY, SCHEMA_MAP | SCHEMA_RAW),
    SENT(8, "MeshGateway", OBJECT, SCHEMA_SHOWN, .fields = mesh_gateway_schema),
    SENT(9, "CentrallyConfigured", BOOL, SCHEMA_NOT_IN_FILES),
    END,
};

const struct schema_field proxy_schema[] = {
    SENT(10, "TransparentProxy", OBJECT, 0, .fields = transparent_proxy_schema),
    FIELD("AccessLogs", OBJECT, SCHEMA_RAW | SCHEMA_NOT_IN_FILES, .fields = access_logs_schema),
    FIELD("EnvoyExtensions", OBJECT, SCHEMA_LIST | SCHEMA_RAW | SCHEMA_NOT_IN_FILES,
          .fields = envoy_extension_schema),
    SENT(1, "DestinationServiceName", TEXT, 0),
    SENT(2, "DestinationServiceID", TEXT, 0),
    SENT(3, "LocalServiceAddress", TEXT, 0),
    SENT(4, "LocalServicePort", INT, 0),
    SENT(11, "LocalServiceSocketPath", TEXT, 0),
    SENT(9, "Mode", TEXT, SCHEMA_SHOWN),
    SENT(5, "Config", ANY, SCHEMA_MAP | SCHEMA_RAW),
    SENT(6, "Upstreams", OBJECT, SCHEMA_LIST, .fields = upstream_schema),
    SENT(7, "MeshGateway", OBJECT, SCHEMA_SHOWN, .fields = mesh_gateway_schema),
    SENT(8, "Expose", OBJECT, SCHEMA_SHOWN, .fields = expose_schema),
    END,
};

SCHEMA(connect_schema, SENT(1, "Native", BOOL, 0),
       FIELD("SidecarService", OBJECT, SCHEMA_RAW, .fields = service_definition_schema));

// --- Checks. @snake is SCHEMA_ALSO_SNAKE, or 0 where Consul has no such spellings.

// How a check is run: the catalog's Definition, and part of the agent's.
// clang-format off
#define PROBE_FIELDS(snake)                                                                        \
        SENT(1, "HTTP", TEXT, 0),                                                                  \
        SENT(2, "TLSSkipVerify", BOOL, snake),                                                     \
        SENT(3, "Header", TEXT, SCHEMA_MAP | SCHEMA_LIST),                                         \
        SENT(4, "Method", TEXT, 0),                                                                \
        SENT(5, "TCP", TEXT, 0),                                                                   \
        SENT(6, "Interval", DURATION, 0),                                                          \
        SENT(7, "Timeout", DURATION, 0),                                                           \
        SENT(8, "DeregisterCriticalServiceAfter", DURATION, snake),                                \
        SENT(9, "OutputMaxSize", INT, 0),                                                          \
        SENT(10, "ScriptArgs", TEXT, SCHEMA_LIST | (snake)),                                       \
        SENT(11, "DockerContainerID", TEXT, snake),                                                \
        SENT(12, "Shell", TEXT, 0),                                                                \
        SENT(13, "GRPC", TEXT, 0),                                                                 \
        SENT(14, "GRPCUseTLS", BOOL, snake),                                                       \
        SENT(15, "AliasNode", TEXT, 0),                                                            \
        SENT(16, "AliasService", TEXT, 0),                                                         \
        SENT(17, "TTL", DURATION, 0),                                                              \
        SENT(18, "Body", TEXT, 0),                                                                 \
        SENT(19, "TLSServerName", TEXT, snake),                                                    \
        SENT(20, "H2PING", TEXT, 0),                                                               \
        SENT(21, "H2PingUseTLS", BOOL, snake),                                                     \
        SENT(22, "DisableRedirects", BOOL, snake),                                                 \
        SENT(23, "UDP", TEXT, 0),                                                                  \
        SENT(24, "OSService", TEXT, 0),                                                            \
        SENT(25, "TCPUseTLS", BOOL, snake)
// clang-format on

// What every definition of a check has.
#define AGENT_CHECK_FIELDS(snake)                                                                  \
        TEXT("Name"), TEXT("Notes"), TEXT("Status"), TEXTS("Args"), TEXT("ICMP"), TEXT("Prober"),  \
            NUMBER("SuccessBeforePassing"), NUMBER("FailuresBeforeWarning"),                       \
            NUMBER("FailuresBeforeCritical"), PROBE_FIELDS(snake)

#define EXPOSED_FIELDS                                                                             \
        FIELD("ProxyHTTP", TEXT, SCHEMA_NOT_IN_FILES), FIELD("ProxyGRPC", TEXT, SCHEMA_NOT_IN_FILES)

#define CHECK_DEFINITION_FIELDS                                                                    \
        TEXT("ID"), TEXT("CheckID"), TEXT("ServiceID"), TEXT("Token"), TEXT("Namespace"),          \
            EXPOSED_FIELDS, AGENT_CHECK_FIELDS(0)

SCHEMA(probe_schema, PROBE_FIELDS(0));
SCHEMA(check_definition_schema, CHECK_DEFINITION_FIELDS);
SCHEMA(kept_check_schema, FLAG(DEFINITION_OF_SERVICE), CHECK_DEFINITION_FIELDS);
SCHEMA(check_body_schema, TEXT("ID"), FIELD("ServiceID", TEXT, SCHEMA_ALSO_SNAKE), TEXT("Token"),
       AGENT_CHECK_FIELDS(SCHEMA_ALSO_SNAKE));
// Its ServiceID is always the id of the service around it.
static SCHEMA(inner_check_schema, TEXT("CheckID"),
              FIELD("ServiceID", TEXT, SCHEMA_IGNORED | SCHEMA_ALSO_SNAKE), EXPOSED_FIELDS,
              AGENT_CHECK_FIELDS(SCHEMA_ALSO_SNAKE));

// --- The rows of catalog_fields.h.

static SCHEMA(address_schema, TEXT("Address"), NUMBER("Port"));
static SCHEMA(weights_schema, NUMBER("Passing"), NUMBER("Warning"));
SCHEMA(locality_schema, TEXT("Region"), TEXT("Zone"));

// A field of each kind. Proxy and Connect are stored as given: earlier versions took any.
#define OF_TEXT(key, flags)       FIELD(key, TEXT, flags)
#define OF_TEXTS(key, flags)      FIELD(key, TEXT, SCHEMA_LIST | (flags))
#define OF_TEXT_MAP(key, flags)   FIELD(key, TEXT, SCHEMA_MAP | (flags))
#define OF_BOOL(key, flags)       FIELD(key, BOOL, flags)
#define OF_I32(key, flags)        FIELD(key, INT, flags)
#define OF_I64(key, flags)        FIELD(key, INT, flags)
#define OF_ADDRESSES(key, flags)  FIELD(key, OBJECT, SCHEMA_MAP | (flags), .fields = address_schema)
#define OF_WEIGHTS(key, flags)    FIELD(key, OBJECT, flags, .fields = weights_schema)
#define OF_LOCALITY(key, flags)   FIELD(key, OBJECT, flags, .fields = locality_schema)
#define OF_PROXY(key, flags)      FIELD(key, OBJECT, SCHEMA_RAW | (flags), .fields = proxy_schema)
#define OF_CONNECT(key, flags)    FIELD(key, OBJECT, SCHEMA_RAW | (flags), .fields = connect_schema)
#define OF_DEFINITION(key, flags) FIELD(key, OBJECT, SCHEMA_OPEN | (flags), .fields = probe_schema)

#define IN_CATALOG(member, key, kind, stored, protobuf, flags) OF_##kind(key, 0),
#define IN_BODY(member, key, kind, stored, protobuf, flags)    OF_##kind(key, flags),
#define IN_FILE(member, key, kind, stored, protobuf, flags)                                        \
        OF_##kind(key, (flags) & ~(unsigned)SCHEMA_ALSO_SNAKE),

#define ROW_FIELDS TEXT("PeerName"), NUMBER("CreateIndex"), NUMBER("ModifyIndex")

SCHEMA(catalog_service_schema, SERVICE_FIELDS(IN_CATALOG, "Service") ROW_FIELDS);
SCHEMA(catalog_check_schema, CHECK_FIELDS(IN_CATALOG) ROW_FIELDS);
SCHEMA(txn_node_schema, NODE_FIELDS(IN_CATALOG) ROW_FIELDS, ENTERPRISE_FIELDS);
SCHEMA(txn_service_schema, SERVICE_FIELDS(IN_CATALOG, "Service") ROW_FIELDS, ENTERPRISE_FIELDS);
SCHEMA(txn_check_schema, CHECK_FIELDS(IN_CATALOG) ROW_FIELDS, ENTERPRISE_FIELDS);

SCHEMA(service_body_schema, SERVICE_FIELDS(IN_BODY, "Name") TEXT("Token"),
       OBJECT("Check", inner_check_schema), OBJECTS("Checks", inner_check_schema));
SCHEMA(service_definition_schema, SERVICE_FIELDS(IN_FILE, "Name") TEXT("Token"), TEXT("Namespace"),
       OBJECT("Check", check_definition_schema), OBJECTS("Checks", check_definition_schema),
       FIELD(SIDECAR_MARK, BOOL, SCHEMA_NOT_IN_FILES));
