#include "raft/node/round_trips.h"

#include "raft/node/node_internal.h"

const struct round_trips *raft_node_round_trips(const struct raft_node *node,
                                                raft_server_id follower)
{
        for (unsigned i = 0; i < RAFT_SERVER_MAX; i++)
                if (node->round_trips[i].follower == follower)
                        return &node->round_trips[i];
        return NULL;
}

// A new follower takes the place of one that the configuration does not name.
static struct round_trips *find_or_add(struct raft_node *node, raft_server_id follower)
{
        struct round_trips *trips = (struct round_trips *)raft_node_round_trips(node, follower);

        for (unsigned i = 0; trips == NULL && i < RAFT_SERVER_MAX; i++) {
                if (configuration_find(raft_configuration(node->raft),
                                       node->round_trips[i].follower) != NULL)
                        continue;
                node->round_trips[i] = (struct round_trips){.follower = follower};
                return &node->round_trips[i];
        }
        return trips;
}

static void start_timer(struct round_trip_timer *timer, raft_term term, uint64_t awaited)
{
        timer->sent_us = node_now_us();
        timer->term = term;
        timer->awaited = awaited;
}

void round_trips_begin(struct raft_node *node, const struct raft_message *request)
{
        struct round_trips *trips = find_or_add(node, request->to);
        const bool has_entries = request->entry_count > 0;
        struct round_trip_timer *timer;

        if (trips == NULL)
                return;
        // From the first chunk to the append response that follows the installation.
        if (request->type == RAFT_SNAPSHOT_REQUEST) {
                if (request->offset == 0)
                        start_timer(&trips->snapshot, request->term, request->log_index);
                return;
        }
        trips->entries_sent += request->entry_count;
        timer = has_entries ? &trips->append : &trips->heartbeat;
        if (timer->sent_us != 0 &&
            (node_now_us() - timer->sent_us) / 1000 < node->options.election_timeout_ms)
                return;
        start_timer(timer, request->term,
                    has_entries ? request->log_index + request->entry_count : request->round);
}

static void stop_timer(struct round_trip_timer *timer, raft_term term, uint64_t reached)
{
        if (timer->sent_us == 0 || term != timer->term || reached < timer->awaited)
                return;
        summary_add(&timer->times, (double)(node_now_us() - timer->sent_us) / 1000, time(NULL));
        timer->sent_us = 0;
}

void round_trips_end(struct raft_node *node, const struct raft_message *response)
{
        struct round_trips *trips =
            (struct round_trips *)raft_node_round_trips(node, response->from);

        if (trips == NULL)
                return;
        stop_timer(&trips->heartbeat, response->term, response->round);
        if (response->refused) {
                trips->append.sent_us = 0;
                return;
        }
        stop_timer(&trips->snapshot, response->term, response->log_index);
        stop_timer(&trips->append, response->term, response->log_index);
}
