// Each job has a thread of its own, since one that streams waits for its client. Starting a thread
// costs far less than the trial that comes before it.

#include "control/state/reader/reader.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/process/thread.h"

#define TRIAL_NS 1000000u
// Once trials have taken this long in a turn, further ones get only a few rows.
#define TURN_NS   3000000u
#define LATE_ROWS 16u
// Rows between two looks at the clock.
#define TRIAL_STEP 4u
// Callers are hashed to buckets, as in stochastic fair queueing.
#define BUCKET_COUNT 64u
// Jobs of a bucket that compute: one for each processor beside the loop's, within these bounds.
#define BUCKET_BUSY_MIN 2u
#define BUCKET_BUSY_MAX 16u
// This many buckets can be fully busy at once.
#define BUSY_BUCKETS 4u
// With those that wait for their clients. A bucket may always have as many as may compute.
#define BUCKET_THREAD_MAX 256u
#define THREAD_MAX        1024u
#define RETRY_MS          100u
// Of a JSON value: members, items, and so many bytes of text, count as a part each.
#define LARGE_PARTS    4096
#define TEXT_PART_LEN  64u
#define SIZE_DEPTH_MAX 8u

TAILQ_HEAD(read_jobs, read_job);

struct reader_bucket {
        struct read_jobs waiting;
        unsigned busy_count, thread_count;
};

struct reader {
        struct store *store;
        struct work_meter *trial_meter;
        uint64_t trial_end_rows, trial_end_ns, asked_ns;
        uint64_t turn_ms, turn_spent_ns; // the loop's time, and what trials have taken at it
        struct reader_bucket buckets[BUCKET_COUNT];
        unsigned next_bucket, bucket_busy_max;
        unsigned busy_count, thread_count;
        size_t waiting_count, open_count; // jobs without a thread; jobs that are not done
        uint64_t job_count;
        bool is_closing;
        unsigned open_handle_count;
        uv_timer_t retry; // after the system has refused a thread
        int wake_fd;      // not a uv_async_t, for which the loop spins if it preempts the sender
        uv_poll_t wake;
        pthread_mutex_t lock;
        struct read_jobs reported; // under the lock
};

// --- Trials.

static bool trial_may_go_on(void *arg)
{
        struct reader *reader = arg;
        struct work_meter *meter = reader->trial_meter;
        const uint64_t now_ns = uv_hrtime();

        // Most reads end before they first get here.
        if (reader->trial_end_ns == 0)
                reader->trial_end_ns = now_ns + TRIAL_NS;
        else
                reader->turn_spent_ns += now_ns - reader->asked_ns;
        reader->asked_ns = now_ns;
        meter->ask_at = meter->rows + TRIAL_STEP;
        return meter->rows < reader->trial_end_rows && now_ns < reader->trial_end_ns;
}

bool reader_try(struct reader *reader, read_fn run, void *arg)
{
        return reader_try_on(reader, reader->store, run, arg);
}

bool reader_try_on(struct reader *reader, struct store *store, read_fn run, void *arg)
{
        struct work_meter *meter = reader->trial_meter = store_meter(store);
        bool has_stopped;

        if (reader->turn_ms != uv_now(reader->wake.loop))
                reader->turn_spent_ns = 0;
        reader->turn_ms = uv_now(reader->wake.loop);
        reader->trial_end_rows =
            meter->rows + (reader->turn_spent_ns < TURN_NS ? READER_TRIAL_ROWS : LATE_ROWS);
        reader->trial_end_ns = 0;
        *meter = (struct work_meter){meter->rows, meter->rows + 2, trial_may_go_on, reader, false};
        run(arg, store);
        has_stopped = meter->has_stopped;
        *meter = (struct work_meter){.rows = meter->rows};
        return !has_stopped;
}

// --- A job's thread.

static void report(struct read_job *job, bool has_ended)
{
        struct reader *reader = job->reader;

        // All under the lock: after it the job and the reader may be gone.
        pthread_mutex_lock(&reader->lock);
        if (!job->is_reported)
                TAILQ_INSERT_TAIL(&reader->reported, job, reported);
        job->is_reported = true;
        job->has_ended = has_ended;
        eventfd_write(reader->wake_fd, 1);
        pthread_mutex_unlock(&reader->lock);
}

void read_job_signal(struct read_job *job)
{
        report(job, false);
}

static bool job_may_go_on(void *arg)
{
        struct read_job *job = arg;

        if (job->between_rows != NULL)
                job->between_rows(job->arg);
        return !read_job_is_cancelled(job);
}

static void *run_job(void *arg)
{
        struct read_job *job = arg;
        const struct store *view = store_view_open(job->snapshot, &job->meter);

        thread_give_way("lictor-read");
        job->run(job->arg, view);
        store_view_close(view);
        report(job, true);
        return NULL;
}

// --- The queue.

static void on_retry(uv_timer_t *timer);

static bool begin_job(struct reader *reader, struct read_job *job)
{
        pthread_t thread;

        if (thread_start(&thread, run_job, job) < 0) {
                uv_timer_start(&reader->retry, on_retry, RETRY_MS, 0);
                return false;
        }
        pthread_detach(thread);
        TAILQ_REMOVE(&job->bucket->waiting, job, waiting);
        job->has_thread = true;
        job->bucket->busy_count++;
        job->bucket->thread_count++;
        reader->busy_count++;
        reader->thread_count++;
        reader->waiting_count--;
        reader->job_count++;
        return true;
}

static void begin_jobs(struct reader *reader)
{
        unsigned passed = 0;

        while (reader->waiting_count > 0 && passed < BUCKET_COUNT &&
               reader->busy_count < BUSY_BUCKETS * reader->bucket_busy_max) {
                struct reader_bucket *bucket =
                    &reader->buckets[reader->next_bucket++ % BUCKET_COUNT];
                const unsigned thread_max =
                    reader->thread_count < THREAD_MAX ? BUCKET_THREAD_MAX : reader->bucket_busy_max;

                if (TAILQ_EMPTY(&bucket->waiting) ||
                    bucket->busy_count >= reader->bucket_busy_max ||
                    bucket->thread_count >= thread_max)
                        passed++;
                else if (begin_job(reader, TAILQ_FIRST(&bucket->waiting)))
                        passed = 0;
                else
                        return;
        }
}

static void on_retry(uv_timer_t *timer)
{
        begin_jobs(timer->data);
}

void reader_start(struct reader *reader, struct read_job *job, uint64_t caller)
{
        reader_start_on(reader, reader->store, job, caller);
}

void reader_start_on(struct reader *reader, struct store *store, struct read_job *job,
                     uint64_t caller)
{
        job->reader = reader;
        job->bucket = &reader->buckets[caller % BUCKET_COUNT];
        job->snapshot = store_snapshot_gather(store);
        job->meter = (struct work_meter){.may_go_on = job_may_go_on, .arg = job};
        TAILQ_INSERT_TAIL(&job->bucket->waiting, job, waiting);
        reader->waiting_count++;
        reader->open_count++;
        uv_ref((uv_handle_t *)&reader->wake);
        begin_jobs(reader);
}

void read_job_cancel(struct read_job *job)
{
        if (atomic_exchange(&job->is_cancelled, true) || job->has_thread)
                return;
        TAILQ_REMOVE(&job->bucket->waiting, job, waiting);
        job->reader->waiting_count--;
        report(job, true);
}

void read_job_set_paced(struct read_job *job)
{
        if (job->is_paced || !job->has_thread)
                return;
        job->is_paced = true;
        job->bucket->busy_count--;
        job->reader->busy_count--;
        begin_jobs(job->reader);
}

static void end_job(struct reader *reader, struct read_job *job)
{
        job->bucket->thread_count -= job->has_thread;
        reader->thread_count -= job->has_thread;
        read_job_set_paced(job);
        store_snapshot_release(job->snapshot);
        job->done(job->arg);
        reader->open_count--;
}

static void on_closed(uv_handle_t *handle)
{
        struct reader *reader = handle->data;

        if (--reader->open_handle_count > 0)
                return;
        close(reader->wake_fd);
        pthread_mutex_destroy(&reader->lock);
        free(reader);
}

static void rest_if_idle(struct reader *reader)
{
        if (reader->open_count > 0)
                return;
        uv_unref((uv_handle_t *)&reader->wake);
        if (reader->is_closing) {
                uv_close((uv_handle_t *)&reader->wake, on_closed);
                uv_close((uv_handle_t *)&reader->retry, on_closed);
        }
}

// What is left after a millisecond is for the next turn, as the descriptor stays readable.
static void on_wake(uv_poll_t *wake, int status, int events)
{
        const uint64_t until_ns = uv_hrtime() + TRIAL_NS;
        struct reader *reader = wake->data;
        struct read_job *job;

        (void)status, (void)events;
        do {
                bool has_ended = false;
                eventfd_t count;

                pthread_mutex_lock(&reader->lock);
                job = TAILQ_FIRST(&reader->reported);
                if (job != NULL) {
                        TAILQ_REMOVE(&reader->reported, job, reported);
                        job->is_reported = false;
                        has_ended = job->has_ended;
                } else {
                        eventfd_read(reader->wake_fd, &count);
                }
                pthread_mutex_unlock(&reader->lock);
                if (has_ended)
                        end_job(reader, job);
                else if (job != NULL)
                        job->heard(job->arg);
        } while (job != NULL && uv_hrtime() < until_ns);
        begin_jobs(reader);
        rest_if_idle(reader);
}

static unsigned processors_beside_loop(void)
{
        cpu_set_t cpus;
        const unsigned count =
            sched_getaffinity(0, sizeof(cpus), &cpus) == 0 ? (unsigned)CPU_COUNT(&cpus) - 1 : 0;

        return count < BUCKET_BUSY_MIN   ? BUCKET_BUSY_MIN
               : count > BUCKET_BUSY_MAX ? BUCKET_BUSY_MAX
                                         : count;
}

int reader_create(uv_loop_t *loop, struct store *store, struct reader **out)
{
        struct reader *reader = memory_get_zeroed(1, sizeof(*reader));
        int ret;

        reader->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        ret = reader->wake_fd < 0 ? -errno : uv_poll_init(loop, &reader->wake, reader->wake_fd);
        if (ret < 0) {
                if (reader->wake_fd >= 0)
                        close(reader->wake_fd);
                free(reader);
                return ret;
        }
        reader->store = store;
        reader->bucket_busy_max = processors_beside_loop();
        for (unsigned i = 0; i < BUCKET_COUNT; i++)
                TAILQ_INIT(&reader->buckets[i].waiting);
        TAILQ_INIT(&reader->reported);
        pthread_mutex_init(&reader->lock, NULL);
        uv_timer_init(loop, &reader->retry);
        reader->wake.data = reader->retry.data = reader;
        reader->open_handle_count = 2;
        uv_poll_start(&reader->wake, UV_READABLE, on_wake);
        uv_unref((uv_handle_t *)&reader->wake);
        *out = reader;
        return 0;
}

void reader_close(struct reader *take_reader)
{
        if (take_reader == NULL)
                return;
        take_reader->is_closing = true;
        rest_if_idle(take_reader);
}

uint64_t reader_job_count(const struct reader *reader)
{
        return reader->job_count;
}

// --- Large JSON values.

// returns  what is left of @parts; the walk ends when that is below 0.
static long count_down(const json_t *value, long parts, unsigned depth)
{
        parts -= 1 + (long)(json_string_length(value) / TEXT_PART_LEN);
        if (depth == SIZE_DEPTH_MAX)
                return parts;
        for (size_t i = 0; parts >= 0 && i < json_array_size(value); i++)
                parts = count_down(json_array_get(value, i), parts, depth + 1);
        for (void *at = json_object_iter((json_t *)value); parts >= 0 && at != NULL;
             at = json_object_iter_next((json_t *)value, at))
                parts = count_down(json_object_iter_value(at), parts, depth + 1);
        return parts;
}

static bool is_large(const json_t *value)
{
        return count_down(value, LARGE_PARTS, 0) < 0;
}

bool reader_takes_value(const struct store *store, const json_t *value)
{
        struct work_meter *meter = store_meter(store);

        if (meter->may_go_on == trial_may_go_on && is_large(value))
                meter->has_stopped = true;
        return !meter->has_stopped;
}

struct discarding {
        struct read_job job;
        json_t *value;
};

static void discard(void *arg, const struct store *store)
{
        (void)store;
        json_decref(((struct discarding *)arg)->value);
}

void reader_discard(struct reader *reader, json_t *take_value)
{
        struct discarding *discarding;

        if (reader == NULL || take_value == NULL || take_value->refcount > 1 ||
            !is_large(take_value)) {
                json_decref(take_value);
                return;
        }
        discarding = memory_get(sizeof(*discarding));
        *discarding =
            (struct discarding){{.run = discard, .done = free, .arg = discarding}, take_value};
        reader_start(reader, &discarding->job, 0);
}
