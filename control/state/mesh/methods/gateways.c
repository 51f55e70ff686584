#include <string.h>
#include <strings.h>

#include "control/state/mesh/chain/chain.h"
#include "control/state/mesh/entries/entry.h"
#include "control/state/mesh/methods/methods_internal.h"
#include "control/state/query/query.h"

// The services that the entry of an ingress or terminating gateway links to it.

// Each listener with a wildcard looks at every service.
#define CANDIDATES_MAX 65536

struct links {
        struct mesh_run *run;
        const json_t *entry;
        const json_t *listener; // has the Services: a terminating gateway's is its entry
        json_t *rows;
        size_t candidates;
};

static bool terminates(const struct links *l)
{
        return l->listener == l->entry;
}

static const char *service_of(const json_t *row)
{
        return json_text(json_object_get(row, "Service"), "Name");
}

static bool is_destination(struct mesh_view *view, const char *name)
{
        return mesh_has(mesh_view_get(view, ENTRY_SERVICE_DEFAULTS, name), "Destination");
}

static void add_row(struct links *l, const json_t *linked, const char *name)
{
        json_int_t index = mesh_int(l->entry, "ModifyIndex");
        json_t *row =
            json_pack("{s{ss}s{so}sssIsI}", "Gateway", "Name", entry_name(l->entry), "Service",
                      "Name", mesh_string(name), "GatewayKind", json_text(l->entry, "Kind"),
                      "CreateIndex", index, "ModifyIndex", index);
        struct store_iter it;

        mesh_share(row, l->listener, "Port Protocol");
        mesh_share(row, linked, "Hosts CAFile CertFile KeyFile SNI");
        if (mesh_is(linked, "Name", "*"))
                mesh_set_add(row, "FromWildcard");
        store_instances(l->run->view.store, name, &it);
        if (terminates(l) && store_next_service(&it) != NULL)
                mesh_put_text(row, "ServiceKind", "service");
        else if (terminates(l) && is_destination(&l->run->view, name))
                mesh_put_text(row, "ServiceKind", "destination");
        json_array_append_new(l->rows, row);
}

static bool has_plain_instance(const struct store *store, const char *name)
{
        const struct service_record *record;
        struct store_iter it;

        store_instances(store, name, &it);
        while ((record = store_next_service(&it)) != NULL) {
                if (*record->service.kind == '\0' && !query_is_mesh_of(record, name))
                        return true;
        }
        return false;
}

// Whether a service is in the mesh, with the listener's protocol.
static bool suits_listener(struct links *l, const char *name)
{
        const struct chain_request request = {name, l->run->datacenter, "", NULL};
        const struct service_record *record;
        struct error ignored = {0};
        struct store_iter it;
        json_t *chain;
        bool suits;

        store_mesh_instances(l->run->view.store, name, &it);
        do {
                record = store_next_service(&it);
        } while (record != NULL && !query_is_mesh_of(record, name));
        chain = record != NULL ? chain_compile(&l->run->view, &request, &ignored) : NULL;
        suits = mesh_is(chain, "Protocol", json_text(l->listener, "Protocol"));
        json_decref(chain);
        return suits;
}

// @listed  the set of the listener's services so far.
static void add_wildcard(struct links *l, const json_t *linked, json_t *listed)
{
        struct mesh_view *view = &l->run->view;
        json_t *defaults, *entry;
        struct store_iter it;
        const char *name;

        store_service_names(view->store, &it);
        while ((name = store_next_service_name(&it)) != NULL && ++l->candidates <= CANDIDATES_MAX) {
                if (strcmp(name, "consul") != 0 &&
                    (terminates(l) ? has_plain_instance(view->store, name)
                                   : suits_listener(l, name)) &&
                    mesh_set_add(listed, name))
                        add_row(l, linked, name);
        }
        if (!terminates(l))
                return;
        defaults = mesh_view_list(view, ENTRY_SERVICE_DEFAULTS, "Destination");
        for (size_t i = 0; (entry = json_array_get(defaults, i)) != NULL; i++) {
                if (mesh_has(entry, "Destination") && mesh_set_add(listed, entry_name(entry)))
                        add_row(l, linked, entry_name(entry));
        }
        json_decref(defaults);
}

static void add_listener(struct links *l)
{
        const json_t *linked, *wildcard = NULL;
        json_t *listed = json_object();

        for (size_t i = 0; (linked = mesh_at(l->listener, "Services", i)) != NULL; i++) {
                if (mesh_is(linked, "Name", "*"))
                        wildcard = linked;
                else if (mesh_set_add(listed, json_text(linked, "Name")))
                        add_row(l, linked, json_text(linked, "Name"));
        }
        if (wildcard != NULL)
                add_wildcard(l, wildcard, listed);
        if (wildcard != NULL || terminates(l))
                l->run->reads_services = true;
        json_decref(listed);
}

static int compare(const void *first, const void *second)
{
        const json_t *a = *(json_t *const *)first, *b = *(json_t *const *)second;
        json_int_t port_a = mesh_int(a, "Port"), port_b = mesh_int(b, "Port");
        int order = strcasecmp(service_of(a), service_of(b));

        return order != 0 ? order : (port_a > port_b) - (port_a < port_b);
}

static bool may_read(const struct acl_identity *identity, const json_t *row)
{
        return acl_allows(identity, ACL_SERVICE, ACL_READ, service_of(row));
}

static bool list(struct mesh_run *run)
{
        static const struct mesh_listing listing = {"Services", NULL, NULL, may_read};
        const char *name = json_text(run->args, "ServiceName");
        struct links l = {.run = run, .entry = mesh_view_get(&run->view, ENTRY_TERMINATING, name)};

        if (l.entry == NULL)
                l.entry = mesh_view_get(&run->view, ENTRY_INGRESS, name);
        if (!mesh_require(run, ACL_SERVICE, ACL_READ, mesh_text_or(l.entry, "Name", name)))
                return false;
        l.rows = json_array();
        l.listener = l.entry;
        if (mesh_has(l.entry, "Services"))
                add_listener(&l);
        for (size_t i = 0; (l.listener = mesh_at(l.entry, "Listeners", i)) != NULL; i++)
                add_listener(&l);
        if (l.candidates <= CANDIDATES_MAX)
                return mesh_reply_list(run, &listing, mesh_sorted(l.rows, compare));
        json_decref(l.rows);
        return mesh_fail(&run->error, "the gateway's wildcards cover more than %d services",
                         CANDIDATES_MAX);
}

static SCHEMA(name_schema, SHOWN_TEXT("Name"));
static SCHEMA(row_schema, OBJECT("Gateway", name_schema), OBJECT("Service", name_schema),
              SHOWN_TEXT("GatewayKind"), NUMBER("Port"), TEXT("Protocol"), TEXTS("Hosts"),
              TEXT("CAFile"), TEXT("CertFile"), TEXT("KeyFile"), TEXT("SNI"), FLAG("FromWildcard"),
              TEXT("ServiceKind"), INDEX_FIELDS);
static SCHEMA(list_args, QUERY_FIELDS, TEXT("ServiceName"));
static SCHEMA(list_reply, META_FIELDS, OBJECTS("Services", row_schema));

const struct mesh_method mesh_gateway_services = {
    "Catalog.GatewayServices", list, MESH_BLOCKS, {list_args, MESH_MAP}, {list_reply, MESH_MAP}};
