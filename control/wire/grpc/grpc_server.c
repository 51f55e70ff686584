#include "control/wire/grpc/grpc_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "control/wire/grpc/grpc_session.h"
#include "control/wire/server_port/chunk_writer.h"
#include "control/wire/tls/context.h"
#include "lictor/address.h"

#define CONNECTIONS_MAX 8192u
#define PER_SOURCE_MAX  100u
#define CALLS_MAX       262144u
#define PATIENCE_MS     60000u
#define TICK_MS         1000u
#define LOG_INTERVAL_MS 10000u
#define CHUNK_SIZE      65536u
#define TCP_KEEPALIVE_S 60u
#define NO_MEMORY_TEXT  "came when there was no memory"

// A connection.
struct grpc_link {
        struct grpc_server *server; // NULL once it is closing
        LIST_ENTRY(grpc_link) entry;
        TAILQ_ENTRY(grpc_link) dirty_entry; // while is_dirty
        uv_tcp_t *tcp;
        struct grpc_session *session;
        struct chunk_writer writer;
        uint64_t since_ms;  // the beginning, or that of a write that waits
        const char *broken; // why it will be closed, "" without a complaint; NULL: open
        bool is_dirty;
        bool is_open; // it is read and written: any handshake is over
        struct grpc_source *source;
        char source_text[ADDRESS_TEXT_MAX];
};

TAILQ_HEAD(grpc_links, grpc_link);

struct grpc_server {
        struct grpc_server_options options;
        LIST_HEAD(grpc_link_list, grpc_link) links;
        struct grpc_sources sources;
        struct grpc_links dirty;
        unsigned dirty_count;
        uv_timer_t timer;
        uv_idle_t idle; // while there are dirty links
        struct grpc_server_stats stats;
        struct log_limit log_limit;
        uint8_t *chunk; // buffer for reading and writing
        uint64_t handshake_timeout_ms;
        unsigned handles_open;
};

static void complain(struct grpc_server *server, const char *source, const char *what)
{
        uint64_t suppressed = 0;

        if (server->options.log == NULL ||
            !log_limit_allow(&server->log_limit, uv_now(server->options.loop), &suppressed))
                return;
        log_warn(server->options.log, "agent.server.grpc",
                 "closed a connection: it %s: from=%s "
                 "suppressed=%llu",
                 what, source, (unsigned long long)suppressed);
}

static void on_idle(uv_idle_t *idle);

static void touch(struct grpc_link *link)
{
        struct grpc_server *server = link->server;

        if (link->is_dirty || server == NULL)
                return;
        link->is_dirty = true;
        TAILQ_INSERT_TAIL(&server->dirty, link, dirty_entry);
        server->dirty_count++;
        uv_idle_start(&server->idle, on_idle);
}

static void untouch(struct grpc_link *link)
{
        if (!link->is_dirty)
                return;
        link->is_dirty = false;
        TAILQ_REMOVE(&link->server->dirty, link, dirty_entry);
        link->server->dirty_count--;
}

// Closes a connection at the loop's next turn.
static void break_link(struct grpc_link *link, const char *why)
{
        if (link->broken == NULL)
                link->broken = why;
        touch(link);
}

// --- The end of a connection.

static void on_closed(uv_handle_t *tcp)
{
        struct grpc_link *link = tcp->data;

        free(link);
        free(tcp);
}

static void close_link(struct grpc_link *take_link)
{
        struct grpc_server *server = take_link->server;

        // Send the GOAWAY frame that says why.
        if (take_link->is_open)
                chunk_writer_say_good_bye(&take_link->writer, server->chunk, CHUNK_SIZE);
        untouch(take_link);
        LIST_REMOVE(take_link, entry);
        server->stats.connections_open--;
        grpc_session_destroy(take_link->session);
        grpc_source_leave(take_link->source);
        take_link->server = NULL;
        tls_stream_close((uv_handle_t *)take_link->tcp, on_closed);
}

// --- Output.

static size_t take_output(void *arg, uint8_t *out, size_t size)
{
        struct grpc_link *link = arg;

        return grpc_session_take_output(link->session, out, size);
}

static void on_written(void *arg, int status)
{
        struct grpc_link *link = arg;

        if (link->server == NULL)
                return;
        if (status < 0)
                break_link(link, "");
        touch(link);
}

static void write_output(struct grpc_link *link)
{
        const bool was_busy = chunk_writer_is_busy(&link->writer);

        if (chunk_writer_flush(&link->writer, link->server->chunk, CHUNK_SIZE) < 0)
                break_link(link, "");
        if (!was_busy && chunk_writer_is_busy(&link->writer))
                link->since_ms = uv_now(link->server->options.loop);
}

static void flush_link(struct grpc_link *link)
{
        struct grpc_server *server = link->server;

        if (link->broken == NULL)
                write_output(link);
        if (link->broken == NULL && !chunk_writer_is_busy(&link->writer) &&
            grpc_session_is_over(link->session))
                break_link(link, "");
        if (link->broken == NULL)
                return;
        if (link->broken[0] != '\0') {
                server->stats.broken++;
                complain(server, link->source_text, link->broken);
        }
        close_link(link);
}

static void on_idle(uv_idle_t *idle)
{
        struct grpc_server *server = idle->data;

        // Links that are touched meanwhile wait for the next turn.
        for (unsigned i = server->dirty_count; i > 0 && !TAILQ_EMPTY(&server->dirty); i--) {
                struct grpc_link *link = TAILQ_FIRST(&server->dirty);

                untouch(link);
                flush_link(link);
        }
        if (TAILQ_EMPTY(&server->dirty))
                uv_idle_stop(idle);
}

// --- Input.

static void on_alloc(uv_handle_t *tcp, size_t suggested, uv_buf_t *buf)
{
        struct grpc_link *link = tcp->data;

        (void)suggested;
        *buf = uv_buf_init((char *)link->server->chunk, CHUNK_SIZE);
}

static void on_read(uv_stream_t *tcp, ssize_t count, const uv_buf_t *buf)
{
        struct grpc_link *link = tcp->data;

        grpc_session_set_time(link->session, uv_now(tcp->loop));
        if (count < 0)
                break_link(link, "");
        else if (count > 0 && link->broken == NULL &&
                 grpc_session_receive(link->session, (const uint8_t *)buf->base, (size_t)count) < 0)
                break_link(link, "sent what is no gRPC");
        touch(link);
}

static const char *ask_limit(void *arg, const char *path)
{
        const struct grpc_link *link = arg;
        const struct grpc_server_options *options = &link->server->options;

        return options->limit(options->limit_arg, path, link->source_text);
}

// --- Time.

static void on_tick(uv_timer_t *timer)
{
        struct grpc_server *server = timer->data;
        uint64_t now_ms = uv_now(server->options.loop);
        struct grpc_link *link;

        LIST_FOREACH(link, &server->links, entry)
        {
                if (now_ms - link->since_ms < server->options.patience_ms)
                        continue;
                if (chunk_writer_is_busy(&link->writer))
                        break_link(link, "does not read");
                else if (!grpc_session_has_begun(link->session))
                        break_link(link, "says nothing");
        }
        if (LIST_EMPTY(&server->links))
                uv_timer_stop(timer);
}

// --- New connections.

static void free_handle(uv_handle_t *handle)
{
        free(handle);
}

static void on_wake(void *arg)
{
        touch(arg);
}

// Give a link its source and session. returns  NULL, or why it is refused.
static const char *admit(struct grpc_server *server, struct grpc_link *link, uv_tcp_t *tcp)
{
        struct grpc_session_options options = {.methods = server->options.methods,
                                               .method_count = server->options.method_count,
                                               .wake = on_wake,
                                               .calls_open = &server->stats.calls_open,
                                               .calls_max = CALLS_MAX,
                                               .limit =
                                                   server->options.limit != NULL ? ask_limit : NULL,
                                               .arg = link};
        struct sockaddr_storage address = {0};
        int length = sizeof(address);

        uv_tcp_getpeername(tcp, (struct sockaddr *)&address, &length);
        options.source = link->source = grpc_source_enter(&server->sources, &address);
        if (link->source == NULL)
                return NO_MEMORY_TEXT;
        if (link->source->connections > server->options.per_source_max)
                return "is one too many of its address";
        if (!grpc_is_fair_share(link->source->connections - 1, server->stats.connections_open,
                                server->options.connections_max))
                return "is one too many";
        return grpc_session_create(&options, &link->session) < 0 ? NO_MEMORY_TEXT : NULL;
}

static void keep_alive(uv_tcp_t *tcp, const struct grpc_server_options *options)
{
        const int count = 3, interval_s = ((int)options->keepalive_timeout_s + count - 1) / count;
        uv_os_fd_t fd;

        uv_tcp_keepalive(tcp, 1, options->keepalive_s > 0 ? options->keepalive_s : TCP_KEEPALIVE_S);
        if (interval_s == 0 || uv_fileno((uv_handle_t *)tcp, &fd) < 0)
                return;
        (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
        (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
}

// returns  NULL when the connection is refused.
static struct grpc_link *add_link(struct grpc_server *server, uv_tcp_t *take_connection,
                                  const char *peer)
{
        struct grpc_link *link = calloc(1, sizeof(*link));
        const char *why = link != NULL ? admit(server, link, take_connection) : NO_MEMORY_TEXT;

        if (why != NULL) {
                server->stats.refused++;
                complain(server, peer, why);
                grpc_source_leave(link != NULL ? link->source : NULL);
                free(link);
                tls_stream_close((uv_handle_t *)take_connection, free_handle);
                return NULL;
        }
        link->server = server;
        link->tcp = take_connection;
        link->writer = (struct chunk_writer){
            .stream = (uv_stream_t *)take_connection,
            .take = take_output,
            .written = on_written,
            .arg = link,
        };
        link->since_ms = uv_now(server->options.loop);
        snprintf(link->source_text, sizeof(link->source_text), "%s", peer);
        take_connection->data = link;
        LIST_INSERT_HEAD(&server->links, link, entry);
        server->stats.connections++;
        server->stats.connections_open++;
        keep_alive(take_connection, &server->options);
        uv_tcp_nodelay(take_connection, 1);
        if (!uv_is_active((uv_handle_t *)&server->timer))
                uv_timer_start(&server->timer, on_tick, TICK_MS, TICK_MS);
        return link;
}

static void open_link(void *arg, const char *error)
{
        struct grpc_link *link = arg;

        link->is_open = error == NULL;
        if (error != NULL)
                break_link(link, "failed the TLS handshake");
        else if (tls_stream_read_start((uv_stream_t *)link->tcp, on_alloc, on_read) < 0)
                break_link(link, "");
        touch(link);
}

void grpc_server_accept(void *arg, uv_tcp_t *take_connection, const char *peer)
{
        struct grpc_link *link = add_link(arg, take_connection, peer);

        if (link != NULL)
                open_link(link, NULL);
}

void grpc_server_accept_tls(void *arg, uv_tcp_t *take_connection, const char *peer)
{
        struct grpc_server *server = arg;
        struct grpc_link *link = add_link(server, take_connection, peer);
        struct tls_terms terms;

        if (link == NULL)
                return;
        if (!tls_context_terms(server->options.tls, TLS_GRPC, &terms)) {
                break_link(link, "wants TLS, for which there is no certificate");
                return;
        }
        terms.timeout_ms = server->handshake_timeout_ms;
        if (!terms.verifies &&
            tls_context_tolerate_grpc(server->options.tls, (uv_stream_t *)link->tcp) < 0)
                break_link(link, NO_MEMORY_TEXT);
        else if (tls_stream_secure((uv_stream_t *)link->tcp,
                                   tls_context_handshaker(server->options.tls), &terms, open_link,
                                   link) < 0)
                break_link(link, "was one handshake too many");
}

// --- The server.

int grpc_server_create(const struct grpc_server_options *options, struct grpc_server **out)
{
        struct grpc_server *server = calloc(1, sizeof(*server));

        if (server == NULL)
                return -ENOMEM;
        server->options = *options;
        server->chunk = malloc(CHUNK_SIZE);
        if (server->chunk == NULL) {
                free(server);
                return -ENOMEM;
        }
        if (options->connections_max == 0)
                server->options.connections_max = CONNECTIONS_MAX;
        if (options->per_source_max == 0)
                server->options.per_source_max = PER_SOURCE_MAX;
        if (options->patience_ms == 0)
                server->options.patience_ms = PATIENCE_MS;
        server->log_limit.interval_ms = LOG_INTERVAL_MS;
        LIST_INIT(&server->links);
        LIST_INIT(&server->sources);
        TAILQ_INIT(&server->dirty);
        uv_timer_init(options->loop, &server->timer);
        uv_idle_init(options->loop, &server->idle);
        server->timer.data = server;
        server->idle.data = server;
        server->handles_open = 2;
        if (options->demux != NULL)
                demux_register(options->demux, DEMUX_GRPC, grpc_server_accept, server);
        *out = server;
        return 0;
}

void grpc_server_stats(const struct grpc_server *server, struct grpc_server_stats *out)
{
        *out = server->stats;
}

static void on_handle_closed(uv_handle_t *handle)
{
        struct grpc_server *server = handle->data;

        if (--server->handles_open > 0)
                return;
        free(server->chunk);
        free(server);
}

void grpc_server_destroy(struct grpc_server *take_server)
{
        if (take_server == NULL)
                return;
        if (take_server->options.demux != NULL)
                demux_register(take_server->options.demux, DEMUX_GRPC, NULL, NULL);
        while (!LIST_EMPTY(&take_server->links)) {
                struct grpc_link *link = LIST_FIRST(&take_server->links);

                grpc_session_go_away(link->session);
                close_link(link);
        }
        uv_close((uv_handle_t *)&take_server->timer, on_handle_closed);
        uv_close((uv_handle_t *)&take_server->idle, on_handle_closed);
}

void grpc_server_set_source_max(struct grpc_server *server, unsigned per_source_max)
{
        server->options.per_source_max = per_source_max;
}

void grpc_server_set_handshake_timeout(struct grpc_server *server, uint64_t timeout_ms)
{
        server->handshake_timeout_ms = timeout_ms;
}
