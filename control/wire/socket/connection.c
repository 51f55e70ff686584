#include "control/wire/socket/connection.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "control/base/bytes/memory.h"
#include "control/base/msgpack/msgpack.h"

#define CHUNK_SIZE 65536u
// After so many bytes in a row, output waits for the loop, so that other connections get a turn.
#define BURST_MAX ((size_t)8 * CHUNK_SIZE)

enum phase { CONNECTING, OPEN, FAILED, CLOSED };

struct connection {
        struct connection_events events;
        struct connection_security security;
        uv_tcp_t *tcp;
        uv_timer_t deadline;
        uv_idle_t wake;
        uv_connect_t connect;
        uv_shutdown_t shutdown;
        struct byte_buffer early; // written while connecting
        size_t queued;            // bytes of the writes under way
        size_t burst;             // bytes written since the last flush event
        enum phase phase;
        int error; // of a call that cannot report it itself; nothing is written any more
        unsigned handles_open;
        bool is_reading, is_paused, is_at_eof, wants_shutdown;
};

struct queued_write {
        uv_write_t request;
        size_t len;
        char bytes[];
};

// All connections of a loop read and pull through these, so that an idle one holds no buffer.
static _Thread_local struct {
        uint8_t *input, *output;
        size_t users;
} chunks;

// --- Failures.

static void update_reading(struct connection *c);

static void fail(struct connection *c, int error, const char *text)
{
        if (c->phase >= FAILED)
                return;
        c->phase = FAILED;
        update_reading(c);
        if (c->events.ended != NULL)
                c->events.ended(c->events.arg, error, text != NULL ? text : uv_strerror(error));
}

static void fail_later(struct connection *c, int error)
{
        if (c->error == 0)
                c->error = error;
        connection_wake(c);
}

// A peer may answer and close with input unread. Reading finds its answer, then the end.
// returns  whether the failed write is reported after that end.
static bool read_to_the_end(const struct connection *c)
{
        int fd;

        if (!c->is_reading || (c->error != UV_EPIPE && c->error != UV_ECONNRESET))
                return false;
        // The peer of a Unix socket may have shut only its reading side, and would send no end.
        if (uv_fileno((const uv_handle_t *)c->tcp, &fd) == 0)
                (void)shutdown(fd, SHUT_RD);
        return true;
}

static void on_wake(uv_idle_t *wake)
{
        struct connection *c = wake->data;

        uv_idle_stop(wake);
        c->burst = 0;
        if (c->error != 0 && !read_to_the_end(c))
                fail(c, c->error, NULL);
        if (c->phase != CLOSED && c->events.flush != NULL)
                c->events.flush(c->events.arg);
}

void connection_wake(struct connection *connection)
{
        if (connection->phase != CLOSED)
                uv_idle_start(&connection->wake, on_wake);
}

static void on_deadline(uv_timer_t *timer)
{
        struct connection *c = timer->data;

        if (c->events.expired != NULL)
                c->events.expired(c->events.arg);
        else
                fail(c, UV_ETIMEDOUT, "i/o timeout");
}

void connection_set_deadline(struct connection *connection, uint64_t ms)
{
        if (connection->phase != CLOSED)
                uv_timer_start(&connection->deadline, on_deadline, ms, 0);
}

// --- Reading.

static void on_allocate(uv_handle_t *tcp, size_t suggested, uv_buf_t *out)
{
        (void)tcp, (void)suggested;
        *out = uv_buf_init((char *)chunks.input, CHUNK_SIZE);
}

static void on_read(uv_stream_t *tcp, ssize_t count, const uv_buf_t *buffer)
{
        struct connection *c = tcp->data;

        if (count == UV_EOF) {
                c->is_at_eof = true;
                update_reading(c);
                if (c->events.ended != NULL)
                        c->events.ended(c->events.arg, UV_EOF, uv_strerror(UV_EOF));
        } else if (count < 0) {
                fail(c, (int)count, NULL);
        } else if (count > 0 && c->events.received != NULL) {
                c->events.received(c->events.arg, (const uint8_t *)buffer->base, (size_t)count);
        }
}

static void update_reading(struct connection *c)
{
        const bool reads = c->phase == OPEN && !c->is_paused && !c->is_at_eof;
        uv_stream_t *stream = (uv_stream_t *)c->tcp;
        int ret;

        if (reads == c->is_reading)
                return;
        ret = reads ? tls_stream_read_start(stream, on_allocate, on_read)
                    : tls_stream_read_stop(stream);
        c->is_reading = reads && ret == 0;
        // A failed write may have been waiting for reading to find the end.
        if (ret < 0 || c->error != 0)
                fail_later(c, ret);
}

void connection_pause(struct connection *connection, bool is_paused)
{
        connection->is_paused = is_paused;
        update_reading(connection);
}

// --- Writing.

static bool is_writable(const struct connection *c)
{
        return c->phase == OPEN && c->error == 0;
}

static void on_written(uv_write_t *request, int status)
{
        struct queued_write *write = (struct queued_write *)request;
        struct connection *c = request->data;

        c->queued -= write->len;
        free(write);
        if (status < 0)
                fail_later(c, status);
        connection_wake(c);
}

static int queue_write(struct connection *c, const char *bytes, size_t len)
{
        struct queued_write *write = malloc(sizeof(*write) + len);
        uv_buf_t buffer;
        int ret;

        if (write == NULL)
                return UV_ENOMEM;
        write->request.data = c;
        write->len = len;
        buffer = (uv_buf_t){.base = memcpy(write->bytes, bytes, len), .len = len};
        ret = tls_stream_write(&write->request, (uv_stream_t *)c->tcp, &buffer, 1, on_written);
        if (ret < 0)
                free(write);
        else
                c->queued += len;
        return ret;
}

void connection_write(struct connection *connection, const void *bytes, size_t len)
{
        const uv_buf_t buffer = {.base = (char *)(uintptr_t)bytes, .len = len};
        int ret = 0;

        if (connection->phase == CONNECTING && len > 0)
                byte_buffer_append(&connection->early, bytes, len);
        if (!is_writable(connection) || len == 0)
                return;
        if (connection->queued == 0 && connection->burst < BURST_MAX)
                ret = tls_stream_try_write((uv_stream_t *)connection->tcp, &buffer, 1);
        if (ret == UV_EAGAIN)
                ret = 0;
        connection->burst += len;
        if (ret >= 0 && (size_t)ret < len)
                ret = queue_write(connection, buffer.base + ret, len - (size_t)ret);
        if (ret < 0)
                fail_later(connection, ret);
}

void connection_pull(struct connection *connection,
                     size_t (*take)(void *arg, uint8_t *out, size_t size))
{
        size_t len = 1;

        while (len > 0 && is_writable(connection) && connection->queued == 0) {
                len = take(connection->events.arg, chunks.output, CHUNK_SIZE);
                connection_write(connection, chunks.output, len);
        }
}

size_t connection_backlog(const struct connection *connection)
{
        return connection->early.len + connection->queued;
}

// A failure shows as the end of the input.
static void on_shut_down(uv_shutdown_t *request, int status)
{
        (void)request, (void)status;
}

void connection_shutdown(struct connection *connection)
{
        connection->wants_shutdown = true;
        if (is_writable(connection))
                (void)tls_stream_shutdown(&connection->shutdown, (uv_stream_t *)connection->tcp,
                                          on_shut_down);
}

// --- Beginning and end.

static struct connection *create(uv_tcp_t *take_tcp)
{
        struct connection *c = memory_get_zeroed(1, sizeof(*c));

        c->tcp = take_tcp;
        uv_timer_init(take_tcp->loop, &c->deadline);
        uv_idle_init(take_tcp->loop, &c->wake);
        take_tcp->data = c->deadline.data = c->wake.data = c->connect.data = c;
        c->handles_open = 3;
        if (chunks.users++ == 0) {
                chunks.input = memory_get(CHUNK_SIZE);
                chunks.output = memory_get(CHUNK_SIZE);
        }
        return c;
}

static void establish(struct connection *c)
{
        c->phase = OPEN;
        connection_write(c, c->early.bytes, c->early.len);
        byte_buffer_fini(&c->early);
        if (c->wants_shutdown)
                connection_shutdown(c);
        update_reading(c);
        connection_wake(c);
        if (c->events.connected != NULL)
                c->events.connected(c->events.arg);
}

static void on_secured(void *arg, const char *error)
{
        struct connection *c = arg;
        char text[TLS_ERROR_MAX];

        if (error != NULL) {
                snprintf(text, sizeof(text), "TLS handshake: %s", error);
                fail(c, UV_EPROTO, text);
        } else if (c->phase == CONNECTING) {
                establish(c);
        }
}

static void on_connected(uv_connect_t *request, int status)
{
        struct connection *c = request->data;
        const struct connection_security *security = &c->security;

        if (c->phase != CONNECTING)
                return;
        uv_tcp_nodelay(c->tcp, 1);
        if (status == 0)
                status = tls_context_connect(
                    security->tls, request->handle, security->datacenter,
                    security->is_anonymous ? TLS_RPC_ANONYMOUS_BYTE : TLS_RPC_BYTE, on_secured, c);
        if (status < 0)
                fail(c, status, NULL);
        else if (status == 0)
                establish(c);
}

int connection_open(uv_loop_t *loop, const struct connection_target *target,
                    const struct connection_events *events, struct connection **out)
{
        uv_tcp_t *tcp = memory_get(sizeof(*tcp));
        struct connection *c;
        int ret;

        uv_tcp_init(loop, tcp);
        c = create(tcp);
        c->security = target->security;
        if (target->bind != NULL)
                target->bind(tcp, target->address);
        ret = uv_tcp_connect(&c->connect, tcp, target->address, on_connected);
        if (ret < 0) {
                connection_close(c);
                return ret;
        }
        c->events = *events;
        *out = c;
        return 0;
}

struct connection *connection_adopt(uv_tcp_t *take_tcp, const struct connection_events *events)
{
        struct connection *c = create(take_tcp);

        c->events = *events;
        c->phase = OPEN;
        update_reading(c);
        return c;
}

int connection_secure(struct connection *connection, struct tls_handshaker *handshaker,
                      const struct tls_terms *terms)
{
        connection->phase = CONNECTING;
        update_reading(connection);
        return tls_stream_secure((uv_stream_t *)connection->tcp, handshaker, terms, on_secured,
                                 connection);
}

void connection_set_events(struct connection *connection, const struct connection_events *events)
{
        connection->events = *events;
}

uv_tcp_t *connection_tcp(const struct connection *connection)
{
        return connection->tcp;
}

static void on_closed(uv_handle_t *handle)
{
        struct connection *c = handle->data;

        if (--c->handles_open > 0)
                return;
        if (c->events.closed != NULL)
                c->events.closed(c->events.arg);
        if (--chunks.users == 0) {
                free(chunks.input);
                free(chunks.output);
        }
        byte_buffer_fini(&c->early);
        free(c->tcp);
        free(c);
}

void connection_close(struct connection *take_connection)
{
        struct connection *c = take_connection;

        if (c->phase == CLOSED)
                return;
        c->phase = CLOSED;
        update_reading(c);
        tls_stream_close((uv_handle_t *)c->tcp, on_closed);
        uv_close((uv_handle_t *)&c->deadline, on_closed);
        uv_close((uv_handle_t *)&c->wake, on_closed);
}
