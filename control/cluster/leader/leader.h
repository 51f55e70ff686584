#ifndef CONTROL_CLUSTER_LEADER_LEADER_H
#define CONTROL_CLUSTER_LEADER_LEADER_H

/**
 * The leader's timers: it destroys sessions whose TTL is over and reaps old tombstones. Both are
 * proposed to the log, so that applying an entry needs no clock. A new leader gives every session
 * its full TTL again. Every server records lock delays, so that they survive an election.
 *
 * context  the control thread.
 */

#include <stdbool.h>
#include <uv.h>

struct leader;
struct log;
struct log_proposer;
struct store;

/* All borrowed for the leader's life. */
struct leader_options {
        uv_loop_t *loop;
        struct store *store;
        struct log_proposer *proposer;
        const struct log *log;
        uint64_t reap_interval_ms; /* a thirtieth of a tombstone's life; 0: 30 s */
};

/** returns  0 or a negative errno. */
int leader_create(struct leader **out, const struct leader_options *options);

/** Stop the timers. The memory is freed in the loop's next turns. NULL is allowed. */
void leader_destroy(struct leader *take_leader);

/** Start or stop the timers: this server leads from now on, or no longer. */
void leader_set(struct leader *leader, bool leads);

/** Give a session its full TTL again. */
void leader_renew_session(struct leader *leader, const char *id);

/** Whether a key may not be locked yet. @leader  NULL on clients, where the servers decide. */
bool leader_delays_lock(const struct leader *leader, const char *key);

#endif
