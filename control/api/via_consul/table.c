#include <string.h>

#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/api/via_consul/via_consul_internal.h"

#define AT(member) READ_ARGUMENT(member)
#define NO_NAME    0

#define READ(endpoint, call, name, function, ...)                                                  \
        {                                                                                          \
                .handler = endpoint, .method = call, .name_offset = name, .print = function,       \
                __VA_ARGS__                                                                        \
        }

// The calls for endpoints outside the table in api/reads/. The first line that fits a request
// counts.
static const struct via_consul_read reads[] = {
    READ(api_status_leader, "Status.Leader", NO_NAME, via_consul_print_value, .plain = true),
    READ(api_status_peers, "Status.Peers", NO_NAME, via_consul_print_list, .plain = true),

    READ(api_catalog_datacenters, "Catalog.ListDatacenters", NO_NAME, via_consul_print_list,
         .plain = true),

    READ(api_health_ingress, "Health.ServiceNodes", AT(service_name), via_consul_print_instances,
         .takes_peer = true, .missing = "Missing service name"),

    READ(api_session_renew, "Session.Renew", AT(session_id), via_consul_print_renewed,
         .missing = "Missing session", .plain = true),

    READ(api_coordinate_datacenters, "Coordinate.ListDatacenters", NO_NAME, via_consul_print_list,
         .plain = true),

    READ(api_query_get, "PreparedQuery.Execute", AT(query_id_or_name), via_consul_print_executed,
         .ending = "/execute"),
    READ(api_query_get, "PreparedQuery.Explain", AT(query_id_or_name), via_consul_print_value,
         .ending = "/explain"),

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

// How the answers to the reads of that table are printed.
static void (*const prints[ROWS_COUNT])(struct via_consul_reply *reply) = {
    [ROWS_NODES] = via_consul_print_nodes,
    [ROWS_CHECKS] = via_consul_print_checks,
    [ROWS_SERVICE_NODES] = via_consul_print_service_nodes,
    [ROWS_INSTANCES] = via_consul_print_instances,
    [ROWS_NODE_SERVICE_MAP] = via_consul_print_node,
    [ROWS_NODE_SERVICE_LIST] = via_consul_print_node_services,
    [ROWS_SERVICE_TAGS] = via_consul_print_services,
    [ROWS_KV_ENTRIES] = via_consul_print_key,
    [ROWS_KV_KEYS] = via_consul_print_keys,
    [ROWS_SESSIONS] = via_consul_print_sessions,
    [ROWS_COORDINATES] = via_consul_print_coordinates,
    [ROWS_QUERIES] = via_consul_print_queries,
};

static bool ends_with(const char *text, const char *ending)
{
        size_t len = strlen(text), ending_len = strlen(ending);

        return len >= ending_len && strcmp(text + len - ending_len, ending) == 0;
}

bool via_consul_find(const struct api *api, const struct http_request *request,
                     struct via_consul_read *out)
{
        const struct read_kind *kind = api_read_kind_of(api, request);
        http_handler handler = http_request_route(request)->handler;

        for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++) {
                if (reads[i].handler == handler &&
                    (reads[i].ending == NULL ||
                     ends_with(http_request_rest(request), reads[i].ending))) {
                        *out = reads[i];
                        return true;
                }
        }
        if (kind != NULL)
                *out = (struct via_consul_read){.handler = handler,
                                                .method = kind->method,
                                                .name_offset = kind->argument,
                                                .print = prints[kind->rows],
                                                .missing = kind->missing,
                                                .connect = kind->connect,
                                                .takes_peer = kind->takes_peer};
        return kind != NULL;
}
