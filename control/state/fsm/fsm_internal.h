#ifndef CONTROL_STATE_FSM_FSM_INTERNAL_H
#define CONTROL_STATE_FSM_FSM_INTERNAL_H

#include "control/base/bytes/arena.h"
#include "control/state/fsm/fsm.h"

#define RESTORE_ID_SIZE 40

/* A command that fsm_try_apply() has put off. */
struct fsm_large {
        uint64_t index;      /* in the log; 0: none */
        struct store *draft; /* NULL once it is merged */
        uint8_t *bytes;
        size_t len;
        struct fsm_result result;
};

struct fsm {
        struct store *store;
        struct fsm_large large;
        struct arena arena; /* for the command being applied */

        uint8_t *staged; /* the pieces of a restore so far; NULL when there is none */
        uint64_t staged_len;
        uint64_t staged_total;
        uint64_t staged_index; /* of the last piece */
        char staged_id[RESTORE_ID_SIZE];
        char restored_id[RESTORE_ID_SIZE]; /* of the last complete restore */

        uint64_t decoded_index; /* of the entry whose state is decoded in another thread; 0: none */
        int decoded_result;
        struct store_state *decoded; /* NULL until that is done, or if it failed */
};

/** Take one piece of a restore; the last one replaces the state. Not between begin and commit. */
void fsm_apply_restore(struct fsm *fsm, uint64_t index, const struct command_restore *piece,
                       struct fsm_result *result);

/** Drop the pieces of a restore that has not gone on for long. */
void fsm_expire_restore(struct fsm *fsm, uint64_t index);

/** Put "failed inserting @what: " before an error. returns  -EINVAL. */
int fsm_name_failure(struct error *error, const char *what);

/** Whether the verb exists for the operation's kind of row. */
bool txn_op_is_possible(const struct txn_op *op);

/** Set the error for a verb that does not. returns  -EINVAL. */
int fsm_refuse_verb(const struct txn_op *op, struct error *error);

/** Run an operation on a key in a transaction; adds its row to @result. */
int fsm_run_kv_op(struct store *s, const struct txn_op *op, struct fsm_result *result,
                  struct error *error);

/** Run a single one: a failed condition sets `refused` and is no error. */
int fsm_apply_kv(struct store *s, const struct txn_op *op, struct fsm_result *result);

/** Add a row to the result; takes a reference. */
void fsm_add_row(struct fsm_result *result, enum txn_kind kind, const struct record *row,
                 bool without_value);

/**
 * Run a transaction's operations in order, noting every failure. Between begin and commit; the
 * caller aborts when there were any.
 */
void fsm_run_txn(struct store *s, const struct command_txn *txn, struct fsm_result *result);

#endif
