#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/cluster/consul_client/session.h"
#include "control/wire/consul_codec/relayed.h"

#define IDLE_MAX 32u /* idle streams kept open */

// --- Streams.

static struct rpc_streams *list_of(const struct rpc_stream *rpc_stream)
{
        bool is_idle = !rpc_stream->is_busy && !rpc_stream->is_finished;

        return is_idle ? &rpc_stream->session->idle : &rpc_stream->session->others;
}

static void free_rpc_stream(struct rpc_stream *take_rpc_stream)
{
        struct session *session = take_rpc_stream->session;
        struct rpc_streams *list = list_of(take_rpc_stream);

        TAILQ_REMOVE(list, take_rpc_stream, entry);
        session->idle_count -= list == &session->idle;
        if (take_rpc_stream->is_busy)
                id_table_remove(&session->calls, &take_rpc_stream->node);
        rpc_reader_fini(&take_rpc_stream->reader);
        free(take_rpc_stream);
}

static void take_rpc_stream(struct rpc_stream *rpc_stream, uint64_t id)
{
        struct session *session = rpc_stream->session;

        TAILQ_REMOVE(&session->idle, rpc_stream, entry);
        session->idle_count--;
        rpc_stream->is_busy = true;
        rpc_stream->node.id = id;
        id_table_add(&session->calls, &rpc_stream->node);
        TAILQ_INSERT_HEAD(&session->others, rpc_stream, entry);
}

static void release_rpc_stream(struct rpc_stream *rpc_stream, bool may_be_kept)
{
        struct session *session = rpc_stream->session;

        TAILQ_REMOVE(&session->others, rpc_stream, entry);
        id_table_remove(&session->calls, &rpc_stream->node);
        rpc_stream->is_busy = false;
        rpc_stream->is_finished = !may_be_kept || session->idle_count >= IDLE_MAX;
        if (rpc_stream->is_finished)
                yamux_finish(rpc_stream->yamux);
        else
                session->idle_count++;
        TAILQ_INSERT_HEAD(list_of(rpc_stream), rpc_stream, entry);
}

// Find or open an idle stream. returns  0; -EAGAIN too many are unaccepted; another negative errno.
static int find_rpc_stream(struct session *session, struct rpc_stream **out)
{
        struct rpc_stream *rpc_stream = TAILQ_FIRST(&session->idle);
        int ret;

        *out = rpc_stream;
        if (rpc_stream != NULL)
                return 0;
        rpc_stream = calloc(1, sizeof(*rpc_stream));
        if (rpc_stream == NULL)
                return -ENOMEM;
        ret = yamux_open(session->yamux, rpc_stream, &rpc_stream->yamux);
        if (ret < 0) {
                free(rpc_stream);
                return ret;
        }
        rpc_stream->session = session;
        rpc_stream->reader.args_max = session->events.message_max < UINT32_MAX
                                          ? (uint32_t)session->events.message_max
                                          : UINT32_MAX;
        TAILQ_INSERT_HEAD(&session->idle, rpc_stream, entry);
        session->idle_count++;
        *out = rpc_stream;
        return 0;
}

static int put_call(struct session *session, uint64_t id, const uint8_t *bytes, size_t len)
{
        struct consul_relayed_call call;
        struct rpc_stream *rpc_stream;
        int ret;

        if (consul_relayed_call_get((struct pack_slice){bytes, (uint32_t)len}, &call) < 0)
                return -EINVAL;
        ret = find_rpc_stream(session, &rpc_stream);
        if (ret < 0)
                return ret;
        session->scratch.len = 0;
        rpc_put_call_head(&session->scratch, call.method, id);
        byte_buffer_append(&session->scratch, call.args.bytes, call.args.length);
        ret = yamux_send(rpc_stream->yamux, session->scratch.bytes, session->scratch.len);
        if (ret < 0)
                return ret;
        take_rpc_stream(rpc_stream, id);
        session_touch(session);
        return 0;
}

static void send_pending(struct session *session)
{
        struct pending *pending;

        while (!session_is_over(session) && (pending = TAILQ_FIRST(&session->pending)) != NULL) {
                int ret = put_call(session, pending->id, pending->bytes, pending->len);

                if (ret == -EAGAIN)
                        return;
                if (ret < 0)
                        session_break(session, strerror(-ret));
                TAILQ_REMOVE(&session->pending, pending, entry);
                free(pending);
        }
}

int rpc_streams_put(struct session *session, uint64_t id, const uint8_t *bytes, size_t len)
{
        struct pending *pending;
        int ret = TAILQ_EMPTY(&session->pending) ? put_call(session, id, bytes, len) : -EAGAIN;

        if (ret < 0 && ret != -EAGAIN)
                session_break(session, strerror(-ret));
        if (ret != -EAGAIN)
                return ret;
        pending = malloc(sizeof(*pending) + len);
        if (pending == NULL)
                return -ENOMEM;
        pending->id = id;
        pending->len = len;
        memcpy(pending->bytes, bytes, len);
        TAILQ_INSERT_TAIL(&session->pending, pending, entry);
        return 0;
}

void rpc_streams_cancel(struct session *session, uint64_t id)
{
        struct rpc_stream *rpc_stream = (struct rpc_stream *)id_table_find(&session->calls, id);
        struct pending *pending;

        if (rpc_stream != NULL && !session_is_over(session)) {
                yamux_reset(rpc_stream->yamux);
                free_rpc_stream(rpc_stream);
                // If the server had not accepted this stream yet, another one may be opened now.
                send_pending(session);
                session_touch(session);
                return;
        }
        TAILQ_FOREACH(pending, &session->pending, entry)
        {
                if (pending->id != id)
                        continue;
                TAILQ_REMOVE(&session->pending, pending, entry);
                free(pending);
                return;
        }
}

void rpc_streams_fini(struct session *session)
{
        struct rpc_streams *const lists[] = {&session->idle, &session->others};
        struct pending *pending;

        for (size_t i = 0; i < 2; i++) {
                while (!TAILQ_EMPTY(lists[i]))
                        // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
                        free_rpc_stream(TAILQ_FIRST(lists[i]));
        }
        while ((pending = TAILQ_FIRST(&session->pending)) != NULL) {
                TAILQ_REMOVE(&session->pending, pending, entry);
                free(pending);
        }
}

// --- Answers.

static void tell_answer(struct session *session, uint64_t id, const struct rpc_answer *answer)
{
        const struct consul_outcome outcome = {
            .error = answer->error,
            .body = answer->error.length > 0 ? (struct pack_slice){NULL, 0} : answer->result};
        struct byte_buffer message = BYTE_BUFFER_INIT;

        consul_outcome_put(&message, &outcome);
        session->events.message(session->events.arg, RELAY_ANSWER, id, message.bytes, message.len);
        byte_buffer_fini(&message);
}

static void take_data(struct rpc_stream *rpc_stream, const uint8_t *bytes, size_t len)
{
        struct session *session = rpc_stream->session;
        struct rpc_answer answer;
        uint64_t id = rpc_stream->node.id;
        int ret;

        yamux_consume(rpc_stream->yamux, len);
        if (!rpc_stream->is_busy) {
                session_break(session, "it answered what was not asked");
                return;
        }
        rpc_reader_append(&rpc_stream->reader, bytes, len);
        ret = rpc_reader_next_answer(&rpc_stream->reader, &answer);
        if (ret == 0)
                return;
        if (ret < 0 || answer.seq != id || rpc_reader_len(&rpc_stream->reader) > 0) {
                session_break(session, ret == -EMSGSIZE ? "its answer is too long"
                                                        : "it sent what is no answer");
                return;
        }
        // The answer borrows the reader's bytes, while the next call on this stream needs a reader.
        struct rpc_reader reader = rpc_stream->reader;

        rpc_stream->reader = (struct rpc_reader){.args_max = reader.args_max};
        // Servers close the stream after some errors.
        release_rpc_stream(rpc_stream, answer.error.length == 0);
        tell_answer(session, id, &answer);
        rpc_reader_fini(&reader);
        if (!session_is_over(session))
                send_pending(session);
}

void rpc_streams_handle(struct session *session, const struct yamux_event *event)
{
        struct rpc_stream *rpc_stream = event->tag;

        switch (event->kind) {
        case YAMUX_OPENED: // servers do not call clients
                yamux_reset(event->stream);
                return;
        case YAMUX_ACCEPTED:
                send_pending(session);
                return;
        case YAMUX_DATA:
                take_data(rpc_stream, event->bytes, event->len);
                return;
        case YAMUX_FINISHED:
                if (rpc_stream->is_busy)
                        session_break(session, "it left a call without an answer");
                if (!rpc_stream->is_finished)
                        yamux_finish(rpc_stream->yamux);
                free_rpc_stream(rpc_stream);
                return;
        case YAMUX_RESET:
                if (rpc_stream->is_busy)
                        session_break(session, "it left a call without an answer");
                free_rpc_stream(rpc_stream);
                return;
        case YAMUX_GO_AWAY:
                session_break(session, "it goes away");
                return;
        case YAMUX_NOTHING:
        case YAMUX_BLOCKED:
                return;
        }
}
