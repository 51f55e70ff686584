// The keys of addresses, ports, the HTTP API and its limits.

#include "control/config/schema/macros.h"

const struct schema_field schema_addresses[] = {
    // For heartbeats. DPDK ports take them on all their addresses in any case. Default: the HTTP
    // API's IP addresses.
    TEXT("beat"),
    // For DNS. Default: as `client_addr`.
    TEXT("dns"),
    // For HTTP; an address may be `unix://PATH`. Default: as `client_addr`.
    TEXT("http"),
    // For HTTPS; an address may be `unix://PATH`. Default: as `client_addr`.
    TEXT("https"),
    // For gRPC in plain text; an address may be `unix://PATH`. Default: as `client_addr`.
    TEXT("grpc"),
    // For gRPC with TLS; an address may be `unix://PATH`. Default: as `client_addr`.
    TEXT("grpc_tls"),
    // For the health port. Default: as `client_addr`.
    TEXT("health"),
    END,
};

const struct schema_field schema_ports[] = {
    // The UDP port for [heartbeats](../heartbeats.md). With 0 it opens at the first grant, with the
    // HTTP port's number if that is free. Default: `0`.
    NUMBER("beat"),
    // DNS over UDP and TCP, on DPDK ports too. Default: `8600`.
    NUMBER("dns"),
    // The HTTP API and the web page. Default: `8500`.
    NUMBER("http"),
    // The HTTP API and the web page with TLS. Default: `-1`.
    NUMBER("https"),
    // Gossip in the datacenter. Default: `8301`.
    NUMBER("serf_lan"),
    // Gossip between datacenters, on servers. Default: `8302`.
    NUMBER("serf_wan"),
    // The server port, for calls and Raft. Default: `8300`.
    NUMBER("server"),
    // gRPC in plain text; with `-dev` it is 8502. Default: `-1`.
    NUMBER("grpc"),
    // gRPC with TLS; it is 8503 on a server that has a certificate for gRPC. Default: `-1`.
    NUMBER("grpc_tls"),
    // The port that [answers load balancers](../load-balancers.md). Default: `-1`.
    NUMBER("health"),
    LATER("proxy_min_port", INT),
    LATER("proxy_max_port", INT),
    // The first port that is given to sidecars. Default: `21000`.
    NUMBER("sidecar_min_port"),
    // The last port that is given to sidecars. Default: `21255`.
    NUMBER("sidecar_max_port"),
    // No effect: only Envoy exposes checks.
    NUMBER("expose_min_port"),
    // No effect: only Envoy exposes checks.
    NUMBER("expose_max_port"),
    END,
};

const struct schema_field schema_unix_sockets[] = {
    // The group, by name or number. Default: the agent's.
    TEXT("group"),
    // The sockets' permissions in octal, such as `"0770"`. Default: by the umask.
    TEXT("mode"),
    // The owner, by name or number. Default: the agent's user.
    TEXT("user"),
    END,
};

const struct schema_field schema_http[] = {
    // Prefixes of paths that are refused with 403.
    TEXTS("block_endpoints"),
    // The networks from which requests that change something are accepted. Default: all.
    TEXTS("allow_write_http_from"),
    // Headers for every response, such as `Access-Control-Allow-Origin`.
    TEXT_MAP("response_headers"),
    // Honours the parameter `cached`. Default: `true`.
    FLAG("use_cache"),
    // The most bytes in a request's URL and headers; 0 means 1 MiB. Default: `0`.
    NUMBER("max_header_bytes"),
    // The names that `Host` may have, against DNS rebinding. IP addresses always pass. Default:
    // all.
    TEXTS("allowed_hosts"),
    END,
};

const struct schema_field schema_ui[] = {
    // Serves the built-in page; `-dev` sets it.
    FLAG("enabled"),
    // Serves this folder instead, with or without `enabled`.
    TEXT("dir"),
    // The path of the page. Default: `"/ui/"`.
    TEXT("content_path"),
    LATER("metrics_provider", TEXT),
    FIELD("metrics_provider_files", TEXT, SCHEMA_LIST | SCHEMA_LATER),
    LATER("metrics_provider_options_json", TEXT),
    LATER_OBJECT("metrics_proxy", schema_ui_proxy),
    FIELD("dashboard_url_templates", TEXT, SCHEMA_MAP | SCHEMA_LATER),
    END,
};

static const struct schema_field request_limit_fields[] = {
    // `disabled`; `permissive`, which logs and counts; or `enforcing`, which also refuses. Default:
    // `"disabled"`.
    TEXT("mode"),
    // Reads a second; -1 is no limit. Default: `-1`.
    FLOAT("read_rate"),
    // Writes a second; -1 is no limit. Default: `-1`.
    FLOAT("write_rate"),
    // Reads a second from one address. Default: `-1`.
    FLOAT("read_rate_per_client"),
    // Writes a second from one address. Default: `-1`.
    FLOAT("write_rate_per_client"),
    END,
};

const struct schema_field schema_limits[] = {
    // The HTTP and HTTPS connections of one address. More get 429, or are closed on HTTPS. Default:
    // `200`.
    RELOADABLE("http_max_conns_per_client", INT, MEMBER(http_max_connections_per_client)),
    // How long the TLS handshake of HTTPS and gRPC may take. Default: `"5s"`.
    RELOADABLE("https_handshake_timeout", DURATION, FILLED(https_handshake_timeout_ms, 5000)),
    // The rates of requests that each server takes.
    FIELD("request_limits", OBJECT, 0, .fields = request_limit_fields,
          RELOADS(MEMBER(request_limits))),
    // How long a client waits for a server, beyond a blocking query's `wait`. Default: `"60s"`.
    RELOADABLE("rpc_client_timeout", DURATION, FILLED(cluster.rpc_client_timeout_ms, 60000)),
    // How long a connection to the server port may take to begin. Default: `"5s"`.
    RELOADABLE("rpc_handshake_timeout", DURATION, FILLED(cluster.rpc_handshake_timeout_ms, 5000)),
    // The burst that `rpc_rate` allows. Default: `1000`.
    RELOADABLE("rpc_max_burst", INT, MEMBER(cluster.rpc_max_burst)),
    // The connections of one address to the server port, for RPC and gRPC apart. Default: 100, and
    // no limit for Lictor's own agents.
    RELOADABLE("rpc_max_conns_per_client", INT, FILLED(cluster.rpc_max_conns_per_client, 100),
               FILLED(cluster.relay_max_conns_per_client, 0)),
    // The calls a second that this agent makes to servers; more get 429. On a server its own HTTP
    // requests count. Default: no limit.
    RELOADABLE("rpc_rate", FLOAT, FILLED(cluster.rpc_rate, 0)),
    // The most bytes in a key's value. Default: `524288`.
    UINT("kv_max_value_size", 64),
    // The most bytes in a transaction's request. Default: `524288`.
    UINT("txn_max_req_len", 64),
    END,
};
