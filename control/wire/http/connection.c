#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/wire/http/http_internal.h"

// Steps and bytes of one connection before the loop's other work gets a turn.
#define STEPS_MAX 64
#define SENT_MAX  ((size_t)256 << 10)
// Signs of life are told apart by this much.
#define TOUCH_MS 1000
// Most requests wait for a commit alone. Only those that wait longer have their client watched.
#define GONE_DELAY_MS 1000
// Steps for the last answers when the server stops.
#define LAST_STEPS_MAX 64

static void on_event(uv_poll_t *poll, int status, int events);

static void ask_events(struct http_connection *connection, int events)
{
        if (connection->events == events)
                return;
        connection->events = events;
        if (events == 0)
                uv_poll_stop(&connection->poll);
        else
                uv_poll_start(&connection->poll, events, on_event);
}

static void unlink_by_time(struct http_connection *connection)
{
        struct http_server *server = connection->server;

        if (connection->older != NULL)
                connection->older->newer = connection->newer;
        else
                server->oldest = connection->newer;
        if (connection->newer != NULL)
                connection->newer->older = connection->older;
        else
                server->newest = connection->older;
}

static void link_newest(struct http_connection *connection)
{
        struct http_server *server = connection->server;

        connection->active_ms = uv_now(server->loop);
        connection->newer = NULL;
        connection->older = server->newest;
        if (server->newest != NULL)
                server->newest->newer = connection;
        else
                server->oldest = connection;
        server->newest = connection;
}

void http_connection_touch(struct http_connection *connection)
{
        if (uv_now(connection->server->loop) - connection->active_ms < TOUCH_MS)
                return;
        unlink_by_time(connection);
        link_newest(connection);
}

static void on_closed(uv_handle_t *handle)
{
        struct http_connection *connection = handle->data;
        struct http_server *server = connection->server;

        free(connection);
        http_server_release_handle(server);
}

static void end(struct http_connection *connection)
{
        struct http_server *server = connection->server;

        if (connection->request != NULL)
                http_request_destroy(connection->request);
        turn_item_cancel(&connection->turn);
        unlink_by_time(connection);
        http_client_counts_release(&server->peers, connection->peer);
        free(connection->in);
        free(connection->out);
        tls_handshake_cancel(connection->handshake);
        if (connection->tls != NULL)
                tls_socket_end(connection->tls, connection->fd);
        tls_session_destroy(connection->tls);
        server->connection_count--;
        uv_close((uv_handle_t *)&connection->poll, on_closed);
        close(connection->fd);
}

static bool is_waiting(const struct http_connection *connection)
{
        return connection->request != NULL && connection->request->suspended;
}

static bool take_step(struct http_connection *connection)
{
        switch (connection->phase) {
        case HTTP_READS_HEAD:
                return http_receive_head(connection);
        case HTTP_READS_BODY:
                return http_receive_body(connection);
        case HTTP_WAITS:
                return http_send_begin(connection);
        case HTTP_SENDS:
                return http_send_more(connection);
        case HTTP_DROPS:
                return http_receive_dropped(connection);
        case HTTP_ENDED:
                break;
        }
        return false;
}

// Goes on until something must come first, and asks for that.
static void run(struct http_connection *connection)
{
        unsigned steps = 0;

        // A later turn must not go on with a request that waits again by then.
        turn_item_cancel(&connection->turn);
        connection->sent_len = 0;
        while (steps < STEPS_MAX && take_step(connection))
                steps = connection->sent_len < SENT_MAX ? steps + 1 : STEPS_MAX;
        if (connection->phase == HTTP_ENDED)
                end(connection);
        else if (is_waiting(connection))
                // Data that the client sends meanwhile is reported once, and read later.
                ask_events(connection, connection->events & UV_READABLE);
        else if (connection->phase == HTTP_SENDS || steps == STEPS_MAX)
                ask_events(connection, UV_WRITABLE);
        else
                ask_events(connection, UV_READABLE);
}

static void on_event(uv_poll_t *poll, int status, int events)
{
        struct http_connection *connection = poll->data;

        if (is_waiting(connection)) {
                const bool is_gone = status < 0 || (events & UV_DISCONNECT) != 0;

                // Readable may mean more data or the client's end; only the end matters now.
                ask_events(connection,
                           !is_gone && connection->request->is_gone_watched ? UV_DISCONNECT : 0);
                if (is_gone)
                        http_request_cancel(connection->request);
                return;
        }
        if (status < 0)
                connection->phase = HTTP_ENDED;
        if ((events & UV_READABLE) != 0)
                connection->may_read = true;
        if (!turn_queue_run(connection->server->turns, &connection->turn))
                ask_events(connection, 0);
}

static void on_turn(void *connection)
{
        run(connection);
}

void http_connection_wake(struct http_connection *connection)
{
        // Else it could be ended as idle in this turn, before its answer is sent.
        http_connection_touch(connection);
        // Not at once, since the caller may still use the request.
        turn_queue_add(connection->server->turns, &connection->turn);
}

// The newest waiting requests are first in the list: watch those that are not watched yet.
static void on_gone_timer(uv_timer_t *timer)
{
        struct http_server *server = timer->data;

        for (struct http_request *request = server->waiting;
             request != NULL && !request->is_gone_watched; request = request->next) {
                // A client's end makes its socket readable, too, and other events cost two system
                // calls.
                if (request->connection->events != UV_READABLE)
                        ask_events(request->connection, UV_DISCONNECT);
                request->is_gone_watched = true;
        }
}

void http_connection_watch(struct http_connection *connection)
{
        struct http_server *server = connection->server;

        if (!server->stopping && !uv_is_active((uv_handle_t *)&server->gone_timer))
                uv_timer_start(&server->gone_timer, on_gone_timer, GONE_DELAY_MS, 0);
}

static void on_idle_timer(uv_timer_t *timer)
{
        struct http_server *server = timer->data;
        const uint64_t now_ms = uv_now(server->loop);
        const uint64_t idle_ms = (uint64_t)server->config.idle_timeout_s * 1000;

        while (server->oldest != NULL && now_ms - server->oldest->active_ms >= idle_ms) {
                struct http_connection *connection = server->oldest;

                if (is_waiting(connection)) {
                        http_connection_touch(connection);
                } else {
                        connection->phase = HTTP_ENDED;
                        run(connection);
                }
        }
        if (server->oldest != NULL)
                uv_timer_start(timer, on_idle_timer, server->oldest->active_ms + idle_ms - now_ms,
                               0);
}

static void on_handshake(void *arg, struct tls_session *take_session, const char *error)
{
        struct http_connection *connection = arg;
        const struct http_server_config *config = &connection->server->config;

        connection->handshake = NULL;
        connection->tls = take_session;
        if (take_session != NULL) {
                run(connection);
                return;
        }
        if (config->handshake_failed != NULL)
                config->handshake_failed(config->app, (struct sockaddr *)&connection->address,
                                         error);
        end(connection);
}

static void begin_handshake(struct http_connection *connection)
{
        const struct http_server_config *config = &connection->server->config;
        struct tls_terms terms;

        if (!tls_context_terms(config->tls, TLS_HTTPS, &terms)) {
                on_handshake(connection, NULL, "tls: no certificates configured");
                return;
        }
        connection->is_unverified = !terms.verifies;
        terms.timeout_ms = config->handshake_timeout_ms;
        terms.plain_answer =
            "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
        connection->handshake = tls_handshake_start(
            tls_context_handshaker(config->tls), connection->fd, &terms, on_handshake, connection);
        if (connection->handshake == NULL)
                on_handshake(connection, NULL, "tls: too many handshakes");
}

void http_server_end_unverified(struct http_server *server)
{
        turn_queue_flush(server->turns);
        for (struct http_connection *at = server->oldest; at != NULL; at = at->newer) {
                if (at->is_unverified)
                        shutdown(at->fd, SHUT_RDWR);
        }
}

int http_connection_take(struct http_server *server, int fd, const struct sockaddr_storage *address,
                         struct http_client_count *take_peer, bool is_tls)
{
        struct http_connection *connection = calloc(1, sizeof(*connection));
        int on = 1, ret;

        if (connection == NULL)
                return -ENOMEM;
        ret = uv_poll_init(server->loop, &connection->poll, fd);
        if (ret < 0) {
                free(connection);
                return ret;
        }
        if (address->ss_family != AF_UNIX)
                setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        connection->poll.data = connection;
        connection->turn =
            (struct turn_item){.run = on_turn,
                               .arg = connection,
                               .caller = turn_caller_at((const struct sockaddr *)address)};
        connection->server = server;
        connection->fd = fd;
        connection->peer = take_peer;
        connection->address = *address;
        server->open_handle_count++;
        server->connection_count++;
        link_newest(connection);
        if (!uv_is_active((uv_handle_t *)&server->idle_timer))
                uv_timer_start(&server->idle_timer, on_idle_timer,
                               (uint64_t)server->config.idle_timeout_s * 1000, 0);
        // Most clients have sent their request by now.
        connection->may_read = true;
        if (is_tls)
                begin_handshake(connection);
        else
                turn_queue_run(server->turns, &connection->turn);
        return 0;
}

void http_connections_stop(struct http_server *server)
{
        while (server->oldest != NULL) {
                struct http_connection *connection = server->oldest;

                if (connection->request != NULL)
                        connection->request->is_cancelled = connection->request->is_stream;
                for (unsigned i = 0; i < LAST_STEPS_MAX && (connection->phase == HTTP_WAITS ||
                                                            connection->phase == HTTP_SENDS);
                     i++) {
                        if (!take_step(connection))
                                break;
                }
                end(connection);
        }
}
