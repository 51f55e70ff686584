#ifndef LICTOR_AUTOPILOT_H
#define LICTOR_AUTOPILOT_H

/**
 * Autopilot on the leader: which servers are healthy, which get a vote, which are removed. Pure:
 * time is an argument.
 */

#include "control/cluster/server/discovery.h"

#define AUTOPILOT_TAG_MAX    128u
#define AUTOPILOT_SERVER_MAX 32u
#define AUTOPILOT_REMOVE_MS  10000
#define AUTOPILOT_UNMET_MS   60000 /* for one that discovery does not know */
#define AUTOPILOT_PROMOTE_NOW                                                                      \
        110u /* per cent of the stabilization time, see autopilot_promotion                        \
              */

/* An operator's settings; times in nanoseconds, as the API shows them. */
struct autopilot_config {
        bool cleanup_dead_servers;
        bool disable_upgrade_migration;
        int64_t last_contact_threshold_ns;
        int64_t server_stabilization_time_ns;
        uint64_t max_trailing_logs;
        uint64_t min_quorum;
        char redundancy_zone_tag[AUTOPILOT_TAG_MAX];
        char upgrade_version_tag[AUTOPILOT_TAG_MAX];
};

/* The leader's view of a server in the Raft configuration. */
struct autopilot_sight {
        char node_id[37];
        enum server_life life;
        bool known; /* discovery has found it; otherwise life means nothing */
        bool voter;
        bool leader;
        bool caught_up;
        uint64_t last_contact_ms;
        uint64_t last_index;
};

struct autopilot_server {
        struct autopilot_sight sight;
        bool healthy;
        int64_t stable_since_ms; /* since when healthy has its value */
};

/* Times are of a monotonic clock. */
struct autopilot {
        struct autopilot_server servers[AUTOPILOT_SERVER_MAX];
        unsigned server_count;
        int64_t since_ms;       /* when this server began to lead; 0: not yet */
        int64_t unix_offset_ms; /* set by the owner: added to a time here it gives Unix time */
        unsigned failure_tolerance;
        bool healthy;
};

/** Forget everything: this server does not lead any more. */
void autopilot_reset(struct autopilot *autopilot);

/**
 * Update the health of all servers.
 * @heartbeat_ms  a silence shorter than three heartbeats is healthy, whatever the threshold.
 */
void autopilot_judge(struct autopilot *autopilot, const struct autopilot_config *config,
                     const struct autopilot_sight sights[], unsigned count, uint64_t last_index,
                     uint64_t heartbeat_ms, int64_t now_ms);

/**
 * Choose a server to be given a vote: one that was healthy and caught up for the stabilization
 * time. That time is not required within 110 % of it after the election, when every server is new.
 * returns  NULL for none.
 */
const struct autopilot_server *autopilot_promotion(const struct autopilot *autopilot,
                                                   const struct autopilot_config *config,
                                                   int64_t now_ms);

/**
 * Choose a server to be removed: one that failed AUTOPILOT_REMOVE_MS ago or earlier, or that nobody
 * has met and that has been silent for AUTOPILOT_UNMET_MS. A voter is removed only while fewer than
 * half of the others failed and min_quorum voters stay.
 * returns  NULL for none.
 */
const struct autopilot_server *autopilot_removal(const struct autopilot *autopilot,
                                                 const struct autopilot_config *config,
                                                 int64_t now_ms);

#endif
