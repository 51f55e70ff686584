#include "control/cluster/consul_client/transport.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>

#include "control/cluster/consul_client/session.h"
#include "control/wire/server_port/demux.h"
#include "control/wire/socket/connection.h"

#define TICK_MS      500u
#define KEEPALIVE_MS 2000u
#define PATIENCE_MS  4000u
/* Calls of this agent that one server may have at a time, at 1 KiB each. */
#define STREAMS_MAX 131072u

void session_touch(struct session *session)
{
        connection_wake(session->connection);
}

void session_break(struct session *session, const char *why)
{
        if (session->broken == NULL)
                session->broken = why;
        session_touch(session);
}

bool session_is_over(const struct session *session)
{
        return session->is_closing || session->is_ended || session->broken != NULL;
}

// --- Input.

static void take_frames(struct session *session, const uint8_t *bytes, size_t len)
{
        struct yamux_event event = {0};
        size_t used;

        do {
                if (yamux_receive(session->yamux, bytes, len, &used, &event) < 0) {
                        session_break(session, yamux_complaint(session->yamux));
                        return;
                }
                bytes += used;
                len -= used;
                rpc_streams_handle(session, &event);
                if (session_is_over(session))
                        return;
        } while (event.kind != YAMUX_NOTHING && event.kind != YAMUX_BLOCKED);
        if (len > 0)
                byte_buffer_append(&session->stash, bytes, len);
        session_touch(session);
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct session *session = arg;

        if (session_is_over(session))
                return;
        session->events.message(session->events.arg, RELAY_PONG, 0, NULL, 0);
        if (session_is_over(session))
                return;
        if (session->stash.len > 0)
                byte_buffer_append(&session->stash, bytes, len);
        else
                take_frames(session, bytes, len);
        // A server that does not read is not read either, or its bytes would pile up here.
        if (session->stash.len > 0)
                connection_pause(session->connection, true);
}

static void on_ended(void *arg, int error, const char *text)
{
        (void)error, (void)text;
        session_break(arg, "");
}

// Take input that had to wait until output was written.
static void take_stash(struct session *session)
{
        struct byte_buffer stash = session->stash;

        if (stash.len == 0)
                return;
        session->stash = (struct byte_buffer)BYTE_BUFFER_INIT;
        take_frames(session, stash.bytes, stash.len);
        byte_buffer_fini(&stash);
        if (session->stash.len == 0 && !session_is_over(session))
                connection_pause(session->connection, false);
}

// --- Output.

static size_t take_output(void *arg, uint8_t *out, size_t size)
{
        const struct session *session = arg;

        return yamux_take_output(session->yamux, out, size);
}

static void on_flush(void *arg)
{
        struct session *session = arg;

        if (session->broken == NULL)
                connection_pull(session->connection, take_output);
        if (session->broken == NULL && connection_backlog(session->connection) == 0)
                take_stash(session);
        if (session->broken == NULL || session->is_ended || session->is_closing)
                return;
        session->is_ended = true;
        connection_pause(session->connection, true);
        session->events.ended(session->events.arg, session->broken);
}

static void on_tick(void *arg)
{
        struct session *session = arg;

        if (session_is_over(session))
                return;
        connection_set_deadline(session->connection, TICK_MS);
        if (yamux_tick(session->yamux, uv_now(connection_tcp(session->connection)->loop)) < 0)
                session_break(session, yamux_complaint(session->yamux));
        else if (yamux_has_output(session->yamux))
                session_touch(session);
}

// --- The relay's transport.

static int send_call(void *stream, enum relay_kind kind, uint64_t id, const void *bytes, size_t len)
{
        struct session *session = stream;

        if (session_is_over(session))
                return -ENOTCONN;
        // yamux has pings of its own.
        if (kind == RELAY_PING)
                return 0;
        return kind == RELAY_CALL ? rpc_streams_put(session, id, bytes, len) : -EINVAL;
}

static void cancel_call(void *stream, uint64_t id)
{
        rpc_streams_cancel(stream, id);
}

static void on_closed(void *arg)
{
        struct session *session = arg;

        rpc_streams_fini(session);
        yamux_destroy(session->yamux);
        id_table_fini(&session->calls);
        byte_buffer_fini(&session->stash);
        byte_buffer_fini(&session->scratch);
        free(session);
}

static void close_session(void *take_stream)
{
        struct session *session = take_stream;

        session->is_closing = true;
        connection_close(session->connection);
}

static int make_yamux(struct session *session, uint64_t now_ms)
{
        struct yamux_options options = {.client = true,
                                        .streams_max = STREAMS_MAX,
                                        .keepalive_ms = KEEPALIVE_MS,
                                        .patience_ms = PATIENCE_MS};

        if (getrandom(&options.seed, sizeof(options.seed), 0) != sizeof(options.seed))
                options.seed = uv_hrtime();
        return yamux_create(&options, now_ms, &session->yamux);
}

static void *create_session(struct connection *take_connection,
                            const struct relay_stream_events *events)
{
        static const uint8_t first_byte = DEMUX_CONSUL_YAMUX;
        struct session *session = calloc(1, sizeof(*session));
        const struct connection_events own = {.arg = session,
                                              .received = on_received,
                                              .flush = on_flush,
                                              .expired = on_tick,
                                              .ended = on_ended,
                                              .closed = on_closed};

        if (session == NULL ||
            make_yamux(session, uv_now(connection_tcp(take_connection)->loop)) < 0) {
                connection_close(take_connection);
                free(session);
                return NULL;
        }
        id_table_init(&session->calls);
        session->connection = take_connection;
        session->events = *events;
        TAILQ_INIT(&session->idle);
        TAILQ_INIT(&session->others);
        TAILQ_INIT(&session->pending);
        connection_set_events(take_connection, &own);
        connection_set_deadline(take_connection, TICK_MS);
        connection_write(take_connection, &first_byte, 1);
        return session;
}

const struct relay_transport upstream_transport = {create_session, send_call, cancel_call,
                                                   close_session};
