#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/agent/lb_health/internal.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"

#define CONNECTION_MAX     1024u
#define REQUEST_TIMEOUT_MS 10000u

struct health_connection {
        uv_tcp_t tcp;
        struct health_listener *listener;
        TAILQ_ENTRY(health_connection) link;
        uint64_t deadline_ms;
        size_t length;
        char text[PROBE_REQUEST_MAX];
};

static uint32_t hash_name(uint32_t hash, const char *name)
{
        for (; *name != '\0'; name++)
                hash = hash * 31 + text_lower_byte((uint8_t)*name);
        return hash;
}

// The cache is set-associative, so made-up names cost neither memory nor long searches.
static struct health_view *view_of(struct health_listener *listener,
                                   const struct health_selector *selector)
{
        const uint32_t hash =
            hash_name(hash_name(hash_name(0, selector->service), selector->node), selector->id);
        struct health_view **set = listener->cache[hash % HEALTH_CACHE_SETS], *view;
        size_t way = 0;

        while (way < HEALTH_CACHE_WAYS &&
               (set[way] == NULL || !health_view_matches(set[way], selector)))
                way++;
        if (way == HEALTH_CACHE_WAYS) {
                health_view_destroy(set[--way]);
                set[way] = health_view_create(listener->source, selector);
        }
        for (view = set[way]; way > 0; way--)
                set[way] = set[way - 1];
        set[0] = view;
        return view;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

static void close_connection(struct health_connection *connection)
{
        TAILQ_REMOVE(&connection->listener->connections, connection, link);
        connection->listener->connection_count--;
        uv_close((uv_handle_t *)&connection->tcp, on_closed);
}

static void reply(struct health_connection *connection, const struct probe_request *request)
{
        struct health_listener *listener = connection->listener;
        struct reflect_health health = {.state = REFLECT_UNKNOWN};
        char text[PROBE_REPLY_MAX];
        uv_buf_t buffer = {.base = text};

        if (request->status == PROBE_VALID) {
                uint64_t *answered =
                    request->is_http ? listener->stats.http : listener->stats.agent;

                health = health_view_read(view_of(listener, &request->selector),
                                          uv_now(connection->tcp.loop));
                answered[health.state]++;
        } else {
                listener->stats.refused[request->status]++;
        }
        buffer.len = probe_reply_write(request, health, text);
        // The socket's buffer is empty, so this fails only when the peer has gone.
        (void)uv_try_write((uv_stream_t *)&connection->tcp, &buffer, 1);
        close_connection(connection);
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
        struct health_connection *connection = handle->data;

        (void)suggested;
        buffer->base = connection->text + connection->length;
        buffer->len = sizeof(connection->text) - connection->length;
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
        struct health_connection *connection = stream->data;
        struct probe_request request;

        (void)buffer;
        if (count < 0) {
                connection->listener->stats.refused[PROBE_INCOMPLETE]++;
                close_connection(connection);
                return;
        }
        connection->length += (size_t)count;
        request = probe_request_parse(connection->text, connection->length);
        if (request.status != PROBE_INCOMPLETE)
                reply(connection, &request);
}

static void on_deadline(uv_timer_t *timer)
{
        struct health_listener *listener = timer->data;
        const uint64_t now_ms = uv_now(timer->loop);
        struct health_connection *oldest;

        while ((oldest = TAILQ_FIRST(&listener->connections)) != NULL &&
               oldest->deadline_ms <= now_ms) {
                listener->stats.timed_out++;
                close_connection(oldest);
        }
        if (oldest != NULL)
                uv_timer_start(timer, on_deadline, oldest->deadline_ms - now_ms, 0);
}

// Makes room, since idle connections must not lock probes out. A burst is accepted before any of
// it is read, so the oldest connection's request may be waiting: then it is answered.
static void evict_oldest(struct health_listener *listener)
{
        struct health_connection *oldest = TAILQ_FIRST(&listener->connections);
        uv_handle_t *handle = (uv_handle_t *)&oldest->tcp;
        ssize_t count = 0;
        uv_buf_t buffer;
        uv_os_fd_t fd;

        on_allocate(handle, 0, &buffer);
        if (uv_fileno(handle, &fd) == 0)
                count = recv(fd, buffer.base, buffer.len, MSG_DONTWAIT);
        if (count > 0)
                on_read((uv_stream_t *)handle, count, &buffer);
        if (!uv_is_closing(handle)) {
                listener->stats.evicted++;
                close_connection(oldest);
        }
}

static void on_connection(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        struct health_listener *listener = arg;
        uv_loop_t *loop = listener->timer.loop;
        struct health_connection *connection;

        (void)peer;
        if (listener->connection_count == CONNECTION_MAX)
                evict_oldest(listener);
        connection = memory_get(sizeof(*connection));
        uv_tcp_init(loop, &connection->tcp);
        connection->tcp.data = connection;
        connection->listener = listener;
        connection->deadline_ms = uv_now(loop) + REQUEST_TIMEOUT_MS;
        connection->length = 0;
        TAILQ_INSERT_TAIL(&listener->connections, connection, link);
        if (listener->connection_count++ == 0)
                uv_timer_start(&listener->timer, on_deadline, REQUEST_TIMEOUT_MS, 0);
        if (uv_tcp_open(&connection->tcp, take_fd) < 0)
                close(take_fd);
        else if (uv_read_start((uv_stream_t *)&connection->tcp, on_allocate, on_read) == 0)
                return;
        close_connection(connection);
}

int health_listener_start(struct health_listener *listener, struct agent *agent,
                          const struct health_source *source, char *error, size_t error_size)
{
        const struct config_listen *config = &agent->config->health_listen;
        const struct listener_options options = {
            .loop = &agent->loop, .arg = listener, .accept = on_connection};

        listener->source = source;
        TAILQ_INIT(&listener->connections);
        uv_timer_init(&agent->loop, &listener->timer);
        listener->timer.data = listener;
        for (size_t i = 0; i < config->count; i++) {
                const int ret = listener_open(&listener->sockets, &options, &config->addresses[i]);
                char address[CONFIG_ADDRESS_TEXT_MAX];

                config_address_text(&config->addresses[i], address);
                if (ret < 0) {
                        snprintf(error, error_size,
                                 "Failed to open ports.health: listen tcp %s: %s", address,
                                 uv_strerror(ret));
                        return ret;
                }
                log_info(agent->log, "agent", "Started health server: address=%s network=tcp",
                         address);
        }
        return 0;
}

void health_listener_stop(struct health_listener *listener)
{
        while (!TAILQ_EMPTY(&listener->connections))
                close_connection(TAILQ_FIRST(&listener->connections));
        listener_close(&listener->sockets);
        uv_close((uv_handle_t *)&listener->timer, NULL);
        for (size_t set = 0; set < HEALTH_CACHE_SETS; set++)
                for (size_t way = 0; way < HEALTH_CACHE_WAYS; way++)
                        health_view_destroy(listener->cache[set][way]);
}
