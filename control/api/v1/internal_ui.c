#include "control/api/v1/internal_ui.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/request/read.h"
#include "control/api/v1/agent/members.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/state/acl/visible.h"
#include "control/state/mesh/topology.h"
#include "control/state/query/query.h"

// The endpoints of Consul's web interface: nodes with their services and checks, and summaries of
// services.

// --- Nodes.

#define VERSION_KEY "consul-version"

// Gossip knows the versions of nodes that have registered none.
static void *gather_members(const struct api_read *read)
{
        const struct agent *agent = read->api->agent;
        const struct node_record *node = store_node_get(agent->store, read->base.name);

        if (*read->base.name != '\0' &&
            (node == NULL || text_map_get(&node->node.meta, VERSION_KEY) != NULL))
                return NULL;
        return api_members_copy(members_serf(agent->members, MEMBER_WAN),
                                members_serf(agent->members, MEMBER_LAN));
}

// returns  a new object, by address.
static json_t *versions_of(const struct api_writing *writing)
{
        const struct api_members *members = writing->given;
        json_t *versions = json_object();

        for (size_t i = 0; members != NULL && i < members->count && api_writing_goes_on(writing, 0);
             i++) {
                char address[INET6_ADDRSTRLEN], version[MEMBER_TEXT_MAX];
                struct member_info info;

                members_info(&members->items[i], &info);
                member_build_version(&info, version, sizeof(version));
                if (*version != '\0')
                        json_object_set_new(versions,
                                            api_member_address(&members->items[i], address),
                                            json_string(version));
        }
        return versions;
}

static void write_dump(struct api_writing *writing, const struct catalog_node *node)
{
        const struct api_view *view = &writing->view;
        struct json_writer *w = &writing->w;
        const struct record *record;
        struct store_iter it;

        json_writer_begin_object(w);
        json_writer_put_string(w, "ID", node->id);
        json_writer_put_string(w, "Node", node->name);
        json_writer_put_string(w, "Address", node->address);
        api_put_map(w, "TaggedAddresses", &node->tagged_addresses, true);
        api_put_map(w, "Meta", &node->meta, strcmp(node->name, view->node_name) != 0);
        json_writer_key(w, "Services");
        json_writer_begin_array(w);
        store_services_of_node(view->store, node->name, &it);
        while ((record = selection_next(&writing->found, &it)) != NULL)
                api_write_service(view, w, record);
        json_writer_end_array(w);
        json_writer_key(w, "Checks");
        json_writer_begin_array(w);
        store_checks_of_node(view->store, node->name, &it);
        while ((record = selection_next(&writing->found, &it)) != NULL)
                api_write_check(view, w, record);
        json_writer_end_array(w);
        json_writer_end_object(w);
}

// What a node hides counts even if the filter leaves the node out.
static void note_hidden(struct selection *found, const char *node)
{
        struct store_iter it;

        if (!found->read->tells_filtered || found->is_filtered ||
            acl_allows_all(found->read->identity, ACL_SERVICE, ACL_READ, ""))
                return;
        store_services_of_node(found->read->store, node, &it);
        while (!found->is_filtered && selection_next(found, &it) != NULL)
                continue;
}

static void write_if_passes(struct api_writing *writing, const json_t *versions,
                            const struct node_record *record)
{
        struct catalog_node node = record->node;
        const char *version = json_string_value(json_object_get(versions, node.address));
        struct text_pair *pairs = NULL;

        if (version != NULL && text_map_get(&node.meta, VERSION_KEY) == NULL) {
                pairs = memory_get((node.meta.count + 1) * sizeof(*pairs));
                pairs[0] = (struct text_pair){VERSION_KEY, version};
                for (uint32_t i = 0; i < node.meta.count; i++)
                        pairs[i + 1] = node.meta.pairs[i];
                node.meta = (struct text_map){pairs, node.meta.count + 1};
        }
        if (row_filter_passes(&writing->read, (struct filter_row){.node = &node}))
                write_dump(writing, &node);
        else
                note_hidden(&writing->found, node.name);
        free(pairs);
}

static void write_nodes(struct api_writing *writing)
{
        json_t *versions = versions_of(writing);
        const struct node_record *node;
        struct store_iter it;

        writing->found.is_barred = !acl_allows_any(writing->read.identity, ACL_NODE, ACL_READ);
        json_writer_begin_array(&writing->w);
        store_nodes(writing->view.store, &it);
        while ((node = selection_next(&writing->found, &it)) != NULL)
                write_if_passes(writing, versions, node);
        json_writer_end_array(&writing->w);
        json_decref(versions);
}

void api_ui_nodes(struct http_request *request, void *app)
{
        static const struct api_query query = {
            {.rows = ROWS_NODE_DUMPS, .tables = READ_HEALTH, .shows_consistency = true},
            .write = write_nodes,
            .gather = gather_members,
            .release = api_members_release};

        api_read(app, request, &query, "");
}

static void write_node(struct api_writing *writing)
{
        const struct node_record *node = store_node_get(writing->view.store, writing->read.name);
        json_t *versions = versions_of(writing);

        // No node is imported from a peer.
        if (node != NULL && *writing->read.options.peer == '\0' &&
            selection_sees(&writing->found, &node->head))
                write_if_passes(writing, versions, node);
        else
                writing->outcome.status = 404;
        json_decref(versions);
}

void api_ui_node(struct http_request *request, void *app)
{
        static const struct api_query query = {{.key = &read_by_node,
                                                .missing = "Missing node name",
                                                .takes_peer = true,
                                                .shows_consistency = true},
                                               .write = write_node,
                                               .gather = gather_members,
                                               .release = api_members_release};

        api_read(app, request, &query, http_request_rest(request));
}

// --- Services.

struct list {
        const void **items;
        size_t count, capacity;
        bool failed;
};

struct summary {
        const char *kind, *datacenter, *peer;
        size_t instance_count, proxy_count, transparent_count;
        bool native;
        const json_t *edge; // in a topology: how the service is connected
        struct list tags, nodes, sources, checks;
};

static void add(struct list *list, const void *item)
{
        if (!ARRAY_TRY_RESERVE(list->items, list->count, list->capacity)) {
                list->failed = true;
                return;
        }
        list->items[list->count++] = item;
}

static int compare_places(const void *a, const void *b)
{
        const char *x = *(const char *const *)a, *y = *(const char *const *)b;

        return (x > y) - (x < y);
}

static void sort(struct list *list, int (*compare)(const void *, const void *))
{
        size_t kept = 0;

        if (list->count > 0)
                qsort(list->items, list->count, sizeof(*list->items), compare);
        for (size_t i = 0; i < list->count; i++) {
                if (i == 0 || compare(&list->items[i], &list->items[kept - 1]) != 0)
                        list->items[kept++] = list->items[i];
        }
        list->count = kept;
}

static void add_checks(const struct store *store, const struct catalog_service *service,
                       struct list *checks)
{
        const char *const owners[] = {"", service->id};
        const struct check_record *check;
        struct store_iter it;

        for (size_t i = 0; i < 2; i++) {
                store_checks_of_instance(store, service->node, owners[i], &it);
                while ((check = store_next_check(&it)) != NULL)
                        add(checks, check);
        }
}

static void add_instance(const struct store *store, const struct service_record *record,
                         struct summary *sum)
{
        const struct catalog_service *service = &record->service;
        const struct node_record *node = store_node_get(store, service->node);
        const char *source = text_map_get(&service->meta, "external-source");

        sum->kind = service->kind;
        sum->datacenter = node != NULL ? node->node.datacenter : "";
        sum->instance_count++;
        sum->native |= *service->kind == '\0' && query_is_mesh_of(record, service->name);
        add(&sum->nodes, node != NULL ? node->node.name : service->node);
        for (uint32_t i = 0; i < service->tags.count; i++)
                add(&sum->tags, service->tags.items[i]);
        if (source != NULL && *source != '\0')
                add(&sum->sources, source);
        add_checks(store, service, &sum->checks);
}

static bool is_transparent(const struct service_record *proxy)
{
        json_t *json = json_read_text(proxy->service.proxy_json);
        bool transparent = strcmp(json_text(json, "Mode"), "transparent") == 0;

        json_decref(json);
        return transparent;
}

static void write_texts(struct json_writer *w, const char *key, const struct list *list)
{
        json_writer_key(w, key);
        if (list->count == 0) {
                json_writer_null(w);
                return;
        }
        json_writer_begin_array(w);
        for (size_t i = 0; i < list->count; i++)
                json_writer_string(w, list->items[i]);
        json_writer_end_array(w);
}

static void write_checks(struct json_writer *w, const struct list *checks)
{
        static const struct {
                const char *key;
                enum store_health health;
        } counted[] = {{"ChecksPassing", STORE_PASSING},
                       {"ChecksWarning", STORE_WARNING},
                       {"ChecksCritical", STORE_CRITICAL}};

        for (size_t i = 0; i < sizeof(counted) / sizeof(counted[0]); i++) {
                int64_t count = 0;

                for (size_t k = 0; k < checks->count; k++) {
                        const struct check_record *check = checks->items[k];

                        count += store_health_of(check->check.status) == counted[i].health;
                }
                json_writer_put_int(w, counted[i].key, count);
        }
}

static void put_member(struct json_writer *w, const json_t *object, const char *key)
{
        char *text = json_dumps(json_object_get(object, key), JSON_COMPACT | JSON_ENCODE_ANY);

        api_put_json(w, key, text != NULL ? text : "", "null");
        free(text);
}

static void write_summary(struct json_writer *w, const char *name, struct summary *sum)
{
        sort(&sum->tags, text_order);
        sort(&sum->nodes, text_order);
        sort(&sum->sources, text_order);
        sort(&sum->checks, compare_places);
        w->failed = w->failed || sum->tags.failed || sum->nodes.failed || sum->sources.failed ||
                    sum->checks.failed;
        json_writer_begin_object(w);
        if (*sum->kind != '\0')
                json_writer_put_string(w, "Kind", sum->kind);
        json_writer_put_string(w, "Name", name);
        json_writer_put_string(w, "Datacenter", sum->datacenter);
        write_texts(w, "Tags", &sum->tags);
        write_texts(w, "Nodes", &sum->nodes);
        write_texts(w, "ExternalSources", &sum->sources);
        json_writer_put_int(w, "InstanceCount", (int64_t)sum->instance_count);
        write_checks(w, &sum->checks);
        json_writer_key(w, "GatewayConfig");
        json_writer_begin_object(w);
        json_writer_end_object(w);
        json_writer_put_bool(w, "TransparentProxy",
                             sum->proxy_count > 0 && sum->transparent_count == sum->proxy_count);
        json_writer_put_bool(w, "ConnectNative", sum->native);
        if (*sum->peer != '\0')
                json_writer_put_string(w, "PeerName", sum->peer);
        if (sum->edge != NULL) {
                put_member(w, sum->edge, "Source");
                put_member(w, sum->edge, "Intention");
        } else {
                json_writer_put_bool(w, "ConnectedWithProxy", sum->proxy_count > 0);
                // Configuration entries would link services to gateways; there are none.
                json_writer_put_bool(w, "ConnectedWithGateway", false);
        }
        json_writer_end_object(w);
}

static bool keeps(struct selection *found, const struct service_record *record)
{
        return found == NULL ||
               (selection_sees(found, &record->head) && read_row_passes(found->read, record));
}

// A hidden proxy does not make a topology count as filtered.
static bool keeps_proxy(const struct ui_services *services, const struct service_record *record)
{
        if (services->edges == NULL || services->found == NULL)
                return keeps(services->found, record);
        return acl_sees(services->found->read->identity, &record->head);
}

static bool wants_more(const struct ui_services *services)
{
        return services->found == NULL || selection_wants_more(services->found);
}

static void sum_up(const struct ui_services *services, const char *name, struct summary *sum)
{
        const bool is_barred = services->found != NULL && services->found->is_barred;
        const struct store *store = services->store;
        const struct service_record *record;
        struct store_iter it;

        sum->instance_count = sum->proxy_count = sum->transparent_count = 0;
        sum->native = false;
        sum->tags.count = sum->nodes.count = sum->sources.count = sum->checks.count = 0;
        store_instances(store, name, &it);
        while (wants_more(services) && (record = store_next_service(&it)) != NULL) {
                if (keeps(services->found, record))
                        add_instance(store, record, sum);
        }
        store_mesh_instances(store, name, &it);
        while (!is_barred && (record = store_next_service(&it)) != NULL) {
                if (strcmp(record->service.kind, "connect-proxy") != 0 ||
                    !query_is_mesh_of(record, name) || !keeps_proxy(services, record))
                        continue;
                sum->proxy_count++;
                sum->transparent_count += is_transparent(record);
                add_checks(store, &record->service, &sum->checks);
        }
}

void ui_write_summaries(const struct ui_services *services, struct json_writer *w)
{
        struct summary sum = {.peer = services->peer};
        struct store_iter it;
        const char *name;

        store_service_names(services->store, &it);
        while (wants_more(services) && (name = store_next_service_name(&it)) != NULL) {
                sum.edge = json_object_get(services->edges, name);
                if (services->edges != NULL && sum.edge == NULL)
                        continue;
                sum_up(services, name, &sum);
                if (sum.instance_count > 0)
                        write_summary(w, name, &sum);
        }
        free(sum.tags.items);
        free(sum.nodes.items);
        free(sum.sources.items);
        free(sum.checks.items);
}

static void write_summaries(struct api_writing *writing, const json_t *edges)
{
        writing->found.is_barred = !acl_sees_any_instance(writing->read.identity);
        json_writer_begin_array(&writing->w);
        // No service is imported from a peer.
        if (*writing->read.options.peer == '\0')
                ui_write_summaries(
                    &(struct ui_services){writing->view.store, &writing->found, edges, ""},
                    &writing->w);
        json_writer_end_array(&writing->w);
}

static void write_services(struct api_writing *writing)
{
        write_summaries(writing, NULL);
}

void api_ui_services(struct http_request *request, void *app)
{
        static const struct api_query query = {{.rows = ROWS_INSTANCES,
                                                .tables = READ_HEALTH,
                                                .takes_peer = true,
                                                .shows_consistency = true},
                                               .write = write_services};

        api_read(app, request, &query, "");
}

// --- The neighbours of a service in the mesh.

const struct ui_side ui_sides[UI_SIDE_COUNT] = {
    {"Upstreams", "UpstreamSources", "UpstreamDecisions"},
    {"Downstreams", "DownstreamSources", "DownstreamDecisions"},
};

static void write_topology(struct api_writing *writing)
{
        const struct read *read = &writing->read;
        const struct topology_request wanted = {read->name, writing->view.datacenter,
                                                acl_allows_by_default(read->identity)};
        json_t *topology = topology_of(read->store, &wanted);
        struct json_writer *w = &writing->w;

        w->failed = w->failed || topology == NULL;
        json_writer_begin_object(w);
        put_member(w, topology, "Protocol");
        put_member(w, topology, "TransparentProxy");
        json_writer_key(w, "Upstreams");
        write_summaries(writing, json_object_get(topology, "Upstreams"));
        json_writer_key(w, "Downstreams");
        write_summaries(writing, json_object_get(topology, "Downstreams"));
        json_writer_put_bool(w, "FilteredByACLs",
                             writing->found.is_filtered && read->tells_filtered);
        json_writer_end_object(w);
        json_decref(topology);
}

// Of the documents, only the mesh's count for the index.
static uint64_t topology_index(const struct store *store, const char *name)
{
        const struct read_scope catalog = {.store = store, .tables = READ_HEALTH};
        uint64_t index = read_scope_index(&catalog);

        (void)name;
        return index > mesh_index(store) ? index : mesh_index(store);
}

void api_ui_topology(struct http_request *request, void *app)
{
        static const struct read_key by_mesh = {topology_index, NULL};
        static const struct api_query query = {{.tables = READ_HEALTH | READ_TABLE(STORE_DOCUMENTS),
                                                .key = &by_mesh,
                                                .takes_peer = true,
                                                .permits = read_permits_service,
                                                .shows_consistency = true},
                                               .write = write_topology};

        api_read(app, request, &query, http_request_rest(request));
}
