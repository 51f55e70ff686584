#ifndef LICTOR_API_READS_READS_H
#define LICTOR_API_READS_READS_H

/**
 * The reads of the catalog, health, keys, sessions, coordinates and prepared queries. Each is one
 * entry of a table, by which it is served over HTTP, over Consul's RPC, and at a client of Consul's
 * servers. Pure: a read knows a store, an identity and options, but no request.
 */

#include "control/api/reads/scope.h"
#include "control/base/bytes/error.h"
#include "control/base/filter/filter.h"
#include "control/state/acl/identity.h"
#include "control/wire/consul_codec/args.h"

struct read;
struct selection;

/* What a read selects. Each shape has a writer of JSON and one of msgpack. */
enum read_rows {
        ROWS_NONE, /* of a read outside the table, which has a writer of its own */
        ROWS_NODES,
        ROWS_CHECKS,
        ROWS_SERVICE_NODES,     /* services, each flattened with its node */
        ROWS_INSTANCES,         /* services, each with its node and checks */
        ROWS_NODE_SERVICE_MAP,  /* the services of selection.node, by ID */
        ROWS_NODE_SERVICE_LIST, /* the same as a list */
        ROWS_SERVICE_TAGS,      /* struct service_tags, not records */
        ROWS_KV_ENTRIES,
        ROWS_KV_KEYS, /* entries, of which read_key_length() bytes of the key are shown */
        ROWS_SESSIONS,
        ROWS_COORDINATES,
        ROWS_QUERIES,
        ROWS_NODE_DUMPS, /* nodes with their services and checks, for filters alone */
        ROWS_MEMBERS,    /* of gossip, likewise */
        ROWS_COUNT
};

struct service_tags {
        const char *name;
        struct text_list tags; /* of all selected instances, sorted */
};

#define READ_ARGUMENT(member) offsetof(struct consul_query, member)

struct read_kind {
        const char *path;   /* of its GET in routes.c; entries of one path stand together */
        const char *param;  /* only for requests with this parameter; NULL: for the others */
        const char *method; /* in consul_rpc/methods.c; the first entry of a method serves it */
        size_t argument;    /* the READ_ARGUMENT() that holds the name; 0: there is no name */

        enum read_rows rows;
        void (*select)(const struct read *read, struct selection *out);

        /* Its scope, which adjust_scope may change for the options. */
        unsigned tables;
        const struct read_key *key;
        void (*adjust_scope)(const struct read *read, struct read_scope *scope);

        /* Refusals, which may all be NULL. permits is asked before the read blocks, and again
           before it is answered; it sets @error when it returns false. */
        const char *missing;                                /* of a path without a name */
        const char *(*check_call)(const struct read *read); /* of an RPC's arguments, or NULL */
        bool (*permits)(const struct read *read, struct error *error);

        bool connect;           /* the path stands for options.connect */
        bool takes_peer;        /* other paths ignore ?peer */
        bool may_merge;         /* central defaults can be added to its services */
        bool is_single;         /* it selects one row at most */
        bool is_counted;        /* by service, in consul.catalog.* or consul.health.* */
        bool shows_consistency; /* in X-Consul-Effective-Consistency */
};

/* The table, by subject. Each part ends with an entry without a method. */
extern const struct read_kind catalog_reads[], health_reads[], kv_reads[], prepared_query_reads[];

/** The first entry of a path, or of a method; NULL when there is none. */
const struct read_kind *read_find_path(const char *path);
const struct read_kind *read_find_method(const char *method);

/* One caller's read. All that it points to is borrowed. */
struct read {
        const struct read_kind *kind;
        const struct store *store;
        const char *name; /* of a service, node, key, ...; may be "" */
        struct query_options options;
        bool by_rpc;         /* a few reads have another scope there, or refuse more */
        bool is_cached_view; /* Consul would answer it from a subscription */

        const struct acl_identity *identity; /* NULL with ACLs off */
        bool tells_filtered;                 /* the answer says whether ACLs hid rows */
        bool governs_key_lists;              /* acl.enable_key_list_policy */

        struct filter *filter; /* options.filter, compiled and bound (row_filter.h), or NULL */
};

/** What a read's result depends on. It borrows only the read's store and name. */
struct read_scope read_scope_of(const struct read *read);

/** Whether its result depends on nothing else; if it does, it holds for one state only. */
bool read_is_within_scope(const struct read *read);

/** Make a read outlive its caller: copy its texts, and take a reference to its identity. */
void read_keep(struct read *read, struct arena *arena);

/** Whether a read may be served; if not, @error is set. */
bool read_is_permitted(const struct read *read, struct error *error);

/**
 * For read_kind.permits: service:read for the name. The second refuses without saying what is
 * missing, as Consul does for the proxies and gateways that lead to a service.
 */
bool read_permits_service(const struct read *read, struct error *error);
bool read_permits_destination(const struct read *read, struct error *error);

/** The length of a key up to and with the first separator behind the prefix; all without one. */
size_t read_key_length(const struct read *read, const struct kv_record *row);

#endif
