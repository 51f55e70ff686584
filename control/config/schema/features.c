#include "control/config/schema/macros.h"

// Keys of features that Lictor has little or nothing of; their types are checked all the same.

const struct schema_field schema_segment[] = {
    STRING("advertise"), STRING("bind"), STRING("name"), INT("port"), BOOL("rpc_listener"), END};
const struct schema_field schema_auto_encrypt[] = {BOOL("tls"), STRINGS("dns_san"),
                                                   STRINGS("ip_san"), BOOL("allow_tls"), END};
const struct schema_field schema_connect[] = {
    BOOL("enabled"),
    STRING("ca_provider"),
    {"ca_config", SCHEMA_ANY_MAP, 0, NULL},
    BOOL("enable_mesh_gateway_wan_federation"),
    STRING("test_ca_leaf_root_change_spread"),
    END,
};
const struct schema_field schema_config_entry[] = {ANY_LIST("bootstrap"), END};
static const struct schema_field audit_sink_fields[] = {
    STRING("name"),
    STRING("type"),
    STRING("format"),
    STRING("path"),
    STRING("delivery_guarantee"),
    STRING("mode"),
    INT("rotate_bytes"),
    STRING("rotate_duration"),
    INT("rotate_max_files"),
    END,
};
const struct schema_field schema_audit[] = {
    BOOL("enabled"), BOOL("rpc_enabled"), {"sink", SCHEMA_OBJECT_MAP, 0, audit_sink_fields}, END};
static const struct schema_field authorizer_fields[] = {
    STRINGS("claim_assertions"),
    BOOL("allow_reuse"),
    STRINGS("jwt_supported_algs"),
    STRINGS("bound_audiences"),
    MAP("claim_mappings"),
    MAP("list_claim_mappings"),
    STRING("oidc_discovery_url"),
    STRING("oidc_discovery_ca_cert"),
    STRING("jwks_url"),
    STRING("jwks_ca_cert"),
    STRINGS("jwt_validation_pub_keys"),
    STRING("bound_issuer"),
    STRING("expiration_leeway"),
    STRING("not_before_leeway"),
    STRING("clock_skew_leeway"),
    END,
};
static const struct schema_field authorization_fields[] = {
    BOOL("enabled"), OBJECT("static", authorizer_fields), END};
const struct schema_field schema_auto_config[] = {
    BOOL("enabled"),
    STRING("intro_token"),
    STRING("intro_token_file"),
    STRINGS("server_addresses"),
    STRINGS("dns_sans"),
    STRINGS("ip_sans"),
    OBJECT("authorization", authorization_fields),
    END,
};
const struct schema_field schema_provider_token[] = {STRING("accessor_id"), STRING("secret_id"),
                                                     END};
static const struct schema_field ui_header_fields[] = {STRING("name"), STRING("value"), END};
const struct schema_field schema_ui_proxy[] = {
    STRING("base_url"), OBJECTS("add_headers", ui_header_fields), STRINGS("path_allowlist"), END};

static const struct schema_field consul_coordinate_fields[] = {
    INT("update_batch_size"), INT("update_max_batches"), STRING("update_period"), END};
static const struct schema_field consul_raft_fields[] = {
    STRING("election_timeout"), STRING("heartbeat_timeout"), STRING("leader_lease_timeout"), END};
static const struct schema_field consul_server_fields[] = {STRING("health_interval"), END};
const struct schema_field schema_consul[] = {OBJECT("coordinate", consul_coordinate_fields),
                                             OBJECT("raft", consul_raft_fields),
                                             OBJECT("server", consul_server_fields), END};

static const struct schema_field tls_protocol_fields[] = {
    STRING("ca_file"),
    STRING("ca_path"),
    STRING("cert_file"),
    STRING("key_file"),
    STRING("tls_min_version"),
    STRING("tls_cipher_suites"),
    BOOL("verify_incoming"),
    BOOL("verify_outgoing"),
    BOOL("verify_server_hostname"),
    BOOL("use_auto_cert"),
    END,
};
const struct schema_field schema_tls[] = {
    OBJECT("defaults", tls_protocol_fields),
    OBJECT("internal_rpc", tls_protocol_fields),
    OBJECT("https", tls_protocol_fields),
    OBJECT("grpc", tls_protocol_fields),
    END,
};

static const struct schema_field boltdb_fields[] = {BOOL("no_freelist_sync"), END};
static const struct schema_field wal_fields[] = {INT("segment_size_mb"), END};
static const struct schema_field verification_fields[] = {BOOL("enabled"), DURATION("interval"),
                                                          END};
const struct schema_field schema_raft_logstore[] = {
    STRING("backend"),
    BOOL("disable_log_cache"),
    OBJECT("boltdb", boltdb_fields),
    OBJECT("wal", wal_fields),
    OBJECT("verification", verification_fields),
    END,
};

static const struct schema_field license_fields[] = {BOOL("enabled"), END};
const struct schema_field schema_reporting[] = {OBJECT("license", license_fields), END};
const struct schema_field schema_cloud[] = {STRING("resource_id"),
                                            STRING("client_id"),
                                            STRING("client_secret"),
                                            STRING("hostname"),
                                            STRING("auth_url"),
                                            STRING("scada_address"),
                                            END};
const struct schema_field schema_locality[] = {STRING("region"), STRING("zone"), END};
const struct schema_field schema_peering[] = {BOOL("enabled"),
                                              BOOL("test_allow_peer_registrations"), END};
const struct schema_field schema_xds[] = {FLOAT("update_max_per_second"), END};
