#ifndef LICTOR_SERVER_LEADER_LOOP_H
#define LICTOR_SERVER_LEADER_LOOP_H

/** The leader's regular duties, each in a file of its own. */

#include "control/cluster/server/autopilot/autopilot.h"
#include "control/cluster/server/server_internal.h"

struct duties {
        struct server *server;
        uv_timer_t timer;
        struct autopilot autopilot;
        uint64_t leading_since_ms;
        bool was_leading;
        bool change_pending;     /* Raft is changing the configuration */
        bool setting_pending;    /* autopilot's first settings are being written */
        unsigned writes_pending; /* to the catalog */
        bool reconcile_due;      /* members changed, or the last walk wrote something */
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

/** Give back a reference; the last one frees @duties. */
void duties_release(struct duties *duties);

/** Update autopilot's view of the servers in the Raft configuration. */
void duties_judge(struct duties *duties);

/** Write the network coordinates of members to the catalog. */
void duties_tell_coordinates(struct duties *duties);

/** Bring the catalog in line with gossip's members, when that is due. */
void duties_reconcile(struct duties *duties);

/** Report health or state to an operator; this server leads. */
void duties_report(struct duties *duties, const struct operator_request *request,
                   operator_done_fn done, void *arg);

/** Write this server's settings for autopilot to the log when it has none. */
void duties_settle_autopilot(struct duties *duties);

#endif
