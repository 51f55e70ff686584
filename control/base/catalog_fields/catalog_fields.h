#ifndef LICTOR_CATALOG_FIELDS_H
#define LICTOR_CATALOG_FIELDS_H

/**
 * The fields of the catalog's nodes, services and checks. These lists make the tables for
 * configuration files and request bodies (catalog_schema.c), for storing, copying and comparing
 * (state/records/record_tables.c), for Consul's RPC (wire/consul_codec/rows.c) and for its
 * subscriptions (cluster/subscribe/subscribe_codec.c).
 *
 * A new field needs a row here, its member in state/records/records.h, and a line in each JSON
 * writer that is to show it. Rows are in the order of Consul's RPC, and their columns are:
 *
 *   member    of struct catalog_node, catalog_service or catalog_check
 *   key       in JSON and msgpack; files have it in snake case
 *   kind      enum record_field_kind
 *   stored    its position in commands and snapshots, which must never change; a new field takes
 *             the next. Positions that no row has are in record_fields.c.
 *   protobuf  its number in Consul's proto/pbservice
 *   flags     enum schema_flags, for files and the agent's endpoints
 */

// clang-format off
#define NODE_FIELDS(X)                                                                             \
        X(id,                  "ID",                TEXT,        0,  1, 0)                         \
        X(name,                "Node",              TEXT,        1,  2, 0)                         \
        X(address,             "Address",           TEXT,        2,  3, 0)                         \
        X(datacenter,          "Datacenter",        TEXT,        3,  4, 0)                         \
        X(tagged_addresses,    "TaggedAddresses",   TEXT_MAP,    4,  5, 0)                         \
        X(meta,                "Meta",              TEXT_MAP,    5,  6, 0)                         \
        X(locality,            "Locality",          LOCALITY,    6, 10, 0)

/* The name's key is "Service" in the catalog and "Name" in a definition. */
#define SERVICE_FIELDS(X, name_key)                                                                \
        X(kind,                "Kind",              TEXT,        1,  1, 0)                         \
        X(id,                  "ID",                TEXT,        2,  2, 0)                         \
        X(name,                name_key,            TEXT,        3,  3, 0)                         \
        X(tags,                "Tags",              TEXTS,       8,  4, 0)                         \
        X(address,             "Address",           TEXT,        4,  5, 0)                         \
        X(tagged_addresses,    "TaggedAddresses",   ADDRESSES,   9, 15, SCHEMA_ALSO_SNAKE)         \
        X(meta,                "Meta",              TEXT_MAP,   10,  6, 0)                         \
        X(port,                "Port",              I32,        11,  7, 0)                         \
        X(socket_path,         "SocketPath",        TEXT,        5, 17, 0)                         \
        X(weight_passing,      "Weights",           WEIGHTS,    15,  8, 0)                         \
        X(enable_tag_override, "EnableTagOverride", BOOL,       14,  9, SCHEMA_ALSO_SNAKE)         \
        X(proxy_json,          "Proxy",             PROXY,       6, 11, 0)                         \
        X(connect_json,        "Connect",           CONNECT,     7, 12, 0)                         \
        X(locality,            "Locality",          LOCALITY,   16, 19, SCHEMA_NOT_IN_FILES)

#define CHECK_FIELDS(X)                                                                            \
        X(node,                "Node",              TEXT,        0,  1, 0)                         \
        X(id,                  "CheckID",           TEXT,        1,  2, 0)                         \
        X(name,                "Name",              TEXT,        2,  3, 0)                         \
        X(status,              "Status",            TEXT,        3,  4, 0)                         \
        X(notes,               "Notes",             TEXT,        4,  5, 0)                         \
        X(output,              "Output",            TEXT,        5,  6, 0)                         \
        X(service_id,          "ServiceID",         TEXT,        6,  7, 0)                         \
        X(service_name,        "ServiceName",       TEXT,        7,  8, 0)                         \
        X(service_tags,        "ServiceTags",       TEXTS,       8,  9, 0)                         \
        X(type,                "Type",              TEXT,        9, 12, 0)                         \
        X(interval,            "Interval",          TEXT,       10, 15, 0)                         \
        X(timeout,             "Timeout",           TEXT,       11, 16, 0)                         \
        X(exposed_port,        "ExposedPort",       I32,        13, 14, 0)                         \
        X(definition_json,     "Definition",        DEFINITION, 12, 10, 0)
// clang-format on

#endif
