#ifndef CONTROL_STATE_STORE_STORE_H
#define CONTROL_STATE_STORE_STORE_H

/**
 * The state store: the catalog's records in ordered indexes, changed only by the state machine.
 *
 * context  One thread. Records handed out are borrowed until the next write unless a reference is
 *          taken (record_take). Names of nodes, services and queries are found in any letter case.
 *          Without memory the process ends: a server that cannot apply an entry must stop
 *          rather than differ from the others.
 *
 * Reading is below. Writing is in control/state/store/store_write.h and belongs to the state
 * machine.
 */

#include "control/base/btree/btree.h"
#include "control/state/records/coordinate_record.h"
#include "control/state/records/document_record.h"
#include "control/state/records/kv_record.h"
#include "control/state/records/records.h"
#include "control/state/records/setting_record.h"
#include "control/state/store/watch.h"

struct store;

enum store_table {
        STORE_NODES,
        STORE_SERVICES,
        STORE_CHECKS,
        STORE_QUERIES,
        STORE_SESSIONS,
        STORE_KV,
        STORE_TOMBSTONES, /* of deleted keys */
        STORE_COORDINATES,
        STORE_SETTINGS,
        STORE_DOCUMENTS,
        STORE_TABLE_COUNT
};

/** Make an empty store; destroying it releases its references to records. */
struct store *store_create(void);
void store_destroy(struct store *s);

/* ---- Single records ---- */

/** returns  the record, or NULL when there is none. */
const struct node_record *store_node_get(const struct store *s, const char *name);
const struct node_record *store_node_get_by_id(const struct store *s, const char *id);
/** The node whose id begins with @prefix, in lower case; NULL if there is none or several.
 */
const struct node_record *store_node_get_by_id_prefix(const struct store *s, const char *prefix);
const struct service_record *store_service_get(const struct store *s, const char *node,
                                               const char *service_id);
const struct check_record *store_check_get(const struct store *s, const char *node,
                                           const char *check_id);
const struct query_record *store_query_get(const struct store *s, const char *id);
const struct query_record *store_query_find(const struct store *s, const char *name);
/** The template without a name, which matches every name. */
const struct query_record *store_catch_all_query(const struct store *s);
size_t store_named_query_count(const struct store *s);
const struct setting_record *store_setting_get(const struct store *s, const char *name);
const struct session_record *store_session_get(const struct store *s, const char *id);
const struct kv_record *store_kv_get(const struct store *s, const char *key);
const struct document_record *store_document_get(const struct store *s, const char *kind,
                                                 const char *name);

struct error;

/** Check that a text can be a session's id. returns  0, or -EINVAL with Consul's error. */
int store_session_check_id(const char *id, struct error *error);

/* ---- Sets, in ascending order of their keys. ---- */

/*
 * A walk over one set. It is only valid until the next write, which is asserted. Nothing needs to
 * be closed.
 */
struct store_iter {
        struct btree_cursor cursor;
};

/** Begin a walk, which is empty for unknown names. */
void store_nodes(const struct store *s, struct store_iter *it);
void store_services(const struct store *s, struct store_iter *it); /* by name, node, id */
void store_services_of_node(const struct store *s, const char *node, struct store_iter *it);
void store_instances(const struct store *s, const char *service, struct store_iter *it);
void store_checks(const struct store *s, struct store_iter *it); /* by node and check id */
void store_checks_of_node(const struct store *s, const char *node, struct store_iter *it);
/* service_id "" gives the checks of the node itself. */
void store_checks_of_instance(const struct store *s, const char *node, const char *service_id,
                              struct store_iter *it);
void store_checks_of_service(const struct store *s, const char *service, struct store_iter *it);
void store_queries(const struct store *s, struct store_iter *it); /* by id */
void store_queries_of_service(const struct store *s, const char *service, struct store_iter *it);

void store_sessions(const struct store *s, struct store_iter *it); /* by id */
/* From a session on, which may have ended since; with NULL all. */
void store_sessions_from(const struct store *s, const struct session_record *first,
                         struct store_iter *it);
void store_sessions_of_node(const struct store *s, const char *node, struct store_iter *it);
/* Keys that begin with @prefix; their letter case counts. */
void store_kv(const struct store *s, const char *prefix, struct store_iter *it);
void store_kv_of_session(const struct store *s, const char *id, struct store_iter *it);

/* Coordinates, by node and segment. */
void store_coordinates(const struct store *s, struct store_iter *it);
void store_coordinates_of_node(const struct store *s, const char *node, struct store_iter *it);

void store_documents(const struct store *s, const char *kind, struct store_iter *it); /* by name */

/** Counts the rows of all walks. Whoever has it stop them restores it before the next write. */
struct work_meter *store_meter(const struct store *s);

/** The next record of a walk of that kind; NULL at its end, and when the meter has stopped it. */
const struct node_record *store_next_node(struct store_iter *it);
const struct service_record *store_next_service(struct store_iter *it);
const struct check_record *store_next_check(struct store_iter *it);
const struct query_record *store_next_query(struct store_iter *it);
const struct session_record *store_next_session(struct store_iter *it);
const struct kv_record *store_next_kv(struct store_iter *it);
const struct coordinate_record *store_next_coordinate(struct store_iter *it);
const struct document_record *store_next_document(struct store_iter *it);

/** Each service name once, spelled as by its first instance. Borrowed as records are. */
void store_service_names(const struct store *s, struct store_iter *it);
const char *store_next_service_name(struct store_iter *it);

/** The proxies and native instances of a service, and rarely others: ask query_is_mesh_of(). */
void store_mesh_instances(const struct store *s, const char *service, struct store_iter *it);

/** Nodes and services with an address, given as a key of address_key_make(). */
void store_nodes_by_address(const struct store *s, const uint8_t *key, size_t key_len,
                            struct store_iter *it);
void store_services_by_address(const struct store *s, const uint8_t *key, size_t key_len,
                               struct store_iter *it);

/* ---- Health ---- */

enum store_health {
        STORE_PASSING,
        STORE_WARNING,
        STORE_CRITICAL,
        STORE_HEALTH_OTHER /* any other status: not passing, weight 1 */
};

enum store_health store_health_of(const char *status);

/**
 * The worst status among the checks of an instance and those of its node; passing without any.
 * @ignored  ids of checks that do not count, or NULL.
 */
enum store_health store_instance_health(const struct store *s, const struct service_record *service,
                                        const struct text_list *ignored);

/* ---- Indexes for X-Consul-Index and blocking queries; 0 before the first write. ---- */

/** The last index that changed a table; of several, take the largest. */
uint64_t store_table_index(const struct store *s, enum store_table table);

/** The last index applied, whether or not it changed anything. */
uint64_t store_applied_index(const struct store *s);

/**
 * The last index that changed a service: its instances, their checks and nodes. For an unknown
 * service, the index at which any service last disappeared.
 */
uint64_t store_service_index(const struct store *s, const char *service);

/** Whether an index of this node is known, also if the node has been deleted. */
bool store_node_was_known(const struct store *s, const char *node);

/** The last index that changed a node, its services or checks; if unknown, the tables' largest.
 */
uint64_t store_node_index(const struct store *s, const char *node);

/**
 * The last index that changed a key with this prefix, including deletions that still have a
 * tombstone; the table's index when there is neither.
 */
uint64_t store_kv_prefix_index(const struct store *s, const char *prefix);

/** The last index that set or deleted a document of this kind. */
uint64_t store_documents_index(const struct store *s, const char *kind);

/** The index of the oldest tombstone; UINT64_MAX when there is none. */
uint64_t store_oldest_tombstone(const struct store *s);

/** Rows of a table, and distinct service names. */
size_t store_count(const struct store *s, enum store_table table);
size_t store_service_name_count(const struct store *s);

/* ---- Watches, see control/state/store/watch.h. ---- */

/* Kinds of keys. Names are lower-cased; store_watch_name does it. */
enum store_watch_kind {
        STORE_WATCH_TABLE,   /* any row of a table; the key is enum store_table in one byte */
        STORE_WATCH_NODE,    /* a node, its services and checks: store_node_index of a known one */
        STORE_WATCH_SERVICE, /* instances, their checks and nodes: store_service_index likewise */
        STORE_WATCH_SESSION, /* a session, by its id */
        STORE_WATCH_KEY,     /* a key of the key/value store, exactly as written */
        STORE_WATCH_COORDINATE, /* the coordinates of a node, by its name */
        STORE_WATCH_DOCUMENT,   /* a document, by kind and name */
        STORE_WATCH_KIND_COUNT
};

/**
 * The store's watches. They fire after a command has been applied and the listeners were called;
 * all of them fire when a snapshot replaces the state.
 */
struct watch_hub *store_watches(const struct store *s);

/** Seed the hash of the watches' keys, against chosen collisions. Before the first watch. */
void store_seed_watches(struct store *s, uint64_t seed);

/** How often a snapshot has replaced the state, with which indexes may have decreased. */
uint64_t store_restore_count(const struct store *s);

/** Add a watch for a table, or for a node or service, which need not exist. */
void store_watch_table(const struct store *s, struct watch *watch, enum store_table table);
void store_watch_name(const struct store *s, struct watch *watch, enum store_watch_kind kind,
                      const char *name);

/** Add a watch for one document, which need not exist; for all of a kind. */
void store_watch_document(const struct store *s, struct watch *watch, const char *kind,
                          const char *name);
void store_watch_documents(const struct store *s, struct watch *watch, const char *kind);

/* ---- Change feed ---- */

union store_row {
        const struct record *record; /* the first member of all others */
        const struct node_record *node;
        const struct service_record *service;
        const struct check_record *check;
        const struct query_record *query;
        const struct session_record *session;
        const struct kv_record *kv;
        const struct tombstone_record *tombstone;
        const struct coordinate_record *coordinate;
        const struct setting_record *setting;
        const struct document_record *document;
};

/**
 * A node's service or check that follows the one with @id, or with "" its first.
 * returns  .record is NULL when there is none.
 */
union store_row store_row_after(const struct store *s, enum store_table table, const char *node,
                                const char *id);

/**
 * Have a walk of nodes, services or queries that has just been begun go on behind a row which an
 * earlier walk of the same set gave. The row need not be in the store any more.
 */
void store_iter_resume(const struct store *s, struct store_iter *it, union store_row last);

struct store_change {
        enum store_table table;
        union store_row before; /* .record is NULL for an insertion */
        union store_row after;  /* .record is NULL for a removal */
        const char *node;       /* the node concerned; "" for queries and keys */
        const char *service;    /* the service's name; "" for nodes and node checks */
};

/**
 * Called after each command that changed something, in the order of registration. Listeners may
 * read the store, but not write it. Of a large command they first get all changes of the catalog
 * (nodes to queries), then the others in parts, each with the command's index.
 * @changes  borrowed until return; a row may appear more than once.
 */
typedef void (*store_listener_fn)(void *arg, uint64_t index, const struct store_change changes[],
                                  size_t change_count);

/* More changes than this take a listener a long turn: it had better begin anew from a snapshot. */
#define STORE_CHANGES_FEW 8192u

#define STORE_LISTENER_MAX 24

/** returns 0, or -ENOSPC beyond STORE_LISTENER_MAX. */
int store_listen(struct store *s, store_listener_fn fn, void *arg);
/** Likewise for a listener that can take a large command's changes of the catalog in parts. */
int store_listen_in_parts(struct store *s, store_listener_fn fn, void *arg);
void store_unlisten(struct store *s, store_listener_fn fn, void *arg);

/**
 * Say whether another command follows the next one at once, as when a log is replayed. Then
 * listeners may put off what is worth doing once for many commands.
 */
void store_announce_more(struct store *s, bool more);
bool store_expects_more(const struct store *s);

/* ---- Snapshots: the same state gives the same bytes on every server. ---- */

/** Takes a piece of the encoding; returns 0, or a negative errno that ends the writing. */
typedef int (*store_write_fn)(void *arg, const uint8_t *bytes, size_t len);

/* The state at one index, unchanged while the store goes on. */
struct store_snapshot;

/**
 * Take a snapshot of the present state, by copy on write.
 * context  the control thread, between commands; takes constant time.
 * returns  to be released before the store is destroyed. There may be several snapshots.
 */
struct store_snapshot *store_snapshot_gather(struct store *s);

/**
 * A store that reads a snapshot, for all the functions above that take a const one, but watches.
 * @meter   for its walks, or NULL. With one it serves one thread at a time.
 * context  any thread, also while the control thread writes the store.
 * returns  to be freed with store_view_close() before the snapshot is released.
 */
const struct store *store_view_open(const struct store_snapshot *snapshot,
                                    struct work_meter *meter);
void store_view_close(const struct store *take_view);

/** The last index applied in it. context  any thread. */
uint64_t store_snapshot_index(const struct store_snapshot *snapshot);

/** The last index that changed a table in it. context  any thread. */
uint64_t store_snapshot_table_index(const struct store_snapshot *snapshot, enum store_table table);

/**
 * Visit a table's rows in order, until @visit returns other than 0. returns  that result.
 * context  as store_snapshot_encode().
 */
int store_snapshot_walk(const struct store_snapshot *snapshot, enum store_table table,
                        int (*visit)(void *arg, union store_row row), void *arg);

/**
 * Write a snapshot.
 * context  any one thread at a time, also while the control thread writes the store.
 * returns  0 or what @write returned.
 */
int store_snapshot_encode(const struct store_snapshot *snapshot, store_write_fn write, void *arg);

/** Likewise, but only nodes, services, checks and prepared queries, which DNS needs. */
int store_snapshot_encode_catalog(const struct store_snapshot *snapshot, store_write_fn write,
                                  void *arg);

/** Whether a record is wanted; with a service, its node must be too. */
typedef bool (*store_keep_fn)(const void *arg, const struct record *record);

/** Likewise, but only the wanted records. The checks of a service go with that service. Without
 * @keep none is wanted, and no row is visited. */
int store_snapshot_encode_part(const struct store_snapshot *snapshot, store_keep_fn keep,
                               const void *keep_arg, store_write_fn write, void *arg);

/**
 * Free a snapshot. Records that only it used are freed bit by bit with later commits. NULL is
 * allowed. context  the control thread; it must not be being encoded.
 */
void store_snapshot_release(struct store_snapshot *take_snapshot);

/** Take, write and free a snapshot. returns  0 or what @write returned. */
int store_snapshot_write(struct store *s, store_write_fn write, void *arg);

/* ---- Replacing the whole state. ---- */

/* A state read from a snapshot, not in a store yet. */
struct store_state;

/**
 * Read a snapshot.
 * context  any thread.
 * returns  0; -EBADMSG for bytes that are no snapshot; -ENOTSUP for a newer version of the format.
 */
int store_state_decode(const uint8_t *bytes, size_t len, struct store_state **out);
/** Free one that is not used. NULL is allowed. context  any thread. */
void store_state_discard(struct store_state *take_state);
/** The last index applied in it. */
uint64_t store_state_index(const struct store_state *state);

/**
 * Replace the present state in constant time. All watches fire. The rest is done by
 * store_background_step() in small steps: the heir takes over, listeners are told the rows that
 * differ, the old state is freed.
 */
void store_adopt(struct store *s, struct store_state *take_state);

/** Do one step, below a millisecond. returns  whether there may be more. */
bool store_background_step(struct store *s);

/** Whether listeners have yet to be told. Beginning a command completes that first.
 */
bool store_is_settling(const struct store *s);

/** Whether the changes of a large command are being told. */
bool store_is_telling_parts(const struct store *s);

/** Whether either goes on, so that store_background_step() is needed. */
bool store_is_busy(const struct store *s);

/*
 * A follower of the store that compares a new state with the old one itself, in steps, instead of
 * being told each row that differs. Both states are unchanged meanwhile.
 */
struct store_heir {
        void (*begin)(void *arg, const struct store *former);
        bool (*step)(void *arg); /* returns whether there is more; if not the old state is freed */
        void *arg;
};

/** Set the heir, or remove it with NULL, which is also allowed while it is at work. */
void store_set_heir(struct store *s, const struct store_heir *heir);

/** Decode, adopt and settle at once. returns  as store_state_decode(), without a change on failure.
 */
int store_snapshot_read(struct store *s, const uint8_t *bytes, size_t len);

/**
 * Whether store_snapshot_read would succeed.
 * @index   on success the last index applied in it.
 * returns  as it does.
 * context  any thread; needs the memory of the whole state.
 */
int store_snapshot_check(const uint8_t *bytes, size_t len, uint64_t *index);

/** Whether a snapshot that begins with these bytes has the table of documents. */
bool store_snapshot_has_documents(const uint8_t *bytes, size_t len);

/** Called with a row: its encoded length, and its key (key/value store) or kind (document). */
typedef void (*store_visit_fn)(void *arg, enum store_table table, size_t len, const char *key);

/** Visit every row of a snapshot. returns  as store_snapshot_check(). */
int store_snapshot_visit(const uint8_t *bytes, size_t len, store_visit_fn fn, void *arg);

#endif
