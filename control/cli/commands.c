#include "control/cli/commands.h"

#include <string.h>

#include "control/cli/acl/acl.h"
#include "control/cli/capture/commands.h"
#include "control/cli/config_entries/commands.h"
#include "control/cli/connect/connect.h"
#include "control/cli/diagnose/commands.h"
#include "control/cli/setup/setup.h"

#define COMMAND(name, about, id)                                                                   \
        {                                                                                          \
                name, about, command_##id, &id##_flag_set, NULL                                    \
        }
#define REFUSED(name, about, id)                                                                   \
        {                                                                                          \
                name, about, command_##id, NULL, NULL                                              \
        }
#define GROUP(name, about, id)                                                                     \
        {                                                                                          \
                name, about, NULL, NULL, id##_commands                                             \
        }
#define END                                                                                        \
        {                                                                                          \
                NULL, NULL, NULL, NULL, NULL                                                       \
        }

static const struct command catalog_commands[] = {
    COMMAND("datacenters", "Lists all known datacenters", catalog_datacenters),
    COMMAND("nodes", "Lists all nodes in the given datacenter", catalog_nodes),
    COMMAND("services", "Lists all registered services in a datacenter", catalog_services),
    END,
};

static const struct command cluster_commands[] = {
    COMMAND("add", "Write the files for further hosts of a running cluster", cluster_add),
    COMMAND("create", "Write the files for each host of a protected cluster", cluster_create),
    END,
};

static const struct command connect_ca_commands[] = {
    COMMAND("get-config", "Display the configuration of the certificate authority",
            connect_get_config),
    COMMAND("set-config", "Modify the configuration of the certificate authority",
            connect_set_config),
    END,
};

static const struct command connect_commands[] = {
    GROUP("ca", "Interact with the certificate authority", connect_ca),
    REFUSED("envoy", "Runs or configures Envoy as a proxy", refuse_envoy),
    REFUSED("expose", "Expose a service through an ingress gateway", refuse_envoy),
    COMMAND("proxy", "Runs the built-in proxy", connect_proxy),
    REFUSED("redirect-traffic", "Redirects traffic to a transparent Envoy", refuse_envoy),
    END,
};

static const struct command operator_raft_commands[] = {
    COMMAND("list-peers", "Display the current Raft peer configuration", operator_list_peers),
    COMMAND("remove-peer", "Remove a server from the Raft configuration", operator_remove_peer),
    COMMAND("transfer-leader", "Hand leadership over to another server", operator_transfer_leader),
    END,
};

static const struct command operator_autopilot_commands[] = {
    COMMAND("get-config", "Display the current Autopilot configuration", autopilot_get_config),
    COMMAND("set-config", "Modify the current Autopilot configuration", autopilot_set_config),
    COMMAND("state", "Display the current Autopilot state", autopilot_state),
    END,
};

static const struct command operator_usage_commands[] = {
    COMMAND("instances", "Display the numbers of services and nodes", operator_usage),
    END,
};

static const struct command operator_commands[] = {
    GROUP("autopilot", "Provides tools for modifying Autopilot configuration", operator_autopilot),
    GROUP("raft", "Provides cluster-level tools for Raft", operator_raft),
    GROUP("usage", "Provides figures of what is registered", operator_usage),
    END,
};

static const struct command peering_commands[] = {
    COMMAND("delete", "Delete a peering", peering_delete),
    COMMAND("establish", "Peer with the cluster that made a token", peering_establish),
    COMMAND("generate-token", "Make a peering token", peering_token),
    COMMAND("list", "List peerings", peering_list),
    COMMAND("read", "Read a peering", peering_read),
    END,
};

static const struct command troubleshoot_commands[] = {
    COMMAND("ports", "Tells which ports of a host are open", troubleshoot_ports),
    REFUSED("proxy", "Inspects an Envoy proxy", refuse_envoy),
    REFUSED("upstreams", "Lists the upstreams of an Envoy proxy", refuse_envoy),
    END,
};

static const struct command config_commands[] = {
    COMMAND("delete", "Delete a config entry", config_delete),
    COMMAND("list", "List the config entries of a kind", config_list),
    COMMAND("read", "Read a config entry", config_read),
    COMMAND("write", "Create or update a config entry", config_write),
    END,
};

static const struct command intention_commands[] = {
    COMMAND("check", "Check whether a connection is allowed", intention_check),
    COMMAND("create", "Create intentions", intention_create),
    COMMAND("delete", "Delete an intention", intention_delete),
    COMMAND("get", "Show an intention", intention_get),
    COMMAND("list", "List intentions", intention_list),
    COMMAND("match", "Show the intentions of a source or destination", intention_match),
    END,
};

static const struct command kv_commands[] = {
    COMMAND("delete", "Removes data from the KV store", kv_delete),
    COMMAND("export", "Exports a tree from the KV store as JSON", kv_export),
    COMMAND("get", "Retrieves or lists data from the KV store", kv_get),
    COMMAND("import", "Imports a tree stored as JSON to the KV store", kv_import),
    COMMAND("put", "Sets or updates data in the KV store", kv_put),
    END,
};

static const struct command services_commands[] = {
    COMMAND("deregister", "Deregister services with the local agent", services_deregister),
    COMMAND("export", "Export a service to peers", services_export),
    COMMAND("register", "Register services with the local agent", services_register),
    END,
};

static const struct command snapshot_commands[] = {
    COMMAND("inspect", "Displays information about a snapshot file", snapshot_inspect),
    COMMAND("restore", "Restores the servers' state from a snapshot", snapshot_restore),
    COMMAND("save", "Saves the servers' state as a snapshot", snapshot_save),
    END,
};

static const struct command acl_commands[] = {
    GROUP("auth-method", "Manage ACL auth methods", acl_auth_method),
    GROUP("binding-rule", "Manage ACL binding rules", acl_binding_rule),
    COMMAND("bootstrap", "Bootstrap Consul's ACL system", acl_bootstrap),
    GROUP("policy", "Manage ACL policies", acl_policy),
    GROUP("role", "Manage ACL roles", acl_role),
    COMMAND("set-agent-token", "Assign tokens for the agent's usage", acl_set_agent_token),
    GROUP("templated-policy", "Show ACL templated policies", acl_templated_policy),
    GROUP("token", "Manage ACL tokens", acl_token),
    COMMAND("why", "Explain why a token has or lacks a right", acl_why),
    END,
};

static const struct command tls_ca_commands[] = {
    COMMAND("create", "Create a new certificate authority", tls_ca_create),
    END,
};

static const struct command tls_cert_commands[] = {
    COMMAND("create", "Create a new certificate", tls_cert_create),
    END,
};

static const struct command tls_commands[] = {
    GROUP("ca", "Helpers for certificate authorities", tls_ca),
    GROUP("cert", "Helpers for certificates", tls_cert),
    END,
};

const struct command commands[] = {
    GROUP("acl", "Interact with access control lists", acl),
    COMMAND("agent", "Runs a Lictor agent", agent),
    COMMAND("beat", "Renews TTL checks by UDP heartbeats", beat),
    COMMAND("capture", "Show or record the DNS traffic of an agent", capture),
    GROUP("catalog", "Interact with the catalog", catalog),
    GROUP("cluster", "Sets up a cluster with TLS, gossip encryption and ACLs", cluster),
    GROUP("config", "Interact with central configurations", config),
    GROUP("connect", "Interact with the service mesh", connect),
    COMMAND("debug", "Records a debugging archive for operators", debug),
    COMMAND("doctor", "Checks the host and tells how to fix what it finds", doctor),
    COMMAND("event", "Fire a new event", event),
    COMMAND("exec", "Executes a command on nodes whose agents allow it", exec),
    COMMAND("force-leave", "Forces a member of the cluster to enter the \"left\" state",
            force_leave),
    COMMAND("info", "Provides debugging information for operators.", info),
    GROUP("intention", "Interact with the service mesh's intentions", intention),
    COMMAND("join", "Tell the agent to join a cluster", join),
    COMMAND("keygen", "Generates a new encryption key", keygen),
    COMMAND("keyring", "Manages gossip layer encryption keys", keyring),
    GROUP("kv", "Interact with the key-value store", kv),
    COMMAND("leave", "Gracefully leaves the cluster and shuts down", leave),
    COMMAND("lock", "Execute a command holding a lock", lock),
    COMMAND("login", "Get a token by an auth method", login),
    COMMAND("logout", "Destroy a token created with login", logout),
    COMMAND("maint", "Controls node or service maintenance mode", maint),
    COMMAND("members", "Lists the members of a Lictor cluster", members),
    COMMAND("monitor", "Stream logs from an agent", monitor),
    GROUP("operator", "Provides cluster-level tools for operators", operator),
    GROUP("peering", "Interact with peerings of clusters", peering),
    COMMAND("reload", "Triggers the agent to reload configuration files", reload),
    COMMAND("rtt", "Estimates network round trip time between nodes", rtt),
    GROUP("services", "Interact with services", services),
    GROUP("snapshot", "Saves, restores and inspects snapshots of server state", snapshot),
    GROUP("tls", "Builtin helpers for creating certificates", tls),
    COMMAND("top", "Show what an agent is doing, live", top),
    GROUP("troubleshoot", "Tools to find faults in the network", troubleshoot),
    COMMAND("upgrade", "Replaces the running agent without a gap in DNS", upgrade),
    COMMAND("validate", "Validate config files/directories", validate),
    COMMAND("version", "Prints the Lictor version", version),
    COMMAND("watch", "Watch for changes in the cluster", watch),
    COMMAND("why", "Explains what DNS answers for a name", why),
    END,
};

const struct command *command_find(const struct command *parts, const char *name)
{
        while (parts->name != NULL && strcmp(parts->name, name) != 0)
                parts++;
        return parts->name != NULL ? parts : NULL;
}
