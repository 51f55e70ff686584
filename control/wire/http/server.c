#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "control/wire/http/http_internal.h"

#define DEFAULT_BODY_LIMIT     (1u << 20)
#define DEFAULT_HEADER_LIMIT   (1u << 20)
#define DEFAULT_SPOOL_LIMIT    (UINT64_C(8) << 30)
#define DEFAULT_IDLE_TIMEOUT_S 120
// Descriptors left for the rest of the process.
#define DESCRIPTOR_RESERVE 256

static unsigned descriptor_limit(void)
{
        struct rlimit limit;

        if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur < 2 * DESCRIPTOR_RESERVE)
                return DESCRIPTOR_RESERVE;
        if (limit.rlim_cur > UINT16_MAX * 16u)
                return UINT16_MAX * 16u;
        return (unsigned)limit.rlim_cur - DESCRIPTOR_RESERVE;
}

static void set_defaults(struct http_server_config *config)
{
        if (config->connection_limit == 0)
                config->connection_limit = descriptor_limit();
        if (config->idle_timeout_s == 0)
                config->idle_timeout_s = DEFAULT_IDLE_TIMEOUT_S;
        if (config->spool_limit == 0)
                config->spool_limit = DEFAULT_SPOOL_LIMIT;
        if (config->body_limit == 0)
                config->body_limit = DEFAULT_BODY_LIMIT;
        if (config->header_limit == 0)
                config->header_limit = DEFAULT_HEADER_LIMIT;
}

#define TIMER_COUNT 3

static void list_timers(struct http_server *server, uv_timer_t *out[TIMER_COUNT])
{
        out[0] = &server->answered_timer;
        out[1] = &server->idle_timer;
        out[2] = &server->gone_timer;
}

static int init_timers(struct http_server *server)
{
        uv_timer_t *timers[TIMER_COUNT];

        list_timers(server, timers);
        for (size_t i = 0; i < TIMER_COUNT; i++) {
                int ret = uv_timer_init(server->loop, timers[i]);

                if (ret < 0)
                        return ret;
                server->open_handle_count++;
                timers[i]->data = server;
        }
        return 0;
}

static int copy_writers(struct http_server *server)
{
        size_t size = server->config.writer_count * sizeof(*server->writers);

        if (size == 0)
                return 0;
        server->writers = malloc(size);
        if (server->writers == NULL)
                return -ENOMEM;
        memcpy(server->writers, server->config.writers, size);
        server->config.writers = server->writers;
        return 0;
}

int http_server_create(struct http_server **out, uv_loop_t *loop,
                       const struct http_server_config *config, char *error, size_t error_size)
{
        struct http_server *server = calloc(1, sizeof(*server));
        int ret = -ENOMEM;

        snprintf(error, error_size, "HTTP server: out of memory");
        if (server == NULL)
                return ret;
        if (config->address_count + config->tls_address_count > HTTP_LISTEN_MAX) {
                snprintf(error, error_size, "HTTP server: more than %d addresses", HTTP_LISTEN_MAX);
                free(server);
                return -EINVAL;
        }
        server->loop = loop;
        server->config = *config;
        server->turns = turn_queue_create(loop);
        set_defaults(&server->config);
        ret = http_router_create(&server->router, config->routes, config->route_count);
        if (ret == 0)
                ret = copy_writers(server);
        if (ret == 0)
                ret = init_timers(server);
        if (ret == 0)
                ret = http_listen_open(server, error, error_size);
        if (ret < 0) {
                http_server_destroy(server);
                return ret;
        }
        // Addresses are the caller's and no longer needed.
        server->config.addresses = server->config.tls_addresses = NULL;
        error[0] = '\0';
        *out = server;
        return 0;
}

static void free_server(struct http_server *server)
{
        http_router_destroy(server->router);
        http_request_free_spare(server);
        http_compress_fini(server);
        free(server->writers);
        byte_buffer_fini(&server->hosts);
        free(server);
}

void http_server_release_handle(struct http_server *server)
{
        if (--server->open_handle_count == 0)
                free_server(server);
}

static void on_closed(uv_handle_t *handle)
{
        http_server_release_handle(handle->data);
}

void http_server_destroy(struct http_server *take_server)
{
        struct http_server *server = take_server;
        uv_timer_t *timers[TIMER_COUNT];

        if (server == NULL)
                return;
        server->stopping = true;
        listener_close(&server->listeners);
        http_request_cancel_all(server);
        http_injected_free_answered(server);
        http_connections_stop(server);
        turn_queue_close(server->turns);
        list_timers(server, timers);
        for (size_t i = 0; i < TIMER_COUNT; i++) {
                if (timers[i]->data != NULL)
                        uv_close((uv_handle_t *)timers[i], on_closed);
        }
        if (server->open_handle_count == 0)
                free_server(server);
}

void http_server_set_limits(struct http_server *server, unsigned connections_per_client,
                            uint64_t handshake_timeout_ms)
{
        server->config.connections_per_client = connections_per_client;
        server->config.handshake_timeout_ms = handshake_timeout_ms;
}

uint16_t http_server_port(const struct http_server *server, size_t i)
{
        return listener_port(server->listeners, i);
}

void http_server_stats(const struct http_server *server, struct http_stats *out)
{
        *out = server->stats;
}
