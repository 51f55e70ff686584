#ifndef CONTROL_STATE_MESH_ENTRIES_ENTRY_H
#define CONTROL_STATE_MESH_ENTRIES_ENTRY_H

/**
 * Config entries, each on its own: their kinds, schemas and rules. An entry is a sparse object with
 * its Kind, and is stored as a document of that kind. Pure.
 */

#include "control/base/catalog_fields/catalog_schema.h"
#include "control/state/mesh/value.h"

#define ENTRY_SERVICE_DEFAULTS "service-defaults"
#define ENTRY_PROXY_DEFAULTS   "proxy-defaults"
#define ENTRY_ROUTER           "service-router"
#define ENTRY_SPLITTER         "service-splitter"
#define ENTRY_RESOLVER         "service-resolver"
#define ENTRY_INTENTIONS       "service-intentions"
#define ENTRY_INGRESS          "ingress-gateway"
#define ENTRY_TERMINATING      "terminating-gateway"
#define ENTRY_EXPORTS          "exported-services"
#define ENTRY_JWT_PROVIDER     "jwt-provider"
#define ENTRY_MESH             "mesh"

/* The name of the only proxy-defaults. */
#define ENTRY_GLOBAL "global"
/* Protocols that have requests, which can be routed. */
#define ENTRY_HTTP_PROTOCOLS "http http2 grpc"

/* The ACL resource that guards a kind; those with names take the entry's. */
enum entry_guard {
        ENTRY_UNGUARDED,
        ENTRY_BY_SERVICE,
        ENTRY_BY_INTENTION,
        ENTRY_BY_MESH,
        ENTRY_BY_MESH_OR_PROXY, /* or whoever may write some service */
        ENTRY_BY_NOBODY,
};

struct entry_kind {
        const char *name;
        const struct schema_field *schema;
        bool (*check)(json_t *entry, struct error *error); /* also normalises */
        enum entry_guard read, write;
};

/** All kinds, by name. */
extern const struct entry_kind *const entry_kinds[];
extern const size_t entry_kind_count;

/** A kind by its name. returns  NULL for an unknown one, with @error unless that is NULL. */
const struct entry_kind *entry_kind_find(const char *name, struct error *error);
/** The kind of a decoded entry; its name, which the mesh entry has not as a member. */
const struct entry_kind *entry_kind_of(const json_t *entry);
const char *entry_name(const json_t *entry);

/** Decode what a user wrote. returns  a new reference, or NULL with @error. */
json_t *entry_decode(const json_t *in, struct error *error);
/** Normalise a decoded entry in place, and validate it. */
bool entry_check(json_t *entry, struct error *error);
/** Likewise service-intentions whose sources keep the IDs of the older API. */
bool entry_check_legacy(json_t *entry, struct error *error);
/** Add the faults of an object's Meta to an error. */
void entry_add_meta_faults(const json_t *object, struct error *error);

/** The text to store: equal for equal entries, without indexes. To be freed; NULL without memory.
 */
char *entry_dump(const json_t *entry);
/** An entry as the HTTP API shows it; a new reference. */
json_t *entry_show(const json_t *entry);
/** The services to which an entry sends traffic, as a new set. */
json_t *entry_links(const json_t *entry);

/** Parts of entries that chains, intentions and proxies have as well. */
extern const struct schema_field entry_route_schema[], entry_split_schema[], entry_subset_schema[],
    entry_balancer_schema[], entry_failover_policy_schema[], entry_permission_schema[],
    entry_jwt_schema[];

#endif
