#ifndef LICTOR_SERVER_LEADER_LOOP_H
#define LICTOR_SERVER_LEADER_LOOP_H

/** The leader's periodic jobs, each in a file of its own. */

#include "control/cluster/server/autopilot/autopilot.h"
#include "control/cluster/server/server_internal.h"

struct leader_loop {
        struct server *server;
        uv_timer_t timer;
        struct autopilot autopilot;
        uint64_t leading_since_ms;
        bool was_leading;
        bool change_pending;         /* Raft is changing the configuration */
        bool setting_pending;        /* autopilot's first settings are being written */
        unsigned writes_pending;     /* to the catalog */
        bool reconcile_due;          /* members changed, or the last walk wrote something */
        union store_row unmet_after; /* the node behind which the catalog's walk goes on, or NULL */
        uint64_t reconcile_next_ms, reconcile_after_ms;
        struct summary reconcile_times;
        uint64_t coordinate_next_ms, coordinate_cycle_ms;
        size_t coordinate_at; /* the member to continue with */
        unsigned coordinate_writes;
        unsigned reference_count;
        bool closing;
        void (*closed)(void *arg);
        void *closed_arg;
};

/** Give back a reference; the last one frees @leader_loop. */
void leader_loop_release(struct leader_loop *leader_loop);

/** Update autopilot's view of the servers in the Raft configuration. */
void leader_loop_judge(struct leader_loop *leader_loop);

/** Write the network coordinates of members to the catalog. */
void leader_loop_tell_coordinates(struct leader_loop *leader_loop);

/** Bring the catalog in line with gossip's members, when that is due. */
void leader_loop_reconcile(struct leader_loop *leader_loop);

/** Report health or state to an operator; this server leads. */
void leader_loop_report(struct leader_loop *leader_loop, const struct operator_request *request,
                        operator_done_fn done, void *arg);

/** Write this server's settings for autopilot to the log when it has none. */
void leader_loop_settle_autopilot(struct leader_loop *leader_loop);

#endif
