#include "control/cluster/subscribe/settings_codec.h"

#include "control/base/json/json_read.h"
#include "control/base/protobuf/pb_json.h"

static const struct pb_json_field mesh_gateway[] = {
    PB_FIELD("Mode", TEXT, 1),
    {0},
};

static const struct pb_json_field expose_path[] = {
    PB_FIELD("ListenerPort", INT, 1),     PB_FIELD("Path", TEXT, 2),
    PB_FIELD("LocalPathPort", INT, 3),    PB_FIELD("Protocol", TEXT, 4),
    PB_FIELD("ParsedFromCheck", BOOL, 5), {0},
};

static const struct pb_json_field expose[] = {
    PB_FIELD("Checks", BOOL, 1),
    PB_FIELD("Paths", MESSAGES, 2, .fields = expose_path),
    {0},
};

static const struct pb_json_field transparent_proxy[] = {
    PB_FIELD("OutboundListenerPort", INT, 1),
    PB_FIELD("DialedDirectly", BOOL, 2),
    {0},
};

static const struct pb_json_field upstream[] = {
    PB_FIELD("DestinationType", TEXT, 1),
    PB_FIELD("DestinationNamespace", TEXT, 2),
    PB_FIELD("DestinationName", TEXT, 3),
    PB_FIELD("Datacenter", TEXT, 4),
    PB_FIELD("LocalBindAddress", TEXT, 5),
    PB_FIELD("LocalBindPort", INT, 6),
    PB_FIELD("Config", STRUCT, 7),
    PB_FIELD("CentrallyConfigured", BOOL, 9),
    PB_FIELD("LocalBindSocketPath", TEXT, 10),
    PB_FIELD("LocalBindSocketMode", TEXT, 11),
    PB_FIELD("MeshGateway", MESSAGE, 8, .fields = mesh_gateway),
    {0},
};

static const struct pb_json_field proxy[] = {
    PB_FIELD("DestinationServiceName", TEXT, 1),
    PB_FIELD("DestinationServiceID", TEXT, 2),
    PB_FIELD("LocalServiceAddress", TEXT, 3),
    PB_FIELD("LocalServicePort", INT, 4),
    PB_FIELD("Config", STRUCT, 5),
    PB_FIELD("Mode", TEXT, 9),
    PB_FIELD("LocalServiceSocketPath", TEXT, 11),
    PB_FIELD("Upstreams", MESSAGES, 6, .fields = upstream),
    PB_FIELD("MeshGateway", MESSAGE, 7, .fields = mesh_gateway),
    PB_FIELD("Expose", MESSAGE, 8, .fields = expose),
    PB_FIELD("TransparentProxy", MESSAGE, 10, .fields = transparent_proxy),
    {0},
};

static const struct pb_json_field service_connect[] = {
    PB_FIELD("Native", BOOL, 1),
    {0},
};

static const struct pb_json_field definition[] = {
    PB_FIELD("HTTP", TEXT, 1),
    PB_FIELD("TLSSkipVerify", BOOL, 2),
    PB_FIELD("Header", HEADERS, 3),
    PB_FIELD("Method", TEXT, 4),
    PB_FIELD("TCP", TEXT, 5),
    PB_FIELD("Interval", DURATION, 6),
    PB_FIELD("Timeout", DURATION, 7),
    PB_FIELD("DeregisterCriticalServiceAfter", DURATION, 8),
    PB_FIELD("OutputMaxSize", INT, 9),
    PB_FIELD("ScriptArgs", TEXTS, 10),
    PB_FIELD("DockerContainerID", TEXT, 11),
    PB_FIELD("Shell", TEXT, 12),
    PB_FIELD("GRPC", TEXT, 13),
    PB_FIELD("GRPCUseTLS", BOOL, 14),
    PB_FIELD("AliasNode", TEXT, 15),
    PB_FIELD("AliasService", TEXT, 16),
    PB_FIELD("TTL", DURATION, 17),
    PB_FIELD("Body", TEXT, 18),
    PB_FIELD("TLSServerName", TEXT, 19),
    PB_FIELD("H2PING", TEXT, 20),
    PB_FIELD("H2PingUseTLS", BOOL, 21),
    PB_FIELD("DisableRedirects", BOOL, 22),
    PB_FIELD("UDP", TEXT, 23),
    PB_FIELD("OSService", TEXT, 24),
    PB_FIELD("TCPUseTLS", BOOL, 25),
    {0},
};

static void put_settings(struct byte_buffer *b, const struct pb_json_field fields[],
                         const char *json)
{
        json_t *object = json_read_text(json);

        pb_json_put(b, fields, object, true);
        json_decref(object);
}

void settings_put_proxy(struct byte_buffer *b, const char *json)
{
        put_settings(b, proxy, json);
}

void settings_put_connect(struct byte_buffer *b, const char *json)
{
        put_settings(b, service_connect, json);
}

void settings_put_definition(struct byte_buffer *b, const char *json)
{
        put_settings(b, definition, json);
}
