#ifndef RAFT_NODE_ROUND_TRIPS_H
#define RAFT_NODE_ROUND_TRIPS_H

/**
 * How long followers take to answer their leader, for metrics. Requests are pipelined, so as in TCP
 * one at a time is timed; it counts as lost after an election timeout.
 */

#include "raft/node/node.h"

struct round_trip_timer {
        uint64_t sent_us; /* 0: no request is being timed */
        raft_term term;
        uint64_t awaited; /* the heartbeat's round, or the index of the last entry */
        struct summary times;
};

struct round_trips {
        raft_server_id follower;
        struct round_trip_timer heartbeat, append, snapshot;
        uint64_t entries_sent;
};

/** Borrowed until the next event. returns  NULL if this server has not led that one. */
const struct round_trips *raft_node_round_trips(const struct raft_node *node,
                                                raft_server_id follower);

#endif
