#include "control/wire/grpc/grpc_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "control/base/turns/turn_queue.h"
#include "control/wire/grpc/grpc_session.h"
#include "control/wire/socket/connection.h"
#include "lictor/address.h"

#define CONNECTIONS_MAX 8192u
#define PER_SOURCE_MAX  100u
#define CALLS_MAX       262144u
#define PATIENCE_MS     60000u
#define TICK_MS         1000u
#define LOG_INTERVAL_MS 10000u
#define TCP_KEEPALIVE_S 60u
#define NO_MEMORY_TEXT  "came when there was no memory"
// Bytes that a connection writes in one turn.
#define FLUSH_MAX ((size_t)256 << 10)

// A connection.
struct grpc_link {
        struct grpc_server *server;
        LIST_ENTRY(grpc_link) entry;
        struct connection *connection;
        struct grpc_session *session;
        struct turn_item turn;
        size_t flushed_len; // in this turn
        uint64_t since_ms;  // the beginning, or that of a write that waits
        const char *broken; // why it will be closed, "" without a complaint; NULL: open
        bool is_in_handshake;
        struct grpc_source *source;
        char source_text[ADDRESS_TEXT_MAX];
};

struct grpc_server {
        struct grpc_server_options options;
        LIST_HEAD(grpc_link_list, grpc_link) links;
        struct grpc_sources sources;
        uv_timer_t timer;
        struct turn_queue *turns;
        struct grpc_server_stats stats;
        struct log_limit log_limit;
        uint64_t handshake_timeout_ms;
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

// Closes a connection at the loop's next turn.
static void break_link(struct grpc_link *link, const char *why)
{
        if (link->broken == NULL)
                link->broken = why;
        connection_wake(link->connection);
}

// --- Output, and the end of a connection.

static size_t take_output(void *arg, uint8_t *out, size_t size)
{
        struct grpc_link *link = arg;
        size_t len;

        if (link->flushed_len >= FLUSH_MAX) {
                connection_wake(link->connection);
                return 0;
        }
        len = grpc_session_take_output(link->session, out, size);
        link->flushed_len += len;
        return len;
}

static bool is_writing(const struct grpc_link *link)
{
        return connection_backlog(link->connection) > 0;
}

static void close_link(struct grpc_link *take_link)
{
        turn_item_cancel(&take_link->turn);
        take_link->flushed_len = 0;
        // Send the GOAWAY frame that says why.
        if (!take_link->is_in_handshake)
                connection_pull(take_link->connection, take_output);
        LIST_REMOVE(take_link, entry);
        take_link->server->stats.connections_open--;
        grpc_session_destroy(take_link->session);
        grpc_source_leave(take_link->source);
        connection_close(take_link->connection);
}

static void flush(void *arg)
{
        struct grpc_link *link = arg;
        struct grpc_server *server = link->server;

        link->flushed_len = 0;
        if (link->broken == NULL && !is_writing(link)) {
                connection_pull(link->connection, take_output);
                if (is_writing(link))
                        link->since_ms = uv_now(server->options.loop);
                else if (grpc_session_is_over(link->session))
                        break_link(link, "");
        }
        if (link->broken == NULL)
                return;
        if (link->broken[0] != '\0') {
                server->stats.broken++;
                complain(server, link->source_text, link->broken);
        }
        close_link(link);
}

// One change may give events to thousands of connections.
static void on_flush(void *arg)
{
        struct grpc_link *link = arg;

        turn_queue_run(link->server->turns, &link->turn);
}

// --- Input.

static void on_secured(void *arg)
{
        struct grpc_link *link = arg;

        link->is_in_handshake = false;
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct grpc_link *link = arg;

        grpc_session_set_time(link->session, uv_now(link->server->options.loop));
        if (link->broken == NULL && grpc_session_receive(link->session, bytes, len) < 0)
                break_link(link, "sent what is no gRPC");
        connection_wake(link->connection);
}

static void on_ended(void *arg, int error, const char *text)
{
        struct grpc_link *link = arg;

        (void)error, (void)text;
        break_link(link, link->is_in_handshake ? "failed the TLS handshake" : "");
}

static const char *ask_limit(void *arg, const char *path, const char *token)
{
        const struct grpc_link *link = arg;
        const struct grpc_server_options *options = &link->server->options;

        return options->limit(options->limit_arg, path, link->source_text, token);
}

// --- Time.

static void on_tick(uv_timer_t *timer)
{
        struct grpc_server *server = timer->data;
        uint64_t now_ms = uv_now(server->options.loop);
        struct grpc_link *link;

        LIST_FOREACH(link, &server->links, entry)
        {
                if (now_ms >= server->options.patience_ms &&
                    grpc_session_has_late_request(link->session,
                                                  now_ms - server->options.patience_ms))
                        break_link(link, "does not complete a request");
                if (now_ms - link->since_ms < server->options.patience_ms)
                        continue;
                if (is_writing(link))
                        break_link(link, "does not read");
                else if (!grpc_session_has_begun(link->session))
                        break_link(link, "says nothing");
        }
        if (LIST_EMPTY(&server->links))
                uv_timer_stop(timer);
}

// --- New connections.

static void on_wake(void *arg)
{
        const struct grpc_link *link = arg;

        connection_wake(link->connection);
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
        link->turn.caller = turn_caller_at((struct sockaddr *)&address);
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
        const struct connection_events events = {.arg = link,
                                                 .connected = on_secured,
                                                 .received = on_received,
                                                 .flush = on_flush,
                                                 .ended = on_ended,
                                                 .closed = free};
        struct connection *connection = connection_adopt(take_connection, &events);
        const char *why = NO_MEMORY_TEXT;

        if (link != NULL) {
                link->server = server;
                link->connection = connection;
                link->turn = (struct turn_item){.run = flush, .arg = link};
                why = admit(server, link, take_connection);
        }
        if (why != NULL) {
                server->stats.refused++;
                complain(server, peer, why);
                grpc_source_leave(link != NULL ? link->source : NULL);
                connection_close(connection);
                return NULL;
        }
        link->since_ms = uv_now(server->options.loop);
        snprintf(link->source_text, sizeof(link->source_text), "%s", peer);
        LIST_INSERT_HEAD(&server->links, link, entry);
        server->stats.connections++;
        server->stats.connections_open++;
        keep_alive(take_connection, &server->options);
        uv_tcp_nodelay(take_connection, 1);
        if (!uv_is_active((uv_handle_t *)&server->timer))
                uv_timer_start(&server->timer, on_tick, TICK_MS, TICK_MS);
        return link;
}

void grpc_server_accept(void *arg, uv_tcp_t *take_connection, const char *peer)
{
        struct grpc_link *link = add_link(arg, take_connection, peer);

        if (link != NULL)
                connection_wake(link->connection);
}

void grpc_server_accept_tls(void *arg, uv_tcp_t *take_connection, const char *peer)
{
        struct grpc_server *server = arg;
        struct grpc_link *link = add_link(server, take_connection, peer);
        const char *why = NULL;
        struct tls_terms terms;

        if (link == NULL)
                return;
        link->is_in_handshake = true;
        if (!tls_context_terms(server->options.tls, TLS_GRPC, &terms))
                why = "wants TLS, for which there is no certificate";
        else if (!terms.verifies &&
                 tls_context_tolerate_grpc(server->options.tls, (uv_stream_t *)take_connection) < 0)
                why = NO_MEMORY_TEXT;
        terms.timeout_ms = server->handshake_timeout_ms;
        if (why == NULL &&
            connection_secure(link->connection, tls_context_handshaker(server->options.tls),
                              &terms) < 0)
                why = "was one handshake too many";
        if (why != NULL)
                break_link(link, why);
}

// --- The server.

int grpc_server_create(const struct grpc_server_options *options, struct grpc_server **out)
{
        struct grpc_server *server = calloc(1, sizeof(*server));

        if (server == NULL)
                return -ENOMEM;
        server->options = *options;
        if (options->connections_max == 0)
                server->options.connections_max = CONNECTIONS_MAX;
        if (options->per_source_max == 0)
                server->options.per_source_max = PER_SOURCE_MAX;
        if (options->patience_ms == 0)
                server->options.patience_ms = PATIENCE_MS;
        server->log_limit.interval_ms = LOG_INTERVAL_MS;
        LIST_INIT(&server->links);
        LIST_INIT(&server->sources);
        uv_timer_init(options->loop, &server->timer);
        server->timer.data = server;
        server->turns = turn_queue_create(options->loop);
        if (options->demux != NULL)
                demux_register(options->demux, DEMUX_GRPC, grpc_server_accept, server);
        *out = server;
        return 0;
}

void grpc_server_stats(const struct grpc_server *server, struct grpc_server_stats *out)
{
        *out = server->stats;
}

static void on_handle_closed(uv_handle_t *timer)
{
        free(timer->data);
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
        turn_queue_close(take_server->turns);
        uv_close((uv_handle_t *)&take_server->timer, on_handle_closed);
}

void grpc_server_set_source_max(struct grpc_server *server, unsigned per_source_max)
{
        server->options.per_source_max = per_source_max;
}

void grpc_server_set_handshake_timeout(struct grpc_server *server, uint64_t timeout_ms)
{
        server->handshake_timeout_ms = timeout_ms;
}
