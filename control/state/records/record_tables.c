#include "control/state/records/record_tables.h"

#include <assert.h>

#include "control/base/catalog_fields/catalog_fields.h"
#include "lictor/bytes.h"

static_assert(offsetof(struct catalog_service, weight_warning) ==
                  offsetof(struct catalog_service, weight_passing) + sizeof(int32_t),
              "weights are read as two numbers in a row");

// clang-format off
#define FIELD(type, member, key, kind)                                                             \
        {key, sizeof(key) - 1, FIELD_##kind, offsetof(struct type, member), 0}
// clang-format on

#define NODE(member, key, kind, stored, ...) [stored] = FIELD(catalog_node, member, key, kind),
#define SERVICE(member, key, kind, stored, ...)                                                    \
        [stored] = FIELD(catalog_service, member, key, kind),
#define CHECK(member, key, kind, stored, ...) [stored] = FIELD(catalog_check, member, key, kind),

static const struct record_field node_fields[] = {NODE_FIELDS(NODE)};
static const struct record_field check_fields[] = {CHECK_FIELDS(CHECK)};
static const struct record_field service_fields[] = {
    [0] = FIELD(catalog_service, node, "Node", TEXT),
    [12] = FIELD(catalog_service, weight_passing, "Passing", I32),
    [13] = FIELD(catalog_service, weight_warning, "Warning", I32),
    SERVICE_FIELDS(SERVICE, "Service")};

static const struct record_field query_fields[] = {
    FIELD(catalog_query, id, "ID", TEXT),
    FIELD(catalog_query, name, "Name", TEXT),
    FIELD(catalog_query, session, "Session", TEXT),
    FIELD(catalog_query, token, "Token", TEXT),
    FIELD(catalog_query, template_type, "TemplateType", TEXT),
    FIELD(catalog_query, template_regexp, "TemplateRegexp", TEXT),
    FIELD(catalog_query, service, "Service", TEXT),
    FIELD(catalog_query, tags, "Tags", TEXTS),
    FIELD(catalog_query, ignore_check_ids, "IgnoreCheckIDs", TEXTS),
    FIELD(catalog_query, node_meta, "NodeMeta", TEXT_MAP),
    FIELD(catalog_query, service_meta, "ServiceMeta", TEXT_MAP),
    FIELD(catalog_query, near, "Near", TEXT),
    FIELD(catalog_query, raw_json, "Raw", TEXT),
    {"TTL", 3, FIELD_I32, offsetof(struct catalog_query, dns_ttl_s), .absent = -1},
    FIELD(catalog_query, only_passing, "OnlyPassing", BOOL),
};

static const struct record_field session_fields[] = {
    FIELD(catalog_session, id, "ID", TEXT),
    FIELD(catalog_session, name, "Name", TEXT),
    FIELD(catalog_session, node, "Node", TEXT),
    FIELD(catalog_session, behavior, "Behavior", TEXT),
    FIELD(catalog_session, ttl, "TTL", TEXT),
    FIELD(catalog_session, lock_delay_ns, "LockDelay", I64),
    FIELD(catalog_session, checks, "Checks", TEXTS),
    FIELD(catalog_session, node_checks, "NodeChecks", TEXTS),
    FIELD(catalog_session, service_checks, "ServiceChecks", TEXTS),
    FIELD(catalog_session, service_check_namespaces, "Namespaces", TEXTS),
    FIELD(catalog_session, node_checks_null, "NoNodeChecks", BOOL),
    FIELD(catalog_session, service_checks_given, "HasServiceChecks", BOOL),
};

const struct record_table node_table = {node_fields, ARRAY_LEN(node_fields)};
const struct record_table service_table = {service_fields, ARRAY_LEN(service_fields)};
const struct record_table check_table = {check_fields, ARRAY_LEN(check_fields)};
const struct record_table query_table = {query_fields, ARRAY_LEN(query_fields)};
const struct record_table session_table = {session_fields, ARRAY_LEN(session_fields)};
