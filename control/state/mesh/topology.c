#include "control/state/mesh/topology.h"

#include <string.h>
#include <strings.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/state/mesh/central.h"
#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/intentions/intentions.h"
#include "control/state/query/query.h"

struct survey {
        const struct topology_request *request;
        struct mesh_view view;
        json_t *chains;  // by service
        json_t *unbound; // the set of services that need not declare their upstreams
        json_t *upstreams, *downstreams;
        size_t own_count, transparent_count; // of the service's proxies and native instances
};

// returns  borrowed; NULL if the chain does not compile.
static json_t *chain_of(struct survey *s, const char *service)
{
        const struct chain_request request = {
            .service = service, .datacenter = s->request->datacenter, .trust_domain = ""};
        struct error error = {0};

        if (json_object_get(s->chains, service) == NULL)
                json_object_set_new(s->chains, service, chain_compile(&s->view, &request, &error));
        return json_object_get(s->chains, service);
}

// Notes a connection if the service is at one end, and it is declared or an intention lets it pass.
static void add_edge(struct survey *s, const char *from, const char *to, bool is_declared)
{
        bool is_out = strcasecmp(from, s->request->service) == 0, is_allowed, is_exact,
             has_permissions;
        json_t *side = is_out ? s->upstreams : s->downstreams, *intention;
        const char *other = is_out ? to : from, *source = "proxy-registration";

        if (is_out == (strcasecmp(to, s->request->service) == 0) ||
            json_object_get(side, other) != NULL)
                return;
        intention = intention_between(&s->view, from, to);
        is_allowed = intention != NULL ? mesh_is(intention, "Action", "allow")
                                       : s->request->allows_by_default;
        is_exact = intention != NULL && !mesh_is(intention, "SourceName", "*") &&
                   !mesh_is(intention, "DestinationName", "*");
        has_permissions = json_array_size(json_object_get(intention, "Permissions")) > 0;
        if (!is_declared)
                source = is_exact                        ? "specific-intention"
                         : s->request->allows_by_default ? "default-allow"
                                                         : "wildcard-intention";
        if (is_declared || is_allowed || has_permissions)
                json_object_set_new(
                    side, other,
                    json_pack("{s:s, s:{s:b, s:b, s:s, s:b, s:b}}", "Source", source, "Intention",
                              "Allowed", is_allowed, "HasPermissions", has_permissions,
                              "ExternalSource",
                              json_text(json_object_get(intention, "Meta"), "external-source"),
                              "HasExact", is_exact, "DefaultAllow", s->request->allows_by_default));
        json_decref(intention);
}

static bool is_local(const struct survey *s, const json_t *target)
{
        return (*json_text(target, "Datacenter") == '\0' ||
                mesh_is(target, "Datacenter", s->request->datacenter)) &&
               *json_text(target, "Peer") == '\0' && *json_text(target, "DestinationPeer") == '\0';
}

static void add_upstream(struct survey *s, const char *from, const json_t *upstream)
{
        json_t *targets, *target;
        const char *id;

        if (!is_local(s, upstream) || mesh_is(upstream, "DestinationType", "prepared_query"))
                return;
        targets = json_object_get(chain_of(s, json_text(upstream, "DestinationName")), "Targets");
        json_object_foreach(targets, id, target)
        {
                if (is_local(s, target))
                        add_edge(s, from, json_text(target, "Service"), true);
        }
}

static void add_proxy(struct survey *s, const struct service_record *record)
{
        const struct service_record *merged = central_merge(s->view.store, record);
        json_t *proxy = json_read_text(merged->service.proxy_json), *upstream;
        const char *from = json_text(proxy, "DestinationServiceName");
        bool is_own = strcasecmp(from, s->request->service) == 0;
        size_t i;

        s->own_count += is_own;
        if (mesh_is(proxy, "Mode", "transparent")) {
                s->transparent_count += is_own;
                json_object_set_new(s->unbound, from, json_true());
        }
        json_array_foreach(json_object_get(proxy, "Upstreams"), i, upstream)
        {
                if (!json_is_true(json_object_get(upstream, "CentrallyConfigured")))
                        add_upstream(s, from, upstream);
        }
        json_decref(proxy);
        record_release(&merged->head);
}

static void add_instances(struct survey *s)
{
        const struct service_record *record;
        struct store_iter it;

        store_services(s->view.store, &it);
        while ((record = store_next_service(&it)) != NULL) {
                if (strcmp(record->service.kind, "connect-proxy") == 0) {
                        add_proxy(s, record);
                } else if (query_is_mesh_of(record, record->service.name)) {
                        s->own_count += strcasecmp(record->service.name, s->request->service) == 0;
                        json_object_set_new(s->unbound, record->service.name, json_true());
                }
        }
}

static void add_undeclared(struct survey *s)
{
        const char *own = s->request->service, *name;
        struct store_iter names, instances;

        store_service_names(s->view.store, &names);
        while ((name = store_next_service_name(&names)) != NULL) {
                store_instances(s->view.store, name, &instances);
                if (*store_next_service(&instances)->service.kind != '\0' ||
                    strcmp(name, "consul") == 0)
                        continue;
                if (json_object_get(s->unbound, own) != NULL)
                        add_edge(s, own, name, false);
                if (json_object_get(s->unbound, name) != NULL)
                        add_edge(s, name, own, false);
        }
}

json_t *topology_of(const struct store *store, const struct topology_request *request)
{
        struct survey s = {.request = request,
                           .view = {.store = store},
                           .chains = json_object(),
                           .unbound = json_object(),
                           .upstreams = json_object(),
                           .downstreams = json_object()};
        json_t *topology;

        add_instances(&s);
        add_undeclared(&s);
        topology =
            json_pack("{s:s, s:b, s:o, s:o}", "Protocol",
                      json_text(chain_of(&s, request->service), "Protocol"), "TransparentProxy",
                      s.own_count > 0 && s.transparent_count == s.own_count, "Upstreams",
                      s.upstreams, "Downstreams", s.downstreams);
        json_decref(s.chains);
        json_decref(s.unbound);
        mesh_view_fini(&s.view);
        return topology;
}
