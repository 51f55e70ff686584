#include "control/api/routes.h"

#include "control/agent/dns/query_failover.h"
#include "control/api/request/follow_mode.h"
#include "control/api/v1/acl/endpoints.h"
#include "control/api/v1/config_entries/endpoints.h"
#include "control/api/v1/connect/handlers.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/lictor/capture/endpoints.h"
#include "control/api/v1/lictor/lictor.h"

// A line of the table ends with the last member it needs.
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

// The endpoints: methods, path, handler (of handlers.h), permission (request/acl/permission.h),
// rules, and rarely more. The longest path wins; lines of one path stand together, in the order of
// the Allow header. A GET whose path is in the table of reads/ is served by that entry.
// routes.txt describes each endpoint for the manual.
//
// Who answers? A server of the datacenter in ?dc, to which agents pass the request on. Otherwise:
//   HERE        the agent that was asked
//   AGENT       HERE, and the name at the path's end may be escaped twice
//   HERE_IN_DC  HERE, unless ?dc is another datacenter
//   ANY_DC      any server: all give the same answer, or the body names the datacenter
// And if the servers there are Consul's? One of the calls in table.c, or 501. Otherwise:
//   COMMANDS    the handler, whose commands become calls
// Does it read the cluster's state?
//   FRESH       yes, when that is as fresh as ?consistent, ?stale or ?max_stale ask
//   FRESH_LOCK  with ?acquire, and never a stale one, which may lack the session whose end delays
//               the lock
//   only_reads  tells whether a FRESH request changes nothing, and so may read a stale state
// Further rules:
//   NS          a request with a namespace is refused
//   WAN         translate_wan_addrs applies to answers of another datacenter in ?dc
//   WAN_ALWAYS  translate_wan_addrs applies, as a query may have failed over
//   RENEWED     with ?cached, X-Cache is that of a cache which renews the answer by itself
//   HEALTH      the status tells how a service is; it is no failure of the request
//   cache_key   with ?cached, the parameters that tell answers apart for X-Cache, but for the
//               datacenter
//   BODY_...    the body may be larger than 1 MiB: set_routes() in api.c has the limits
const struct api_route api_routes[] = {
    {HTTP_ANY, "/", api_root, ANYONE, HERE},
    {HTTP_GET, "/ui/", api_ui, ANYONE, HERE},

    {HTTP_ANY, "/debug/pprof/", api_pprof, OPERATOR_READ, HERE},

    {HTTP_GET, "/v1/status/leader", api_status_leader, ANYONE},
    {HTTP_GET, "/v1/status/peers", api_status_peers, ANYONE},

    {HTTP_GET, "/v1/operator/raft/configuration", api_operator_raft_configuration, OPERATOR_READ,
     FRESH},
    {HTTP_DELETE, "/v1/operator/raft/peer", api_operator_raft_peer, OPERATOR_WRITE, COMMANDS},
    {HTTP_PUT | HTTP_POST, "/v1/operator/raft/transfer-leader", api_operator_raft_transfer,
     OPERATOR_WRITE},
    {HTTP_GET, "/v1/operator/autopilot/configuration", api_operator_autopilot_configuration,
     OPERATOR_READ, FRESH},
    {HTTP_PUT, "/v1/operator/autopilot/configuration", api_operator_autopilot_set, OPERATOR_WRITE,
     COMMANDS},
    {HTTP_GET, "/v1/operator/autopilot/health", api_operator_autopilot_health, OPERATOR_READ,
     HEALTH},
    {HTTP_GET, "/v1/operator/autopilot/state", api_operator_autopilot_state, OPERATOR_READ},
    {HTTP_GET, "/v1/operator/usage", api_operator_usage, OPERATOR_READ, FRESH | NS},
    {HTTP_GET, "/v1/operator/keyring", api_operator_keyring, KEYRING_READ, COMMANDS},
    {HTTP_POST | HTTP_PUT | HTTP_DELETE, "/v1/operator/keyring", api_operator_keyring_change,
     KEYRING_WRITE, COMMANDS},

    {HTTP_GET, "/v1/agent/self", api_agent_self, AGENT_READ, AGENT},
    {HTTP_GET, "/v1/agent/members", api_agent_members, NODE_READ, AGENT},
    {HTTP_GET, "/v1/agent/host", api_agent_host, OPERATOR_READ, AGENT},
    {HTTP_GET, "/v1/agent/follow", api_agent_follow, AGENT_READ, AGENT | HEALTH},
    {HTTP_GET, "/v1/agent/version", api_agent_version, ANYONE, AGENT},
    {HTTP_GET, "/v1/agent/metrics", api_agent_metrics, AGENT_READ, AGENT},
    {HTTP_GET, "/v1/agent/metrics/stream", api_agent_metrics_stream, AGENT_READ, AGENT},
    {HTTP_GET, "/v1/agent/monitor", api_agent_monitor, AGENT_READ, AGENT},
    {HTTP_PUT, "/v1/agent/join/", api_agent_join, AGENT_WRITE, AGENT},
    {HTTP_PUT, "/v1/agent/leave", api_agent_leave, AGENT_WRITE, AGENT},
    {HTTP_PUT, "/v1/agent/force-leave/", api_agent_force_leave, OPERATOR_WRITE, AGENT},
    {HTTP_PUT, "/v1/agent/reload", api_agent_reload, AGENT_WRITE, AGENT},
    {HTTP_PUT, "/v1/agent/maintenance", api_agent_maintenance, NODE_WRITE, AGENT},

    {HTTP_GET, "/v1/agent/services", api_agent_services, SERVICE_READ, AGENT | NS},
    {HTTP_GET, "/v1/agent/service/", api_agent_service, SERVICE_READ, AGENT | NS},
    {HTTP_PUT, "/v1/agent/service/register", api_agent_service_register, SERVICE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/service/deregister/", api_agent_service_deregister, SERVICE_WRITE,
     AGENT | NS},
    {HTTP_PUT, "/v1/agent/service/maintenance/", api_agent_service_maintenance, SERVICE_WRITE,
     AGENT | NS},
    {HTTP_GET, "/v1/agent/health/service/id/", api_agent_health_id, SERVICE_READ,
     AGENT | NS | HEALTH},
    {HTTP_GET, "/v1/agent/health/service/name/", api_agent_health_name, SERVICE_READ,
     AGENT | NS | HEALTH},

    {HTTP_GET, "/v1/agent/checks", api_agent_checks, NODE_READ, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/register", api_agent_check_register, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/deregister/", api_agent_check_deregister, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/beat/", api_agent_beat_check, NODE_WRITE, AGENT | NS},
    {HTTP_DELETE, "/v1/agent/check/beat/", api_agent_beat_check_revoke, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/beat/host/", api_agent_beat_host, NODE_WRITE, AGENT | NS},
    {HTTP_DELETE, "/v1/agent/beat/host/", api_agent_beat_host_revoke, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/pass/", api_agent_check_pass, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/warn/", api_agent_check_warn, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/fail/", api_agent_check_fail, NODE_WRITE, AGENT | NS},
    {HTTP_PUT, "/v1/agent/check/update/", api_agent_check_update, NODE_WRITE, AGENT | NS},

    {HTTP_PUT, "/v1/catalog/register", api_catalog_register, NODE_WRITE, ANY_DC | COMMANDS | NS},
    {HTTP_PUT, "/v1/catalog/deregister", api_catalog_deregister, NODE_WRITE,
     ANY_DC | COMMANDS | NS},
    {HTTP_GET, "/v1/catalog/datacenters", api_catalog_datacenters, ANYONE, ANY_DC},
    {HTTP_GET, "/v1/catalog/nodes", api_serve_read, NODE_READ, FRESH | WAN},
    {HTTP_GET, "/v1/catalog/services", api_serve_read, SERVICE_READ, FRESH | NS | RENEWED,
     .cache_key = {"node-meta", "filter"}},
    {HTTP_GET, "/v1/catalog/service/", api_serve_read, SERVICE_READ, FRESH | NS | WAN | RENEWED,
     .cache_key = {"node-meta", "tag", "filter"}},
    {HTTP_GET, "/v1/catalog/connect/", api_serve_read, SERVICE_READ, FRESH | NS | WAN | RENEWED,
     .cache_key = {"node-meta", "tag", "filter"}},
    {HTTP_GET, "/v1/catalog/gateway-services/", api_gateway_services, BY_HANDLER, COMMANDS | NS},
    {HTTP_GET, "/v1/catalog/node/", api_serve_read, NODE_READ, FRESH | NS | WAN},
    {HTTP_GET, "/v1/catalog/node-services/", api_serve_read, NODE_READ, FRESH | NS | WAN},

    {HTTP_GET, "/v1/coordinate/datacenters", api_coordinate_datacenters, ANYONE, ANY_DC},
    {HTTP_GET, "/v1/coordinate/nodes", api_serve_read, NODE_READ},
    {HTTP_GET, "/v1/coordinate/node/", api_coordinate_node, NODE_READ},
    {HTTP_PUT, "/v1/coordinate/update", api_coordinate_update, NODE_WRITE, COMMANDS},

    {HTTP_GET, "/v1/health/node/", api_serve_read, NODE_READ, FRESH | NS | WAN},
    {HTTP_GET, "/v1/health/checks/", api_serve_read, SERVICE_READ, FRESH | NS | WAN},
    {HTTP_GET, "/v1/health/service/", api_health_service, SERVICE_READ, FRESH | NS | WAN | RENEWED,
     .cache_key = {"node-meta", "tag", "filter", "near", "peer"}},
    {HTTP_GET, "/v1/health/connect/", api_health_service, SERVICE_READ, FRESH | NS | WAN | RENEWED,
     .cache_key = {"node-meta", "tag", "filter", "near", "peer"}},
    {HTTP_GET, "/v1/health/ingress/", api_health_ingress, SERVICE_READ, FRESH | NS | WAN | RENEWED,
     .cache_key = {"node-meta", "tag", "filter", "near", "peer"}},
    {HTTP_GET, "/v1/health/state/", api_serve_read, NODE_READ, FRESH | NS | WAN},

    {HTTP_GET, "/v1/kv/", api_serve_read, KEY_READ, FRESH | NS, BODY_VALUE},
    {HTTP_PUT, "/v1/kv/", api_kv_put, KEY_WRITE, FRESH_LOCK | COMMANDS | NS, BODY_VALUE},
    {HTTP_DELETE, "/v1/kv/", api_kv_delete, KEY_WRITE, COMMANDS | NS, BODY_VALUE},

    {HTTP_GET, "/v1/snapshot", api_snapshot_save, ACLS_WRITE, FRESH},
    {HTTP_PUT, "/v1/snapshot", api_snapshot_restore, ACLS_WRITE, 0, BODY_ARCHIVE},

    {HTTP_PUT, "/v1/session/create", api_session_create, SESSION_WRITE, COMMANDS | NS},
    {HTTP_PUT, "/v1/session/destroy/", api_session_destroy, SESSION_WRITE, COMMANDS | NS},
    {HTTP_PUT, "/v1/session/renew/", api_session_renew, SESSION_WRITE, NS},
    {HTTP_GET, "/v1/session/info/", api_session_info, SESSION_READ, FRESH | NS},
    {HTTP_GET, "/v1/session/node/", api_serve_read, SESSION_READ, FRESH | NS},
    {HTTP_GET, "/v1/session/list", api_serve_read, SESSION_READ, FRESH | NS},

    {HTTP_PUT, "/v1/event/fire/", api_event_fire, EVENT_WRITE, HERE_IN_DC | COMMANDS},
    {HTTP_GET, "/v1/event/list", api_event_list, EVENT_READ, HERE},

    {HTTP_GET, "/v1/connect/ca/roots", api_ca_roots, ANYONE, HERE},
    {HTTP_GET, "/v1/connect/ca/configuration", api_ca_configuration, BY_HANDLER, HERE},
    {HTTP_PUT, "/v1/connect/ca/configuration", api_ca_configure, BY_HANDLER, HERE},
    {HTTP_GET, "/v1/connect/intentions", api_intention_list, BY_HANDLER, COMMANDS | NS},
    {HTTP_POST, "/v1/connect/intentions", api_intention_create, BY_HANDLER, COMMANDS | NS},
    {HTTP_GET, "/v1/connect/intentions/match", api_intention_match, BY_HANDLER,
     COMMANDS | NS | RENEWED, .cache_key = {"by", "name"}},
    {HTTP_GET, "/v1/connect/intentions/check", api_intention_check, BY_HANDLER, COMMANDS | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/connect/intentions/exact", api_intention_exact,
     BY_HANDLER, COMMANDS | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/connect/intentions/", api_intention_by_id, BY_HANDLER,
     COMMANDS | NS},
    {HTTP_GET | HTTP_POST, "/v1/discovery-chain/", api_discovery_chain, BY_HANDLER,
     COMMANDS | NS | RENEWED, .cache_key = {"compile-dc"}},
    {HTTP_PUT, "/v1/internal/service-virtual-ip", api_virtual_ip_assign, BY_HANDLER, COMMANDS | NS},
    {HTTP_POST, "/v1/agent/connect/authorize", api_agent_authorize, SERVICE_WRITE, AGENT},
    {HTTP_GET, "/v1/agent/connect/ca/roots", api_agent_ca_roots, ANYONE, AGENT},
    {HTTP_GET, "/v1/agent/connect/ca/leaf/", api_agent_ca_leaf, SERVICE_WRITE, AGENT | NS},

    {HTTP_GET, "/v1/config/", api_config_get, BY_HANDLER, COMMANDS | NS},
    {HTTP_DELETE, "/v1/config/", api_config_delete, BY_HANDLER, COMMANDS | NS},
    {HTTP_PUT, "/v1/config", api_config_put, BY_HANDLER, COMMANDS | NS},

    {HTTP_GET, "/v1/peerings", api_peering_list, PEERING_READ, FRESH},
    {HTTP_GET, "/v1/peering/", api_peering, PEERING_READ, FRESH},
    {HTTP_DELETE, "/v1/peering/", api_peering, PEERING_WRITE},
    {HTTP_POST, "/v1/peering/token", api_peering_token, PEERING_WRITE},
    {HTTP_POST, "/v1/peering/establish", api_peering_establish, PEERING_WRITE},

    {HTTP_GET, "/v1/internal/ui/catalog-overview", api_ui_catalog_overview, OPERATOR_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/exported-services", api_ui_exported_services, ANY_TOKEN, FRESH},
    {HTTP_GET, "/v1/internal/federation-states", api_federation_states, OPERATOR_READ, FRESH},
    {HTTP_GET, "/v1/internal/federation-states/mesh-gateways", api_federation_gateways,
     SERVICE_READ, FRESH},
    {HTTP_GET, "/v1/internal/federation-state/", api_federation_state, OPERATOR_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/nodes", api_ui_nodes, NODE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/node/", api_ui_node, NODE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/services", api_ui_services, SERVICE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/gateway-services-nodes/", api_gateway_list, SERVICE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/gateway-intentions/", api_gateway_list, SERVICE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/service-topology/", api_service_topology, SERVICE_READ, FRESH},
    {HTTP_GET, "/v1/internal/ui/metrics-proxy/", api_metrics_proxy, SERVICE_READ, FRESH},

    {HTTP_GET, "/v1/lictor/services", api_lictor_services, SERVICE_READ, COMMANDS | NS},
    {HTTP_GET, "/v1/lictor/service/", api_lictor_service, SERVICE_READ, COMMANDS | NS},
    {HTTP_GET, "/v1/lictor/nodes", api_lictor_nodes, NODE_READ, COMMANDS | NS},
    {HTTP_GET, "/v1/lictor/node/", api_lictor_node, NODE_READ, COMMANDS | NS},
    {HTTP_GET, "/v1/lictor/dns", api_lictor_dns, ANY_TOKEN, HERE},
    {HTTP_GET, "/v1/lictor/workers", api_lictor_workers, AGENT_READ, HERE},
    {HTTP_GET, "/v1/lictor/why/", api_lictor_why, BY_HANDLER, HERE_IN_DC | NS},
    {HTTP_GET, "/v1/lictor/doctor", api_lictor_doctor, OPERATOR_READ, HERE},
    {HTTP_GET, "/v1/lictor/capture", api_capture, TRAFFIC_READ, HERE},
    {HTTP_GET, "/v1/lictor/top", api_capture_top, TRAFFIC_READ, HERE},

    // These become calls, whose rights the table in state/acl/methods/request.c has.
    {HTTP_PUT, "/v1/acl/bootstrap", api_acl_bootstrap, ANYONE, HERE},
    {HTTP_POST, "/v1/acl/login", api_acl_login, ANYONE, HERE | NS},
    {HTTP_POST, "/v1/acl/logout", api_acl_logout, ANYONE, HERE},
    {HTTP_GET, "/v1/acl/replication", api_acl_replication, ANYONE, HERE},
    {HTTP_GET, "/v1/acl/policies", api_acl_list, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/acl/policy", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/acl/policy/", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET, "/v1/acl/policy/name/", api_acl_by_name, ANYONE, AGENT | NS},
    {HTTP_GET, "/v1/acl/roles", api_acl_list, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/acl/role", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/acl/role/", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET, "/v1/acl/role/name/", api_acl_by_name, ANYONE, AGENT | NS},
    {HTTP_GET, "/v1/acl/binding-rules", api_acl_list, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/acl/binding-rule", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/acl/binding-rule/", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET, "/v1/acl/auth-methods", api_acl_list, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/acl/auth-method", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/acl/auth-method/", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET, "/v1/acl/why", api_acl_why, ANY_TOKEN, FRESH},
    {HTTP_GET, "/v1/acl/tokens", api_acl_list, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/acl/token", api_acl_object, ANYONE, HERE | NS},
    {HTTP_GET, "/v1/acl/token/self", api_acl_token_self, ANYONE, HERE},
    {HTTP_GET | HTTP_PUT | HTTP_DELETE, "/v1/acl/token/", api_acl_object, ANYONE, HERE | NS},
    {HTTP_PUT, "/v1/agent/token/", api_agent_token, AGENT_WRITE, AGENT},
    {HTTP_POST, "/v1/internal/acl/authorize", api_acl_authorize, ANY_TOKEN, HERE},
    {HTTP_GET, "/v1/acl/templated-policies", api_acl_templates, ACLS_READ, HERE},
    {HTTP_GET, "/v1/acl/templated-policy/name/", api_acl_templates, ACLS_READ, AGENT},
    {HTTP_POST, "/v1/acl/templated-policy/preview/", api_acl_templates, ACLS_READ, AGENT},

    {HTTP_GET, QUERY_FAILOVER_PATH, api_query_execute_remote, QUERY_READ, FRESH},
    {HTTP_PUT, API_KEYRING_REMOTE_PATH, api_keyring_remote, KEYRING_READ},

    {HTTP_PUT, "/v1/txn", api_txn, BY_HANDLER, FRESH | COMMANDS, BODY_TXN, api_txn_only_reads},

    {HTTP_GET, "/v1/query", api_serve_read, QUERY_READ, FRESH},
    {HTTP_POST, "/v1/query", api_query_create, QUERY_WRITE, COMMANDS},
    {HTTP_GET, "/v1/query/", api_query_get, QUERY_READ, FRESH | WAN_ALWAYS,
     .cache_key = {"limit", "connect"}},
    {HTTP_PUT, "/v1/query/", api_query_update, QUERY_WRITE, COMMANDS | WAN_ALWAYS},
    {HTTP_DELETE, "/v1/query/", api_query_delete, QUERY_WRITE, COMMANDS | WAN_ALWAYS},
};

const size_t api_route_count = sizeof(api_routes) / sizeof(api_routes[0]);
