#ifndef CONTROL_STATE_STORE_STORE_WRITE_H
#define CONTROL_STATE_STORE_STORE_WRITE_H

/**
 * Writing the store. Only the state machine does, one command at a time:
 *
 *         store_begin(s, index);
 *         error = store_set_node(...) ...
 *         if (error) store_abort(s); else store_commit(s);
 *
 * Between begin and commit reads see the changes already made. Commit moves the indexes and calls
 * the listeners; abort undoes everything. A write without a difference changes neither the record
 * nor the indexes.
 */

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/error.h"
#include "control/state/store/store.h"

/** Begin a command, then commit or abort it. @index  in the log, greater than 0. */
void store_begin(struct store *s, uint64_t index);
void store_commit(struct store *s);
void store_abort(struct store *s);

/** Abort a command that is to be begun again: not even the applied index moves. */
void store_undo(struct store *s);

/** Count in store_meter() the rows that a commit would visit beside the changed ones. */
void store_meter_commit(struct store *s);

/**
 * Make a draft in constant time: a store with the same rows, which any one thread may write while
 * @s is read. It takes one command, ended by store_abort() or store_draft_commit(). Until it is
 * merged @s must not be written.
 */
struct store *store_draft_begin(struct store *s);
void store_draft_commit(struct store *draft);

/**
 * Show all of a draft's changes at once, in constant time. store_background_step() then tells
 * listeners and watches in parts.
 */
void store_draft_merge(struct store *s, struct store *take_draft);

/** A change of the open command, borrowed until the next write; NULL behind the last. */
const struct store_change *store_open_change(const struct store *s, size_t position);

/**
 * Replace the state by a snapshot's, perhaps of another cluster, as one command. If its indexes are
 * not below @index, an offset keeps later indexes rising: see store_index_offset().
 * @index   of the command, which has not been begun.
 * returns  as store_snapshot_read; on failure nothing has changed.
 */
int store_restore(struct store *s, uint64_t index, const uint8_t *bytes, size_t len);

/** Likewise with a decoded state; store_background_step() does the rest. */
void store_restore_state(struct store *s, uint64_t index, struct store_state *take_state);

/**
 * Add or replace a row with the indexes of another cluster, to convert its state into a snapshot.
 * Between begin and commit.
 * returns  0, or -ENOENT if its node, service or session is missing; takes the reference always.
 */
int store_load(struct store *s, const struct record *take_record);

/** Set a table's index, up to the last command's. Not between begin and commit. */
void store_load_index(struct store *s, enum store_table table, uint64_t index);

/** The offset of commands' indexes from those of the log, after a restore. */
uint64_t store_index_offset(const struct store *s);

/**
 * Insert or update one row. Values as command_prepare leaves them; borrowed.
 * returns  0, or -EINVAL with @error filled (conflicting node id or name, unknown node or service).
 */
int store_set_node(struct store *s, const struct catalog_node *node, struct error *error);
int store_set_service(struct store *s, const struct catalog_service *service, struct error *error);
int store_set_check(struct store *s, const struct catalog_check *check, struct error *error);
int store_set_query(struct store *s, const struct catalog_query *query, struct error *error);

/**
 * Change one key. A plain write keeps the holder of the key's lock; the value's session and lock
 * index are not looked at.
 */
void store_kv_set(struct store *s, const struct kv_entry *entry);

enum store_kv_outcome { STORE_KV_DONE, STORE_KV_REFUSED, STORE_KV_FAILED /* @error says why */ };

/** Refused unless @index is the key's modify index, or 0 for a new key. */
enum store_kv_outcome store_kv_cas(struct store *s, const struct kv_entry *entry, uint64_t index);
/** Write and lock; refused when another session has the lock. */
enum store_kv_outcome store_kv_lock(struct store *s, const struct kv_entry *entry,
                                    struct error *error);
/** Write and unlock; refused when the entry's session does not have the lock. */
enum store_kv_outcome store_kv_unlock(struct store *s, const struct kv_entry *entry,
                                      struct error *error);
void store_kv_delete(struct store *s, const char *key);
/** Refused when the key exists with another modify index. */
enum store_kv_outcome store_kv_delete_cas(struct store *s, const char *key, uint64_t index);
/** Delete all keys that begin with @prefix. */
void store_kv_delete_tree(struct store *s, const char *prefix);
/** Remove the tombstones up to this index. */
void store_kv_reap(struct store *s, uint64_t index);

/** Refused for an unknown node, and if one of the session's checks is missing or critical. */
int store_create_session(struct store *s, const struct catalog_session *session,
                         struct error *error);

/** End a session and release or delete its locked keys. returns  whether there was one. */
bool store_destroy_session(struct store *s, const char *id);

/** Set one of the cluster's settings. */
void store_set_setting(struct store *s, const struct catalog_setting *setting);

/** Set a document; remove one if it is there. */
void store_set_document(struct store *s, const struct document *document);
void store_delete_document(struct store *s, const char *kind, const char *name);

/** Set a node's coordinate. returns  false for an unknown node. */
bool store_set_coordinate(struct store *s, const struct catalog_coordinate *coordinate);

/** Delete one row with all that depends on it. returns  whether there was one. */
bool store_delete_node(struct store *s, const char *node);
bool store_delete_service(struct store *s, const char *node, const char *service_id);
bool store_delete_check(struct store *s, const char *node, const char *check_id);
bool store_delete_query(struct store *s, const char *id);

#endif
