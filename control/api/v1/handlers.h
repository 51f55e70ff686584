#ifndef LICTOR_API_V1_HANDLERS_H
#define LICTOR_API_V1_HANDLERS_H

#include "control/api/request/context.h"

// The handlers of the endpoints in routes.c, each as http_handler says; @app is a struct api.
typedef void api_handler(struct http_request *request, void *app);

// The reads in the table of api/reads/ that need no checks of their own: rows.c.
api_handler api_serve_read;

api_handler api_root, api_ui;
api_handler api_status_leader, api_status_peers;
api_handler api_acl_why;

api_handler api_agent_self, api_agent_host, api_agent_version, api_agent_reload;
api_handler api_agent_members, api_agent_monitor, api_agent_metrics, api_agent_metrics_stream;
api_handler api_agent_join, api_agent_leave, api_agent_force_leave;
api_handler api_agent_services, api_agent_service, api_agent_service_register,
    api_agent_service_deregister, api_agent_service_maintenance, api_agent_maintenance;
api_handler api_agent_beat_check, api_agent_beat_check_revoke, api_agent_beat_host,
    api_agent_beat_host_revoke;
api_handler api_agent_checks, api_agent_check_register, api_agent_check_deregister,
    api_agent_check_pass, api_agent_check_warn, api_agent_check_fail, api_agent_check_update;
api_handler api_agent_health_id, api_agent_health_name;

api_handler api_catalog_register, api_catalog_deregister;
api_handler api_catalog_datacenters;
api_handler api_coordinate_datacenters, api_coordinate_node, api_coordinate_update;
api_handler api_health_service;

api_handler api_kv_put, api_kv_delete;
api_handler api_txn;
api_handler api_session_create, api_session_destroy, api_session_info, api_session_renew;
api_handler api_event_fire, api_event_list;
api_handler api_query_create, api_query_get, api_query_update, api_query_delete;
api_handler api_query_execute_remote; // for a server of another datacenter

api_handler api_snapshot_save, api_snapshot_restore;
api_handler api_operator_raft_configuration, api_operator_raft_peer, api_operator_raft_transfer;
api_handler api_operator_autopilot_configuration, api_operator_autopilot_set,
    api_operator_autopilot_health, api_operator_autopilot_state;
api_handler api_operator_usage, api_ui_catalog_overview, api_pprof;
api_handler api_peering_list, api_peering, api_peering_token, api_peering_establish,
    api_ui_exported_services;
api_handler api_operator_keyring, api_operator_keyring_change;
api_handler api_keyring_remote; // for a server of another datacenter

// The service mesh, which is disabled: mesh.c.
api_handler api_gateway_list, api_health_ingress, api_service_topology, api_metrics_proxy;
api_handler api_federation_states, api_federation_gateways, api_federation_state;
api_handler api_ui_nodes, api_ui_topology, api_ui_node, api_ui_services;

// Whether a transaction changes nothing: api_route.only_reads.
bool api_txn_only_reads(const struct api *api, const struct http_request *request);

#endif
