// The answer to a call that reads: one that is shared already, else written on the loop if that is
// quick, else by a thread.

#include <stdlib.h>
#include <string.h>

#include "control/agent/call.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/context.h"
#include "control/base/bytes/memory.h"

struct writing {
        const struct consul_work *work;
        void *arg;
        struct byte_buffer bytes;
        struct consul_written written;
};

struct answer {
        struct shared_answer shared;
        struct writing writing; // its arg is NULL unless a job has kept it
        bool is_own;
        struct read_job job;
        struct turn_queue *turns;
};

static void run(void *arg, const struct store *store)
{
        struct writing *writing = arg;

        writing->work->write(writing->arg, store, &writing->bytes, &writing->written);
}

static void run_job(void *answer, const struct store *store)
{
        run(&((struct answer *)answer)->writing, store);
}

static void destroy(struct shared_answer *take_shared)
{
        struct answer *answer = (struct answer *)take_shared;

        if (answer->writing.arg != NULL)
                answer->writing.work->release(answer->writing.arg);
        byte_buffer_fini(&answer->writing.bytes);
        shared_bytes_release(answer->writing.written.body);
        free(answer);
}

static void abandon(struct shared_answer *shared)
{
        read_job_cancel(&((struct answer *)shared)->job);
}

static void finish(struct answer *answer)
{
        struct writing *writing = &answer->writing;

        writing->written.body = shared_bytes_create(&writing->bytes);
        if (writing->written.failure != NULL)
                shared_withdraw(&answer->shared);
        shared_finish(&answer->shared, writing->written.body->buffer.len, answer->turns);
}

static void on_done(void *arg)
{
        struct answer *answer = arg;

        if (!answer->is_own) {
                answer->writing.work->release(answer->writing.arg);
                answer->writing.arg = NULL;
        }
        if (!read_job_is_cancelled(&answer->job))
                finish(answer);
        shared_release(&answer->shared);
}

// --- Calls that wait.

static void leave(void *call)
{
        shared_leave(&((struct consul_call *)call)->waiter);
}

static void send_awaited(struct consul_call *call)
{
        struct answer *answer = (struct answer *)call->waiter.answer;

        answer->shared.ref_count++;
        consul_call_on_cancel(call, NULL, NULL);
        leave(call);
        answer->writing.work->send(call, answer->writing.arg, &answer->writing.written);
        shared_release(&answer->shared);
}

static void on_turn(void *call)
{
        consul_call_run(call, send_awaited);
}

static void join(struct consul_call *call, struct answer *answer)
{
        call->waiter = (struct shared_waiter){
            .turn = {.run = on_turn, .arg = call, .caller = consul_caller_hash(call)}};
        shared_wait(&answer->shared, &call->waiter);
        consul_call_on_cancel(call, leave, call);
}

uint64_t consul_caller_hash(const struct consul_call *call)
{
        return caller_with_token(call->identity,
                                 call->rpc != NULL ? rpc_call_caller(call->rpc) : 0);
}

void consul_work_send_whole(struct consul_call *take_call, void *arg,
                            const struct consul_written *written)
{
        (void)arg;
        consul_call_answer_shared(take_call, written->body, NULL);
}

// --- Making.

static struct answer *create(const struct consul_call *call, const struct writing *writing)
{
        struct answer *answer = memory_get(sizeof(*answer));

        *answer = (struct answer){.shared = {.abandon = abandon, .destroy = destroy},
                                  .writing = *writing,
                                  .job = {.run = run_job, .done = on_done, .arg = answer},
                                  .turns = call->service->agent->turns};
        shared_init(&answer->shared);
        return answer;
}

// returns  false when it is for a thread.
static bool write_on_loop(const struct consul_call *call, struct writing *writing)
{
        const struct consul_written blank = writing->written;

        if (reader_try(call->service->agent->reader, run, writing))
                return true;
        byte_buffer_fini(&writing->bytes);
        writing->written = blank;
        return false;
}

static void send_once(struct consul_call *take_call, struct writing *writing)
{
        writing->written.body = shared_bytes_create(&writing->bytes);
        writing->work->send(take_call, writing->arg, &writing->written);
        shared_bytes_release(writing->written.body);
}

static void start(struct consul_call *call, struct answer *take_answer)
{
        join(call, take_answer);
        reader_start(call->service->agent->reader, &take_answer->job, consul_caller_hash(call));
}

void consul_work_own(struct consul_call *take_call, const struct consul_work *work, void *take_arg)
{
        struct writing writing = {.work = work, .arg = take_arg};
        struct answer *answer;

        if (write_on_loop(take_call, &writing)) {
                send_once(take_call, &writing);
                work->release(take_arg);
                return;
        }
        answer = create(take_call, &writing);
        answer->is_own = true;
        start(take_call, answer);
}

void consul_work_shared(struct consul_call *take_call, const struct consul_work *work, void *arg,
                        const struct read *read, struct shared_key *key)
{
        struct shared_answers *table = take_call->service->agent->api->shared;
        struct answer *answer = (struct answer *)shared_find(table, key);
        const struct read_scope scope = read_scope_of(read);
        struct writing writing = {.work = work, .arg = arg};
        bool is_wanted, is_written;

        if (answer != NULL && !answer->shared.is_made) {
                join(take_call, answer);
                return;
        }
        if (answer != NULL) {
                answer->shared.ref_count++;
        } else {
                writing.written.index = read_scope_index(&scope);
                is_wanted = shared_came_before(table, key, read, writing.written.index);
                is_written =
                    !filter_has_patterns(read->filter) && write_on_loop(take_call, &writing);
                if (is_written && !is_wanted) {
                        send_once(take_call, &writing);
                        return;
                }
                answer = create(take_call, &writing);
                shared_offer(table, &answer->shared, key, read, is_wanted);
                answer->writing.arg = is_written ? NULL : work->keep(arg);
                if (!is_written) {
                        start(take_call, answer);
                        return;
                }
                finish(answer);
        }
        work->send(take_call, arg, &answer->writing.written);
        shared_release(&answer->shared);
}

// --- Values that methods have made.

struct value {
        struct reader *reader;
        json_t *json;
        consul_put_value_fn *put;
        const void *what;
};

static void write_value(void *arg, const struct store *store, struct byte_buffer *b,
                        struct consul_written *written)
{
        const struct value *value = arg;

        (void)written;
        if (reader_takes_value(store, value->json))
                value->put(b, value->json, value->what);
}

static void release_value(void *take_value)
{
        struct value *value = take_value;

        reader_discard(value->reader, value->json);
        free(value);
}

void consul_work_value(struct consul_call *take_call, json_t *value, consul_put_value_fn *put,
                       const void *what)
{
        static const struct consul_work work = {
            .write = write_value, .send = consul_work_send_whole, .release = release_value};
        struct value *kept = memory_get(sizeof(*kept));

        *kept = (struct value){take_call->service->agent->reader, json_incref(value), put, what};
        consul_work_own(take_call, &work, kept);
}
