#include "control/local/services/definition/sidecar.h"

#define TEXT(name)                                                                                 \
        {                                                                                          \
                name, JSON_KIND_STRING, NULL                                                       \
        }
#define NUMBER(name)                                                                               \
        {                                                                                          \
                name, JSON_KIND_INT, NULL                                                          \
        }
#define FLAG(name)                                                                                 \
        {                                                                                          \
                name, JSON_KIND_BOOL, NULL                                                         \
        }
#define ANY(name)                                                                                  \
        {                                                                                          \
                name, JSON_KIND_ANY, NULL                                                          \
        }

static const struct json_field gateway_fields[] = {TEXT("Mode")};
static const struct json_schema gateway = JSON_SCHEMA(gateway_fields);

static const struct json_field upstream_fields[] = {
    TEXT("DestinationType"),
    TEXT("DestinationNamespace"),
    TEXT("DestinationPartition"),
    TEXT("DestinationPeer"),
    TEXT("DestinationName"),
    TEXT("Datacenter"),
    TEXT("LocalBindAddress"),
    NUMBER("LocalBindPort"),
    TEXT("LocalBindSocketPath"),
    TEXT("LocalBindSocketMode"),
    ANY("Config"),
    {"MeshGateway", JSON_KIND_OBJECT, &gateway},
    FLAG("CentrallyConfigured"),
};
static const struct json_schema upstream = JSON_SCHEMA(upstream_fields);

static const struct json_field path_fields[] = {NUMBER("ListenerPort"), TEXT("Path"),
                                                NUMBER("LocalPathPort"), TEXT("Protocol"),
                                                FLAG("ParsedFromCheck")};
static const struct json_schema path = JSON_SCHEMA(path_fields);

static const struct json_field expose_fields[] = {
    FLAG("Checks"), NUMBER("Port"), {"Paths", JSON_KIND_OBJECTS, &path}};
static const struct json_schema expose = JSON_SCHEMA(expose_fields);

static const struct json_field transparent_fields[] = {NUMBER("OutboundListenerPort"),
                                                       FLAG("DialedDirectly")};
static const struct json_schema transparent = JSON_SCHEMA(transparent_fields);

static const struct json_field proxy_fields[] = {
    TEXT("DestinationServiceName"),
    TEXT("DestinationServiceID"),
    TEXT("LocalServiceAddress"),
    NUMBER("LocalServicePort"),
    TEXT("LocalServiceSocketPath"),
    TEXT("Mode"),
    ANY("Config"),
    {"Upstreams", JSON_KIND_OBJECTS, &upstream},
    {"MeshGateway", JSON_KIND_OBJECT, &gateway},
    {"Expose", JSON_KIND_OBJECT, &expose},
    {"TransparentProxy", JSON_KIND_OBJECT, &transparent},
    ANY("EnvoyExtensions"),
    ANY("AccessLogs"),
};
static const struct json_schema proxy = JSON_SCHEMA(proxy_fields);

static const struct json_field connect_fields[] = {FLAG("Native"), ANY("SidecarService")};
static const struct json_schema connect_block = JSON_SCHEMA(connect_fields);

static bool respell(json_t *definition, const char *member, const struct json_schema *schema,
                    unsigned flags, char error[JSON_SCHEMA_ERROR_MAX])
{
        const json_t *given = json_object_get(definition, member);
        json_t *canonical;

        return given == NULL || (json_schema_apply(schema, flags | JSON_SCHEMA_SNAKE_CASE, given,
                                                   &canonical, error) == 0 &&
                                 json_object_set_new(definition, member, canonical) == 0);
}

bool mesh_respell(json_t *definition, char error[JSON_SCHEMA_ERROR_MAX])
{
        json_t *item;
        size_t i;

        if (!respell(definition, "Connect", &connect_block, JSON_SCHEMA_IGNORE_UNKNOWN, error) ||
            !respell(definition, "Proxy", &proxy, 0, error))
                return false;
        json_array_foreach(json_object_get(json_object_get(definition, "Proxy"), "Upstreams"), i,
                           item)
        {
                if (*json_schema_string(item, "DestinationType") == '\0')
                        json_object_set_new(item, "DestinationType", json_string("service"));
        }
        return true;
}
