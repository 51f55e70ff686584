#include "control/state/mesh/central.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/state/mesh/entries/entry.h"

// Members of entries, and their keys in the free-form Config of proxies and upstreams.
static const char *const proxy_keys[][2] = {
    {"Protocol", "protocol"},
    {"BalanceInboundConnections", "balance_inbound_connections"},
    {"MaxInboundConnections", "max_inbound_connections"},
    {"LocalConnectTimeoutMs", "local_connect_timeout_ms"},
    {"LocalRequestTimeoutMs", "local_request_timeout_ms"},
    {NULL, NULL},
};
static const char *const upstream_keys[][2] = {
    {"Protocol", "protocol"},
    {"EnvoyListenerJSON", "envoy_listener_json"},
    {"EnvoyClusterJSON", "envoy_cluster_json"},
    {"ConnectTimeoutMs", "connect_timeout_ms"},
    {"MeshGateway", "mesh_gateway"},
    {"Limits", "limits"},
    {"PassiveHealthCheck", "passive_health_check"},
    {"BalanceOutboundConnections", "balance_outbound_connections"},
    {NULL, NULL},
};

static void put_keys(json_t *config, const json_t *from, const char *const keys[][2])
{
        for (size_t i = 0; keys[i][0] != NULL; i++) {
                if (mesh_int(from, keys[i][0]) >= 0)
                        json_object_set(config, keys[i][1], json_object_get(from, keys[i][0]));
        }
}

// Lays the named members of @from over those of @to, which shares nothing, at every depth.
static void overlay(json_t *to, const json_t *from, const char *names)
{
        json_t *part = json_object(), *copy;

        mesh_share(part, from, names);
        copy = json_deep_copy(part);
        json_object_update_recursive(to, copy);
        json_decref(copy);
        json_decref(part);
}

static json_t *proxy_of(const struct catalog_service *service)
{
        json_t *given = json_read_text(service->proxy_json), *proxy;
        struct error ignored;

        proxy = schema_decode(proxy_schema, given, SCHEMA_FROM_ANY, &ignored);
        json_decref(given);
        return proxy;
}

static json_t *peered_name(const char *name, const char *peer)
{
        return json_pack("{s{ss}ss*}", "ServiceName", "Name", name, "Peer",
                         *peer != '\0' ? peer : NULL);
}

static const char *service_of(const json_t *name)
{
        return json_text(json_object_get(name, "ServiceName"), "Name");
}

// The object that an index has for a service of a peer; it is made if need be.
static json_t *slot_of(json_t *index, const char *service, const char *peer)
{
        json_t *key = json_sprintf("%zu %s%s", strlen(peer), peer, service), *slot;

        if (!mesh_has(index, json_string_value(key)))
                json_object_set_new(index, json_string_value(key),
                                    json_pack("{so}", "Upstream", peered_name(service, peer)));
        slot = json_object_get(index, json_string_value(key));
        json_decref(key);
        return slot;
}

json_t *central_request(const struct catalog_service *service)
{
        json_t *proxy = *service->kind != '\0' ? proxy_of(service) : NULL, *request, *names,
               *upstream;

        if (proxy == NULL)
                return NULL;
        request = json_object();
        names = json_array();
        mesh_put_text(request, "Name",
                      mesh_text_or(proxy, "DestinationServiceName", service->name));
        mesh_share(request, proxy, "MeshGateway Mode");
        for (size_t i = 0; (upstream = mesh_at(proxy, "Upstreams", i)) != NULL; i++) {
                if (!mesh_is(upstream, "DestinationType", "prepared_query"))
                        json_array_append_new(names,
                                              peered_name(json_text(upstream, "DestinationName"),
                                                          json_text(upstream, "DestinationPeer")));
        }
        mesh_put_filled(request, "UpstreamServiceNames", names);
        json_decref(proxy);
        return request;
}

// @common  what all upstreams have; it is also listed, under the name "*".
static json_t *resolve_upstreams(struct mesh_view *view, const json_t *request,
                                 const json_t *settings, json_t *common)
{
        const json_t *global =
            json_object_get(mesh_view_get(view, ENTRY_PROXY_DEFAULTS, ENTRY_GLOBAL), "Config");
        json_t *index = json_object(), *list = json_array(), *item;
        const char *key;

        if (json_object_size(common) > 0 || mesh_has(settings, "Defaults"))
                json_array_append_new(
                    list, json_pack("{sosO}", "Upstream", peered_name("*", ""), "Config", common));
        for (size_t i = 0; (item = mesh_at(request, "UpstreamServiceNames", i)) != NULL; i++)
                slot_of(index, service_of(item), json_text(item, "Peer"));
        for (size_t i = 0; (item = mesh_at(settings, "Overrides", i)) != NULL; i++)
                json_object_set(slot_of(index, json_text(item, "Name"), json_text(item, "Peer")),
                                "Override", item);
        json_object_foreach(index, key, item)
        {
                json_t *name = json_object_get(item, "Upstream"), *config = json_object();

                mesh_share(config, global, "protocol");
                if (!mesh_has(name, "Peer"))
                        mesh_put_text(
                            config, "protocol",
                            json_text(mesh_view_get(view, ENTRY_SERVICE_DEFAULTS, service_of(name)),
                                      "Protocol"));
                json_object_update(config, common);
                put_keys(config, json_object_get(item, "Override"), upstream_keys);
                if (json_object_size(config) > 0)
                        json_array_append_new(
                            list, json_pack("{sOsO}", "Upstream", name, "Config", config));
                json_decref(config);
        }
        json_decref(index);
        return list;
}

json_t *central_resolve(struct mesh_view *view, const json_t *request)
{
        const json_t *global = mesh_view_get(view, ENTRY_PROXY_DEFAULTS, ENTRY_GLOBAL);
        const json_t *own = mesh_view_get(view, ENTRY_SERVICE_DEFAULTS, json_text(request, "Name"));
        const json_t *settings = json_object_get(own, "UpstreamConfig");
        json_t *out = json_object(), *config = json_object(), *extensions = json_array(), *common;

        overlay(out, global, "Mode TransparentProxy MutualTLSMode MeshGateway Expose AccessLogs");
        overlay(out, own,
                "Mode TransparentProxy MutualTLSMode MeshGateway Expose Destination Meta");
        json_object_update(config, json_object_get(global, "Config"));
        put_keys(config, own, proxy_keys);
        mesh_put_filled(out, "ProxyConfig", config);
        json_array_extend(extensions, json_object_get(global, "EnvoyExtensions"));
        json_array_extend(extensions, json_object_get(own, "EnvoyExtensions"));
        mesh_put_filled(out, "EnvoyExtensions", extensions);
        if (!mesh_has(request, "UpstreamServiceNames") &&
            !mesh_is(request, "Mode", "transparent") && !mesh_is(out, "Mode", "transparent"))
                return out;
        common = json_object();
        mesh_share(common, json_object_get(global, "Config"), "mesh_gateway");
        put_keys(common, out, upstream_keys);
        put_keys(common, json_object_get(settings, "Defaults"), upstream_keys);
        put_keys(common, request, upstream_keys);
        mesh_put_filled(out, "UpstreamConfigs", resolve_upstreams(view, request, settings, common));
        json_decref(common);
        return out;
}

static void fill_upstream(json_t *upstream, const json_t *central)
{
        json_t *config = json_deep_copy(central);

        if (!mesh_has(upstream, "MeshGateway"))
                json_object_set(upstream, "MeshGateway", json_object_get(central, "mesh_gateway"));
        if (!mesh_has(upstream, "CentrallyConfigured")) {
                json_object_del(config, "mesh_gateway");
                // A peer tells the protocol of its services itself.
                if (mesh_has(upstream, "DestinationPeer"))
                        json_object_del(config, "protocol");
        }
        json_object_update_recursive(config, json_object_get(upstream, "Config"));
        mesh_put_filled(upstream, "Config", config);
}

static void fill_upstreams(json_t *proxy, const json_t *defaults)
{
        json_t *index = json_object(), *upstreams = json_array(), *item;
        const char *key;

        for (size_t i = 0; (item = mesh_at(defaults, "UpstreamConfigs", i)) != NULL; i++) {
                const json_t *name = json_object_get(item, "Upstream");

                mesh_share(slot_of(index, service_of(name), json_text(name, "Peer")), item,
                           "Config");
        }
        for (size_t i = 0; (item = mesh_at(proxy, "Upstreams", i)) != NULL; i++) {
                json_t *slot;

                json_array_append(upstreams, item);
                if (mesh_is(item, "DestinationType", "prepared_query"))
                        continue;
                slot = slot_of(index, json_text(item, "DestinationName"),
                               json_text(item, "DestinationPeer"));
                fill_upstream(item, json_object_get(slot, "Config"));
                mesh_set_add(slot, "Used");
        }
        // A transparent proxy may reach upstreams that it does not name.
        json_object_foreach(index, key, item)
        {
                json_t *name = json_object_get(item, "Upstream"), *added;

                if (mesh_has(item, "Used") || !mesh_is(proxy, "Mode", "transparent"))
                        continue;
                added = json_pack("{sssssssO*sb}", "DestinationNamespace", "default",
                                  "DestinationPartition", "default", "DestinationName",
                                  service_of(name), "DestinationPeer",
                                  json_object_get(name, "Peer"), "CentrallyConfigured", true);
                fill_upstream(added, json_object_get(item, "Config"));
                json_array_append_new(upstreams, added);
        }
        mesh_put_filled(proxy, "Upstreams", upstreams);
        json_decref(index);
}

struct service_record *central_apply(const struct service_record *record, const json_t *defaults)
{
        struct catalog_service service = record->service;
        json_t *own = proxy_of(&service), *proxy = json_object(), *shown;
        struct service_record *merged;
        char *text;

        overlay(proxy, defaults,
                "Mode TransparentProxy MeshGateway Expose AccessLogs EnvoyExtensions");
        mesh_put_filled(proxy, "Config", json_deep_copy(json_object_get(defaults, "ProxyConfig")));
        json_object_del(own, "EnvoyExtensions");
        json_object_update_recursive(proxy, own);
        fill_upstreams(proxy, defaults);
        shown = schema_show(proxy_schema, proxy);
        text = json_dumps(shown, JSON_COMPACT);
        if (text != NULL)
                service.proxy_json = text;
        merged =
            service_record_create(&service, record->head.create_index, record->head.modify_index);
        free(text);
        json_decref(shown);
        json_decref(proxy);
        json_decref(own);
        return merged;
}

const struct service_record *central_merge(const struct store *store,
                                           const struct service_record *record)
{
        json_t *request = central_request(&record->service), *defaults;
        struct mesh_view view = {.store = store};

        if (request == NULL) {
                record_take(&record->head);
                return record;
        }
        defaults = central_resolve(&view, request);
        record = central_apply(record, defaults);
        json_decref(defaults);
        json_decref(request);
        mesh_view_fini(&view);
        return record;
}

uint64_t central_index(const struct store *store)
{
        uint64_t proxies = store_documents_index(store, ENTRY_PROXY_DEFAULTS);
        uint64_t services = store_documents_index(store, ENTRY_SERVICE_DEFAULTS);

        return proxies > services ? proxies : services;
}
