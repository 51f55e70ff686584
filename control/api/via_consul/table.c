#include <string.h>

#include "control/api/v1/handlers.h"
#include "control/api/via_consul/via_consul_internal.h"

#define AT(member) offsetof(struct consul_query, member)
#define NO_NAME    VIA_CONSUL_NO_NAME

#define READ(endpoint, call, name, function, ...)                                                  \
        {                                                                                          \
                .handler = endpoint, .method = call, .name_offset = name, .print = function,       \
                __VA_ARGS__                                                                        \
        }

// The calls that answer reads. The first line that fits a request counts.
static const struct via_consul_read reads[] = {
    READ(api_status_leader, "Status.Leader", NO_NAME, via_consul_print_value, .plain = true),
    READ(api_status_peers, "Status.Peers", NO_NAME, via_consul_print_list, .plain = true),

    READ(api_catalog_datacenters, "Catalog.ListDatacenters", NO_NAME, via_consul_print_list,
         .plain = true),
    READ(api_catalog_nodes, "Catalog.ListNodes", NO_NAME, via_consul_print_nodes),
    READ(api_catalog_services, "Catalog.ListServices", NO_NAME, via_consul_print_services),
    READ(api_catalog_service, "Catalog.ServiceNodes", AT(service_name),
         via_consul_print_service_nodes, .missing = "Missing service name"),
    READ(api_catalog_connect, "Catalog.ServiceNodes", AT(service_name),
         via_consul_print_service_nodes, .missing = "Missing service name", .connect = true),
    READ(api_catalog_node, "Catalog.NodeServices", AT(node), via_consul_print_node,
         .missing = "Missing node name"),
    READ(api_catalog_node_services, "Catalog.NodeServiceList", AT(node),
         via_consul_print_node_services, .missing = "Missing node name"),

    READ(api_health_node, "Health.NodeChecks", AT(node), via_consul_print_checks,
         .missing = "Missing node name"),
    READ(api_health_checks, "Health.ServiceChecks", AT(service_name), via_consul_print_checks,
         .missing = "Missing service name"),
    READ(api_health_state, "Health.ChecksInState", AT(state), via_consul_print_checks,
         .missing = "Missing check state"),
    READ(api_health_service, "Health.ServiceNodes", AT(service_name), via_consul_print_instances,
         .takes_peer = true, .missing = "Missing service name"),
    READ(api_health_ingress, "Health.ServiceNodes", AT(service_name), via_consul_print_instances,
         .takes_peer = true, .missing = "Missing service name"),
    READ(api_health_connect, "Health.ServiceNodes", AT(service_name), via_consul_print_instances,
         .takes_peer = true, .missing = "Missing service name", .connect = true),

    READ(api_kv_get, "KVS.ListKeys", AT(prefix), via_consul_print_keys, .param = "keys"),
    READ(api_kv_get, "KVS.List", AT(key), via_consul_print_key, .param = "recurse"),
    READ(api_kv_get, "KVS.Get", AT(key), via_consul_print_key, .missing = "Missing key name"),

    READ(api_session_info, "Session.Get", AT(session_id), via_consul_print_sessions,
         .missing = "Missing session"),
    READ(api_session_node, "Session.NodeSessions", AT(node), via_consul_print_sessions,
         .missing = "Missing node name"),
    READ(api_session_list, "Session.List", NO_NAME, via_consul_print_sessions),
    READ(api_session_renew, "Session.Renew", AT(session_id), via_consul_print_renewed,
         .missing = "Missing session", .plain = true),

    READ(api_coordinate_datacenters, "Coordinate.ListDatacenters", NO_NAME, via_consul_print_list,
         .plain = true),
    READ(api_coordinate_nodes, "Coordinate.ListNodes", NO_NAME, via_consul_print_coordinates),
    READ(api_coordinate_node, "Coordinate.Node", AT(node), via_consul_print_coordinate,
         .missing = "Missing node name"),

    READ(api_query_list, "PreparedQuery.List", NO_NAME, via_consul_print_queries),
    READ(api_query_get, "PreparedQuery.Execute", AT(query_id_or_name), via_consul_print_executed,
         .ending = "/execute"),
    READ(api_query_get, "PreparedQuery.Explain", AT(query_id_or_name), via_consul_print_value,
         .ending = "/explain"),
    READ(api_query_get, "PreparedQuery.Get", AT(query_id), via_consul_print_queries),

    READ(api_ui_nodes, "Internal.NodeDump", NO_NAME, via_consul_print_ui_nodes),
    READ(api_ui_node, "Internal.NodeInfo", AT(node), via_consul_print_ui_node, .takes_peer = true,
         .missing = "Missing node name"),
    READ(api_ui_services, "Internal.ServiceDump", NO_NAME, via_consul_print_ui_services,
         .takes_peer = true),
    READ(api_service_topology, "Internal.ServiceTopology", AT(service_name),
         via_consul_print_ui_topology, .missing = "Missing service name"),

    READ(api_operator_usage, "Operator.Usage", NO_NAME, via_consul_print_value),
    READ(api_ui_catalog_overview, "Internal.CatalogOverview", NO_NAME, via_consul_print_value,
         .plain = true),
    READ(api_operator_raft_configuration, "Operator.RaftGetConfiguration", NO_NAME,
         via_consul_print_value, .plain = true),
    READ(api_operator_autopilot_configuration, "Operator.AutopilotGetConfiguration", NO_NAME,
         via_consul_print_autopilot, .plain = true),
    READ(api_operator_autopilot_health, "Operator.ServerHealth", NO_NAME,
         via_consul_print_server_health, .plain = true),
    READ(api_operator_autopilot_state, "Operator.AutopilotState", NO_NAME,
         via_consul_print_autopilot_state, .plain = true),
};

static bool ends_with(const char *text, const char *ending)
{
        size_t len = strlen(text), ending_len = strlen(ending);

        return len >= ending_len && strcmp(text + len - ending_len, ending) == 0;
}

const struct via_consul_read *via_consul_find(const struct http_request *request)
{
        http_handler handler = http_request_route(request)->handler;

        for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++) {
                const struct via_consul_read *read = &reads[i];

                if (read->handler == handler &&
                    (read->param == NULL || http_request_param(request, read->param) != NULL) &&
                    (read->ending == NULL || ends_with(http_request_rest(request), read->ending)))
                        return read;
        }
        return NULL;
}
