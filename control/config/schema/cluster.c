// The keys of Raft, gossip, the node's place and -follow.

#include "control/config/schema/macros.h"

const struct schema_field schema_autopilot[] = {
    // Removes failed servers from Raft. Default: `true`.
    FLAG("cleanup_dead_servers"),
    FLAG("disable_upgrade_migration"),
    // A server that has not heard the leader for longer is unhealthy. Default: `"200ms"`.
    DURATION("last_contact_threshold"),
    // A server that lacks more log entries is unhealthy. Default: `250`.
    NUMBER("max_trailing_logs"),
    // Dead servers are not removed below this number of voters. Default: `0`.
    UINT("min_quorum", ),
    TEXT("redundancy_zone_tag"),
    // How long a new server must be healthy before it votes. Default: `"10s"`.
    DURATION("server_stabilization_time"),
    TEXT("upgrade_version_tag"),
    END,
};

const struct schema_field schema_performance[] = {
    // The idle time after which TCP probes a gRPC connection. Default: `"30s"`.
    DURATION("grpc_keepalive_interval"),
    // How long those probes may go unanswered. Default: `"20s"`.
    DURATION("grpc_keepalive_timeout"),
    // How long a leaving server goes on answering calls. Default: `"5s"`.
    DURATION("leave_drain_time"),
    // Scales Raft's timeouts, from 1, the fastest and that of `-dev`, to 10. Default: `5`.
    NUMBER("raft_multiplier"),
    // How long a request waits for a leader. Default: `"7s"`.
    DURATION("rpc_hold_timeout"),
    END,
};

const struct schema_field schema_gossip[] = {
    // The members to which each round of gossip goes. Default: `3`. Default in gossip_wan: `4`.
    NUMBER("gossip_nodes"),
    // The time between rounds of gossip. Default: `"200ms"`. Default in gossip_wan: `"500ms"`.
    DURATION("gossip_interval"),
    // A message is repeated so many times the logarithm of the number of members. Default: `4`.
    NUMBER("retransmit_mult"),
    // Scales how long a suspected member has to refute that it is dead. Default: `4`. Default in
    // gossip_wan: `6`.
    NUMBER("suspicion_mult"),
    // The time between probes of other members. Default: `"1s"`. Default in gossip_wan: `"5s"`.
    DURATION("probe_interval"),
    // How long a probed member has to answer. Default: `"500ms"`. Default in gossip_wan: `"3s"`.
    DURATION("probe_timeout"),
    END,
};

const struct schema_field schema_locality[] = {
    // The region's name.
    TEXT("region"),
    // The zone's name.
    TEXT("zone"),
    END,
};

const struct schema_field schema_peering[] = {
    // Answers reads of peerings with empty lists, instead of an error. Default: `true`.
    FLAG("enabled"),
    // No effect: there are no peerings.
    FLAG("test_allow_peer_registrations"),
    END,
};

const struct schema_field schema_follow[] = {
    // The HTTP API of any agent of the cluster, or of a proxy before it.
    TEXT("url"),
    // The token with which the catalog is read. Default: from `CONSUL_HTTP_TOKEN`.
    TEXT("token"),
    // A file that holds that token.
    TEXT("token_file"),
    // The authorities that sign Consul's certificate. Default: the host's.
    TEXT("ca_file"),
    // A client certificate, for a Consul with `verify_incoming`.
    TEXT("cert_file"),
    // The key of the certificate in `cert_file`.
    TEXT("key_file"),
    // The name in Consul's certificate, such as `server.dc1.consul`. Default: the host in `url`.
    TEXT("tls_server_name"),
    // Other datacenters to copy from the start, and to keep.
    TEXTS("datacenters"),
    // An older copy answers SERVFAIL; at least 2 s. Default: no limit.
    DURATION("max_stale"),
    // The connections for the blocking queries of services. Default: `64`. Reload: no.
    NUMBER("watches"),
    END,
};
