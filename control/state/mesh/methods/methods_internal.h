#ifndef CONTROL_STATE_MESH_METHODS_METHODS_INTERNAL_H
#define CONTROL_STATE_MESH_METHODS_METHODS_INTERNAL_H

// What all methods have in their arguments and replies. Forwarded is not Consul's.

#include "control/base/json/schema_fields.h"
#include "control/state/mesh/methods/methods.h"

#define WRITE_FIELDS TEXT("Datacenter"), TEXT("Token"), FLAG("Forwarded")
#define QUERY_FIELDS                                                                               \
        WRITE_FIELDS, FIELD("MinQueryIndex", UINT64, 0), DURATION("MaxQueryTime"),                 \
            FLAG("AllowStale"), FLAG("RequireConsistent"), DURATION("MaxStaleDuration"),           \
            TEXT("Filter")
#define META_FIELDS                                                                                \
        FIELD("Index", UINT64, 0), DURATION("LastContact"), FLAG("KnownLeader"),                   \
            FLAG("ResultsFilteredByACLs")

extern const struct schema_field mesh_text_reply[];

// These return false with run->error.
bool mesh_require(struct mesh_run *run, enum acl_resource resource, enum acl_access access,
                  const char *name);
// Require the right to read a name, also as its document of @kind spells it: documents are found in
// any letter case, while rules know only one.
bool mesh_require_read(struct mesh_run *run, enum acl_resource resource, const char *kind,
                       const char *name);
// Sets a checked entry, or deletes one for NULL, if the other entries agree.
bool mesh_stage(struct mesh_run *run, const char *kind, const char *name, json_t *entry);
// Whether an entry differs from the stored one.
bool mesh_differs(const struct mesh_run *run, const json_t *entry);

struct mesh_listing {
        const char *member;                // of the reply
        const struct schema_field *schema; // of items, for the filter
        const char *const *selectors;
        bool (*may_read)(const struct acl_identity *identity, const json_t *item);
};

// For a caller who may read no entry of a kind: a list with one empty entry if any is stored, which
// is enough for mesh_reply_list() to mark the reply.
json_t *mesh_placeholder_list(const struct mesh_run *run, const char *kind);
// Replies with the items that the caller may read and that its filter keeps.
bool mesh_reply_list(struct mesh_run *run, const struct mesh_listing *listing, json_t *take_items);

#endif
