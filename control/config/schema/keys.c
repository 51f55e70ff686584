// The top-level keys. macros.h says how a key is described.

#include "control/base/catalog_fields/catalog_schema.h"
#include "control/config/schema/macros.h"

const struct schema_field config_schema[] = {
    // Access control; see [ACLs](../acl.md).
    OBJECT("acl", schema_acl),
    RELOADABLE("acl_agent_master_token", TEXT, NO_MEMBER),
    RELOADABLE("acl_agent_token", TEXT, NO_MEMBER),
    TEXT("acl_datacenter"),
    TEXT("acl_default_policy"),
    LATER("acl_disabled_ttl", TEXT),
    TEXT("acl_down_policy"),
    FLAG("acl_enable_key_list_policy"),
    RELOADABLE("acl_master_token", TEXT, NO_MEMBER),
    RELOADABLE("acl_replication_token", TEXT, NO_MEMBER),
    RELOADABLE("acl_token", TEXT, NO_MEMBER),
    DURATION("acl_ttl"),
    // Where single listeners differ from `client_addr`. Each is a list of addresses separated by
    // blanks.
    OBJECT("addresses", schema_addresses),
    // The address that other agents and DNS are told for this node. Default: `bind_addr`, or else
    // the host's only private IPv4 address.
    TEXT("advertise_addr"),
    // The node's tagged address `lan_ipv4`, for hosts with both families. Default:
    // `advertise_addr`, if it is IPv4.
    TEXT("advertise_addr_ipv4"),
    // The node's tagged address `lan_ipv6`. Default: `advertise_addr`, if it is IPv6.
    TEXT("advertise_addr_ipv6"),
    // The address that other datacenters are told for this node. Default: as `advertise_addr`.
    TEXT("advertise_addr_wan"),
    // The node's tagged address `wan_ipv4`. Default: `advertise_addr_wan`, if it is IPv4.
    TEXT("advertise_addr_wan_ipv4"),
    // The node's tagged address `wan_ipv6`. Default: `advertise_addr_wan`, if it is IPv6.
    TEXT("advertise_addr_wan_ipv6"),
    // How long others keep this client as a failed member before they forget it. Default: their
    // `reconnect_timeout`.
    DURATION("advertise_reconnect_timeout"),
    LATER("ae_interval", TEXT),
    // A second domain under which DNS answers the same names.
    TEXT("alt_domain"),
    OBJECT("audit", schema_audit),
    // A client gets its certificate, gossip key and token from the servers; see
    // [TLS](../tls.md#certificates-for-clients).
    OBJECT("auto_config", schema_auto_config),
    // A client gets its certificate from the servers; see
    // [TLS](../tls.md#certificates-for-clients).
    OBJECT("auto_encrypt", schema_auto_encrypt),
    // Polls configuration files and certificates every 500 ms, and reloads when a change has stood
    // for one poll.
    FLAG("auto_reload_config"),
    // The management of servers in a new cluster. Later, use `lictor operator autopilot
    // set-config`.
    OBJECT("autopilot", schema_autopilot),
    // The address of gossip and the server port; with `-dev` or `-follow` it is 127.0.0.1. Default:
    // `"0.0.0.0"`.
    TEXT("bind_addr"),
    // This server founds a cluster alone. At most one server may have it.
    FLAG("bootstrap"),
    // The servers elect their first leader once so many have met; 1 is the same as `bootstrap`.
    // Default: `0`.
    NUMBER("bootstrap_expect"),
    RELOADABLE("ca_file", TEXT, NO_MEMBER),
    RELOADABLE("ca_path", TEXT, NO_MEMBER),
    // No effect: the agent's copy of the catalog takes the place of the cache.
    OBJECT("cache", schema_cache),
    // What a client copies: the `whole` catalog, or `on_demand` only [the services that it is asked
    // for](../clusters.md#large-catalogs). Default: `"whole"`.
    TEXT("catalog_copy"),
    RELOADABLE("cert_file", TEXT, NO_MEMBER),
    // One [check](#check) of the node, or with `service_id` of a service. Reload: yes.
    FIELD("check", OBJECT, SCHEMA_LOOSE, .fields = check_definition_schema),
    LATER("check_deregister_interval_min", TEXT),
    // The bytes of a check's output that are kept. Default: `4096`.
    RELOADABLE("check_output_max_size", INT, NO_MEMBER),
    LATER("check_reap_interval", TEXT),
    // How long a check's new output may wait for the catalog while its status stays the same.
    // Default: `"5m"`.
    RELOADABLE("check_update_interval", DURATION, MEMBER(check_update_interval_ms)),
    // Several [checks](#check).
    FIELD("checks", OBJECT, SCHEMA_LIST | SCHEMA_LOOSE, .fields = check_definition_schema,
          RELOADS(MEMBER(checks))),
    // The addresses of DNS, HTTP, HTTPS, gRPC and the health port, separated by blanks. Default:
    // `"127.0.0.1"`.
    TEXT("client_addr"),
    LATER_OBJECT("cloud", schema_cloud),
    // [Config entries](../mesh.md#intentions-and-config-entries) that the servers create.
    OBJECT("config_entries", schema_config_entry),
    // [The service mesh](../mesh.md).
    OBJECT("connect", schema_connect),
    LATER_OBJECT("consul", schema_consul),
    // Calls Lictor's servers and datacenters by Consul's RPC, as if they were Consul's. It is meant
    // for tests.
    FLAG("consul_rpc"),
    // The folder for the agent's state. It is required except with `-dev` or `-follow`, and the
    // unit's flag wins.
    TEXT("data_dir"),
    // The name of this agent's datacenter. Default: `"dc1"`.
    TEXT("datacenter"),
    // How DNS packets are received and answered; see [Ports](../ports.md).
    OBJECT("dataplane", schema_dataplane),
    // How long a blocking query without `wait` waits. Default: `"5m"`.
    DURATION("default_query_time"),
    // No effect: Lictor never looks for updates.
    FLAG("disable_anonymous_signature"),
    // A client of Consul's servers does not send them its network coordinate.
    FLAG("disable_coordinates"),
    // No effect: a node ID is never derived from the host.
    FLAG("disable_host_node_id"),
    // Accepts unprintable characters in the paths of requests, so that such keys can be deleted.
    FLAG("disable_http_unprintable_char_filter"),
    // Does not save gossip keys in `data_dir`, so that each start uses `encrypt`.
    FLAG("disable_keyring_file"),
    // Ignores the jobs of `lictor exec`. Default: `true`.
    FLAG("disable_remote_exec"),
    // No effect: Lictor never looks for updates.
    FLAG("disable_update_check"),
    // Keeps the output of checks out of the catalog, which saves writes.
    RELOADABLE("discard_check_output", BOOL, NO_MEMBER),
    LATER("discovery_max_stale", DURATION),
    // What DNS answers; see [DNS](../dns.md).
    FIELD("dns_config", OBJECT, 0, .fields = schema_dns, RELOADS(SWAPPED_BY(config_swap_dns))),
    // The domain under which DNS answers. Default: `"consul"`.
    TEXT("domain"),
    FLAG("enable_acl_replication"),
    // Checks use the certificate and authorities of `tls.internal_rpc`, and expect `server_name`.
    FLAG("enable_agent_tls_for_checks"),
    // Merges `proxy-defaults` and `service-defaults` into this agent's proxies. Default: `true`.
    FLAG("enable_central_service_config"),
    // Opens `/debug/pprof/`, and allows core dumps if it has been set since the start; `-dev` sets
    // it.
    RELOADABLE("enable_debug", BOOL, NO_MEMBER),
    // Allows checks that run programs, in configuration files only. Default: as
    // `enable_script_checks`.
    FLAG("enable_local_script_checks"),
    // Allows checks that run programs also by HTTP: whoever may register one can run commands.
    FLAG("enable_script_checks"),
    // Writes the log to syslog as well.
    FLAG("enable_syslog"),
    // The gossip key, from `lictor keygen`. A keyring that is saved in `data_dir` wins.
    TEXT("encrypt"),
    // With a gossip key, refuses gossip that is not encrypted. Default: `true`.
    FLAG("encrypt_verify_incoming"),
    // With a gossip key, encrypts all gossip that is sent. Default: `true`.
    FLAG("encrypt_verify_outgoing"),
    FIELD("experiments", TEXT, SCHEMA_LIST | SCHEMA_LATER),
    // Answers DNS for a Consul without joining it; see [Following](../consul.md#following).
    FIELD("follow", OBJECT, 0, .fields = schema_follow, RELOADS(MEMBER(follow))),
    // The timing of gossip in a datacenter. `-dev` shortens it.
    OBJECT("gossip_lan", schema_gossip),
    // The timing of gossip between datacenters.
    OBJECT("gossip_wan", schema_gossip),
    // The HTTP API.
    OBJECT("http_config", schema_http),
    RELOADABLE("key_file", TEXT, NO_MEMBER),
    // Leaves the cluster on SIGTERM. Default: true on clients, false on servers.
    FLAG("leave_on_terminate"),
    TEXT("license_path"),
    LATER("license_poll_base_time", TEXT),
    LATER("license_poll_max_time", TEXT),
    LATER("license_update_base_time", TEXT),
    LATER("license_update_max_time", TEXT),
    // Limits on requests and connections; see [Limits](../limits.md#requests-and-connections).
    OBJECT("limits", schema_limits),
    // Where the node stands. It is shown in the catalog.
    OBJECT("locality", schema_locality),
    // Also writes the log to this file, or to `consul.log` in a path that ends with `/`. Full files
    // become `NAME-NANOSECONDS.log`.
    TEXT("log_file"),
    // Writes each line of the log as JSON.
    FLAG("log_json"),
    // `trace`, `debug`, `info`, `warn` or `error`; with `-dev` it is `debug`. Default: `"INFO"`.
    RELOADABLE("log_level", TEXT, MEMBER(log_level), MEMBER(log_level_text)),
    // Begins a new log file at this size; 0 is no limit. Default: `0`.
    NUMBER("log_rotate_bytes"),
    // Begins a new log file at this age. Default: `"24h"`.
    DURATION("log_rotate_duration"),
    // How many full log files are kept; 0 keeps all, and -1 none. Default: `0`.
    NUMBER("log_rotate_max_files"),
    // The longest `wait` of a blocking query. Default: `"10m"`.
    DURATION("max_query_time"),
    // The UUID by which the cluster knows this agent. Default: a random one, saved in `data_dir`.
    TEXT("node_id"),
    // Up to 64 pairs of metadata of this node.
    FIELD("node_meta", TEXT, SCHEMA_MAP, RELOADS(MEMBER(node_meta), MEMBER(node_meta_count))),
    // The node's name, which must be unique in its datacenter. Default: the host's name.
    TEXT("node_name"),
    FLAG("non_voting_server"),
    TEXT("partition"),
    // Lictor makes no peerings, but answers their endpoints.
    OBJECT("peering", schema_peering),
    // Timeouts of Raft and of calls to servers.
    OBJECT("performance", schema_performance),
    // A file for the process ID.
    TEXT("pid_file"),
    // The ports to listen on; -1 closes any but `serf_lan`.
    OBJECT("ports", schema_ports),
    // The datacenter that holds ACLs, config entries and the mesh's root. Default: as `datacenter`.
    TEXT("primary_datacenter"),
    FIELD("primary_gateways", TEXT, SCHEMA_LIST | SCHEMA_LATER),
    LATER("primary_gateways_interval", DURATION),
    // No effect: there is one version of the gossip protocol.
    NUMBER("protocol"),
    ANY_MAP("raft_boltdb", SCHEMA_LATER),
    LATER_OBJECT("raft_logstore", schema_raft_logstore),
    // No effect: only 3 is accepted.
    NUMBER("raft_protocol"),
    // How often a server considers taking a snapshot. Default: `"30s"`.
    DURATION("raft_snapshot_interval"),
    // The new log entries at which it takes one. Default: `16384`.
    NUMBER("raft_snapshot_threshold"),
    // The log entries that are kept after a snapshot, for slow followers. Default: `10240`.
    NUMBER("raft_trailing_logs"),
    FLAG("read_replica"),
    // How long a failed member is kept before it is forgotten; at least 8 hours. Default: `"72h"`.
    DURATION("reconnect_timeout"),
    // As `reconnect_timeout`, for servers of other datacenters. Default: `"72h"`.
    DURATION("reconnect_timeout_wan"),
    // DNS servers for all other names, as addresses or host names, each with an optional port.
    FIELD("recursors", TEXT, SCHEMA_LIST, RELOADS(NO_MEMBER)),
    // At its start, an agent that had left joins the members that it knew.
    FLAG("rejoin_after_leave"),
    // No effect: they belong to Consul Enterprise.
    OBJECT("reporting", schema_reporting),
    // The pause between attempts to join. Default: `"30s"`.
    DURATION("retry_interval"),
    // The pause between attempts to join `retry_join_wan`. Default: `"30s"`.
    DURATION("retry_interval_wan"),
    // Addresses or host names of agents to join, each with an optional port. They are tried until
    // one answers.
    TEXTS("retry_join"),
    // As `retry_join`, for servers of other datacenters.
    TEXTS("retry_join_wan"),
    // The attempts to join after which the agent ends; 0 is no limit. Default: `0`.
    NUMBER("retry_max"),
    // As `retry_max`, for `retry_join_wan`. Default: `0`.
    NUMBER("retry_max_wan"),
    LATER("revision", TEXT),
    // No effect: servers always offer streams.
    OBJECT("rpc", schema_rpc),
    // No effect: segments belong to Consul Enterprise, and naming one is refused.
    TEXT("segment"),
    LATER("segment_limit", INT),
    LATER("segment_name_limit", INT),
    // No effect: segments belong to Consul Enterprise, and naming one is refused.
    OBJECTS("segments", schema_segment),
    // The address on which gossip in the datacenter listens. Default: as `bind_addr`.
    TEXT("serf_lan"),
    // The networks from which that gossip is accepted. Default: all.
    TEXTS("serf_lan_allowed_cidrs"),
    // The address on which gossip between datacenters listens. Default: as `bind_addr`.
    TEXT("serf_wan"),
    // The networks from which that gossip is accepted. Default: all.
    TEXTS("serf_wan_allowed_cidrs"),
    // Makes the agent a server; `-dev` sets it.
    FLAG("server"),
    // The name that checks expect in certificates with `enable_agent_tls_for_checks`. Default: as
    // `node_name`.
    TEXT("server_name"),
    // A server that was offline for longer does not start; at least 6 hours. Default: a warning
    // after 168 hours.
    DURATION("server_rejoin_age_max"),
    // One [service](#service) of this agent. Reload: yes.
    FIELD("service", OBJECT, SCHEMA_LOOSE, .fields = service_definition_schema),
    // Several [services](#service).
    FIELD("services", OBJECT, SCHEMA_LIST | SCHEMA_LOOSE, .fields = service_definition_schema,
          RELOADS(MEMBER(services))),
    // The shortest TTL of a session. Default: `"10s"`.
    DURATION("session_ttl_min"),
    // Ends on SIGINT without leaving the cluster. Default: true on servers, false on clients.
    FLAG("skip_leave_on_interrupt"),
    ANY_MAP("snapshot_agent", SCHEMA_LATER),
    TEXTS("start_join"),
    TEXTS("start_join_wan"),
    LATER("sync_coordinate_interval_min", TEXT),
    LATER("sync_coordinate_rate_target", FLOAT),
    // The facility for `enable_syslog`. Default: `"LOCAL0"`.
    TEXT("syslog_facility"),
    // Further addresses of the node, by tag.
    TEXT_MAP("tagged_addresses"),
    // Where metrics go, and their names; see [Monitoring](../monitoring.md).
    FIELD("telemetry", OBJECT, 0, .fields = schema_telemetry,
          RELOADS(MEMBER(prometheus_retention_ms))),
    // See [TLS](../tls.md).
    FIELD("tls", OBJECT, 0, .fields = schema_tls, RELOADS(SWAPPED_BY(config_swap_tls))),
    RELOADABLE("tls_cipher_suites", TEXT, NO_MEMBER),
    RELOADABLE("tls_min_version", TEXT, NO_MEMBER),
    FLAG("tls_prefer_server_cipher_suites"),
    // Answers about another datacenter give its nodes' and services' WAN addresses.
    FLAG("translate_wan_addrs"),
    FLAG("ui"),
    // [The web page](../web-page.md).
    OBJECT("ui_config", schema_ui),
    TEXT("ui_content_path"),
    TEXT("ui_dir"),
    // The owner and mode of the Unix sockets in `addresses`.
    OBJECT("unix_sockets", schema_unix_sockets),
    // Reads of a service's health with `?cached` leave out unreadable instances silently, as
    // Consul's streams do. Default: `true`.
    FLAG("use_streaming_backend"),
    RELOADABLE("verify_incoming", BOOL, NO_MEMBER),
    RELOADABLE("verify_incoming_https", BOOL, NO_MEMBER),
    RELOADABLE("verify_incoming_rpc", BOOL, NO_MEMBER),
    RELOADABLE("verify_outgoing", BOOL, NO_MEMBER),
    RELOADABLE("verify_server_hostname", BOOL, NO_MEMBER),
    LATER("version", TEXT),
    LATER("version_metadata", TEXT),
    LATER("version_prerelease", TEXT),
    // [Watches](../watches.md) that the agent runs, each with `type`, its parameters, and `args` or
    // `handler_type` and `http_handler_config`.
    FIELD("watches", OBJECT, SCHEMA_LIST, RELOADS(NO_MEMBER)),
    LATER_OBJECT("xds", schema_xds),
    END,
};
