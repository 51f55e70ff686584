#include "control/wire/server_port/demux.h"
#include "lictor/address.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>

#include "control/wire/socket/listener.h"
#include "control/wire/tls/context.h"

#define PENDING_MAX     128u
#define TIMEOUT_MS      5000u
#define LOG_INTERVAL_MS 10000u

struct protocol {
        demux_accept_fn accept;
        void *arg;
};

/* A connection whose first byte has not come. Its two handles close before it is freed. */
struct pending {
        struct demux *demux;
        TAILQ_ENTRY(pending) entry;
        uv_tcp_t *connection;
        uv_timer_t timer;
        uint8_t byte;
        bool is_awaited; /* false: its byte is there to be read, or its handshake runs */
        bool is_in_handshake;
};

struct demux {
        struct demux_options options;
        struct protocol protocols[256];
        struct listener *listeners;
        TAILQ_HEAD(pendings, pending) awaited, others; /* the oldest first */
        unsigned awaited_count;
        unsigned closing_count; /* handles that hold this structure */
        bool closing;
        struct demux_counters counters;
        struct log_limit log_limit;
        void (*closed)(void *arg);
        void *closed_arg;
};

static void free_when_done(struct demux *demux)
{
        void (*closed)(void *arg) = demux->closed;
        void *arg = demux->closed_arg;

        if (!demux->closing || demux->closing_count > 0)
                return;
        free(demux);
        if (closed != NULL)
                closed(arg);
}

static void peer_text(const uv_tcp_t *connection, char text[ADDRESS_TEXT_MAX])
{
        struct sockaddr_storage address;
        int length = sizeof(address);

        if (uv_tcp_getpeername(connection, (struct sockaddr *)&address, &length) != 0)
                address.ss_family = AF_UNSPEC;
        address_text((const struct sockaddr *)&address, text, ADDRESS_TEXT_MAX);
}

static void complain(struct demux *demux, const uv_tcp_t *connection, const char *what)
{
        char peer[ADDRESS_TEXT_MAX];
        uint64_t suppressed = 0;

        if (demux->options.log == NULL || demux->closing ||
            !log_limit_allow(&demux->log_limit, uv_now(demux->options.loop), &suppressed))
                return;
        peer_text(connection, peer);
        log_warn(demux->options.log, "agent.server.rpc",
                 "closed a connection that %s: from=%s suppressed=%llu", what, peer,
                 (unsigned long long)suppressed);
}

static void on_connection_closed(uv_handle_t *connection)
{
        free(connection);
}

static void on_timer_closed(uv_handle_t *timer)
{
        struct pending *p = timer->data;
        struct demux *demux = p->demux;

        free(p);
        demux->closing_count--;
        free_when_done(demux);
}

static struct pendings *list_of(const struct pending *p)
{
        return p->is_awaited ? &p->demux->awaited : &p->demux->others;
}

static void unlist(struct pending *p)
{
        TAILQ_REMOVE(list_of(p), p, entry);
        p->demux->awaited_count -= p->is_awaited;
}

static void set_awaited(struct pending *p, bool is_awaited)
{
        unlist(p);
        p->is_awaited = is_awaited;
        TAILQ_INSERT_TAIL(list_of(p), p, entry);
        p->demux->awaited_count += is_awaited;
}

// Takes a connection off the list and gives it to the caller.
static uv_tcp_t *release(struct pending *p)
{
        unlist(p);
        p->demux->closing_count++;
        uv_close((uv_handle_t *)&p->timer, on_timer_closed);
        return p->connection;
}

static void refuse(struct pending *p, const char *what)
{
        complain(p->demux, p->connection, what);
        tls_stream_close((uv_handle_t *)release(p), on_connection_closed);
}

static void on_timeout(uv_timer_t *timer)
{
        struct pending *p = timer->data;

        p->demux->counters.silent++;
        refuse(p, "said nothing in time");
}

// Reads the first byte only: the rest belongs to the protocol.
static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
        struct pending *p = handle->data;

        (void)suggested;
        *out = uv_buf_init((char *)&p->byte, 1);
}

static void distrust(struct pending *p, const char *what)
{
        p->demux->counters.untrusted++;
        refuse(p, what);
}

static void hand_over(struct pending *p)
{
        const struct protocol *protocol = &p->demux->protocols[p->byte];
        char peer[ADDRESS_TEXT_MAX];
        uv_tcp_t *connection;

        if (protocol->accept == NULL) {
                p->demux->counters.unknown++;
                refuse(p, "began with a byte no protocol has");
                return;
        }
        connection = release(p);
        connection->data = NULL;
        p->demux->counters.accepted++;
        peer_text(connection, peer);
        protocol->accept(protocol->arg, connection, peer);
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer);

static bool has_unread(const struct pending *p)
{
        const struct tls_session *session = tls_stream_session((uv_stream_t *)p->connection);
        int fd, count = 0;

        if (session != NULL && tls_session_has_input(session))
                return true;
        return uv_fileno((uv_handle_t *)p->connection, &fd) == 0 &&
               ioctl(fd, FIONREAD, &count) == 0 && count > 0;
}

// Refusing the newest instead would let a few silent connections lock out Raft and all agents.
static void make_room(struct demux *demux)
{
        struct pending *oldest = TAILQ_FIRST(&demux->awaited);

        if (demux->awaited_count < demux->options.pending_max)
                return;
        if (has_unread(oldest)) {
                set_awaited(oldest, false);
                return;
        }
        demux->counters.too_many++;
        refuse(oldest, "was silent longest among too many");
}

static void await_byte(struct pending *p)
{
        make_room(p->demux);
        set_awaited(p, true);
}

static void read_byte(struct pending *p)
{
        await_byte(p);
        if (tls_stream_read_start((uv_stream_t *)p->connection, on_allocate, on_read) < 0)
                refuse(p, "cannot be read");
}

static void on_secured(void *arg, const char *error)
{
        struct pending *p = arg;
        char what[2 * TLS_ERROR_MAX];

        p->is_in_handshake = false;
        if (error != NULL) {
                snprintf(what, sizeof(what), "failed its TLS handshake (%s)", error);
                distrust(p, what);
        } else if (p->byte == TLS_RPC_ANONYMOUS_BYTE) {
                hand_over(p);
        } else {
                read_byte(p);
        }
}

// returns  NULL, or why the connection is refused.
static const char *secure(struct pending *p)
{
        const struct demux_options *options = &p->demux->options;
        uv_stream_t *stream = (uv_stream_t *)p->connection;
        struct tls_terms terms;

        if (tls_stream_session(stream) != NULL)
                return "began TLS inside TLS";
        if (!tls_context_terms(options->tls, TLS_RPC, &terms))
                return "wants TLS, for which this server has no certificate";
        terms.verifies = terms.verifies && p->byte == TLS_RPC_BYTE;
        terms.timeout_ms = options->timeout_ms;
        if (tls_stream_secure(stream, tls_context_handshaker(options->tls), &terms, on_secured, p) <
            0)
                return "was one handshake too many";
        p->is_in_handshake = true;
        set_awaited(p, false); // handshakes have a bound of their own
        return NULL;
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
        struct pending *p = stream->data;
        struct tls_context *tls = p->demux->options.tls;
        const char *objection;

        (void)buffer;
        // What was there to be read was only part of a TLS record.
        if (count == 0 && !p->is_awaited)
                await_byte(p);
        if (count == 0)
                return;
        if (count < 0) {
                p->demux->counters.silent++;
                refuse(p, "ended before it began");
                return;
        }
        tls_stream_read_stop(stream);
        if (tls != NULL && (p->byte == TLS_RPC_BYTE || p->byte == TLS_RPC_ANONYMOUS_BYTE))
                objection = secure(p);
        else
                objection = tls_context_admit(tls, stream,
                                              p->byte == DEMUX_RAFT || p->byte == DEMUX_FORWARD);
        if (objection != NULL)
                distrust(p, objection);
        else if (!p->is_in_handshake)
                hand_over(p);
}

static int start_pending(struct demux *demux, uv_tcp_t *connection)
{
        struct pending *p = calloc(1, sizeof(*p));

        if (p == NULL)
                return -ENOMEM;
        p->demux = demux;
        p->connection = connection;
        connection->data = p;
        p->timer.data = p;
        uv_timer_init(demux->options.loop, &p->timer);
        uv_timer_start(&p->timer, on_timeout, demux->options.timeout_ms, 0);
        TAILQ_INSERT_TAIL(&demux->others, p, entry);
        read_byte(p);
        return 0;
}

static void on_connection(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        struct demux *demux = arg;
        uv_tcp_t *connection = listener_wrap(demux->options.loop, take_fd);

        (void)peer;
        if (connection == NULL)
                return;
        uv_tcp_nodelay(connection, 1);
        if (start_pending(demux, connection) != 0)
                tls_stream_close((uv_handle_t *)connection, on_connection_closed);
}

int demux_create(const struct demux_options *options, struct demux **out)
{
        struct demux *demux = calloc(1, sizeof(*demux));

        if (demux == NULL)
                return -ENOMEM;
        demux->options = *options;
        TAILQ_INIT(&demux->awaited);
        TAILQ_INIT(&demux->others);
        if (demux->options.pending_max == 0)
                demux->options.pending_max = PENDING_MAX;
        demux_set_timeout(demux, options->timeout_ms);
        demux->log_limit.interval_ms = LOG_INTERVAL_MS;
        *out = demux;
        return 0;
}

void demux_register(struct demux *demux, uint8_t first_byte, demux_accept_fn accept, void *arg)
{
        demux->protocols[first_byte] = (struct protocol){.accept = accept, .arg = arg};
}

int demux_listen(struct demux *demux, const struct sockaddr *address)
{
        const struct listener_options options = {.loop = demux->options.loop,
                                                 .arg = demux,
                                                 .accept = on_connection,
                                                 .is_dual_stack = true};

        return listener_open(&demux->listeners, &options, address);
}

void demux_set_timeout(struct demux *demux, uint64_t timeout_ms)
{
        demux->options.timeout_ms = timeout_ms > 0 ? timeout_ms : TIMEOUT_MS;
}

uint16_t demux_port(const struct demux *demux)
{
        return listener_port(demux->listeners, 0);
}

void demux_counters(const struct demux *demux, struct demux_counters *out)
{
        *out = demux->counters;
}

void demux_close(struct demux *take_demux, void (*closed)(void *arg), void *arg)
{
        struct demux *demux = take_demux;
        struct pending *p;

        demux->closing = true;
        demux->closed = closed;
        demux->closed_arg = arg;
        while ((p = TAILQ_FIRST(&demux->awaited)) != NULL ||
               (p = TAILQ_FIRST(&demux->others)) != NULL)
                tls_stream_close((uv_handle_t *)release(p), on_connection_closed);
        listener_close(&demux->listeners);
        free_when_done(demux);
}
