#include "control/cluster/server/forward/forward.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/wire/relay/relay.h"
#include "control/wire/relay/relay_server.h"

#define ID_AT       16u /* in a frame's head */
#define REQUEST_MAX 8192u
#define QUEUE_MAX   ((size_t)128 << 20) /* bytes that a server may leave unread */

struct forward {
        struct forward_options options;
        struct relay *relay;         /* requests to other servers */
        struct relay_server *server; /* requests from them */
};

struct request {
        forward_done_fn done;
        void *arg;
        enum forward_kind kind;
};

struct forward_incoming {
        const struct forward *forward;
        struct relay_incoming *incoming; /* NULL: its connection is closed */
        uint8_t kind;
};

// --- Frames: to the relay a message is a whole frame, in which it sets the request id.

static void put_frame(struct byte_buffer *out, const struct relay_head *head, const uint8_t *bytes)
{
        byte_buffer_append(out, bytes, head->length);
        forward_put_u64(out->bytes + out->len - head->length + ID_AT, head->id);
}

static int get_head(const uint8_t *in, struct relay_head *out)
{
        struct forward_head head;
        int ret = forward_head_decode(in, &head);

        *out = (struct relay_head){.length = FORWARD_HEAD_SIZE + head.length,
                                   .kind = head.kind & FORWARD_ANSWER ? RELAY_ANSWER : RELAY_CALL,
                                   .last = true,
                                   .id = head.request_id};
        return ret;
}

static const struct relay_framing framing = {.first_byte = FORWARD_BYTE,
                                             .keeps_head = true,
                                             .head_size = FORWARD_HEAD_SIZE,
                                             .piece_max = SIZE_MAX,
                                             .put = put_frame,
                                             .get_head = get_head};

static void *create_stream(struct connection *take_connection,
                           const struct relay_stream_events *events)
{
        struct relay_stream *stream = relay_stream_create(take_connection, &framing, events);

        if (stream != NULL)
                relay_stream_begin(stream);
        return stream;
}

static int send_frame(void *stream, enum relay_kind kind, uint64_t id, const void *bytes,
                      size_t len)
{
        // The protocol has neither pings nor cancellations.
        if (kind != RELAY_CALL)
                return -ENOTSUP;
        return relay_stream_backlog(stream) > QUEUE_MAX
                   ? -ENOBUFS
                   : relay_stream_send(stream, kind, id, bytes, len);
}

static void cancel_frame(void *stream, uint64_t id)
{
        relay_stream_cancel(stream, id);
}

static void close_stream(void *take_stream)
{
        relay_stream_close(take_stream);
}

static const struct relay_transport transport = {create_stream, send_frame, cancel_frame,
                                                 close_stream};

static void encode(const struct forward *forward, struct forward_head *head, const void *payload,
                   size_t len, struct byte_buffer *out)
{
        uint8_t bytes[FORWARD_HEAD_SIZE];

        head->length = (uint32_t)len;
        head->cluster_id = forward->options.cluster_id(forward->options.arg);
        forward_head_encode(head, bytes);
        byte_buffer_append(out, bytes, sizeof(bytes));
        byte_buffer_append(out, payload, len);
}

// --- Requests to other servers.

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        static const int errors[] = {[RELAY_NO_SERVERS] = -ENOTCONN, [RELAY_LIMITED] = -ENOBUFS,
                                     [RELAY_LOST] = -ECONNRESET,     [RELAY_SHUT_OUT] = -ECONNRESET,
                                     [RELAY_LATE] = -ETIMEDOUT,      [RELAY_STOPPED] = -ECANCELED};
        struct request *request = arg;
        struct forward_head head;

        if (error != RELAY_OK)
                request->done(request->arg, errors[error], FORWARD_OK, NULL, 0);
        else if (forward_head_decode(bytes, &head) < 0 ||
                 head.kind != (request->kind | FORWARD_ANSWER))
                request->done(request->arg, -EBADMSG, FORWARD_OK, NULL, 0);
        else
                request->done(request->arg, 0, (enum forward_status)head.status,
                              bytes + FORWARD_HEAD_SIZE, len - FORWARD_HEAD_SIZE);
        free(request);
}

void forward_send(struct forward *forward, const char *address, enum forward_kind kind,
                  const void *payload, size_t len, uint64_t timeout_ms, forward_done_fn done,
                  void *arg)
{
        struct forward_head head = {.kind = (uint8_t)kind};
        // To the relay each server is a datacenter of its own, so that no other is asked instead.
        struct relay_question question = {
            .kind = RELAY_CALL, .datacenter = address, .timeout_ms = timeout_ms};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        struct relay_stats stats;
        struct request *request;

        relay_stats(forward->relay, &stats);
        if (stats.outstanding >= REQUEST_MAX) {
                done(arg, -ENOBUFS, FORWARD_OK, NULL, 0);
                return;
        }
        request = memory_get(sizeof(*request));
        *request = (struct request){done, arg, kind};
        encode(forward, &head, payload, len, &bytes);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        if (relay_start(forward->relay, &question,
                        &(struct relay_events){.arg = request, .done = on_done}) == NULL)
                on_done(request, RELAY_NO_SERVERS, NULL, 0);
        byte_buffer_fini(&bytes);
}

void forward_hurry(struct forward *forward, const char *address, uint64_t within_ms)
{
        relay_hurry(forward->relay, address, within_ms);
}

static void tell_server(void *arg, const char *address, relay_server_fn tell, void *tell_arg)
{
        (void)arg;
        tell(tell_arg, address);
}

// --- Requests from other servers.

static void on_closed(void *arg)
{
        struct forward_incoming *incoming = arg;

        incoming->incoming = NULL;
}

static void on_request(void *arg, struct relay_incoming *relayed, enum relay_kind kind,
                       const uint8_t *bytes, size_t len)
{
        const struct forward *forward = arg;
        struct forward_incoming *incoming = memory_get(sizeof(*incoming));
        struct forward_head head;

        (void)kind;
        (void)len;
        forward_head_decode(bytes, &head);
        *incoming = (struct forward_incoming){forward, relayed, head.kind};
        relay_incoming_on_cancel(relayed, on_closed, incoming);
        forward->options.handle(forward->options.arg, incoming, &head, bytes + FORWARD_HEAD_SIZE);
}

void forward_accept(struct forward *forward, uv_tcp_t *take_tcp, const char *peer)
{
        relay_server_accept(forward->server, take_tcp, peer);
}

const char *forward_incoming_source(const struct forward_incoming *incoming)
{
        return relay_incoming_source(incoming->incoming);
}

void forward_answer(struct forward_incoming *take_incoming, enum forward_status status,
                    const void *payload, size_t len)
{
        struct forward_head head = {.kind = take_incoming->kind | FORWARD_ANSWER,
                                    .status = (uint8_t)status};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (take_incoming->incoming != NULL) {
                encode(take_incoming->forward, &head, payload, len, &bytes);
                relay_incoming_answer(take_incoming->incoming, &bytes);
        }
        free(take_incoming);
}

void forward_answer_text(struct forward_incoming *take_incoming, enum forward_status status,
                         const char *text)
{
        forward_answer(take_incoming, status, text, strlen(text));
}

// --- Life.

struct forward *forward_create(const struct forward_options *options)
{
        struct forward *forward = memory_get_zeroed(1, sizeof(*forward));
        // A server that cannot be reached is reported by those who ask it.
        const struct relay_options asking = {.loop = options->loop,
                                             .transport = &transport,
                                             .servers = tell_server,
                                             .tls = options->tls};
        const struct relay_server_options answering = {.loop = options->loop,
                                                       .log = options->log,
                                                       .framing = &framing,
                                                       .arg = forward,
                                                       .handle = on_request};

        forward->options = *options;
        forward->relay = relay_create(&asking);
        forward->server = relay_server_create(&answering);
        if (forward->relay != NULL && forward->server != NULL)
                return forward;
        forward_close(forward, NULL, NULL);
        return NULL;
}

void forward_close(struct forward *take_forward, void (*closed)(void *arg), void *arg)
{
        relay_server_destroy(take_forward->server);
        if (take_forward->relay != NULL)
                relay_close(take_forward->relay, closed, arg);
        free(take_forward);
}
