#ifndef LICTOR_FORWARD_LEADER_CALL_H
#define LICTOR_FORWARD_LEADER_CALL_H

/**
 * Changes, reads and operators' requests that need the leader. They are carried out here when this
 * server leads, forwarded to the leader otherwise, and held back for a while when there is none. A
 * change that may have been applied is never repeated.
 *
 * context  the control thread.
 */

#include "control/cluster/server/forward/forward.h"
#include "control/cluster/server/raft_log.h"

struct leader_calls;

/** How an operator's request ended. @answer  borrowed until return. */
typedef void (*operator_done_fn)(void *arg, const struct operator_answer *answer);

/** How a read ended. @error  NULL: the store may be read. Otherwise the text for users. */
typedef void (*leader_read_fn)(void *arg, const char *error);

struct leader_calls_options {
        uv_loop_t *loop; /* borrowed, as all below */
        const struct log *log;
        struct raft_log *raft_log;
        struct forward *forward;
        uint64_t hold_ms; /* how long a call waits for a leader */
        void *arg;
        /* Carry out an operator's request; this server leads. @done  called exactly once. */
        void (*operate)(void *arg, const struct operator_request *request, operator_done_fn done,
                        void *done_arg);
        /* Count a user's change that another server forwarded. returns  NULL, or the static text of
           its refusal. May be NULL. */
        const char *(*limit)(void *limit_arg, const char *source);
        void *limit_arg;
};

/** returns  NULL without memory. */
struct leader_calls *leader_calls_create(const struct leader_calls_options *options);

/** End all calls. @closed  called last; may be NULL. */
void leader_calls_close(struct leader_calls *take_calls, void (*closed)(void *arg), void *arg);

/* How the leader's limit treats a change that is forwarded to it. */
enum leader_counting {
        LEADER_UNCOUNTED,
        LEADER_COUNTED,      /* after a refusal it is held back and sent again */
        LEADER_COUNTED_ONCE, /* a refusal ends it, so that no later change overtakes it */
        LEADER_COUNTING_END
};

/** The proposers for all changes. */
struct log_proposer *leader_calls_proposer(struct leader_calls *calls,
                                           enum leader_counting counting);

/**
 * Wait until the store shows all changes acknowledged before this call.
 * @lease  trust the leader's lease instead of asking a majority.
 * @done   called exactly once, perhaps before return.
 */
void leader_calls_read(struct leader_calls *calls, bool lease, leader_read_fn done, void *arg);

/**
 * Have the leader carry out an operator's request. @done  called exactly once, perhaps before
 * return.
 */
void leader_calls_operate(struct leader_calls *calls, const struct operator_request *request,
                          operator_done_fn done, void *arg);

/** The leader changed: try the calls that were held back. */
void leader_calls_wake(struct leader_calls *calls);

/** Answer a request that another server forwarded to this one as the leader. */
void leader_calls_serve(struct leader_calls *calls, struct forward_incoming *take_incoming,
                        const struct forward_head *head, const uint8_t *payload);

#endif
