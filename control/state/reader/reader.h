#ifndef CONTROL_STATE_READER_READER_H
#define CONTROL_STATE_READER_READER_H

/**
 * Keeps reads of the store from holding the loop. A read is a function of a store. It is first
 * tried on the loop, where the store's meter stops it after a millisecond or READER_TRIAL_ROWS
 * rows. If so it runs again as a job: in a thread, on a snapshot. Reads need not know their size.
 *
 * context  the control thread, unless said otherwise.
 */

#include <jansson.h>
#include <stdatomic.h>
#include <sys/queue.h>
#include <uv.h>

#include "control/state/store/store.h"

#define READER_TRIAL_ROWS 1024u

struct reader;

/* It may find its walks ended early, and must neither fail nor leave a trace because of that. */
typedef void (*read_fn)(void *arg, const struct store *store);

/* A member of its owner, which sets the first five and zeroes the rest. */
struct read_job {
        read_fn run;                     /* in a thread */
        void (*between_rows)(void *arg); /* in that thread, after each row; may be NULL */
        void (*heard)(void *arg);        /* after read_job_signal() */
        void (*done)(void *arg);         /* once, in a later turn; also after a cancel */
        void *arg;

        struct reader *reader;
        struct reader_bucket *bucket;
        struct store_snapshot *snapshot;
        struct work_meter meter;
        atomic_bool is_cancelled;
        bool has_thread, is_paced;
        bool is_reported, has_ended; /* under the reader's lock */
        TAILQ_ENTRY(read_job) waiting, reported;
};

/** @store  borrowed until the reader is freed. returns  0 or a negative errno. */
int reader_create(uv_loop_t *loop, struct store *store, struct reader **out);
/** It is freed once its jobs are done, for which the loop goes on. NULL is allowed. */
void reader_close(struct reader *take_reader);

/** Try a read on the loop. returns  false when it was stopped, and its result is to be discarded.
 */
bool reader_try(struct reader *reader, read_fn run, void *arg);

/**
 * Run a job on the state as it is now.
 * @caller  a hash of who asks. Callers take turns, and none occupies all threads.
 */
void reader_start(struct reader *reader, struct read_job *job, uint64_t caller);
/** Both for another store than the reader's own, which must last as long. */
bool reader_try_on(struct reader *reader, struct store *store, read_fn run, void *arg);
void reader_start_on(struct reader *reader, struct store *store, struct read_job *job,
                     uint64_t caller);

/** Stop a job's walks. One that has not begun is not run. */
void read_job_cancel(struct read_job *job);
/** context  any thread. */
static inline bool read_job_is_cancelled(struct read_job *job)
{
        return atomic_load_explicit(&job->is_cancelled, memory_order_relaxed);
}

/** Stop its own walks. context  the job's thread. */
static inline void read_job_give_up(struct read_job *job)
{
        atomic_store(&job->is_cancelled, true);
}

/** Have job->heard called. context  the job's thread. */
void read_job_signal(struct read_job *job);
/** From now on the job mostly waits for its client, so that another may begin. */
void read_job_set_paced(struct read_job *job);

/** In a read, before it encodes a value: a large one stops a trial. returns  false then. */
bool reader_takes_value(const struct store *store, const json_t *value);
/** json_decref(), for the last reference to a large value in a thread. */
void reader_discard(struct reader *reader, json_t *take_value);

/** How many reads have run in threads. */
uint64_t reader_job_count(const struct reader *reader);

#endif
