#include "control/api/v1/agent/debug_config.h"

#include <stdio.h>
#include <string.h>

#include "control/base/json/json_writer.h"
#include "control/base/text/duration.h"
#include "control/config/config.h"
#include "control/config/query_time.h"
#include "control/config/settings.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

// Only what is listed here is shown, so that a new key cannot give away a secret.
struct row {
        const char *name;
        void (*write)(const struct config *config, const struct row *row, struct json_writer *w);
        size_t offset; // of a member of struct config
        enum { IS_INT, IS_INT64, IS_UINT16, IS_UINT32, IS_UINT64, IS_DOUBLE } type;
        int64_t unit_ns;
        const char *key; // of a setting without a member
        bool fallback;
        const struct row *rows;
};

// clang-format off
#define TYPE_OF(member)                                                                            \
        _Generic(((struct config *)NULL)->member, int: IS_INT, int64_t: IS_INT64,                  \
                 uint16_t: IS_UINT16, uint32_t: IS_UINT32, uint64_t: IS_UINT64, double: IS_DOUBLE)
#define AT(member)                 .offset = offsetof(struct config, member)
#define FLAG(label, member)        {.name = (label), .write = write_flag, AT(member)}
#define TEXT(label, member)        {.name = (label), .write = write_text, AT(member)}
#define SCALED(label, member, ns)  {.name = (label), .write = write_number, AT(member),            \
                                    .type = TYPE_OF(member), .unit_ns = (ns)}
#define NUMBER(label, member)       SCALED(label, member, 0)
#define NANOSECONDS(label, member)  SCALED(label, member, 1)
#define MILLISECONDS(label, member) SCALED(label, member, NS_PER_MS)
#define SECONDS(label, member)      SCALED(label, member, NS_PER_S)
#define OFF(label, path)     {.name = (label), .write = write_set_flag, .key = (path)}
#define ON(label, path)      {.name = (label), .write = write_set_flag, .key = (path), .fallback = true}
#define WRITTEN(label, path) {.name = (label), .write = write_set_text, .key = (path)}
#define LIST(label, path)    {.name = (label), .write = write_set_list, .key = (path)}
#define MAP(label, path)     {.name = (label), .write = write_set_map, .key = (path)}
#define GROUP(label, table)  {.name = (label), .write = write_group, .rows = (table)}
#define HIDDEN(label)        {.name = (label), .write = write_hidden}
#define BY(label, function)  {.name = (label), .write = (function)}
// clang-format on

static const void *member_of(const struct config *config, const struct row *row)
{
        return (const char *)config + row->offset;
}

static void write_flag(const struct config *config, const struct row *row, struct json_writer *w)
{
        json_writer_bool(w, *(const bool *)member_of(config, row));
}

static void write_text(const struct config *config, const struct row *row, struct json_writer *w)
{
        json_writer_string(w, *(char *const *)member_of(config, row));
}

static void write_duration(int64_t ns, struct json_writer *w)
{
        char text[DURATION_TEXT_MAX];

        json_writer_string(w, duration_format(ns, text));
}

static void write_number(const struct config *config, const struct row *row, struct json_writer *w)
{
        const void *at = member_of(config, row);
        int64_t value;

        if (row->type == IS_DOUBLE) {
                json_writer_double(w, *(const double *)at);
                return;
        }
        value = row->type == IS_INT      ? *(const int *)at
                : row->type == IS_UINT16 ? *(const uint16_t *)at
                : row->type == IS_UINT32 ? (int64_t) * (const uint32_t *)at
                                         : *(const int64_t *)at;
        if (row->unit_ns == 0)
                json_writer_int(w, value);
        else
                write_duration(value >= 0 && value < INT64_MAX / row->unit_ns ? value * row->unit_ns
                                                                              : INT64_MAX,
                               w);
}

static void write_hidden(const struct config *config, const struct row *row, struct json_writer *w)
{
        (void)config, (void)row;
        json_writer_string(w, "hidden");
}

static void write_set_flag(const struct config *config, const struct row *row,
                           struct json_writer *w)
{
        json_writer_bool(w, setting_bool(config->merged, row->key, row->fallback));
}

static void write_set_text(const struct config *config, const struct row *row,
                           struct json_writer *w)
{
        json_writer_string(w, setting_string(config->merged, row->key, ""));
}

// Arguments of cloud auto-join hold credentials under names of all kinds, so only the provider
// shows.
static void write_item(const char *text, struct json_writer *w)
{
        const char *provider = strstr(text, "provider=");
        char name[32], shown[64];

        if (strchr(text, '=') == NULL || strncmp(text, "{{", 2) == 0) {
                json_writer_string(w, text);
                return;
        }
        if (provider == NULL || sscanf(provider, "provider=%31[a-z0-9]", name) != 1)
                snprintf(shown, sizeof(shown), "hidden");
        else
                snprintf(shown, sizeof(shown), "provider=%s hidden", name);
        json_writer_string(w, shown);
}

static void write_set_list(const struct config *config, const struct row *row,
                           struct json_writer *w)
{
        const json_t *list = setting_get(config->merged, row->key);

        json_writer_begin_array(w);
        for (size_t i = 0; i < json_array_size(list); i++)
                write_item(json_string_value(json_array_get(list, i)), w);
        json_writer_end_array(w);
}

static void write_set_map(const struct config *config, const struct row *row, struct json_writer *w)
{
        json_t *map = (json_t *)(uintptr_t)setting_get(config->merged, row->key), *value;
        const char *key;

        json_writer_begin_object(w);
        json_object_foreach(map, key, value)
        {
                json_writer_put_string(w, key, json_string_value(value));
        }
        json_writer_end_object(w);
}

static void put_rows(const struct config *config, const struct row *rows, struct json_writer *w)
{
        for (; rows->name != NULL; rows++) {
                json_writer_key(w, rows->name);
                rows->write(config, rows, w);
        }
}

static void write_group(const struct config *config, const struct row *row, struct json_writer *w)
{
        json_writer_begin_object(w);
        put_rows(config, row->rows, w);
        json_writer_end_object(w);
}

static void write_default_policy(const struct config *config, const struct row *row,
                                 struct json_writer *w)
{
        (void)row;
        json_writer_string(w, config->acl.default_allows ? "allow" : "deny");
}

static void write_down_policy(const struct config *config, const struct row *row,
                              struct json_writer *w)
{
        (void)row;
        json_writer_string(w, config_down_policy_name(config->acl.down_policy));
}

static void write_metrics_prefix(const struct config *config, const struct row *row,
                                 struct json_writer *w)
{
        (void)row;
        json_writer_string(w, setting_string(config->merged, "telemetry.metrics_prefix", "consul"));
}

static const struct row resolver[] = {
    BY("ACLDefaultPolicy", write_default_policy),
    BY("ACLDownPolicy", write_down_policy),
    MILLISECONDS("ACLPolicyTTL", acl.policy_ttl_ms),
    MILLISECONDS("ACLRoleTTL", acl.role_ttl_ms),
    MILLISECONDS("ACLTokenTTL", acl.token_ttl_ms),
    FLAG("ACLsEnabled", acl.enabled),
    TEXT("Datacenter", datacenter),
    TEXT("NodeName", node_name),
    {0},
};

static const struct row tokens[] = {
    HIDDEN("ACLAgentRecoveryToken"),
    HIDDEN("ACLAgentToken"),
    HIDDEN("ACLConfigFileRegistrationToken"),
    HIDDEN("ACLDefaultToken"),
    HIDDEN("ACLReplicationToken"),
    TEXT("DataDir", data_dir),
    FLAG("EnablePersistence", acl.persists_tokens),
    {0},
};

static const struct row soa[] = {
    NUMBER("Expire", dns.soa.expire_s),
    NUMBER("Minttl", dns.soa.min_ttl_s),
    NUMBER("Refresh", dns.soa.refresh_s),
    NUMBER("Retry", dns.soa.retry_s),
    {0},
};

static const struct row locality[] = {
    WRITTEN("Region", "locality.region"),
    WRITTEN("Zone", "locality.zone"),
    {0},
};

static const struct row logging[] = {
    OFF("EnableSyslog", "enable_syslog"),
    TEXT("LogFilePath", log_file),
    FLAG("LogJSON", log_json),
    TEXT("LogLevel", log_level_text),
    NUMBER("LogRotateBytes", log_rotate_bytes),
    NANOSECONDS("LogRotateDuration", log_rotate_ns),
    NUMBER("LogRotateMaxFiles", log_rotate_files),
    TEXT("SyslogFacility", syslog_facility),
    {0},
};

static const struct row encryption[] = {
    FLAG("EncryptVerifyIncoming", gossip.verify_incoming),
    FLAG("EncryptVerifyOutgoing", gossip.verify_outgoing),
    {0},
};

static const struct row prometheus[] = {MILLISECONDS("Expiration", prometheus_retention_ms), {0}};

static const struct row telemetry[] = {
    OFF("DisableHostname", "telemetry.disable_hostname"),
    WRITTEN("DogstatsdAddr", "telemetry.dogstatsd_addr"),
    LIST("DogstatsdTags", "telemetry.dogstatsd_tags"),
    OFF("EnableHostMetrics", "telemetry.enable_host_metrics"),
    ON("FilterDefault", "telemetry.filter_default"),
    BY("MetricsPrefix", write_metrics_prefix),
    GROUP("PrometheusOpts", prometheus),
    WRITTEN("StatsdAddr", "telemetry.statsd_address"),
    WRITTEN("StatsiteAddr", "telemetry.statsite_address"),
    {0},
};

static const struct row top[] = {
    FLAG("ACLEnableKeyListPolicy", acl.key_list_policy),
    HIDDEN("ACLInitialManagementToken"),
    GROUP("ACLResolverSettings", resolver),
    FLAG("ACLTokenReplication", acl.replicates_tokens),
    GROUP("ACLTokens", tokens),
    FLAG("ACLsEnabled", acl.enabled),
    TEXT("AdvertiseAddrLAN", advertise_address),
    TEXT("AdvertiseAddrWAN", advertise_address_wan),
    MILLISECONDS("AdvertiseReconnectTimeout", gossip.advertise_reconnect_timeout_ms),
    LIST("AllowWriteHTTPFrom", "http_config.allow_write_http_from"),
    OFF("AutoEncryptAllowTLS", "auto_encrypt.allow_tls"),
    OFF("AutoEncryptTLS", "auto_encrypt.tls"),
    OFF("AutoReloadConfig", "auto_reload_config"),
    FLAG("AutopilotCleanupDeadServers", cluster.autopilot.cleanup_dead_servers),
    MILLISECONDS("AutopilotLastContactThreshold", cluster.autopilot.last_contact_threshold_ms),
    NUMBER("AutopilotMaxTrailingLogs", cluster.autopilot.max_trailing_logs),
    NUMBER("AutopilotMinQuorum", cluster.autopilot.min_quorum),
    MILLISECONDS("AutopilotServerStabilizationTime",
                 cluster.autopilot.server_stabilization_time_ms),
    TEXT("BindAddr", bind_address),
    FLAG("Bootstrap", bootstrap),
    NUMBER("BootstrapExpect", bootstrap_expect),
    MILLISECONDS("CheckUpdateInterval", check_update_interval_ms),
    WRITTEN("ConnectCAProvider", "connect.ca_provider"),
    ON("ConnectEnabled", "connect.enabled"),
    NUMBER("ConnectSidecarMaxPort", ports.sidecar_max_port),
    NUMBER("ConnectSidecarMinPort", ports.sidecar_min_port),
    NUMBER("DNSARecordLimit", dns.a_record_limit),
    FLAG("DNSAllowStale", dns.allow_stale),
    TEXT("DNSAltDomain", alt_domain),
    MILLISECONDS("DNSCacheMaxAge", dns.cache_age_ms),
    FLAG("DNSDisableCompression", dns.disable_compression),
    TEXT("DNSDomain", domain),
    FLAG("DNSEnableTruncate", dns.enable_truncate),
    MILLISECONDS("DNSMaxStale", dns.max_stale_ms),
    FLAG("DNSNodeMetaTXT", dns.node_meta_txt),
    SECONDS("DNSNodeTTL", dns.node_ttl_s),
    FLAG("DNSOnlyPassing", dns.only_passing),
    NUMBER("DNSPort", ports.dns),
    MILLISECONDS("DNSRecursorTimeout", recursor_timeout_ms),
    LIST("DNSRecursors", "recursors"),
    GROUP("DNSSOA", soa),
    NUMBER("DNSUDPAnswerLimit", dns.udp_answer_limit),
    OFF("DNSUseCache", "dns_config.use_cache"),
    TEXT("DataDir", data_dir),
    TEXT("Datacenter", datacenter),
    FLAG("DevMode", dev_mode),
    OFF("DisableCoordinates", "disable_coordinates"),
    FLAG("DisableHTTPUnprintableCharFilter", disable_http_unprintable_char_filter),
    ON("DisableHostNodeID", "disable_host_node_id"),
    FLAG("DisableKeyringFile", gossip.disable_keyring_file),
    ON("DisableRemoteExec", "disable_remote_exec"),
    OFF("DiscardCheckOutput", "discard_check_output"),
    FLAG("EnableAgentTLSForChecks", tls.is_for_checks),
    ON("EnableCentralServiceConfig", "enable_central_service_config"),
    FLAG("EnableLocalScriptChecks", enable_local_script_checks),
    FLAG("EnableRemoteScriptChecks", enable_remote_script_checks),
    HIDDEN("EncryptKey"),
    NUMBER("ExposeMaxPort", ports.expose_max_port),
    NUMBER("ExposeMinPort", ports.expose_min_port),
    NUMBER("GRPCPort", ports.grpc),
    NUMBER("GRPCTLSPort", ports.grpc_tls),
    MILLISECONDS("GossipLANGossipInterval", gossip.lan.gossip_interval_ms),
    NUMBER("GossipLANGossipNodes", gossip.lan.gossip_nodes),
    MILLISECONDS("GossipLANProbeInterval", gossip.lan.probe_interval_ms),
    MILLISECONDS("GossipLANProbeTimeout", gossip.lan.probe_timeout_ms),
    NUMBER("GossipLANRetransmitMult", gossip.lan.retransmit_mult),
    NUMBER("GossipLANSuspicionMult", gossip.lan.suspicion_mult),
    MILLISECONDS("GossipWANGossipInterval", gossip.wan.gossip_interval_ms),
    NUMBER("GossipWANGossipNodes", gossip.wan.gossip_nodes),
    MILLISECONDS("GossipWANProbeInterval", gossip.wan.probe_interval_ms),
    MILLISECONDS("GossipWANProbeTimeout", gossip.wan.probe_timeout_ms),
    NUMBER("GossipWANRetransmitMult", gossip.wan.retransmit_mult),
    NUMBER("GossipWANSuspicionMult", gossip.wan.suspicion_mult),
    LIST("HTTPAllowedHosts", "http_config.allowed_hosts"),
    LIST("HTTPBlockEndpoints", "http_config.block_endpoints"),
    NUMBER("HTTPMaxConnsPerClient", http_max_connections_per_client),
    NUMBER("HTTPMaxHeaderBytes", http_max_header_bytes),
    NUMBER("HTTPPort", ports.http),
    MILLISECONDS("HTTPSHandshakeTimeout", https_handshake_timeout_ms),
    NUMBER("HTTPSPort", ports.https),
    FLAG("HTTPUseCache", http_use_cache),
    NUMBER("KVMaxValueSize", kv_max_value_bytes),
    MILLISECONDS("LeaveDrainTime", cluster.leave_drain_time_ms),
    FLAG("LeaveOnTerm", leave_on_terminate),
    GROUP("Locality", locality),
    GROUP("Logging", logging),
    MAP("NodeMeta", "node_meta"),
    TEXT("NodeName", node_name),
    ON("PeeringEnabled", "peering.enabled"),
    TEXT("PidFile", pid_file),
    TEXT("PrimaryDatacenter", primary_datacenter),
    MILLISECONDS("RPCClientTimeout", cluster.rpc_client_timeout_ms),
    MILLISECONDS("RPCHandshakeTimeout", cluster.rpc_handshake_timeout_ms),
    MILLISECONDS("RPCHoldTimeout", cluster.rpc_hold_timeout_ms),
    NUMBER("RPCMaxBurst", cluster.rpc_max_burst),
    NUMBER("RPCMaxConnsPerClient", cluster.rpc_max_conns_per_client),
    NUMBER("RPCRateLimit", cluster.rpc_rate),
    MILLISECONDS("RaftSnapshotInterval", cluster.raft_snapshot_interval_ms),
    NUMBER("RaftSnapshotThreshold", cluster.raft_snapshot_threshold),
    NUMBER("RaftTrailingLogs", cluster.raft_trailing_logs),
    MILLISECONDS("ReconnectTimeoutLAN", gossip.lan.reconnect_timeout_ms),
    MILLISECONDS("ReconnectTimeoutWAN", gossip.wan.reconnect_timeout_ms),
    FLAG("RejoinAfterLeave", gossip.rejoin_after_leave),
    NUMBER("RequestLimitsReadRate", request_limits.read_rate),
    NUMBER("RequestLimitsWriteRate", request_limits.write_rate),
    MILLISECONDS("RetryJoinIntervalLAN", gossip.lan.retry_interval_ms),
    MILLISECONDS("RetryJoinIntervalWAN", gossip.wan.retry_interval_ms),
    LIST("RetryJoinLAN", "retry_join"),
    NUMBER("RetryJoinMaxAttemptsLAN", gossip.lan.retry_max),
    NUMBER("RetryJoinMaxAttemptsWAN", gossip.wan.retry_max),
    LIST("RetryJoinWAN", "retry_join_wan"),
    TEXT("SegmentName", gossip.segment),
    LIST("SerfAllowedCIDRsLAN", "serf_lan_allowed_cidrs"),
    LIST("SerfAllowedCIDRsWAN", "serf_wan_allowed_cidrs"),
    NUMBER("SerfPortLAN", ports.serf_lan),
    NUMBER("SerfPortWAN", ports.serf_wan),
    FLAG("ServerMode", server),
    WRITTEN("ServerName", "server_name"),
    NUMBER("ServerPort", ports.server),
    NANOSECONDS("SessionTTLMin", session_ttl_min_ns),
    FLAG("SkipLeaveOnInt", skip_leave_on_interrupt),
    GROUP("StaticRuntimeConfig", encryption),
    GROUP("Telemetry", telemetry),
    FLAG("TranslateWANAddrs", translate_wan_addresses),
    NUMBER("TxnMaxReqLen", txn_max_request_bytes),
    WRITTEN("UnixSocketGroup", "unix_sockets.group"),
    WRITTEN("UnixSocketMode", "unix_sockets.mode"),
    WRITTEN("UnixSocketUser", "unix_sockets.user"),
    ON("UseStreamingBackend", "use_streaming_backend"),
    {0},
};

static void begin_group(struct json_writer *w, const char *name)
{
        json_writer_key(w, name);
        json_writer_begin_object(w);
}

// What has no member of its own, or needs a word in place of one.
static void put_derived(const struct config *config, struct json_writer *w)
{
        const json_t *merged = config->merged;

        json_writer_put_int(w, "CheckOutputMaxSize",
                            setting_int(merged, "check_output_max_size", 4096));
        json_writer_put_string(w, "DNSRecursorStrategy",
                               config->recursor_random ? "random" : "sequential");
        begin_group(w, "DNSServiceTTL");
        for (size_t i = 0; i < config->dns.service_ttl_count; i++) {
                json_writer_key(w, config->dns.service_ttls[i].name);
                write_duration(config->dns.service_ttls[i].ttl_s * NS_PER_S, w);
        }
        json_writer_end_object(w);
        json_writer_key(w, "DefaultQueryTime");
        write_duration((int64_t)query_time_ms(config, 0) * NS_PER_MS, w);
        json_writer_key(w, "MaxQueryTime");
        write_duration((int64_t)query_time_ms(config, INT64_MAX) * NS_PER_MS, w);
        json_writer_put_bool(w, "EnableDebug",
                             setting_bool(merged, "enable_debug", config->dev_mode));
        json_writer_put_int(w, "RequestLimitsMode", config->request_limits.mode);
        begin_group(w, "TaggedAddresses");
        for (size_t i = 0; i < config->tagged_address_count; i++)
                json_writer_put_string(w, config->tagged_addresses[i].key,
                                       config->tagged_addresses[i].value);
        json_writer_end_object(w);
        begin_group(w, "UIConfig");
        json_writer_put_string(w, "ContentPath", config->ui_path);
        json_writer_put_string(
            w, "Dir",
            setting_string(merged, "ui_config.dir", setting_string(merged, "ui_dir", "")));
        json_writer_put_bool(w, "Enabled", *config->ui_path != '\0');
        json_writer_end_object(w);
}

void api_write_debug_config(const struct config *config, const char *node_id, struct json_writer *w)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "NodeID", node_id);
        put_rows(config, top, w);
        put_derived(config, w);
        api_put_listener_settings(config, w);
        json_writer_end_object(w);
}
