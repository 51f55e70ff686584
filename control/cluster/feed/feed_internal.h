#ifndef LICTOR_FEED_INTERNAL_H
#define LICTOR_FEED_INTERNAL_H

#include <sys/queue.h>

#include "control/base/bytes/id_table.h"
#include "control/cluster/feed/feed.h"
#include "control/cluster/feed/feed_filter.h"
#include "control/cluster/feed/part_source.h"

/* Snapshots that are in memory at a time. */
#define FEED_ENCODINGS_MAX 2

TAILQ_HEAD(subscribers, subscriber);

// A follower's call.
struct subscriber {
        struct id_node by_connection; // of a whole copy in version 0
        struct feed *feed;
        TAILQ_ENTRY(subscriber) entry, queue_entry;
        struct subscribers *queue; // feed->due, ->waiting, ->receiving or NULL
        struct relay_incoming *incoming;
        struct feed_reader *reader; // NULL: none
        bool is_version_0, sees_all;
        bool wants_status;
        uint64_t index;     // no state older than this may be sent
        uint64_t acl_index; // that it has been told

        struct part_reader *part; // NULL: it follows the whole catalog, by what comes below
        uint64_t next;            // the number of the next change to send
        uint64_t until;           // a question makes it go on to this one, whatever the round

        uint64_t view;             // feed_filter_view(), while it waits for a snapshot
        struct encoding *encoding; // that it is receiving
        size_t sent;               // bytes of that
        uint64_t moved_ms;         // when it began to wait, or last took some

        struct question *question; // that the store is being read for
        uint64_t asked, answered;  // the last of each; the answer is sent with the next status
        bool has_answer;
};

// Changes in version 1, which followers with the same place share.
struct shared_batch {
        uint64_t from, to; // numbers of changes
        struct byte_buffer item;
};

// The latest changes, numbered from the start.
struct kept_changes {
        struct delta *ring;
        uint64_t first, end;
        size_t bytes;
        uint64_t base_index; // all changes after it are kept
        struct shared_batch batch;
};

struct feed {
        struct feed_options options;
        struct kept_changes kept;
        struct part_source *parts;
        uint64_t restores;   // of the store
        uint64_t told_index; // of the last command that the store has told
        uint64_t view_key;

        struct subscribers all;
        struct subscribers due;                // to be served in the next turns
        struct subscribers waiting, receiving; // a snapshot; the oldest first
        struct id_table by_connection;
        struct encoding *encodings[FEED_ENCODINGS_MAX];
        bool may_admit; // a waiting follower, as something has changed

        uint64_t round_end; // the number of the first change that waits for the next round
        uint64_t round_ms;  // when the last round began
        uv_timer_t beat, round, transfer;
        uv_idle_t idle;
        unsigned handles_open;
        struct feed_stats stats;
};

static inline const struct acl_identity *identity_of(const struct subscriber *subscriber)
{
        return subscriber->reader != NULL ? subscriber->reader->identity : NULL;
}

// --- feed.c

void feed_contact_of(const struct feed *feed, struct feed_contact *out);
// Move a follower to the end of a queue. @queue  NULL: out of its queue.
void subscriber_queue(struct subscriber *subscriber, struct subscribers *queue);
void subscriber_drop(struct subscriber *take_subscriber);
// Start over if the store's state has been replaced. Followers may be dropped by it.
void feed_notice_restore(struct feed *feed);
/** Forget the kept changes, and give every follower a new copy. */
void feed_start_over(struct feed *feed);

// --- feed_rounds.c

// Have a follower served in one of the next turns, unless it still needs a snapshot.
void subscriber_make_due(struct subscriber *subscriber);
// Send a bounded part of what a follower with a place lacks; it stays due for the rest.
void subscriber_serve(struct subscriber *s, const struct feed_contact *contact);
// @status  is completed.
void subscriber_send_status(struct subscriber *s, const struct feed_contact *contact,
                            struct feed_status *status);
void feed_on_beat(uv_timer_t *timer);
// The store's listener.
void feed_on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count);

// --- feed_changes.c

// returns  0 or -ENOMEM.
int kept_changes_init(struct kept_changes *kept, uint64_t index);
void kept_changes_fini(struct kept_changes *kept);
// Forget all, so that no earlier place is valid.
void kept_changes_restart(struct kept_changes *kept, uint64_t index);
// @with_records  for followers whose rights are limited. returns  whether the catalog has changed.
bool kept_changes_add(struct kept_changes *kept, uint64_t index,
                      const struct store_change changes[], size_t count, bool with_records);
// The number of the first change after an index, which is not below base_index.
uint64_t kept_changes_after(const struct kept_changes *kept, uint64_t index);
// Send a bounded part of the changes before @until. returns  false when it needs a snapshot.
bool subscriber_send_changes(struct subscriber *subscriber, uint64_t until);

// --- feed_snapshots.c

// Give a follower a snapshot, then a place in the changes, and make it due.
void subscriber_await_snapshot(struct subscriber *subscriber);
void subscriber_end_snapshot(struct subscriber *subscriber);
// Free the snapshots that are of no more use, or at the end all.
void feed_trim_snapshots(struct feed *feed);
void feed_forget_snapshots(struct feed *feed);

#endif
