#ifndef CONTROL_CLUSTER_SERVER_RAFT_LOG_H
#define CONTROL_CLUSTER_SERVER_RAFT_LOG_H

/**
 * Connects the Raft node with the state machine: committed entries are applied to the store, and
 * the results of those proposed on this server are handed back.
 *
 * context  the control thread.
 */

#include "control/base/log/log.h"
#include "control/state/fsm/propose.h"
#include "raft/node/node.h"

struct raft_log;

struct raft_log_options {
        struct store *store; /* borrowed for the log's life, as fsm and log */
        struct fsm *fsm;
        const struct log *log;
        /* The newest command version that all servers read; NULL: whatever this one reads. */
        uint8_t (*readable_version)(void *arg);
        void *arg;
        struct raft_node_options node; /* machine and events.abandoned are filled in */
};

/** Open the storage and restore the state. @error  one line. returns  0 or a negative errno. */
int raft_log_create(struct raft_log **out, const struct raft_log_options *options, char *error,
                    size_t error_size);

/** Stop; proposals that are not applied yet fail. @closed  called last; may be NULL. */
void raft_log_close(struct raft_log *take_log, void (*closed)(void *arg), void *arg);

/** The Raft node; borrowed. */
struct raft_node *raft_log_node(const struct raft_log *log);

/**
 * Propose a command; this server leads.
 * @bytes   an encoded command, borrowed until return.
 * @done    called exactly once if 0 is returned, for a report that is out of order before that
 *          (report_order.h); not otherwise. May be NULL.
 * returns  0; -ENOTSUP an unknown command; -EPROTONOSUPPORT an older server could not read it;
 *          -E2BIG; -EPERM or -EBUSY: ask the new leader; -ENOSPC its disk is full; another negative
 *          errno.
 */
int raft_log_propose(struct raft_log *log, const uint8_t *bytes, size_t len, propose_done_fn done,
                     void *arg);

/** The text for a client whose command was refused. @error  of raft_log_propose(). */
const char *raft_log_refusal(int error);

struct command_times {
        struct summary proposed; /* here, until it was applied */
        struct summary applying; /* in the state machine, whoever proposed it */
};

/** How long the commands of a type took. */
const struct command_times *raft_log_times(const struct raft_log *log, enum command_type type);

#endif
