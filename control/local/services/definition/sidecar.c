#include "control/local/services/definition/sidecar.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/config.h"
#include "control/state/query/mesh_rules.h"

#define CHECK_INTERVAL_NS 10000000000LL

#define BOUND_TWICE(address)                                                                       \
        "by local bind address and port or unix path; \"" address "\" is specified twice"
#define REFUSE(refusal, ...) error_set((refusal)->text, sizeof((refusal)->text), __VA_ARGS__)

static bool respell(json_t *definition, const char *member, const struct schema_field *schema,
                    unsigned flags, char error[SCHEMA_ERROR_MAX])
{
        const json_t *given = json_object_get(definition, member);
        json_t *canonical;

        return given == NULL ||
               (schema_apply(schema, flags | SCHEMA_SNAKE_CASE, given, &canonical, error) == 0 &&
                json_object_set_new(definition, member, canonical) == 0);
}

bool mesh_respell(json_t *definition, char error[SCHEMA_ERROR_MAX])
{
        json_t *item;
        size_t i;

        if (!respell(definition, "Connect", connect_schema, SCHEMA_IGNORE_UNKNOWN, error) ||
            !respell(definition, "Proxy", proxy_schema, 0, error))
                return false;
        json_array_foreach(json_object_get(json_object_get(definition, "Proxy"), "Upstreams"), i,
                           item)
        {
                if (*json_text(item, "DestinationType") == '\0')
                        json_object_set_new(item, "DestinationType", json_string("service"));
        }
        return true;
}

// Sets a member that is absent, empty or zero.
static void fill(json_t *object, const char *name, json_t *take_value)
{
        const json_t *given = json_object_get(object, name);

        if (json_string_length(given) + json_array_size(given) + json_object_size(given) == 0 &&
            json_integer_value(given) < 1)
                json_object_set(object, name, take_value);
        json_decref(take_value);
}

static void inherit(json_t *sidecar, const json_t *parent)
{
        static const char *const inherited[] = {"Tags",    "Meta",  "Locality",
                                                "Address", "Token", NULL};
        const char *name = json_text(parent, "Name"), *id = definition_service_id(parent),
                   *path = json_text(parent, "SocketPath");
        json_t *proxy;

        for (size_t i = 0; inherited[i] != NULL; i++)
                fill(sidecar, inherited[i], json_deep_copy(json_object_get(parent, inherited[i])));
        fill(sidecar, SIDECAR_MARK, json_true());
        fill(sidecar, "ID", json_pack("s+", id, SIDECAR_SUFFIX));
        fill(sidecar, "Name", json_pack("s+", name, SIDECAR_SUFFIX));
        fill(sidecar, "Kind", json_string("connect-proxy"));
        fill(json_object_get(sidecar, "Weights"), "Passing", json_integer(1));
        fill(sidecar, "Proxy", json_object());
        proxy = json_object_get(sidecar, "Proxy");
        fill(proxy, "DestinationServiceName", json_string(name));
        fill(proxy, "DestinationServiceID", json_string(id));
        if (*path != '\0' && (*json_text(proxy, "LocalServiceAddress") == '\0' ||
                              json_schema_int(proxy, "LocalServicePort") < 1))
                fill(proxy, "LocalServiceSocketPath", json_string(path));
        if (*json_text(proxy, "LocalServiceSocketPath") != '\0')
                return;
        fill(proxy, "LocalServiceAddress", json_string("127.0.0.1"));
        fill(proxy, "LocalServicePort", json_incref(json_object_get(parent, "Port")));
}

// Consul shows these blocks even when they are empty.
static void add_empty_blocks(json_t *proxy)
{
        const json_t *upstreams = json_object_get(proxy, "Upstreams");

        fill(proxy, "MeshGateway", json_object());
        fill(proxy, "Expose", json_object());
        for (size_t i = 0; i < json_array_size(upstreams); i++)
                fill(json_array_get(upstreams, i), "MeshGateway", json_object());
}

static void mark_taken(uint8_t taken[], json_int_t port)
{
        if (port > 0 && port <= UINT16_MAX)
                taken[port / 8] |= (uint8_t)(1u << port % 8);
}

// The port that the sidecar has already, else the lowest free one, else 0.
static int free_port(const json_t *sidecar, const json_t *parent,
                     const struct sidecar_context *context)
{
        const struct config_ports *ports = &context->config->ports;
        uint8_t taken[(UINT16_MAX + 1) / 8] = {0};
        const struct catalog_service *service;
        const json_t *other;
        size_t i = 0;

        while (context->local != NULL &&
               (service = local_next_service(context->local, &i)) != NULL) {
                if (service->port < ports->sidecar_min_port ||
                    service->port > ports->sidecar_max_port)
                        continue;
                if (strcmp(service->id, definition_service_id(sidecar)) == 0)
                        return service->port;
                mark_taken(taken, service->port);
        }
        json_array_foreach(context->others, i, other)
        {
                const json_t *pending =
                    json_object_get(json_object_get(other, "Connect"), "sidecar_service");

                mark_taken(taken, json_schema_int(other, "Port"));
                mark_taken(taken, json_schema_int(pending, "port"));
        }
        mark_taken(taken, json_schema_int(parent, "Port"));
        for (int port = ports->sidecar_min_port;
             port <= ports->sidecar_max_port && port <= UINT16_MAX; port++) {
                if ((taken[port / 8] & 1u << port % 8) == 0)
                        return port;
        }
        return 0;
}

static int assign_port(json_t *sidecar, const json_t *parent, const struct sidecar_context *context,
                       struct local_result *refusal)
{
        const struct config_ports *ports = &context->config->ports;
        bool has_range = ports->sidecar_min_port > 0 && ports->sidecar_max_port > 0;

        if (has_range && json_schema_int(sidecar, "Port") < 1)
                fill(sidecar, "Port", json_integer(free_port(sidecar, parent, context)));
        if (json_schema_int(sidecar, "Port") > 0)
                return 0;
        refusal->status = 500;
        if (!has_range)
                return REFUSE(
                    refusal,
                    "no port provided for sidecar_service and auto-assignment disabled in config");
        return REFUSE(
            refusal,
            "no port provided for sidecar_service and none left in the configured range [%d, %d]",
            ports->sidecar_min_port, ports->sidecar_max_port);
}

static json_t *default_checks(const json_t *sidecar, const char *parent_id)
{
        const char *host = json_text(sidecar, "Address");
        json_int_t port = json_schema_int(sidecar, "Port");

        if (*host == '\0')
                host = json_text(json_object_get(sidecar, "Proxy"), "LocalServiceAddress");
        if (*host == '\0')
                host = "127.0.0.1";
        return json_pack(
            "[{ss so sI} {ss+ ss}]", "Name", "Connect Sidecar Listening", "TCP",
            json_sprintf(strchr(host, ':') != NULL ? "[%s]:%lld" : "%s:%lld", host, port),
            "Interval", CHECK_INTERVAL_NS, "Name", "Connect Sidecar Aliasing ", parent_id,
            "AliasService", parent_id);
}

// The faults of an upstream if another has its destination, or its address. Being texts with
// those values, they also serve as keys.
static json_t *repeated_destination(const json_t *upstream)
{
        return json_sprintf(
            "of [type=\"%s\", name=\"%s\", partition=\"%s\", namespace=\"%s\", "
            "peer=\"%s\", datacenter=\"%s\"]",
            json_text(upstream, "DestinationType"), json_text(upstream, "DestinationName"),
            json_text(upstream, "DestinationPartition"),
            json_text(upstream, "DestinationNamespace"), json_text(upstream, "DestinationPeer"),
            json_text(upstream, "Datacenter"));
}

static json_t *repeated_address(const json_t *upstream)
{
        const char *host = json_text(upstream, "LocalBindAddress");
        const char *path = json_text(upstream, "LocalBindSocketPath");

        if (json_schema_bool(upstream, "CentrallyConfigured"))
                return NULL;
        if (*path != '\0')
                return json_sprintf(BOUND_TWICE("%s"), path);
        return json_sprintf(
            strchr(host, ':') != NULL ? BOUND_TWICE("[%s]:%lld") : BOUND_TWICE("%s:%lld"),
            *host != '\0' ? host : "127.0.0.1", json_schema_int(upstream, "LocalBindPort"));
}

// Not among mesh_rules_check(): earlier versions registered other proxies with repeated upstreams.
static int check_distinct(const json_t *upstreams, struct local_result *refusal)
{
        json_t *seen = json_object();
        int ret = 0;

        for (size_t i = 0; ret == 0 && i < json_array_size(upstreams); i++) {
                const json_t *upstream = json_array_get(upstreams, i);
                json_t *const faults[] = {repeated_destination(upstream),
                                          repeated_address(upstream)};

                for (size_t k = 0; k < 2; k++) {
                        const char *fault = json_string_value(faults[k]);

                        if (ret == 0 && json_object_get(seen, fault) != NULL)
                                ret = REFUSE(refusal,
                                             "Failed Validation: 1 error occurred:\n\t* upstreams "
                                             "cannot contain duplicates %s\n\n",
                                             fault);
                        json_object_set_new(seen, fault, faults[k]);
                }
        }
        json_decref(seen);
        return ret;
}

static int complete(json_t *sidecar, const json_t *parent, const struct sidecar_context *context,
                    struct local_result *refusal)
{
        static const char invalid[] =
            "Validation failed: 1 error occurred:\n\t* A SidecarService cannot %s\n\n";
        char error[MESH_RULES_ERROR_MAX];

        if (!mesh_respell(sidecar, error))
                return REFUSE(refusal, "Request decode failed: %s", error);
        if (*json_text(sidecar, "ID") != '\0')
                return REFUSE(refusal, invalid, "specify an ID as this is managed by the agent");
        if (json_object_get(json_object_get(sidecar, "Connect"), "SidecarService") != NULL)
                return REFUSE(refusal, invalid, "have a nested SidecarService");
        inherit(sidecar, parent);
        add_empty_blocks(json_object_get(sidecar, "Proxy"));
        if (assign_port(sidecar, parent, context, refusal) < 0)
                return -EINVAL;
        if (definition_check_count(sidecar) == 0)
                json_object_set_new(sidecar, "Checks",
                                    default_checks(sidecar, definition_service_id(parent)));
        if (!mesh_rules_check(sidecar, error))
                return REFUSE(refusal, "Failed Validation: %s", error);
        return check_distinct(json_object_get(json_object_get(sidecar, "Proxy"), "Upstreams"),
                              refusal);
}

int sidecar_split(json_t *parent, const struct sidecar_context *context, json_t **out,
                  struct local_result *refusal)
{
        char error[SCHEMA_ERROR_MAX];
        json_t *connect, *asked, *sidecar;

        *out = NULL;
        refusal->status = 400;
        // Earlier versions took any Proxy, so one that does not fit the schema is kept as it is.
        mesh_respell(parent, error);
        connect = json_object_get(parent, "Connect");
        asked = json_object_get(connect, "SidecarService");
        if (asked == NULL || *json_text(parent, "Name") == '\0')
                return 0;
        if (schema_apply(context->source == DEFINITION_FILE ? service_definition_schema
                                                            : service_body_schema,
                         SCHEMA_SNAKE_CASE, asked, &sidecar, error) < 0)
                return REFUSE(refusal, "Request decode failed: %s", error);
        if (complete(sidecar, parent, context, refusal) < 0) {
                json_decref(sidecar);
                return -EINVAL;
        }
        json_object_del(connect, "SidecarService");
        if (!json_schema_bool(connect, "Native"))
                json_object_del(parent, "Connect");
        *out = sidecar;
        return 0;
}
