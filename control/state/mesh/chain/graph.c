#include <string.h>

#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"

// Whether entries agree with each other. A change compiles only the chains that lead through it.

#define CHAIN_KINDS ENTRY_ROUTER " " ENTRY_SPLITTER " " ENTRY_RESOLVER
// No answer shows it but errors, where Consul has this name.
#define TRIAL_DATACENTER "dc1"
// Each affected service costs a search through all entries; for more, checking all is cheaper.
#define AFFECTED_MAX 64

static json_t *compile(struct mesh_view *view, const char *service, struct error *error)
{
        const struct chain_request request = {service, TRIAL_DATACENTER, "consul", NULL};

        return chain_compile(view, &request, error);
}

// Stored entries of several kinds, as mesh_view_list().
static json_t *list_kinds(struct mesh_view *view, const char *kinds, const char *mention)
{
        json_t *all = json_array();

        for (size_t i = 0; i < entry_kind_count; i++) {
                json_t *list;

                if (!mesh_is_among(entry_kinds[i]->name, kinds))
                        continue;
                list = mesh_view_list(view, entry_kinds[i]->name, mention);
                json_array_extend(all, list);
                json_decref(list);
        }
        return all;
}

// --- Services that are exported to peers, whose traffic has to stay in this datacenter.

static bool is_exported(struct mesh_view *view, const char *name)
{
        const json_t *exports = mesh_view_get(view, ENTRY_EXPORTS, "default"), *service, *consumer;

        for (size_t i = 0; (service = mesh_at(exports, "Services", i)) != NULL; i++) {
                if (!mesh_is(service, "Name", "*") && strcmp(json_text(service, "Name"), name) != 0)
                        continue;
                for (size_t k = 0; (consumer = mesh_at(service, "Consumers", k)) != NULL; k++) {
                        if (mesh_has(consumer, "Peer"))
                                return true;
                }
        }
        return false;
}

static const char *way_out(const json_t *resolver)
{
        const json_t *redirect = json_object_get(resolver, "Redirect");
        json_t *failover, *target;
        const char *subset;

        if (mesh_has(redirect, "Datacenter"))
                return "cross-datacenter resolver redirect";
        if (mesh_has(redirect, "Peer"))
                return "cross-peer resolver redirect";
        json_object_foreach(json_object_get(resolver, "Failover"), subset, failover)
        {
                bool leaves = mesh_has(failover, "Datacenters");

                for (size_t i = 0; (target = mesh_at(failover, "Targets", i)) != NULL; i++)
                        leaves = leaves || mesh_has(target, "Datacenter");
                if (leaves)
                        return "cross-datacenter failover";
        }
        return NULL;
}

static bool check_stays(struct mesh_view *view, const char *service, struct error *error)
{
        json_t *reached = entry_links(mesh_view_get(view, ENTRY_ROUTER, service)), *mark;
        const char *name, *fault = NULL;

        mesh_set_add(reached, service);
        // The set is its own queue: jansson walks members in the order of their insertion.
        json_object_foreach(reached, name, mark)
        {
                const json_t *resolver = mesh_view_get(view, ENTRY_RESOLVER, name);

                fault = fault != NULL ? fault : way_out(resolver);
                json_object_update_missing_new(reached, entry_links(resolver));
                json_object_update_missing_new(
                    reached, entry_links(mesh_view_get(view, ENTRY_SPLITTER, name)));
        }
        json_decref(reached);
        return fault == NULL ||
               mesh_fail(error, "peer exported service \"%s\" contains %s", service, fault);
}

// The target of a chain that begins with a resolver, else NULL.
static const json_t *only_target(const json_t *chain)
{
        const json_t *node =
            json_object_get(json_object_get(chain, "Nodes"), json_text(chain, "StartNode"));

        return json_object_get(json_object_get(chain, "Targets"),
                               json_text(json_object_get(node, "Resolver"), "Target"));
}

// Peers check the identity of a TCP service themselves, so it cannot become another.
static bool check_identity(struct mesh_view *view, const json_t *chain, struct error *error)
{
        const char *service = json_text(chain, "ServiceName"), *id;
        const json_t *target = only_target(chain);
        json_t *former, *known;
        bool is_known = false;

        if (mesh_is(chain, "Protocol", ENTRY_HTTP_PROTOCOLS))
                return true;
        view->hides_changes = true;
        former = compile(view, service, error);
        view->hides_changes = false;
        if (former == NULL)
                return mesh_fail_within(
                    error, "error compiling current discovery chain for \"%s\": ", service);
        json_object_foreach(json_object_get(former, "Targets"), id, known)
        {
                is_known = is_known || json_equal(json_object_get(known, "Service"),
                                                  json_object_get(target, "Service"));
        }
        json_decref(former);
        return is_known ||
               mesh_fail(error,
                         "peer exported service \"%s\" uses protocol=\"%s\" and cannot introduce "
                         "new discovery chain targets like \"%s\"",
                         service, json_text(chain, "Protocol"), json_text(target, "ID"));
}

// --- Chains, and what depends on their protocols.

static bool check_permissions(const json_t *intentions, const json_t *chain, struct error *error)
{
        const json_t *source;

        for (size_t i = 0; (source = mesh_at(intentions, "Sources", i)) != NULL; i++) {
                if (mesh_has(source, "Permissions") &&
                    !mesh_is(chain, "Protocol", ENTRY_HTTP_PROTOCOLS))
                        return mesh_fail(error,
                                         "service \"%s\" has protocol \"%s\", which is "
                                         "incompatible with L7 intentions permissions",
                                         entry_name(intentions), json_text(chain, "Protocol"));
        }
        return true;
}

static bool check_service(struct mesh_view *view, const char *service, struct error *error)
{
        json_t *chain = compile(view, service, error);
        bool ok = chain != NULL &&
                  (!is_exported(view, service) ||
                   (check_stays(view, service, error) && check_identity(view, chain, error))) &&
                  check_permissions(mesh_view_get(view, ENTRY_INTENTIONS, service), chain, error);

        json_decref(chain);
        return ok;
}

// @is_new  otherwise a TCP listener may go on with a service that has got a protocol but no routes.
static bool check_listener(struct mesh_view *view, const json_t *listener, const char *service,
                           bool is_new, struct error *error)
{
        json_t *chain = compile(view, service, error);
        bool ok = chain != NULL;

        if (ok && !mesh_is(chain, "Protocol", json_text(listener, "Protocol")) &&
            (is_new || !mesh_is(listener, "Protocol", "tcp") || only_target(chain) == NULL))
                ok = mesh_fail(error,
                               "service \"%s\" has protocol \"%s\", which does not match defined "
                               "listener protocol \"%s\"",
                               service, json_text(chain, "Protocol"),
                               json_text(listener, "Protocol"));
        json_decref(chain);
        return ok;
}

static bool check_ingress(struct mesh_view *view, const json_t *gateway, bool is_new,
                          struct error *error)
{
        const json_t *listener, *service;

        for (size_t i = 0; (listener = mesh_at(gateway, "Listeners", i)) != NULL; i++) {
                for (size_t k = 0; (service = mesh_at(listener, "Services", k)) != NULL; k++) {
                        if (!mesh_is(service, "Name", "*") &&
                            !check_listener(view, listener, json_text(service, "Name"), is_new,
                                            error))
                                return false;
                }
        }
        return true;
}

static bool check_all(struct mesh_view *view, struct error *error)
{
        json_t *entries =
                   list_kinds(view, CHAIN_KINDS " " ENTRY_INGRESS " " ENTRY_INTENTIONS, NULL),
               *entry;
        bool ok = true;

        for (size_t i = 0; (entry = json_array_get(entries, i)) != NULL; i++)
                ok = ok && (mesh_is(entry, "Kind", ENTRY_INGRESS)
                                ? check_ingress(view, entry, false, error)
                                : check_service(view, entry_name(entry), error));
        json_decref(entries);
        return ok;
}

// Adds the services whose entries lead to one to a set, and checks the gateways that do.
static bool add_referrers(struct mesh_view *view, const char *service, json_t *affected,
                          struct error *error)
{
        json_t *entries = list_kinds(view, CHAIN_KINDS " " ENTRY_INGRESS, service), *entry;
        bool ok = true;

        for (size_t i = 0; (entry = json_array_get(entries, i)) != NULL; i++) {
                json_t *links = entry_links(entry);

                if (mesh_has(links, service) && mesh_is(entry, "Kind", ENTRY_INGRESS))
                        ok = ok && check_ingress(view, entry, false, error);
                else if (mesh_has(links, service))
                        mesh_set_add(affected, entry_name(entry));
                json_decref(links);
        }
        json_decref(entries);
        return ok;
}

static bool check_affected(struct mesh_view *view, const char *service, struct error *error)
{
        json_t *affected = json_object(), *mark;
        bool ok = true;

        mesh_set_add(affected, service);
        json_object_foreach(affected, service, mark)
        {
                ok = ok && check_service(view, service, error) &&
                     add_referrers(view, service, affected, error);
                if (json_object_size(affected) > AFFECTED_MAX) {
                        ok = ok && check_all(view, error);
                        break;
                }
        }
        json_decref(affected);
        return ok;
}

// --- References to other entries.

static void add_providers(json_t *names, const json_t *object)
{
        const json_t *jwt = json_object_get(object, "JWT"), *provider;

        for (size_t i = 0; (provider = mesh_at(jwt, "Providers", i)) != NULL; i++)
                mesh_set_add(names, json_text(provider, "Name"));
}

static json_t *providers_of(const json_t *intentions)
{
        json_t *names = json_object(), *source, *permission;

        add_providers(names, intentions);
        for (size_t i = 0; (source = mesh_at(intentions, "Sources", i)) != NULL; i++) {
                for (size_t k = 0; (permission = mesh_at(source, "Permissions", k)) != NULL; k++)
                        add_providers(names, permission);
        }
        return names;
}

static bool check_providers_exist(struct mesh_view *view, const json_t *intentions,
                                  struct error *error)
{
        json_t *names = providers_of(intentions), *mark;
        const char *name;

        json_object_foreach(names, name, mark)
        {
                if (mesh_view_get(view, ENTRY_JWT_PROVIDER, name) == NULL)
                        mesh_add_fault(error,
                                       "Referenced JWT Provider does not exist. Provider Name: %s",
                                       name);
        }
        json_decref(names);
        return mesh_sum_up(error);
}

static bool check_provider_unused(struct mesh_view *view, const char *name, struct error *error)
{
        json_t *entries = mesh_view_list(view, ENTRY_INTENTIONS, name), *entry;
        bool ok = true;

        for (size_t i = 0; (entry = json_array_get(entries, i)) != NULL; i++) {
                json_t *names = providers_of(entry);

                if (ok && mesh_has(names, name))
                        ok = mesh_fail(error,
                                       "cannot delete jwt provider config entry referenced by an "
                                       "intention. Provider name: %s, intention name: %s",
                                       name, entry_name(entry));
                json_decref(names);
        }
        json_decref(entries);
        return ok;
}

static bool check_gateway(struct mesh_view *view, const json_t *entry, struct error *error)
{
        const char *other =
            mesh_is(entry, "Kind", ENTRY_INGRESS) ? ENTRY_TERMINATING : ENTRY_INGRESS;

        if (mesh_view_get(view, other, entry_name(entry)) != NULL)
                return mesh_fail(error,
                                 "cannot create a \"%s\" config entry with name \"%s\", a \"%s\" "
                                 "config entry with that name already exists",
                                 json_text(entry, "Kind"), entry_name(entry), other);
        return check_ingress(view, entry, true, error);
}

bool chain_check_change(struct mesh_view *view, const char *kind, const char *name,
                        struct error *error)
{
        const json_t *entry = mesh_view_get(view, kind, name), *former;

        view->hides_changes = true;
        former = mesh_view_get(view, kind, name);
        view->hides_changes = false;
        name = entry_name(entry != NULL ? entry : former);
        if (mesh_is(entry, "MutualTLSMode", "permissive") &&
            !mesh_is(former, "MutualTLSMode", "permissive") &&
            !mesh_has(mesh_view_get(view, ENTRY_MESH, ENTRY_MESH),
                      "AllowEnablingPermissiveMutualTLS"))
                return mesh_fail(error,
                                 "cannot set MutualTLSMode=permissive because "
                                 "AllowEnablingPermissiveMutualTLS=false in the mesh config entry");
        if (mesh_is_among(kind, CHAIN_KINDS " " ENTRY_SERVICE_DEFAULTS))
                return check_affected(view, name, error);
        // "*" stands for all services without entries.
        if (mesh_is_among(kind, ENTRY_PROXY_DEFAULTS " " ENTRY_EXPORTS))
                return check_service(view, "*", error) && check_all(view, error);
        if (entry == NULL)
                return strcmp(kind, ENTRY_JWT_PROVIDER) != 0 ||
                       check_provider_unused(view, name, error);
        if (strcmp(kind, ENTRY_INTENTIONS) == 0)
                return check_providers_exist(view, entry, error) &&
                       check_service(view, name, error);
        return !mesh_is_among(kind, ENTRY_INGRESS " " ENTRY_TERMINATING) ||
               check_gateway(view, entry, error);
}
