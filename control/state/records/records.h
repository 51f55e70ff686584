#ifndef LICTOR_RECORDS_H
#define LICTOR_RECORDS_H

/**
 * Records of the catalog: nodes, services, checks, prepared queries and sessions. Keys and values
 * are in control/state/records/kv_record.h, coordinates in
 * control/state/records/coordinate_record.h.
 *
 * The structs named catalog_* are plain values that borrow their texts and arrays: from the caller
 * who makes a command, from the decoder's arena, or from the record that contains them. Texts are
 * NUL-terminated UTF-8 and never NULL; "" stands for "not given". A struct of all zeroes is not
 * valid: start from the *_INIT value. Each member also has a row in a table of record_tables.c; the
 * rows of nodes, services and checks come from control/base/catalog_fields/catalog_fields.h.
 *
 * Records are immutable once created and reference-counted. Only the count changes, atomically, so
 * another thread may read or take a record for as long as the owner's thread keeps a reference for
 * it.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct text_list {
        const char *const *items; /* order is kept: Consul shows tags as registered */
        uint32_t count;
};

struct text_pair {
        const char *key;
        const char *value;
};

/* Sorted by key, with unique keys, in records; in any order in commands, as the encoder sorts. */
struct text_map {
        const struct text_pair *pairs;
        uint32_t count;
};

struct service_address {
        const char *key; /* "lan_ipv4", "wan", ... */
        const char *address;
        int32_t port;
};

/* Ordered like text_map. */
struct service_address_map {
        const struct service_address *items;
        uint32_t count;
};

/* The cloud's names for the place where a node or service runs. */
struct locality {
        const char *region;
        const char *zone;
};

struct catalog_node {
        const char *id; /* UUID or "" */
        const char *name;
        const char *address;
        const char *datacenter;
        struct locality locality;
        struct text_map tagged_addresses;
        struct text_map meta;
};

struct catalog_service {
        const char *node; /* name of the node it runs on */
        const char *kind; /* "" for an ordinary service */
        const char *id;   /* unique on its node; "" takes the name */
        const char *name;
        const char *address; /* "" means the node's */
        const char *socket_path;
        const char *proxy_json;   /* JSON as given, or "" */
        const char *connect_json; /* likewise */
        struct locality locality; /* its own; a service has not that of its node */
        struct text_list tags;
        struct service_address_map tagged_addresses;
        struct text_map meta;
        int32_t port;
        int32_t weight_passing; /* both weights 0: not given, taken as 1 and 1 */
        int32_t weight_warning;
        bool enable_tag_override;
};

struct catalog_check {
        const char *node;
        const char *id; /* unique on its node; "" takes the name */
        const char *name;
        const char *status; /* "passing", "warning", "critical"; "" is critical */
        const char *notes;
        const char *output;
        const char *service_id;        /* "" for a check of the node itself */
        const char *service_name;      /* filled from the service when applied */
        struct text_list service_tags; /* likewise */
        const char *type;
        const char *interval; /* duration text */
        const char *timeout;
        const char *definition_json; /* carried as given, "" when not given */
        int32_t exposed_port;
};

struct catalog_query {
        const char *id; /* UUID, made by the proposer */
        const char *name;
        const char *session;
        const char *token;
        const char *template_type; /* "" for a plain query */
        const char *template_regexp;
        const char *service;   /* name of the service it selects */
        struct text_list tags; /* "!tag" excludes */
        struct text_list ignore_check_ids;
        struct text_map node_meta;
        struct text_map service_meta;
        const char *near;
        const char *raw_json; /* the whole definition as the API shows it, without indexes */
        int32_t dns_ttl_s;    /* -1: not given, the service's TTL applies */
        bool only_passing;
};

struct catalog_session {
        const char *id; /* UUID, made by the proposer */
        const char *name;
        const char *node;
        const char *behavior; /* what happens to held keys: "release" or "delete" */
        const char *ttl;      /* duration as given, "" for none */
        int64_t lock_delay_ns;
        struct text_list checks;      /* ids of the node's checks, from clients before Consul 1.7 */
        struct text_list node_checks; /* likewise, from newer clients */
        struct text_list service_checks;           /* ids of checks of the node's services */
        struct text_list service_check_namespaces; /* as many; carried as given */
        bool node_checks_null;                     /* given as null: shown so */
        bool service_checks_given;                 /* an empty list is shown as such */
};

#define CATALOG_NODE_INIT                                                                          \
        {                                                                                          \
                .id = "", .name = "", .address = "", .datacenter = "", .locality = { "", "" }      \
        }
#define CATALOG_SERVICE_INIT                                                                       \
        {                                                                                          \
                .node = "", .kind = "", .id = "", .name = "", .address = "", .socket_path = "",    \
                .proxy_json = "", .connect_json = "", .locality = {                                \
                        "",                                                                        \
                        ""                                                                         \
                }                                                                                  \
        }
#define CATALOG_CHECK_INIT                                                                         \
        {                                                                                          \
                .node = "", .id = "", .name = "", .status = "", .notes = "", .output = "",         \
                .service_id = "", .service_name = "", .type = "", .interval = "", .timeout = "",   \
                .definition_json = ""                                                              \
        }
#define CATALOG_QUERY_INIT                                                                         \
        {                                                                                          \
                .id = "", .name = "", .session = "", .token = "", .template_type = "",             \
                .template_regexp = "", .service = "", .near = "", .raw_json = "", .dns_ttl_s = -1  \
        }

#define CATALOG_SESSION_INIT                                                                       \
        {                                                                                          \
                .id = "", .name = "", .node = "", .behavior = "", .ttl = ""                        \
        }

enum record_kind {
        RECORD_NODE,
        RECORD_SERVICE,
        RECORD_CHECK,
        RECORD_QUERY,
        RECORD_KV,
        RECORD_TOMBSTONE,
        RECORD_SESSION,
        RECORD_COORDINATE,
        RECORD_SETTING,
        RECORD_DOCUMENT
};

/* The first member of every record. */
struct record {
        uint32_t ref_count;
        uint32_t kind; /* enum record_kind */
        uint64_t create_index;
        uint64_t modify_index;
};

/*
 * The members named *_key are the keys in the store's indexes. Each is a suffix of a longer one
 * where possible, so that they share memory. A NUL follows each.
 */
struct node_record {
        struct record head;
        struct catalog_node node;
        const uint8_t *name_key; /* lower-cased name */
        uint32_t name_key_len;
        uint32_t address_key_len; /* 0 when the address is not an IP address */
        const uint8_t *address_key;
};

struct service_record {
        struct record head;
        struct catalog_service service;
        const uint8_t *instance_key; /* node NUL id */
        const uint8_t *name_key;     /* name NUL node NUL id */
        const uint8_t *address_key;  /* address bytes, then name_key */
        uint32_t instance_key_len;
        uint32_t name_key_len;
        uint32_t address_key_len; /* 0 when there is no address of its own */
        uint32_t mesh_key_len; /* behind name_key: mesh_key.h NUL node NUL id; 0 outside the mesh */
};

struct check_record {
        struct record head;
        struct catalog_check check;
        uint64_t since_ms;           /* Unix time of the change to its status; 0: not known */
        const uint8_t *check_key;    /* node NUL check id */
        const uint8_t *service_key;  /* service name NUL node NUL check id */
        const uint8_t *instance_key; /* node NUL service id NUL check id */
        uint32_t check_key_len;
        uint32_t service_key_len; /* 0 for a check of the node itself */
        uint32_t instance_key_len;
};

struct query_record {
        struct record head;
        struct catalog_query query;
        const uint8_t *id_key;      /* lower-cased id */
        const uint8_t *name_key;    /* lower-cased name */
        const uint8_t *service_key; /* service name NUL id */
        const uint8_t *session_key; /* session NUL id */
        uint32_t session_key_len;   /* 0 without a session */
        uint32_t id_key_len;
        uint32_t name_key_len; /* 0 without a name */
        uint32_t service_key_len;
};

/* Created and destroyed, never changed. */
struct session_record {
        struct record head;
        struct catalog_session session;
        const uint8_t *id_key;   /* lower-cased id */
        const uint8_t *node_key; /* node NUL id */
        uint32_t id_key_len;
        uint32_t node_key_len;
};

/**
 * Copy a value into a new record, one block each.
 * @in       texts not NULL, maps sorted by key; borrowed.
 * returns   the record with one reference, never NULL.
 */
struct node_record *node_record_create(const struct catalog_node *in, uint64_t create_index,
                                       uint64_t modify_index);
struct service_record *service_record_create(const struct catalog_service *in,
                                             uint64_t create_index, uint64_t modify_index);
struct check_record *check_record_create(const struct catalog_check *in, uint64_t create_index,
                                         uint64_t modify_index);
struct query_record *query_record_create(const struct catalog_query *in, uint64_t create_index,
                                         uint64_t modify_index);
struct session_record *session_record_create(const struct catalog_session *in,
                                             uint64_t create_index, uint64_t modify_index);

/** Take or release a reference; the last one frees the record. NULL is allowed. */
void record_take(const struct record *r);
void record_release(const struct record *r);

/** Equality of everything but the indexes. */
bool catalog_node_equal(const struct catalog_node *a, const struct catalog_node *b);
bool catalog_service_equal(const struct catalog_service *a, const struct catalog_service *b);
bool catalog_check_equal(const struct catalog_check *a, const struct catalog_check *b);
bool catalog_query_equal(const struct catalog_query *a, const struct catalog_query *b);
bool catalog_session_equal(const struct catalog_session *a, const struct catalog_session *b);

/** The value under a key of a sorted map, or NULL. */
const char *text_map_get(const struct text_map *map, const char *key);
const char *service_address_get(const struct service_address_map *map, const char *key);

/** Whether the list contains the text, in any letter case. */
bool text_list_has(const struct text_list *list, const char *text);

#endif
