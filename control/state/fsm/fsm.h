#ifndef CONTROL_STATE_FSM_FSM_H
#define CONTROL_STATE_FSM_FSM_H

/**
 * The state machine: applies commands to the store in the order of the log. Nothing else writes it.
 *
 * context  one thread; a store listener must not apply.
 */

#include "control/state/fsm/command.h"

struct fsm;

/** @store  borrowed for the machine's life. */
struct fsm *fsm_create(struct store *store);
void fsm_destroy(struct fsm *fsm);

/**
 * Apply one log entry. An entry that cannot be decoded, or that this version does not know, only
 * moves the applied index and gives an error in @result, on every server. A server must not apply
 * what command_is_known() denies: other servers may know it.
 * @index   its place in the log, greater than any before. Changed records get this index plus
 *          store_index_offset().
 * @result  initialised by this call; the caller ends it with fsm_result_fini.
 */
void fsm_apply(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
               struct fsm_result *result);

/**
 * Apply an entry as fsm_apply() does, unless it is too large for one turn of the loop. Then nothing
 * has changed, and the caller goes on with fsm_draft_write() in another thread, fsm_draft_merge(),
 * and store_background_step() while the store is busy. The same call then gives the result. No
 * other entry may be applied meanwhile. returns  whether there is a result.
 */
bool fsm_try_apply(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
                   struct fsm_result *result);
void fsm_draft_write(struct fsm *fsm);
void fsm_draft_merge(struct fsm *fsm);

/** Whether an entry has been put off, and its result not been taken. */
bool fsm_has_draft(const struct fsm *fsm);

/** Drop the result of a merged draft: a snapshot has replaced the log that held its entry. */
void fsm_forget_draft(struct fsm *fsm);

/**
 * Whether pieces of a restore have been applied, but not the last. They are in the log only, so it
 * must not be compacted now.
 */
bool fsm_is_restoring(const struct fsm *fsm);

/* The snapshot that an entry completes; it is to be decoded before the entry is applied. */
struct fsm_restore {
        uint8_t *bytes; /* freed by the caller */
        size_t len;
};

/**
 * Ask whether the next entry completes a restore. If so the caller decodes @out with
 * store_state_decode() in another thread and calls fsm_restore_decoded() before it applies the
 * entry. Optional: otherwise fsm_apply() decodes the state itself.
 */
bool fsm_restore_begin(struct fsm *fsm, uint64_t index, const uint8_t *bytes, size_t len,
                       struct fsm_restore *out);
/** @result  of store_state_decode(); @take_state  NULL if it failed. */
void fsm_restore_decoded(struct fsm *fsm, int result, struct store_state *take_state);

/** Drop the pieces: a snapshot has replaced the log that held them. */
void fsm_forget_restore(struct fsm *fsm);

/** Run a transaction that only reads, without the log. @result  as of fsm_apply(). */
void fsm_read_txn(const struct store *store, const struct command_txn *txn,
                  struct fsm_result *result);

#endif
