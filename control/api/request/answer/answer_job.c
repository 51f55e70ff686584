// An answer that a thread writes. It is made whole, for all who wait, while it is at most a few
// pieces for each of them. A longer one is sent to the first while it is written, and the others
// ask again by themselves.

#include <stdlib.h>
#include <string.h>

#include "control/agent/call.h"
#include "control/api/request/answer/answer_internal.h"
#include "control/api/request/answer/from_copy.h"
#include "control/api/request/answer/stream.h"
#include "control/api/request/context.h"
#include "control/base/bytes/memory.h"

#define PIECE_LEN        ((size_t)256 << 10)
#define WHOLE_PER_WAITER ((size_t)1 << 20)
#define WHOLE_MAX        ((size_t)256 << 20)
#define PATIENCE_S       900u

enum phase {
        GATHERING,
        MEASURING, // too long, but its head is not known yet: it is written twice
        STREAMING,
};

struct answer_job {
        struct read_job job;
        struct api_answer *answer; // a reference while the job runs
        const struct api_query *query;
        struct turn_queue *turns;
        void *given;
        atomic_size_t whole_max;
        struct api_stream stream;
        struct http_request *streamed_to; // NULL before, and when that has ended
        bool has_streamed, has_ended;

        // The thread's, but while it waits for the stream to open.
        enum phase phase;
        struct api_writing writing;
        struct arena arena; // of the writing's texts
};

// --- In the thread.

static void between_rows(void *arg)
{
        struct answer_job *job = arg;
        struct api_writing *writing = &job->writing;

        if (writing->w.len < PIECE_LEN)
                return;
        if (job->phase == GATHERING) {
                if (writing->w.len <= atomic_load_explicit(&job->whole_max, memory_order_relaxed))
                        return;
                job->phase = api_writing_is_settled(writing) ? STREAMING : MEASURING;
                writing->outcome.is_filtered |= writing->found.is_filtered;
                if (job->phase == STREAMING)
                        api_stream_await(&job->stream);
        }
        if (job->phase == STREAMING)
                api_stream_put(&job->stream, writing->w.data, writing->w.len, false);
        json_writer_drain(&writing->w);
}

static void run(void *arg, const struct store *store)
{
        struct answer_job *job = arg;
        struct api_writing *writing = &job->writing;

        api_writing_run(writing, job->query->write, store);
        if (job->phase == MEASURING && !writing->outcome.has_failed) {
                json_writer_fini(&writing->w);
                job->phase = GATHERING;
                writing->is_settled = true;
                api_writing_run(writing, job->query->write, store);
        }
        if (job->phase != STREAMING)
                return;
        if (!writing->outcome.has_failed && !read_job_is_cancelled(&job->job))
                api_stream_put(&job->stream, writing->w.data, writing->w.len, true);
        json_writer_fini(&writing->w);
}

// --- Those who wait.

static void end_waiting(void *take_read)
{
        struct api_read *read = take_read;

        shared_leave(&read->waiter);
        free(read);
}

static void on_turn(void *arg)
{
        struct api_read *read = arg;

        http_request_on_cancel(read->request, NULL, NULL);
        if (read->waiter.answer != NULL) {
                api_answer_send(read, (struct api_answer *)read->waiter.answer);
                end_waiting(read);
        } else {
                read->is_alone = true;
                api_read_again(read);
        }
}

void answer_job_join(struct api_answer *answer, const struct api_read *from)
{
        struct api_read *read = memory_get(sizeof(*read));
        struct answer_job *job = answer->job;
        const size_t whole_max = atomic_load(&job->whole_max);

        *read = *from;
        read->base.filter = NULL;
        read->blocking = NULL;
        read->given = read->query->is_own ? job->given : NULL;
        read->waiter = (struct shared_waiter){
            .turn = {.run = on_turn, .arg = read, .caller = api_caller_hash(read->request)}};
        shared_wait(&answer->shared, &read->waiter);
        http_request_on_cancel(read->request, end_waiting, read);
        if (!http_request_takes_stream(read->request))
                atomic_store(&job->whole_max, SIZE_MAX);
        else if (whole_max < WHOLE_MAX)
                atomic_store(&job->whole_max, whole_max + WHOLE_PER_WAITER);
}

// --- Streams.

static void stop(struct answer_job *job)
{
        if (!job->has_ended)
                read_job_cancel(&job->job);
        api_stream_close(&job->stream);
}

void answer_job_abandon(struct shared_answer *answer)
{
        struct answer_job *job = ((struct api_answer *)answer)->job;

        if (job->streamed_to == NULL)
                stop(job);
}

static long read_stream(void *arg, char *out, size_t size)
{
        struct answer_job *job = arg;

        return api_stream_read(&job->stream, out, size, job->has_ended);
}

static void end_stream(void *arg)
{
        struct answer_job *job = arg;

        job->streamed_to = NULL;
        stop(job);
        shared_release(&job->answer->shared);
}

static void stream_to(struct answer_job *job, struct api_read *take_read)
{
        const struct api_outcome outcome = job->writing.outcome;
        struct http_request *request = take_read->request;
        const bool is_gzip = http_request_takes_gzip(request);

        job->streamed_to = request;
        job->answer->shared.ref_count++;
        http_request_on_cancel(request, NULL, NULL);
        (void)api_answer_head(take_read, &outcome, &job->answer->tally);
        end_waiting(take_read);
        if (is_gzip)
                http_reply_header(request, "Content-Encoding", "gzip");
        read_job_set_paced(&job->job);
        api_stream_open(&job->stream, is_gzip);
        http_request_promise_end(request);
        http_reply_stream(request, outcome.status, outcome.content_type, read_stream, end_stream,
                          job);
}

static void begin_stream(struct answer_job *job)
{
        struct shared_answer *shared = &job->answer->shared;
        struct shared_waiter *waiter = TAILQ_FIRST(&shared->waiters);

        job->has_streamed = true;
        shared_withdraw(shared);
        if (waiter != NULL &&
            http_request_takes_stream(((struct api_read *)waiter->turn.arg)->request))
                stream_to(job, waiter->turn.arg);
        while ((waiter = TAILQ_FIRST(&shared->waiters)) != NULL) {
                shared_leave(waiter); // NOLINT(*.Malloc): it unlinks
                turn_queue_add(job->turns, &waiter->turn);
        }
}

static void on_heard(void *arg)
{
        struct answer_job *job = arg;

        if (!job->has_streamed)
                begin_stream(job);
        else if (job->streamed_to != NULL)
                http_reply_stream_continue(job->streamed_to);
}

// --- Start and end.

static void end_writing(struct answer_job *job)
{
        json_writer_fini(&job->writing.w);
        filter_destroy(job->writing.read.filter);
        acl_identity_release((struct acl_identity *)job->writing.read.identity);
        arena_fini(&job->arena);
}

static void on_done(void *arg)
{
        struct answer_job *job = arg;
        struct api_answer *answer = job->answer;

        job->has_ended = true;
        if (job->streamed_to != NULL) {
                http_reply_stream_continue(job->streamed_to);
        } else if (!read_job_is_cancelled(&job->job)) {
                const size_t size = api_answer_take(answer, &job->writing);

                if (answer->outcome.has_failed)
                        shared_withdraw(&answer->shared);
                shared_finish(&answer->shared, size, job->turns);
        }
        end_writing(job);
        shared_release(&answer->shared);
}

void answer_job_destroy(struct answer_job *take_job)
{
        if (take_job == NULL)
                return;
        if (take_job->given != NULL)
                take_job->query->release(take_job->given);
        api_stream_fini(&take_job->stream);
        free(take_job);
}

uint64_t api_caller_hash(const struct http_request *request)
{
        const char *origin = http_request_origin(request);

        return caller_with_token(api_identity(request),
                                 origin != NULL ? turn_caller_named(origin)
                                                : turn_caller_at(http_request_peer(request)));
}

void answer_job_start(struct api_answer *answer, struct api_read *read,
                      const struct api_writing *writing)
{
        const struct agent *agent = read->api->agent;
        struct answer_job *job = memory_get(sizeof(*job));

        *job = (struct answer_job){.job = {.run = run,
                                           .between_rows = between_rows,
                                           .heard = on_heard,
                                           .done = on_done,
                                           .arg = job},
                                   .answer = answer,
                                   .query = read->query,
                                   .turns = agent->turns,
                                   .given = read->given,
                                   .whole_max = WHOLE_PER_WAITER,
                                   .writing = *writing};
        api_view_keep(&job->writing.view, &job->arena);
        read_keep(&job->writing.read, &job->arena);
        api_stream_init(&job->stream, &job->job, PATIENCE_S);
        read->base.filter = NULL;
        read->given = NULL;
        answer->job = job;
        answer->shared.ref_count++;
        answer_job_join(answer, read);
        reader_start_on(agent->reader, api_store_of(read->api, read->request), &job->job,
                        api_caller_hash(read->request));
}
