// Internal.ServiceTopology: a service's neighbours in the mesh, which the asking agent sums up.

#include "control/state/mesh/topology.h"

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/internal_ui.h"
#include "control/base/json/json_schema.h"
#include "control/config/blocks/connect.h"

static uint32_t put_instances(struct consul_read *read, struct byte_buffer *b,
                              struct store_iter *it, bool proxies_only)
{
        const struct service_record *record;
        uint32_t count = 0;

        while ((record = store_next_service(it)) != NULL) {
                if ((proxies_only && *record->service.kind == '\0') ||
                    !selection_sees(&read->found, &record->head))
                        continue;
                consul_put_instance(b, read->base.store, record);
                count++;
        }
        return count;
}

static void put_side(struct consul_read *read, struct byte_buffer *b, const json_t *topology,
                     const struct ui_side *side)
{
        json_t *edges = json_object_get(topology, side->instances), *edge;
        json_t *sources = json_object(), *decisions = json_object();
        size_t at = consul_begin_list(b, side->instances);
        struct store_iter it;
        uint32_t count = 0;
        const char *name;

        json_object_foreach(edges, name, edge)
        {
                if (!selection_may_list(&read->found, ACL_SERVICE, name))
                        continue;
                store_instances(read->base.store, name, &it);
                count += put_instances(read, b, &it, false);
                store_mesh_instances(read->base.store, name, &it);
                count += put_instances(read, b, &it, true);
                json_object_set(sources, name, json_object_get(edge, "Source"));
                json_object_set(decisions, name, json_object_get(edge, "Intention"));
        }
        consul_end_list(b, at, count);
        wire_put_name(b, side->sources);
        wire_put_json(b, sources);
        wire_put_name(b, side->decisions);
        wire_put_json(b, decisions);
        json_decref(sources);
        json_decref(decisions);
}

static void write_topology(struct consul_read *read, struct byte_buffer *b)
{
        const struct topology_request wanted = {read->base.name, read->datacenter,
                                                acl_allows_by_default(read->base.identity)};
        json_t *topology = topology_of(read->base.store, &wanted);

        wire_put_name(b, "ServiceTopology");
        pack_put_map(b, 2 + 3 * UI_SIDE_COUNT);
        wire_pair_text(b, "MetricsProtocol", json_text(topology, "Protocol"));
        wire_pair_bool(b, "TransparentProxy", json_schema_bool(topology, "TransparentProxy"));
        for (size_t i = 0; i < UI_SIDE_COUNT; i++)
                put_side(read, b, topology, &ui_sides[i]);
        wire_pair_bool(b, "FilteredByACLs", read->found.is_filtered && read->base.tells_filtered);
        json_decref(topology);
}

static bool permits(const struct consul_read *read, struct error *error)
{
        if (config_connect_enabled(read->call->service->agent->config))
                return true;
        error_format(error,
                     "failed to get sources for discovery chain target \"%.128s\": failed to fetch "
                     "discovery chain for \"%.128s\": no cluster ca config setup",
                     read->base.name, read->base.name);
        return false;
}

const struct consul_read_kind consul_service_topology = {
    {.argument = READ_ARGUMENT(service_name),
     .tables = READ_HEALTH | READ_TABLE(STORE_DOCUMENTS),
     .permits = read_permits_service},
    .permits = permits,
    .write = write_topology,
    .pair_count = 2};
