#include "control/config/schema/macros.h"

// Keys of features that Lictor has little or nothing of; their types are checked all the same.

const struct schema_field schema_segment[] = {TEXT("advertise"), TEXT("bind"),         TEXT("name"),
                                              NUMBER("port"),    FLAG("rpc_listener"), END};
const struct schema_field schema_auto_encrypt[] = {FLAG("tls"), TEXTS("dns_san"), TEXTS("ip_san"),
                                                   FLAG("allow_tls"), END};
const struct schema_field schema_connect[] = {
    FLAG("enabled"),
    TEXT("ca_provider"),
    ANY_MAP("ca_config", 0),
    FLAG("enable_mesh_gateway_wan_federation"),
    TEXT("test_ca_leaf_root_change_spread"),
    END,
};
const struct schema_field schema_config_entry[] = {ANY_OBJECTS("bootstrap"), END};
static const struct schema_field audit_sink_fields[] = {
    TEXT("name"),
    TEXT("type"),
    TEXT("format"),
    TEXT("path"),
    TEXT("delivery_guarantee"),
    TEXT("mode"),
    NUMBER("rotate_bytes"),
    TEXT("rotate_duration"),
    NUMBER("rotate_max_files"),
    END,
};
const struct schema_field schema_audit[] = {FLAG("enabled"), FLAG("rpc_enabled"),
                                            OBJECT_MAP("sink", audit_sink_fields), END};
static const struct schema_field authorizer_fields[] = {
    TEXTS("claim_assertions"),
    FLAG("allow_reuse"),
    TEXTS("jwt_supported_algs"),
    TEXTS("bound_audiences"),
    TEXT_MAP("claim_mappings"),
    TEXT_MAP("list_claim_mappings"),
    TEXT("oidc_discovery_url"),
    TEXT("oidc_discovery_ca_cert"),
    TEXT("jwks_url"),
    TEXT("jwks_ca_cert"),
    TEXTS("jwt_validation_pub_keys"),
    TEXT("bound_issuer"),
    TEXT("expiration_leeway"),
    TEXT("not_before_leeway"),
    TEXT("clock_skew_leeway"),
    END,
};
static const struct schema_field authorization_fields[] = {
    FLAG("enabled"), OBJECT("static", authorizer_fields), END};
const struct schema_field schema_auto_config[] = {
    FLAG("enabled"),
    TEXT("intro_token"),
    TEXT("intro_token_file"),
    TEXTS("server_addresses"),
    TEXTS("dns_sans"),
    TEXTS("ip_sans"),
    OBJECT("authorization", authorization_fields),
    END,
};
const struct schema_field schema_provider_token[] = {TEXT("accessor_id"), TEXT("secret_id"), END};
static const struct schema_field ui_header_fields[] = {TEXT("name"), TEXT("value"), END};
const struct schema_field schema_ui_proxy[] = {
    TEXT("base_url"), OBJECTS("add_headers", ui_header_fields), TEXTS("path_allowlist"), END};

static const struct schema_field consul_coordinate_fields[] = {
    NUMBER("update_batch_size"), NUMBER("update_max_batches"), TEXT("update_period"), END};
static const struct schema_field consul_raft_fields[] = {
    TEXT("election_timeout"), TEXT("heartbeat_timeout"), TEXT("leader_lease_timeout"), END};
static const struct schema_field consul_server_fields[] = {TEXT("health_interval"), END};
const struct schema_field schema_consul[] = {OBJECT("coordinate", consul_coordinate_fields),
                                             OBJECT("raft", consul_raft_fields),
                                             OBJECT("server", consul_server_fields), END};

static const struct schema_field tls_protocol_fields[] = {
    TEXT("ca_file"),
    TEXT("ca_path"),
    TEXT("cert_file"),
    TEXT("key_file"),
    TEXT("tls_min_version"),
    TEXT("tls_cipher_suites"),
    FLAG("verify_incoming"),
    FLAG("verify_outgoing"),
    FLAG("verify_server_hostname"),
    FLAG("use_auto_cert"),
    END,
};
const struct schema_field schema_tls[] = {
    OBJECT("defaults", tls_protocol_fields),
    OBJECT("internal_rpc", tls_protocol_fields),
    OBJECT("https", tls_protocol_fields),
    OBJECT("grpc", tls_protocol_fields),
    END,
};

static const struct schema_field boltdb_fields[] = {FLAG("no_freelist_sync"), END};
static const struct schema_field wal_fields[] = {NUMBER("segment_size_mb"), END};
static const struct schema_field verification_fields[] = {FLAG("enabled"), DURATION("interval"),
                                                          END};
const struct schema_field schema_raft_logstore[] = {
    TEXT("backend"),
    FLAG("disable_log_cache"),
    OBJECT("boltdb", boltdb_fields),
    OBJECT("wal", wal_fields),
    OBJECT("verification", verification_fields),
    END,
};

static const struct schema_field license_fields[] = {FLAG("enabled"), END};
const struct schema_field schema_reporting[] = {OBJECT("license", license_fields), END};
const struct schema_field schema_cloud[] = {TEXT("resource_id"),
                                            TEXT("client_id"),
                                            TEXT("client_secret"),
                                            TEXT("hostname"),
                                            TEXT("auth_url"),
                                            TEXT("scada_address"),
                                            END};
const struct schema_field schema_locality[] = {TEXT("region"), TEXT("zone"), END};
const struct schema_field schema_peering[] = {FLAG("enabled"),
                                              FLAG("test_allow_peer_registrations"), END};
const struct schema_field schema_xds[] = {FLOAT("update_max_per_second"), END};
