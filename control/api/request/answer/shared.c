// An answer holds the watches that a blocking query would, and the first that fires withdraws it.
// So none is older than the store.

#include "control/api/request/answer/shared.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <xxhash.h>

#include "control/base/bytes/memory.h"

// A dashboard has a few hundred different requests, a service mesh a thousand, and programs that
// read their configuration some thousands of keys.
#define KEPT_COUNT_MAX 8192u
#define SEEN_SETS      2048u
#define SEEN_WAYS      8u
#define ANSWER_MAX     ((size_t)16 << 20)
#define TOTAL_MAX      ((size_t)32 << 20)
// Estimated bytes of an answer's structures and headers.
#define ANSWER_OVERHEAD 1536u

struct shared_answers {
        struct id_table by_hash;
        TAILQ_HEAD(shared_answer_head, shared_answer) by_use; // the least recently used first
        size_t total;                                         // bytes
        uint64_t seed;
        uint32_t seen[SEEN_SETS][SEEN_WAYS]; // hashes of questions that came once
        uint8_t next_seen[SEEN_SETS];
};

struct shared_answers *shared_answers_create(void)
{
        struct shared_answers *table = memory_get_zeroed(1, sizeof(*table));

        id_table_init(&table->by_hash);
        TAILQ_INIT(&table->by_use);
        // With a seed that can be guessed clients could make hashes collide.
        if (getrandom(&table->seed, sizeof(table->seed), GRND_NONBLOCK) < 0)
                table->seed = uv_hrtime();
        return table;
}

void shared_answers_destroy(struct shared_answers *take_table)
{
        if (take_table == NULL)
                return;
        while (!TAILQ_EMPTY(&take_table->by_use))
                shared_withdraw(TAILQ_FIRST(&take_table->by_use)); // NOLINT(*.Malloc): it unlinks
        id_table_fini(&take_table->by_hash);
        free(take_table);
}

void shared_init(struct shared_answer *answer)
{
        answer->ref_count = 1;
        TAILQ_INIT(&answer->waiters);
}

void shared_release(struct shared_answer *take_answer)
{
        if (--take_answer->ref_count == 0)
                take_answer->destroy(take_answer);
}

void shared_withdraw(struct shared_answer *answer)
{
        struct shared_answers *table = answer->table;

        if (table == NULL)
                return;
        answer->table = NULL;
        watch_set_clear(&answer->watches);
        id_table_remove(&table->by_hash, &answer->node);
        TAILQ_REMOVE(&table->by_use, answer, by_use);
        table->total -= answer->size;
        acl_identity_release((struct acl_identity *)answer->key.identity);
        free((void *)answer->key.bytes);
        shared_release(answer);
}

static void on_touched(struct watch *watch)
{
        shared_withdraw(watch->arg);
}

// An unfired watch means that the body is up to date. The index may have grown without it.
static bool is_up_to_date(struct shared_answer *answer)
{
        const uint64_t applied = store_applied_index(answer->scope.store);

        if (answer->restores != store_restore_count(answer->scope.store))
                return false;
        if (answer->applied == applied)
                return true;
        answer->applied = applied;
        return answer->is_watched && read_scope_index(&answer->scope) == answer->index;
}

static bool is_same_key(const struct shared_key *a, const struct shared_key *b)
{
        return a->len == b->len && a->tells_filtered == b->tells_filtered &&
               memcmp(a->bytes, b->bytes, a->len) == 0 && acl_same_rights(a->identity, b->identity);
}

struct shared_answer *shared_find(struct shared_answers *table, struct shared_key *key)
{
        struct shared_answer *answer;

        key->hash = XXH3_64bits_withSeed(key->bytes, key->len,
                                         table->seed + acl_rights_hash(key->identity) +
                                             key->tells_filtered);
        answer = (struct shared_answer *)id_table_find(&table->by_hash, key->hash);
        if (answer == NULL)
                return NULL;
        if (!is_same_key(&answer->key, key) || !is_up_to_date(answer)) {
                shared_withdraw(answer);
                return NULL;
        }
        TAILQ_REMOVE(&table->by_use, answer, by_use);
        TAILQ_INSERT_TAIL(&table->by_use, answer, by_use);
        answer->is_wanted = true;
        return answer;
}

bool shared_came_before(struct shared_answers *table, const struct shared_key *key,
                        const struct read *read, uint64_t index)
{
        // A lone watcher asks again and again, but never twice for the same state.
        const uint32_t mark =
            (uint32_t)(key->hash >> 32) + (read->options.min_index > 0 ? (uint32_t)index : 0);
        const size_t set = key->hash % SEEN_SETS;

        for (size_t way = 0; way < SEEN_WAYS; way++) {
                if (table->seen[set][way] == mark)
                        return true;
        }
        table->seen[set][table->next_seen[set]++ % SEEN_WAYS] = mark;
        return false;
}

static void make_room(struct shared_answers *table)
{
        while (table->total > TOTAL_MAX || table->by_hash.count > KEPT_COUNT_MAX)
                shared_withdraw(TAILQ_FIRST(&table->by_use)); // NOLINT(*.Malloc): it unlinks
}

void shared_offer(struct shared_answers *table, struct shared_answer *answer,
                  const struct shared_key *key, const struct read *read, bool is_wanted)
{
        const size_t name_size = strlen(read->name) + 1;
        char *texts = memory_get(key->len + name_size);

        answer->key = *key;
        answer->key.bytes = memcpy(texts, key->bytes, key->len);
        answer->key.identity = acl_identity_hold(key->identity);
        answer->scope = read_scope_of(read);
        answer->scope.name = memcpy(texts + key->len, read->name, name_size);
        answer->index = read_scope_index(&answer->scope);
        answer->applied = store_applied_index(read->store);
        answer->restores = store_restore_count(read->store);
        answer->is_watched = read_is_within_scope(read);
        answer->is_wanted = is_wanted;
        answer->watches = (struct watch_set){.fire = on_touched, .arg = answer};
        read_scope_watch(&answer->scope, &answer->watches);
        answer->table = table;
        answer->ref_count++;
        answer->node.id = key->hash;
        answer->size = key->len + name_size + ANSWER_OVERHEAD;
        table->total += answer->size;
        id_table_add(&table->by_hash, &answer->node);
        TAILQ_INSERT_TAIL(&table->by_use, answer, by_use);
        make_room(table);
}

void shared_finish(struct shared_answer *answer, size_t size, struct turn_queue *turns)
{
        struct shared_waiter *waiter;

        answer->is_made = true;
        TAILQ_FOREACH(waiter, &answer->waiters, entry)
        {
                turn_queue_add(turns, &waiter->turn);
        }
        if (size > ANSWER_MAX || !answer->is_wanted) {
                shared_withdraw(answer);
        } else if (answer->table != NULL) {
                answer->size += size;
                answer->table->total += size;
                make_room(answer->table);
        }
}

void shared_wait(struct shared_answer *answer, struct shared_waiter *waiter)
{
        waiter->answer = answer;
        answer->ref_count++;
        TAILQ_INSERT_TAIL(&answer->waiters, waiter, entry);
}

void shared_leave(struct shared_waiter *waiter)
{
        struct shared_answer *answer = waiter->answer;

        turn_item_cancel(&waiter->turn);
        if (answer == NULL)
                return;
        waiter->answer = NULL;
        TAILQ_REMOVE(&answer->waiters, waiter, entry);
        if (!answer->is_made && TAILQ_EMPTY(&answer->waiters)) {
                shared_withdraw(answer);
                answer->abandon(answer);
        }
        shared_release(answer); // NOLINT(*.Malloc): the waiter's reference has kept it
}
