#ifndef CONTROL_LOCAL_SERVICES_EDGES_INTERNAL_H
#define CONTROL_LOCAL_SERVICES_EDGES_INTERNAL_H

// Behind local_edges.h. An edge waits, is applied to the local state, and is then pushed and saved:
//
//      waiting --+--> unpushed --> a batch --> the store, and with it DNS
//        ^  |    +--> unsaved  --> its state file
//        |  v
//        held, by dataplane.panic_share

#include <sys/queue.h>

#include "control/local/services/local_edges.h"

// Edges applied in one turn of the loop, and checks in one command: about a millisecond of work.
#define EDGE_BATCH 128u
// Batches on their way at a time: enough to keep the servers busy during a slow sync of a disk.
#define EDGE_WINDOW 64u
// Work that is not urgent (files, loads, held edges) is done in ticks, a bounded amount in each.
#define EDGE_TICK_MS    20u
#define EDGE_TICK_BURST 128u

struct local_service_entry;
struct panic_group;

// A place in at most one queue.
struct edge_link {
        TAILQ_ENTRY(edge_link) link;
        struct edge_queue *queue; // NULL: in none
        void *owner;
};

struct edge_queue {
        TAILQ_HEAD(edge_links, edge_link) links;
        size_t count;
};

// The part of a check that exists from its delegation or its first edge on.
struct check_edge {
        struct local_check_entry *entry; // NULL: deregistered, while a batch still refers to this
        unsigned reference_count;        // the entry's, and one for each batch
        uint32_t slot;
        bool is_delegated;
        bool is_confirmed; // by the instance or the control thread, and so never held
        uint8_t batch_max; // of its next batch, after a split; else 0
        uint8_t load;
        enum check_health health;     // of the pending edge, like the next two
        char *output;                 // NULL: that of an expired TTL
        uint64_t stamp_ns;            // 0: not to be measured
        uint64_t unanswered_stamp_ns; // of the applied edge, until DNS shows it
        struct edge_link pending, unpushed, unsaved;
};

// The part of a service instance.
struct service_edge {
        struct panic_group *group; // NULL without dataplane.panic_share
        bool is_down;              // as counted there
        uint32_t failed_period;
        struct edge_link failed; // while it uses up its group's share
        uint8_t load;            // damped
        uint64_t stepped_ms;
        struct edge_link moving;
};

struct local_edges {
        struct local_ttl_owner owner; // zeroed: none
        struct edge_queue waiting, unpushed, unsaved;
        struct edge_queue moving;    // services whose load is not yet the reported one
        struct edge_queue panicking; // groups that hold edges
        uv_idle_t idle;              // active while edges can move on
        uv_timer_t tick;
        unsigned batches_in_flight;
        bool listens; // to the store
        double panic_share;
        uv_timer_t period_timer; // ages failures, while there is a share
        uint32_t period;
        uint64_t period_index, previous_index; // the store's, when this period and the last began
        struct btree *groups; // struct panic_group by service name; NULL without a share
        struct log_limit panic_told;
        uint64_t told_until_ms; // the end of the second that the next two count in
        unsigned told, untold[CHECK_CRITICAL + 1];
        struct local_edge_metrics figures;
        struct histogram edge_to_answer;
};

static inline void edge_queue_init(struct edge_queue *queue)
{
        TAILQ_INIT(&queue->links);
        queue->count = 0;
}

static inline void edge_queue_leave(struct edge_link *link)
{
        if (link->queue == NULL)
                return;
        TAILQ_REMOVE(&link->queue->links, link, link);
        link->queue->count--;
        link->queue = NULL;
}

// A link that is in this queue already keeps its place.
static inline void edge_queue_add(struct edge_queue *queue, struct edge_link *link, void *owner)
{
        if (link->queue == queue)
                return;
        edge_queue_leave(link);
        TAILQ_INSERT_TAIL(&queue->links, link, link);
        queue->count++;
        link->queue = queue;
        link->owner = owner;
}

// The queue must not be empty, here and below. returns  the owner of its first link.
static inline void *edge_queue_first(const struct edge_queue *queue)
{
        return TAILQ_FIRST(&queue->links)->owner;
}

static inline void *edge_queue_take(struct edge_queue *queue)
{
        void *owner = edge_queue_first(queue);

        edge_queue_leave(TAILQ_FIRST(&queue->links));
        return owner;
}

// edges.c: a check's edge and its delegation.
struct check_edge *edges_get(struct local_check_entry *entry);
void edges_release(struct check_edge *edge);
// Forgets the pending edge.
void edges_cancel(struct check_edge *edge);
// Queues an expiry that the control thread's heap has found.
void edges_expire(struct local_state *local, struct local_check_entry *entry);
// A check was renewed over HTTP; was registered again; is about to be freed.
void edges_note_renewal(struct local_state *local, struct local_check_entry *entry,
                        const char *status);
void edges_note_definition(struct local_state *local, struct local_check_entry *entry, bool is_new);
void edges_note_removal(struct local_state *local, struct local_check_entry *entry);

// edges_run.c: moves edges on, in turns and ticks of the loop.
void edges_open(struct local_state *local);
void edges_close(struct local_state *local);
void edges_want_turn(struct local_state *local);
void edges_want_tick(struct local_state *local);
// @now_ms  the loop's time, or a test's.
void edges_turn(struct local_state *local, uint64_t now_ms);
void edges_tick(struct local_state *local, uint64_t now_ms);

// edges_push.c: batches for the catalog, and the time until DNS shows them.
void edges_queue_push(struct local_state *local, struct check_edge *edge);
bool edges_can_push(const struct local_state *local);
void edges_push(struct local_state *local);
void edges_stop_listening(struct local_state *local);

// edges_panic.c: dataplane.panic_share.
void edges_set_panic_share(struct local_state *local, double share);
// Counts an instance anew after a change of it or its checks; NULL is allowed.
void edges_count_instance(struct local_state *local, struct local_service_entry *service);
void edges_uncount_instance(struct local_state *local, struct local_service_entry *service);
// Holds an edge that would remove one instance too many. returns  whether it does.
bool edges_hold(struct local_state *local, struct check_edge *edge);
void edges_next_period(struct local_state *local);
void edges_review_held(struct local_state *local);
size_t edges_held_count(const struct local_state *local);

// edges_load.c: damps loads. @service  may be NULL.
void edges_move_load(struct local_state *local, struct local_service_entry *service);
void edges_drop_load(struct local_state *local, struct local_service_entry *service);
void edges_step_loads(struct local_state *local);

#endif
