#ifndef LICTOR_REQUEST_SHARED_H
#define LICTOR_REQUEST_SHARED_H

// Answers that callers with the same question and the same rights share, by HTTP or Consul's RPC:
// while a thread makes one, and afterwards until what it shows changes.

#include "control/api/reads/reads.h"
#include "control/base/bytes/id_table.h"
#include "control/base/turns/turn_queue.h"
#include "control/state/reader/reader.h"

struct shared_answers;
struct shared_answer;

// A question: all that its answer depends on, but the store.
struct shared_key {
        const void *bytes;
        size_t len;
        const struct acl_identity *identity;
        bool tells_filtered;
        uint64_t hash; // set by shared_find()
};

// A member of who waits for an answer. turn.run is called, in its own turn, when that is made.
struct shared_waiter {
        struct turn_item turn;
        struct shared_answer *answer; // a reference; NULL while it does not wait
        TAILQ_ENTRY(shared_waiter) entry;
};

// The first member of a protocol's own structure, zeroed but for the two functions.
struct shared_answer {
        struct id_node node;
        void (*abandon)(struct shared_answer *answer); // nobody waits for it any more
        void (*destroy)(struct shared_answer *take_answer);
        bool is_made;
        TAILQ_HEAD(shared_waiter_head, shared_waiter) waiters;

        // For shared.c.
        size_t ref_count, size;
        struct shared_answers *table; // NULL: it is not found
        TAILQ_ENTRY(shared_answer) by_use;
        struct shared_key key;
        struct read_scope scope;
        struct watch_set watches;
        uint64_t index, applied, restores; // when it was last known to be up to date
        bool is_watched, is_wanted;
};

// Never NULL. The second leaves waiters their answers.
struct shared_answers *shared_answers_create(void);
void shared_answers_destroy(struct shared_answers *take_table);

// The answer that is, or will be, right for the store's present state; borrowed. Or NULL.
struct shared_answer *shared_find(struct shared_answers *table, struct shared_key *key);
// After a miss: whether the question came before, so that keeping its answer pays.
bool shared_came_before(struct shared_answers *table, const struct shared_key *key,
                        const struct read *read, uint64_t index);

// Begin an answer, with one reference.
void shared_init(struct shared_answer *answer);
void shared_release(struct shared_answer *take_answer);
// Let a read's answer be found. @is_wanted  keep it even if only one has waited for it.
void shared_offer(struct shared_answers *table, struct shared_answer *answer,
                  const struct shared_key *key, const struct read *read, bool is_wanted);
// It is not found any more.
void shared_withdraw(struct shared_answer *answer);
// It has been made, and has about @size bytes. Its waiters are put into @turns.
void shared_finish(struct shared_answer *answer, size_t size, struct turn_queue *turns);

// Begin to wait for an answer that is not made yet; end that, before or after it is.
void shared_wait(struct shared_answer *answer, struct shared_waiter *waiter);
void shared_leave(struct shared_waiter *waiter);

#endif
