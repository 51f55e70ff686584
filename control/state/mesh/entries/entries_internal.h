#ifndef CONTROL_STATE_MESH_ENTRIES_ENTRIES_INTERNAL_H
#define CONTROL_STATE_MESH_ENTRIES_ENTRIES_INTERNAL_H

// The kinds, and what several of them share.

#include "control/base/json/schema_fields.h"
#include "control/state/mesh/entries/entry.h"

#define HEAD_FIELDS SHOWN_TEXT("Kind"), SHOWN_TEXT("Name")
#define TAIL_FIELDS TEXT_MAP("Meta"), FIELD("Hash", UINT64, 0), INDEX_FIELDS
#define TLS_FIELDS  TEXT("TLSMinVersion"), TEXT("TLSMaxVersion"), TEXTS("CipherSuites")
#define HEADER_FIELDS                                                                              \
        OPTION("RequestHeaders", entry_headers_schema),                                            \
            OPTION("ResponseHeaders", entry_headers_schema)
#define MATCH_FIELDS                                                                               \
        TEXT("PathExact"), TEXT("PathPrefix"), TEXT("PathRegex"),                                  \
            OBJECTS("Header", entry_header_match_schema),                                          \
            FIELD("Methods", TEXT, SCHEMA_LIST | SCHEMA_UPPER)

#define HTTP_METHODS   "GET HEAD POST PUT PATCH DELETE CONNECT OPTIONS TRACE"
#define META_VALUE_MAX 512

extern const struct schema_field entry_headers_schema[], entry_header_match_schema[],
    entry_outlier_schema[];

extern const struct entry_kind entry_api_gateway, entry_bound_gateway, entry_exports,
    entry_http_route, entry_ingress, entry_certificate, entry_jwt_provider, entry_mesh,
    entry_proxy_defaults, entry_sameness_group, entry_service_defaults, entry_intentions,
    entry_resolver, entry_router, entry_splitter, entry_tcp_route, entry_terminating;

// --- rules.c
bool entry_check_name(const json_t *entry, struct error *error);
bool entry_check_meta(const json_t *entry, struct error *error);
bool entry_check_locality(const json_t *entry, struct error *error);
bool entry_check_tls(const json_t *tls, struct error *error);
// MATCH_FIELDS. Errors are to follow the match's place; @joint stands before a member's name.
bool entry_check_match(const json_t *match, char joint, struct error *error);
bool entry_is_domain(const char *name);
// Lower-case letters and digits, with hyphens between them.
bool entry_is_label(const char *text, size_t len);
// A '*' that is not the whole first label.
bool entry_has_inner_wildcard(const char *host);

// --- extensions.c
void entry_add_extension_faults(const json_t *entry, struct error *error);

#endif
