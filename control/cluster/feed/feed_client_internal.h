#ifndef LICTOR_FEED_CLIENT_INTERNAL_H
#define LICTOR_FEED_CLIENT_INTERNAL_H

#include "control/cluster/feed/feed_client.h"

/* The loop's time for items, or for those who have waited, before others have their turn. */
#define FEED_CLIENT_TURN_NS 2000000u

TAILQ_HEAD(feed_waits, feed_wait);

// An item that came while earlier ones were still being taken in.
struct held_item {
        STAILQ_ENTRY(held_item) entry;
        uint64_t heard_ms;
        size_t len;
        uint8_t bytes[];
};

struct feed_questions {
        uint64_t wanted, sent, answered;
        bool is_open; // the one sent last
        bool is_stopped;
        struct relay_call *call; // INDEX, while no call in version 1 is open
        uint64_t index;          // its answer, which the copy has yet to reach; or 0
        struct feed_waits waiting, ready;
        uv_timer_t soon, deadlines;
        uv_idle_t idle;
};

struct feed_client {
        struct feed_client_options options;

        struct relay_call *call; // NULL: it is to be tried again
        uint8_t version;         // of that call
        bool has_items;          // from that call
        bool current;            // in that call the copy has caught up with its server
        bool is_refused;
        unsigned failures;
        uint64_t unfit_since_ms, patience_ms; // with a server that is behind; 0: it is not

        STAILQ_HEAD(held_items, held_item) held;
        size_t held_len;           // in bytes
        uint64_t turn_ms, turn_ns; // the loop's time, and what items have taken at that time
        struct byte_buffer packed; // the pieces of a snapshot so far
        struct snapshot_load *snapshot_load;
        struct feed_item snapshot; // the one being taken in, but for its bytes

        enum { COPY_NONE, COPY_WHOLE, COPY_PART } based; // what the store holds at index
        uint64_t cluster_id, index;
        uint64_t heard_ms, contact_ms, flags;
        bool ever, is_exact;
        uint64_t snapshots, deltas;

        struct part_copy part;
        uint64_t left_index, left_restores; // the store's, after the last write of a part

        struct feed_questions questions;
        uv_timer_t retry, doubt, expiry;
        uv_idle_t idle;
        unsigned handles_open;
};

// Whether notes can be sent.
static inline bool feed_client_is_open(const struct feed_client *feed_client)
{
        return feed_client->call != NULL && feed_client->version > 0 && feed_client->has_items;
}

// --- feed_client.c

void feed_client_send_note(struct feed_client *feed_client, const struct feed_note *note);
// End the call, and begin with a snapshot in the next.
void feed_client_begin_anew(struct feed_client *feed_client, const char *what);
void feed_client_become_current(struct feed_client *feed_client);
void feed_client_doubt(struct feed_client *feed_client);
// Go to another server if this one stays unfit.
void feed_client_judge_server(struct feed_client *feed_client, bool is_fit);
void feed_client_follow(struct feed_client *feed_client);

// --- feed_client_items.c

void feed_client_on_item(void *arg, const uint8_t *bytes, size_t len);
void feed_client_on_taken_in(void *arg, int result);
void feed_client_drop_items(struct feed_client *feed_client);

// --- feed_client_waits.c

void feed_questions_init(struct feed_client *feed_client);
// End all waits with an error.
void feed_questions_stop(struct feed_client *feed_client);
// The call has opened or ended: ask again. @error  NULL, or why this attempt has brought no part.
void feed_questions_restart(struct feed_client *feed_client, const char *error);
void feed_questions_take_answer(struct feed_client *feed_client, uint64_t question,
                                const char *error);
// End the waits that the copy now satisfies.
void feed_questions_review(struct feed_client *feed_client);

// --- feed_client_names.c

// Whether the store has what the part's names say, and nothing else.
bool feed_client_has_part(const struct feed_client *feed_client);
// Note that it has, after a write.
void feed_client_note_part(struct feed_client *feed_client);
// Ask a new server for all names.
void feed_client_want_all(struct feed_client *feed_client);

#endif
