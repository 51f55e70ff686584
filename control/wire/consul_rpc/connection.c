#include "control/wire/consul_rpc/server_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* With more bytes of answers waiting no more calls are read. */
#define BACKLOG_FULL ((size_t)16 << 20)
/* With more an answer ends the connection, instead of waiting behind them. */
#define BACKLOG_MAX ((size_t)256 << 20)
/* Bytes that a connection writes in one turn. */
#define FLUSH_MAX       ((size_t)512 << 10)
#define SETTLE_ROUNDS   4u
#define TCP_KEEPALIVE_S 60u

void consul_connection_touch(struct consul_connection *link)
{
        connection_wake(link->connection);
}

void consul_connection_break(struct consul_connection *link, const char *why)
{
        if (link->broken == NULL)
                link->broken = why;
        consul_connection_touch(link);
}

static size_t backlog(const struct consul_connection *link)
{
        return link->yamux != NULL ? yamux_backlog(link->yamux) : link->single_out.len;
}

bool consul_connection_takes_answer(struct consul_connection *link)
{
        if (backlog(link) > BACKLOG_MAX)
                consul_connection_break(link, "does not read its answers");
        return !link->is_closing && backlog(link) <= BACKLOG_MAX;
}

bool consul_connection_is_full(const struct consul_connection *link)
{
        return link->call_count >= link->rpc->options.calls_max || backlog(link) > BACKLOG_FULL;
}

// --- Input.

static void open_stream(struct consul_connection *link, struct yamux_stream *yamux)
{
        struct call_stream *stream = call_stream_create(link, yamux);

        if (stream == NULL)
                yamux_reset(yamux);
        else
                yamux_accept(yamux, stream);
}

static void handle_event(struct consul_connection *link, const struct yamux_event *event)
{
        switch (event->kind) {
        case YAMUX_OPENED:
                open_stream(link, event->stream);
                return;
        case YAMUX_DATA:
                call_stream_take(event->tag, event->bytes, event->len);
                return;
        case YAMUX_FINISHED:
                call_stream_take_end(event->tag);
                return;
        case YAMUX_RESET:
                call_stream_destroy(event->tag);
                return;
        case YAMUX_GO_AWAY: // nothing to do: no streams are opened from here
        case YAMUX_ACCEPTED:
        case YAMUX_NOTHING:
        case YAMUX_BLOCKED:
                return;
        }
}

static void take_frames(struct consul_connection *link, const uint8_t *bytes, size_t len)
{
        struct yamux_event event = {0};
        size_t used;

        do {
                if (yamux_receive(link->yamux, bytes, len, &used, &event) < 0) {
                        consul_connection_break(link, yamux_complaint(link->yamux));
                        return;
                }
                bytes += used;
                len -= used;
                handle_event(link, &event);
        } while (event.kind != YAMUX_NOTHING && event.kind != YAMUX_BLOCKED);
        if (len > 0)
                byte_buffer_append(&link->stash, bytes, len);
        consul_connection_touch(link);
}

static bool wants_input(const struct consul_connection *link)
{
        if (link->yamux != NULL)
                return link->stash.len == 0;
        return link->single != NULL && !link->single->is_held && !link->single->is_ended;
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct consul_connection *link = arg;

        if (link->yamux != NULL)
                take_frames(link, bytes, len);
        else if (link->single != NULL)
                call_stream_take(link->single, bytes, len);
        connection_pause(link->connection, !wants_input(link));
        consul_connection_touch(link);
}

static void on_ended(void *arg, int error, const char *text)
{
        struct consul_connection *link = arg;

        (void)text;
        if (error == UV_EOF && link->single != NULL)
                call_stream_take_end(link->single);
        else
                consul_connection_break(link, "");
}

// Takes the input that had to wait for output to be taken. During a backlog none is, and trying
// would ask for another flush at once; the end of the backlog brings one.
static void take_stash(struct consul_connection *link)
{
        struct byte_buffer stash = link->stash;

        if (stash.len == 0 || connection_backlog(link->connection) > 0)
                return;
        link->stash = (struct byte_buffer)BYTE_BUFFER_INIT;
        take_frames(link, stash.bytes, stash.len);
        byte_buffer_fini(&stash);
}

// --- Output.

static size_t take_output(void *arg, uint8_t *out, size_t size)
{
        struct consul_connection *link = arg;
        size_t len = link->single_out.len < size ? link->single_out.len : size;

        if (link->flushed_len >= FLUSH_MAX) {
                consul_connection_touch(link);
                return 0;
        }
        if (link->yamux != NULL)
                len = yamux_take_output(link->yamux, out, size);
        else
                byte_chain_take(&link->single_out, out, len);
        link->flushed_len += len;
        return len;
}

// --- Streams and output that are due.

static void settle_streams(struct consul_connection *link)
{
        struct call_stream *stream;

        while ((stream = TAILQ_FIRST(&link->due)) != NULL) {
                TAILQ_REMOVE(&link->due, stream, due_entry);
                stream->is_due = false;
                call_stream_settle(stream);
        }
        while (link->broken == NULL && !consul_connection_is_full(link) &&
               (stream = TAILQ_FIRST(&link->held)) != NULL)
                call_stream_settle(stream);
}

static bool is_settled(const struct consul_connection *link)
{
        return TAILQ_EMPTY(&link->due) &&
               (TAILQ_EMPTY(&link->held) || consul_connection_is_full(link));
}

// Settles streams and writes output. May close the connection.
static void flush(void *arg)
{
        struct consul_connection *link = arg;

        link->flushed_len = 0;
        for (unsigned i = 0; i < SETTLE_ROUNDS && link->broken == NULL; i++) {
                settle_streams(link);
                if (link->broken == NULL)
                        connection_pull(link->connection, take_output);
                if (link->broken == NULL)
                        take_stash(link);
                if (is_settled(link))
                        break;
        }
        if (link->broken == NULL && link->yamux == NULL && link->single == NULL &&
            backlog(link) == 0 && connection_backlog(link->connection) == 0)
                consul_connection_break(link, "");
        if (link->broken != NULL) {
                consul_connection_close(link);
                return;
        }
        connection_pause(link->connection, !wants_input(link));
        if (!is_settled(link))
                consul_connection_touch(link);
}

// One change may give answers to thousands of connections.
static void on_flush(void *arg)
{
        struct consul_connection *link = arg;

        turn_queue_run(link->rpc->turns, &link->turn);
}

void consul_connection_tick(struct consul_connection *link, uint64_t now_ms)
{
        struct call_stream *stream;

        if (link->broken != NULL)
                return;
        if (link->first_tick_ms == 0)
                link->first_tick_ms = now_ms;
        if (link->rpc->options.is_anonymous &&
            now_ms - link->first_tick_ms >= link->rpc->options.call_ms) {
                consul_connection_break(link, "stayed too long without a certificate");
                return;
        }
        if (link->yamux != NULL && yamux_tick(link->yamux, now_ms) < 0) {
                consul_connection_break(link, yamux_complaint(link->yamux));
                return;
        }
        while (link->broken == NULL && (stream = TAILQ_FIRST(&link->partial)) != NULL &&
               now_ms - stream->partial_ms >= link->rpc->options.call_ms)
                call_stream_refuse(stream, "took too long to send a call");
        if (link->yamux != NULL && yamux_has_output(link->yamux))
                consul_connection_touch(link);
}

// --- Beginning and end.

static int make_sides(struct consul_connection *link, bool is_multiplexed)
{
        struct yamux_options options = {.send_max = SIZE_MAX,
                                        .keepalive_ms = link->rpc->options.keepalive_ms,
                                        .patience_ms = link->rpc->options.patience_ms,
                                        .streams_max = link->rpc->options.calls_max};

        if (!is_multiplexed) {
                link->single = call_stream_create(link, NULL);
                return link->single != NULL ? 0 : -ENOMEM;
        }
        if (getrandom(&options.seed, sizeof(options.seed), 0) != sizeof(options.seed))
                return -EIO;
        return yamux_create(&options, uv_now(link->rpc->options.loop), &link->yamux);
}

static void on_closed(void *arg)
{
        struct consul_connection *link = arg;
        struct consul_rpc *rpc = link->rpc;

        byte_buffer_fini(&link->stash);
        byte_chain_fini(&link->single_out);
        free(link);
        consul_handle_closed(rpc);
}

void consul_connection_start(struct consul_rpc *rpc, uv_tcp_t *take_tcp, const char *peer,
                             bool is_multiplexed)
{
        struct consul_connection *link = calloc(1, sizeof(*link));
        const struct connection_events events = {.arg = link,
                                                 .received = on_received,
                                                 .flush = on_flush,
                                                 .ended = on_ended,
                                                 .closed = on_closed};
        int length = sizeof(link->source);

        if (link == NULL) {
                connection_close(connection_adopt(take_tcp, &(struct connection_events){0}));
                return;
        }
        link->rpc = rpc;
        link->turn = (struct turn_item){.run = flush, .arg = link};
        link->connection = connection_adopt(take_tcp, &events);
        LIST_INIT(&link->streams);
        TAILQ_INIT(&link->held);
        TAILQ_INIT(&link->partial);
        TAILQ_INIT(&link->due);
        uv_tcp_getpeername(take_tcp, (struct sockaddr *)&link->source, &length);
        link->turn.caller = turn_caller_at((struct sockaddr *)&link->source);
        snprintf(link->source_text, sizeof(link->source_text), "%s", peer);
        LIST_INSERT_HEAD(&rpc->links, link, entry);
        rpc->handles_open++;
        rpc->counters.connections++;
        rpc->counters.connections_open++;
        uv_tcp_keepalive(take_tcp, 1, TCP_KEEPALIVE_S);
        if (make_sides(link, is_multiplexed) < 0)
                consul_connection_break(link, "came when there was no memory");
}

void consul_connection_close(struct consul_connection *take_link)
{
        struct consul_rpc *rpc = take_link->rpc;

        if (take_link->broken != NULL && take_link->broken[0] != '\0') {
                rpc->counters.broken++;
                consul_complain(rpc, take_link->source_text, take_link->broken);
        }
        // Send the GO_AWAY frame that says why.
        take_link->flushed_len = 0;
        if (take_link->yamux != NULL)
                connection_pull(take_link->connection, take_output);
        connection_close(take_link->connection);
        take_link->is_closing = true;
        turn_item_cancel(&take_link->turn);
        LIST_REMOVE(take_link, entry);
        rpc->counters.connections_open--;
        while (!LIST_EMPTY(&take_link->streams))
                call_stream_destroy(LIST_FIRST(&take_link->streams));
        yamux_destroy(take_link->yamux);
        take_link->yamux = NULL;
}
