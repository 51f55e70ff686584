#include "control/state/mesh/methods/methods.h"
#include "control/api/consul_rpc/connect_ca.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/acl/endpoints.h"

// The last argument is what a method needs with ACLs on: api/request/acl/permission.h.
// A READ of consul_rows is served by the entry of its name in the table of api/reads/.
#define METHOD(name, serve, what, anywhere, permission)                                            \
        {                                                                                          \
                {name, consul_serve}, serve, what, anywhere, permission                            \
        }
#define CALL(name, serve, anywhere, permission) METHOD(name, serve, NULL, anywhere, permission)
#define READ(name, kind, permission)            METHOD(name, consul_read_serve, &(kind), false, permission)
#define MESH(name, method)                      METHOD(name, consul_mesh_serve, &(method), false, BY_HANDLER)
#define REFUSE(name, why)                       METHOD(name, consul_refuse, why, true, ANYONE)

// Consul's error texts for features that are off.
static const char no_acl[] = "ACL support disabled";
static const char no_connect[] = "Connect must be enabled in order to use this endpoint";

const struct consul_method consul_methods[] = {
    CALL("Status.Ping", consul_ping, true, ANYONE),
    CALL("Status.Leader", consul_leader, false, ANYONE),
    CALL("Status.Peers", consul_peers, false, ANYONE),

    CALL("Catalog.Register", consul_register, false, NODE_WRITE),
    CALL("Catalog.Deregister", consul_deregister, false, NODE_WRITE),
    CALL("Catalog.ListDatacenters", consul_datacenters, true, ANYONE),
    READ("Catalog.ListNodes", consul_rows, NODE_READ),
    READ("Catalog.ListServices", consul_rows, SERVICE_READ),
    READ("Catalog.ServiceList", consul_service_list, SERVICE_READ),
    READ("Catalog.ServiceNodes", consul_rows, SERVICE_READ),
    READ("Catalog.NodeServices", consul_rows, NODE_READ),
    READ("Catalog.NodeServiceList", consul_rows, NODE_READ),
    MESH("Catalog.GatewayServices", mesh_gateway_services),

    READ("Health.ChecksInState", consul_rows, NODE_READ),
    READ("Health.NodeChecks", consul_rows, NODE_READ),
    READ("Health.ServiceChecks", consul_rows, SERVICE_READ),
    READ("Health.ServiceNodes", consul_rows, SERVICE_READ),

    CALL("KVS.Apply", consul_kvs_apply, false, KEY_WRITE),
    READ("KVS.Get", consul_rows, KEY_READ),
    READ("KVS.List", consul_rows, KEY_READ),
    READ("KVS.ListKeys", consul_rows, KEY_READ),

    CALL("Session.Apply", consul_session_apply, false, SESSION_WRITE),
    CALL("Session.Renew", consul_session_renew, false, SESSION_WRITE),
    READ("Session.Get", consul_rows, SESSION_READ),
    READ("Session.List", consul_rows, SESSION_READ),
    READ("Session.NodeSessions", consul_rows, SESSION_READ),

    CALL("Txn.Apply", consul_txn_apply, false, BY_HANDLER),
    CALL("Txn.Read", consul_txn_read, false, BY_HANDLER),

    CALL("Coordinate.Update", consul_coordinate_update, false, NODE_WRITE),
    CALL("Coordinate.ListDatacenters", consul_coordinate_datacenters, true, ANYONE),
    READ("Coordinate.ListNodes", consul_rows, NODE_READ),
    READ("Coordinate.Node", consul_rows, NODE_READ),

    READ("Internal.NodeInfo", consul_node_info, NODE_READ),
    READ("Internal.NodeDump", consul_node_dump, NODE_READ),
    READ("Internal.ServiceDump", consul_service_dump, SERVICE_READ),
    READ("Internal.GatewayServiceDump", consul_gateway_dump, SERVICE_READ),
    READ("Internal.GatewayIntentions", consul_gateway_intentions, SERVICE_READ),
    READ("Internal.ServiceTopology", consul_service_topology, SERVICE_READ),
    REFUSE("Internal.IntentionUpstreams", no_connect),
    CALL("Internal.CatalogOverview", consul_catalog_overview, false, OPERATOR_READ),
    READ("Internal.ExportedServicesForPeer", consul_exported_to_peer, ANY_TOKEN),
    CALL("Internal.EventFire", consul_event_fire, false, EVENT_WRITE),
    CALL("Internal.KeyringOperation", consul_keyring, true, BY_HANDLER),

    CALL("PreparedQuery.Apply", consul_query_apply, false, QUERY_WRITE),
    READ("PreparedQuery.Get", consul_rows, QUERY_READ),
    READ("PreparedQuery.List", consul_rows, QUERY_READ),
    CALL("PreparedQuery.Execute", consul_query_execute, false, QUERY_READ),
    CALL("PreparedQuery.ExecuteRemote", consul_query_execute_remote, false, BY_HANDLER),
    CALL("PreparedQuery.Explain", consul_query_explain, false, QUERY_READ),

    READ("Operator.Usage", consul_usage, OPERATOR_READ),
    CALL("Operator.RaftGetConfiguration", consul_raft_configuration, false, OPERATOR_READ),
    CALL("Operator.AutopilotGetConfiguration", consul_autopilot_configuration, false,
         OPERATOR_READ),
    CALL("Operator.AutopilotSetConfiguration", consul_autopilot_set, false, OPERATOR_WRITE),
    CALL("Operator.AutopilotState", consul_autopilot_state, false, OPERATOR_READ),
    CALL("Operator.ServerHealth", consul_server_health, false, OPERATOR_READ),
    METHOD("Operator.RaftRemovePeerByAddress", consul_remove_peer, "Address", false,
           OPERATOR_WRITE),
    METHOD("Operator.RaftRemovePeerByID", consul_remove_peer, "ID", false, OPERATOR_WRITE),

    REFUSE("ACL.Apply", no_acl),
    CALL("ACL.AuthMethodDelete", consul_acl, true, ANYONE),
    CALL("ACL.AuthMethodList", consul_acl, true, ANYONE),
    CALL("ACL.AuthMethodRead", consul_acl, true, ANYONE),
    CALL("ACL.AuthMethodSet", consul_acl, true, ANYONE),
    CALL("ACL.Authorize", consul_acl, true, ANYONE),
    CALL("ACL.BindingRuleDelete", consul_acl, true, ANYONE),
    CALL("ACL.BindingRuleList", consul_acl, true, ANYONE),
    CALL("ACL.BindingRuleRead", consul_acl, true, ANYONE),
    CALL("ACL.BindingRuleSet", consul_acl, true, ANYONE),
    REFUSE("ACL.Bootstrap", no_acl),
    CALL("ACL.BootstrapTokens", consul_acl, true, ANYONE),
    CALL("ACL.Changes", consul_acl, true, ANYONE),
    REFUSE("ACL.Get", no_acl),
    REFUSE("ACL.GetPolicy", no_acl),
    REFUSE("ACL.List", no_acl),
    CALL("ACL.Login", consul_acl, true, ANYONE),
    CALL("ACL.Logout", consul_acl, true, ANYONE),
    CALL("ACL.PolicyBatchRead", consul_acl, true, ANYONE),
    CALL("ACL.PolicyDelete", consul_acl, true, ANYONE),
    CALL("ACL.PolicyList", consul_acl, true, ANYONE),
    CALL("ACL.PolicyRead", consul_acl, true, ANYONE),
    CALL("ACL.PolicyResolve", consul_acl, true, ANYONE),
    CALL("ACL.PolicySet", consul_acl, true, ANYONE),
    CALL("ACL.ReplicationStatus", consul_acl, true, ANYONE),
    CALL("ACL.RoleBatchRead", consul_acl, true, ANYONE),
    CALL("ACL.RoleDelete", consul_acl, true, ANYONE),
    CALL("ACL.RoleList", consul_acl, true, ANYONE),
    CALL("ACL.RoleRead", consul_acl, true, ANYONE),
    CALL("ACL.RoleResolve", consul_acl, true, ANYONE),
    CALL("ACL.RoleSet", consul_acl, true, ANYONE),
    CALL("ACL.TokenBatchRead", consul_acl, true, ANYONE),
    CALL("ACL.TokenClone", consul_acl, true, ANYONE),
    CALL("ACL.TokenDelete", consul_acl, true, ANYONE),
    CALL("ACL.TokenList", consul_acl, true, ANYONE),
    CALL("ACL.TokenRead", consul_acl, true, ANYONE),
    CALL("ACL.TokenSet", consul_acl, true, ANYONE),

    CALL("AutoConfig.InitialConfiguration", consul_auto_config, true, ANYONE),
    CALL("AutoEncrypt.Sign", consul_auto_encrypt, true, BY_HANDLER),
    CALL("ConnectCA.ConfigurationGet", consul_ca_configuration, false, OPERATOR_WRITE),
    CALL("ConnectCA.ConfigurationSet", consul_ca_configure, false, OPERATOR_WRITE),
    METHOD("ConnectCA.Roots", consul_ca_roots, &consul_ca_roots_kind, false, ANYONE),
    CALL("ConnectCA.Sign", consul_ca_sign, false, BY_HANDLER),
    CALL("ConnectCA.SignIntermediate", consul_ca_sign_intermediate, false, OPERATOR_WRITE),
    MESH("DiscoveryChain.Get", mesh_chain_get),
    MESH("Catalog.VirtualIPForService", mesh_virtual_ip),
    MESH("Internal.AssignManualServiceVIPs", mesh_virtual_ip_assign),
    MESH("Intention.Apply", mesh_intention_apply),
    MESH("Intention.Check", mesh_intention_check),
    MESH("Intention.Get", mesh_intention_get),
    MESH("Intention.List", mesh_intention_list),
    MESH("Intention.Match", mesh_intention_match),
    MESH("Intention.Test", mesh_intention_check),

    CALL("FederationState.Apply", consul_federation_apply, false, OPERATOR_WRITE),
    READ("FederationState.Get", consul_federation_state, OPERATOR_READ),
    READ("FederationState.List", consul_federation_states, OPERATOR_READ),
    READ("FederationState.ListMeshGateways", consul_mesh_gateways, SERVICE_READ),

    MESH("ConfigEntry.Apply", mesh_entry_apply),
    MESH("ConfigEntry.Delete", mesh_entry_delete),
    MESH("ConfigEntry.Get", mesh_entry_get),
    MESH("ConfigEntry.List", mesh_entry_list),
    MESH("ConfigEntry.ListAll", mesh_entry_list_all),
    MESH("ConfigEntry.ResolveServiceConfig", mesh_service_config),
};

const size_t consul_method_count = sizeof(consul_methods) / sizeof(consul_methods[0]);

const struct consul_method *consul_find_method(struct pack_slice name)
{
        for (size_t i = 0; i < consul_method_count; i++) {
                if (pack_slice_equal(name, pack_slice_of(consul_methods[i].rpc.name)))
                        return &consul_methods[i];
        }
        return NULL;
}
