#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "control/base/json/schema_fields.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/chain/chain_internal.h"
#include "control/state/mesh/entries/entry.h"

// Names of nodes end with the namespace and the partition.
#define SCOPE ".default.default"

static SCHEMA(route_schema, OPTION("Definition", entry_route_schema), TEXT("NextNode"));
static SCHEMA(split_schema, OPTION("Definition", entry_split_schema), FIELD("Weight", FLOAT, 0),
              TEXT("NextNode"));
static SCHEMA(failover_schema, TEXTS("Targets"), OPTION("Policy", entry_failover_policy_schema));
static SCHEMA(resolver_schema, TIMEOUT("ConnectTimeout"), FLAG("Default"),
              DURATION("RequestTimeout"), TEXT("Target"), OPTION("Failover", failover_schema));
static SCHEMA(node_schema, TEXT("Type"), TEXT("Name"), OBJECTS("Routes", route_schema),
              OBJECTS("Splits", split_schema), OPTION("Resolver", resolver_schema),
              OPTION("LoadBalancer", entry_balancer_schema));
static SCHEMA(target_schema, TIMEOUT("ConnectTimeout"), TEXT("ID"), TEXT("Service"),
              TEXT("ServiceSubset"), TEXT("Namespace"), TEXT("Partition"), TEXT("Datacenter"),
              TEXT("Peer"), OBJECT("MeshGateway", mesh_gateway_schema),
              OBJECT("Subset", entry_subset_schema),
              OBJECT("TransparentProxy", transparent_proxy_schema), FLAG("External"), TEXT("SNI"),
              TEXT("Name"));
SCHEMA(chain_schema, TEXT("ServiceName"), TEXT("Namespace"), TEXT("Partition"), TEXT("Datacenter"),
       TEXT("CustomizationHash"), FLAG("Default"), TEXT("Protocol"), TEXT_MAP("ServiceMeta"),
       OBJECTS("EnvoyExtensions", envoy_extension_schema), TEXT("StartNode"),
       OBJECT_MAP("Nodes", node_schema), OBJECT_MAP("Targets", target_schema),
       SHOWN_TEXTS("AutoVirtualIPs"), SHOWN_TEXTS("ManualVirtualIPs"));

// A splitter on the way from a node to its resolvers.
struct level {
        const char *service;
        const json_t *splitter;
        size_t next; // of its splits; the one before is being followed
};

// A router or splitter, unless the caller's protocol has no use for one.
static const json_t *routing_entry(struct compiler *c, const char *kind, const char *service)
{
        const json_t *overrides = c->request->overrides,
                     *entry = mesh_view_get(c->view, kind, service);

        if (entry == NULL || !mesh_has(overrides, "OverrideProtocol") ||
            mesh_is(overrides, "OverrideProtocol", ENTRY_HTTP_PROTOCOLS))
                return entry;
        mesh_share(c->customized, overrides, "OverrideProtocol");
        return NULL;
}

static struct target target_of(const struct compiler *c, const json_t *destination,
                               const char *service)
{
        return (struct target){mesh_text_or(destination, "Service", service),
                               json_text(destination, "ServiceSubset"),
                               mesh_text_or(destination, "Namespace", "default"),
                               mesh_text_or(destination, "Partition", "default"),
                               c->request->datacenter,
                               ""};
}

// Sets changes of headers to those of @first followed by those of @last.
static void merge_headers(json_t *split, const char *member, const json_t *first,
                          const json_t *last)
{
        json_t *merged = json_object(), *removed = json_array(), *seen = json_object(), *name;
        const json_t *const both[] = {first, last};

        for (size_t i = 0; i < 2; i++) {
                json_t *changes = json_deep_copy(json_object_get(both[i], member));

                for (size_t k = 0; (name = mesh_at(changes, "Remove", k)) != NULL; k++) {
                        if (mesh_set_add(seen, json_string_value(name)))
                                json_array_append(removed, name);
                }
                json_object_update_recursive(merged, changes);
                json_decref(changes);
        }
        mesh_put_filled(merged, "Remove", removed);
        mesh_put_filled(split, member, merged);
        json_decref(seen);
}

// Adds the split of the last level, with the shares and headers of all levels.
static bool add_split(struct compiler *c, const struct level path[], size_t depth,
                      struct target target, json_t *node)
{
        json_t *next = chain_add_resolver(c, target), *definition = NULL, *balancer;
        float weight = 100;

        if (next == NULL)
                return false;
        balancer =
            json_object_get(json_object_get(c->nodes, json_string_value(next)), "LoadBalancer");
        if (depth == 1 && !mesh_has(node, "LoadBalancer") &&
            mesh_is(balancer, "Policy", "ring_hash maglev"))
                json_object_set(node, "LoadBalancer", balancer);
        while (depth-- > 0) {
                json_t *split = mesh_at(path[depth].splitter, "Splits", path[depth].next - 1);

                weight =
                    roundf(weight * (float)json_number_value(json_object_get(split, "Weight"))) /
                    100;
                if (definition == NULL) {
                        definition = json_copy(split);
                } else {
                        merge_headers(definition, "RequestHeaders", split, definition);
                        merge_headers(definition, "ResponseHeaders", definition, split);
                }
        }
        json_array_append_new(json_object_get(node, "Splits"),
                              json_pack("{sososo*}", "Definition", definition, "NextNode", next,
                                        "Weight", weight != 0 ? json_real((double)weight) : NULL));
        return true;
}

static bool may_descend(struct compiler *c, const struct level path[], size_t depth,
                        const char *service)
{
        bool is_circle = false;

        for (size_t i = 0; i < depth; i++)
                is_circle = is_circle || strcmp(path[i].service, service) == 0;
        if (!is_circle)
                return depth < CHAIN_DEPTH_MAX ||
                       mesh_fail(c->error,
                                 "discovery chain \"%s\" has more than %d splitters in a row",
                                 c->request->service, CHAIN_DEPTH_MAX);
        mesh_fail(c->error, "splitter:%s" SCOPE "]", service);
        while (depth-- > 0)
                mesh_fail_within(c->error, "splitter:%s" SCOPE " -> ", path[depth].service);
        if (routing_entry(c, ENTRY_ROUTER, c->request->service) != NULL)
                mesh_fail_within(c->error, "router:%s" SCOPE " -> ", c->request->service);
        return mesh_fail_within(c->error, "detected circular reference: [");
}

// Splitters behind a splitter become part of its node, depth first.
static bool fill_splitter(struct compiler *c, struct level first, json_t *node)
{
        struct level path[CHAIN_DEPTH_MAX] = {first};
        size_t depth = 1;

        while (depth > 0) {
                struct level *level = &path[depth - 1];
                const json_t *split = mesh_at(level->splitter, "Splits", level->next++),
                             *inner = NULL;
                struct target target = target_of(c, split, level->service);

                if (split == NULL) {
                        depth--;
                        continue;
                }
                if (++c->split_count > CHAIN_SPLITS_MAX)
                        return mesh_fail(c->error, "discovery chain \"%s\" has more than %d splits",
                                         c->request->service, CHAIN_SPLITS_MAX);
                target.space = target.partition = "default";
                if (*target.subset == '\0' && strcmp(target.service, level->service) != 0)
                        inner = routing_entry(c, ENTRY_SPLITTER, target.service);
                if (inner == NULL ? !add_split(c, path, depth, target, node)
                                  : !may_descend(c, path, depth, target.service))
                        return false;
                if (inner != NULL)
                        path[depth++] = (struct level){target.service, inner, 0};
        }
        return true;
}

// The functions that add a node return as chain_add_resolver().
static json_t *add_destination(struct compiler *c, const json_t *destination)
{
        const struct target target = target_of(c, destination, c->request->service);
        const json_t *splitter =
            *target.subset == '\0' ? routing_entry(c, ENTRY_SPLITTER, target.service) : NULL;
        json_t *key, *node;

        if (splitter == NULL)
                return chain_add_resolver(c, target);
        key = json_sprintf("splitter:%s" SCOPE, target.service);
        if (mesh_has(c->nodes, json_string_value(key)))
                return key;
        node = json_pack("{ssss+s[]}", "Type", "splitter", "Name", target.service, SCOPE, "Splits");
        if (json_object_set_new(c->nodes, json_string_value(key), node) == 0 &&
            fill_splitter(c, (struct level){target.service, splitter, 0}, node))
                return key;
        json_decref(key);
        return NULL;
}

static bool add_route(struct compiler *c, json_t *route, json_t *routes)
{
        json_t *next = add_destination(c, json_object_get(route, "Destination"));

        return next != NULL &&
               json_array_append_new(
                   routes, json_pack("{sOso}", "Definition", route, "NextNode", next)) == 0;
}

static json_t *add_router(struct compiler *c, const json_t *router)
{
        const char *name = entry_name(router);
        json_t *routes = json_array(), *route, *key = NULL;
        bool ok = chain_admit(c, name);

        for (size_t i = 0; (route = mesh_at(router, "Routes", i)) != NULL; i++)
                ok = ok && add_route(c, route, routes);
        route = json_pack("{s{s{ss}}s{ssssss}}", "Match", "HTTP", "PathPrefix", "/", "Destination",
                          "Service", name, "Namespace", "default", "Partition", "default");
        if (ok && add_route(c, route, routes)) {
                key = json_sprintf("router:%s" SCOPE, name);
                json_object_set_new(c->nodes, json_string_value(key),
                                    json_pack("{ssss+sO}", "Type", "router", "Name", name, SCOPE,
                                              "Routes", routes));
        }
        json_decref(route);
        json_decref(routes);
        return key;
}

static uint64_t hash_text(const char *text)
{
        return mesh_hash_bytes(text, strlen(text));
}

static uint64_t hash_member(const char *name, uint64_t value_hash)
{
        const uint64_t pair[] = {hash_text(name), value_hash};

        return mesh_hash_bytes(pair, sizeof(pair));
}

// Proxies put this hash into names, so it has Consul's value: the hash of a structure is that of
// its type's name, exclusive-ored with those of its members. Numbers are little-endian.
static void put_customization(const json_t *overrides, json_t *chain)
{
        const int64_t timeout_ns = mesh_int(overrides, "OverrideConnectTimeout");
        const char *mode = json_text(json_object_get(overrides, "OverrideMeshGateway"), "Mode");
        uint64_t hash = hash_text("");
        char text[17];

        hash ^= hash_member("OverrideMeshGateway",
                            hash_text("MeshGatewayConfig") ^ hash_member("Mode", hash_text(mode)));
        hash ^=
            hash_member("OverrideProtocol", hash_text(json_text(overrides, "OverrideProtocol")));
        hash ^=
            hash_member("OverrideConnectTimeout", mesh_hash_bytes(&timeout_ns, sizeof(timeout_ns)));
        snprintf(text, sizeof(text), "%" PRIx64, hash);
        text[8] = '\0';
        mesh_put_text(chain, "CustomizationHash", text);
}

static json_t *finish(struct compiler *c, const char *start)
{
        const char *service = c->request->service, *own = json_string_value(c->protocol);
        const char *protocol = mesh_text_or(c->request->overrides, "OverrideProtocol", own);
        const json_t *defaults = mesh_view_get(c->view, ENTRY_SERVICE_DEFAULTS, service);
        const json_t *resolver = json_object_get(json_object_get(c->nodes, start), "Resolver");
        json_t *chain, *extensions;

        if (resolver == NULL && !mesh_is_among(own, ENTRY_HTTP_PROTOCOLS)) {
                mesh_fail(c->error,
                          "discovery chain \"%s\" uses a protocol \"%s\" that does not permit "
                          "advanced routing or splitting behavior",
                          service, own);
                return NULL;
        }
        chain = json_pack("{sssssssssssssOsOsO*}", "ServiceName", service, "Namespace", "default",
                          "Partition", "default", "Datacenter", c->request->datacenter, "Protocol",
                          protocol, "StartNode", start, "Nodes", c->nodes, "Targets", c->targets,
                          "ServiceMeta", json_object_get(defaults, "Meta"));
        if (strcmp(protocol, own) != 0)
                mesh_put_text(c->customized, "OverrideProtocol", protocol);
        if (json_object_size(c->customized) > 0)
                put_customization(c->customized, chain);
        if (mesh_has(resolver, "Default") &&
            strcmp(json_text(json_object_get(c->targets, json_text(resolver, "Target")), "Service"),
                   service) == 0)
                json_object_set_new(chain, "Default", json_true());
        extensions = json_array();
        json_array_extend(
            extensions, json_object_get(mesh_view_get(c->view, ENTRY_PROXY_DEFAULTS, ENTRY_GLOBAL),
                                        "EnvoyExtensions"));
        json_array_extend(extensions, json_object_get(defaults, "EnvoyExtensions"));
        mesh_put_filled(chain, "EnvoyExtensions", extensions);
        return chain;
}

json_t *chain_compile(struct mesh_view *view, const struct chain_request *request,
                      struct error *error)
{
        struct compiler c = {.view = view,
                             .request = request,
                             .error = error,
                             .nodes = json_object(),
                             .targets = json_object(),
                             .customized = json_object()};
        const json_t *router = routing_entry(&c, ENTRY_ROUTER, request->service);
        json_t *start = router != NULL ? add_router(&c, router) : add_destination(&c, NULL);
        json_t *chain = start != NULL ? finish(&c, json_string_value(start)) : NULL;

        json_decref(start);
        json_decref(c.nodes);
        json_decref(c.targets);
        json_decref(c.protocol);
        json_decref(c.customized);
        return chain;
}
