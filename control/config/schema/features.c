// Keys of features that Lictor does not have; their types are checked all the same.

#include "control/config/schema/macros.h"

const struct schema_field schema_cache[] = {
    LATER("entry_fetch_max_burst", INT),
    LATER("entry_fetch_rate", FLOAT),
    END,
};

const struct schema_field schema_rpc[] = {
    FLAG("enable_streaming"),
    END,
};

const struct schema_field schema_segment[] = {
    TEXT("advertise"), TEXT("bind"), TEXT("name"), NUMBER("port"), FLAG("rpc_listener"), END,
};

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

const struct schema_field schema_audit[] = {
    FLAG("enabled"),
    FLAG("rpc_enabled"),
    OBJECT_MAP("sink", audit_sink_fields),
    END,
};

const struct schema_field schema_provider_token[] = {
    TEXT("accessor_id"),
    TEXT("secret_id"),
    END,
};

static const struct schema_field ui_header_fields[] = {
    TEXT("name"),
    TEXT("value"),
    END,
};

const struct schema_field schema_ui_proxy[] = {
    TEXT("base_url"),
    OBJECTS("add_headers", ui_header_fields),
    TEXTS("path_allowlist"),
    END,
};

static const struct schema_field consul_coordinate_fields[] = {
    NUMBER("update_batch_size"),
    NUMBER("update_max_batches"),
    TEXT("update_period"),
    END,
};

static const struct schema_field consul_raft_fields[] = {
    TEXT("election_timeout"),
    TEXT("heartbeat_timeout"),
    TEXT("leader_lease_timeout"),
    END,
};

static const struct schema_field consul_server_fields[] = {
    TEXT("health_interval"),
    END,
};

const struct schema_field schema_consul[] = {
    OBJECT("coordinate", consul_coordinate_fields),
    OBJECT("raft", consul_raft_fields),
    OBJECT("server", consul_server_fields),
    END,
};

static const struct schema_field boltdb_fields[] = {
    FLAG("no_freelist_sync"),
    END,
};

static const struct schema_field wal_fields[] = {
    NUMBER("segment_size_mb"),
    END,
};

static const struct schema_field verification_fields[] = {
    FLAG("enabled"),
    DURATION("interval"),
    END,
};

const struct schema_field schema_raft_logstore[] = {
    TEXT("backend"),
    FLAG("disable_log_cache"),
    OBJECT("boltdb", boltdb_fields),
    OBJECT("wal", wal_fields),
    OBJECT("verification", verification_fields),
    END,
};

static const struct schema_field license_fields[] = {
    FLAG("enabled"),
    END,
};

const struct schema_field schema_reporting[] = {
    OBJECT("license", license_fields),
    END,
};

const struct schema_field schema_cloud[] = {
    TEXT("resource_id"),
    TEXT("client_id"),
    TEXT("client_secret"),
    TEXT("hostname"),
    TEXT("auth_url"),
    TEXT("scada_address"),
    END,
};

const struct schema_field schema_xds[] = {
    FLOAT("update_max_per_second"),
    END,
};
