#include "control/base/catalog/catalog_schema.h"

#include "control/base/catalog/catalog_fields.h"
#include "control/base/json/schema_fields.h"

// --- Proxies. The API shows members in this order once central defaults are merged in.

#define FREE_FORM(key) FIELD(key, ANY, SCHEMA_MAP | SCHEMA_RAW)

SCHEMA(mesh_gateway_schema, TEXT("Mode"));
SCHEMA(transparent_proxy_schema, NUMBER("OutboundListenerPort"), FLAG("DialedDirectly"));
static SCHEMA(path_schema, NUMBER("ListenerPort"), TEXT("Path"), NUMBER("LocalPathPort"),
              TEXT("Protocol"), FIELD("ParsedFromCheck", BOOL, SCHEMA_NOT_IN_FILES));
SCHEMA(expose_schema, FLAG("Checks"), FIELD("Port", INT, SCHEMA_NOT_WEAK),
       OBJECTS("Paths", path_schema));
SCHEMA(access_logs_schema, FLAG("Enabled"), FLAG("DisableListenerLogs"), TEXT("Type"), TEXT("Path"),
       TEXT("JSONFormat"), TEXT("TextFormat"));
SCHEMA(envoy_extension_schema, SHOWN_TEXT("Name"), SHOWN_FLAG("Required"),
       FIELD("Arguments", ANY, SCHEMA_MAP | SCHEMA_SHOWN), SHOWN_TEXT("ConsulVersion"),
       SHOWN_TEXT("EnvoyVersion"));

static const struct schema_field upstream_schema[] = {
    SHOWN_TEXT("DestinationType"),
    TEXT("DestinationNamespace"),
    TEXT("DestinationPartition"),
    TEXT("DestinationPeer"),
    SHOWN_TEXT("DestinationName"),
    SHOWN_TEXT("Datacenter"),
    TEXT("LocalBindAddress"),
    NUMBER("LocalBindPort"),
    TEXT("LocalBindSocketPath"),
    TEXT("LocalBindSocketMode"),
    FREE_FORM("Config"),
    OBJECT("MeshGateway", mesh_gateway_schema),
    FIELD("CentrallyConfigured", BOOL, SCHEMA_NOT_IN_FILES),
    END,
};

const struct schema_field proxy_schema[] = {
    FIELD("TransparentProxy", OBJECT, 0, .fields = transparent_proxy_schema),
    FIELD("AccessLogs", OBJECT, SCHEMA_RAW | SCHEMA_NOT_IN_FILES, .fields = access_logs_schema),
    FIELD("EnvoyExtensions", OBJECT, SCHEMA_LIST | SCHEMA_RAW | SCHEMA_NOT_IN_FILES,
          .fields = envoy_extension_schema),
    TEXT("DestinationServiceName"),
    TEXT("DestinationServiceID"),
    TEXT("LocalServiceAddress"),
    NUMBER("LocalServicePort"),
    TEXT("LocalServiceSocketPath"),
    SHOWN_TEXT("Mode"),
    FREE_FORM("Config"),
    OBJECTS("Upstreams", upstream_schema),
    OBJECT("MeshGateway", mesh_gateway_schema),
    OBJECT("Expose", expose_schema),
    END,
};

SCHEMA(connect_schema, FLAG("Native"),
       FIELD("SidecarService", OBJECT, SCHEMA_RAW, .fields = service_definition_schema));

// --- Checks. @snake is SCHEMA_ALSO_SNAKE, or 0 where Consul has no such spellings.

// How a check is run: the catalog's Definition, and part of the agent's.
#define PROBE_FIELDS(snake)                                                                        \
        TEXT("HTTP"), FIELD("TLSServerName", TEXT, snake), FIELD("TLSSkipVerify", BOOL, snake),    \
            FIELD("Header", TEXT, SCHEMA_MAP | SCHEMA_LIST), TEXT("Method"), TEXT("Body"),         \
            FIELD("DisableRedirects", BOOL, snake), TEXT("TCP"), FIELD("TCPUseTLS", BOOL, snake),  \
            TEXT("UDP"), TEXT("H2PING"), FIELD("H2PingUseTLS", BOOL, snake), TEXT("GRPC"),         \
            FIELD("GRPCUseTLS", BOOL, snake), TEXT("OSService"),                                   \
            FIELD("ScriptArgs", TEXT, SCHEMA_LIST | (snake)),                                      \
            FIELD("DockerContainerID", TEXT, snake), TEXT("Shell"), TEXT("AliasNode"),             \
            TEXT("AliasService"), NUMBER("OutputMaxSize"), DURATION("Interval"),                   \
            DURATION("Timeout"), DURATION("TTL"),                                                  \
            FIELD("DeregisterCriticalServiceAfter", DURATION, snake)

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

static SCHEMA(probe_schema, PROBE_FIELDS(0));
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
