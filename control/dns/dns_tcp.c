#include "control/dns/dns_tcp.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/dns/tcp_internal.h"
#include "lictor/address.h"

#define DEFAULT_CONNECTION_LIMIT 1024u
#define DEFAULT_IDLE_TIMEOUT_MS  10000u
#define DEFAULT_UNSENT_LIMIT     (64u << 20)
#define SWEEP_INTERVAL_MS        500u

void tcp_release_handle(struct dns_tcp *tcp)
{
        if (--tcp->handle_count == 0)
                free(tcp);
}

static void on_handle_closed(uv_handle_t *handle)
{
        tcp_release_handle(handle->data);
}

// Connections are sorted by deadline: stop at the first that has not expired.
static void on_sweep(uv_timer_t *timer)
{
        struct dns_tcp *tcp = timer->data;
        uint64_t now_ms = uv_now(tcp->loop);

        while (tcp->oldest != NULL && tcp->oldest->deadline_ms <= now_ms) {
                tcp->stats.timed_out++;
                tcp_connection_close(tcp->oldest);
        }
}

static int listen_on(struct dns_tcp *tcp, const struct sockaddr_storage *address, char *error,
                     size_t error_size)
{
        const struct listener_options options = {
            .loop = tcp->loop, .arg = tcp, .accept = tcp_connection_accept};
        const int ret = listener_open(&tcp->listeners, &options, address);
        char text[NI_MAXHOST + NI_MAXSERV];

        if (ret < 0) {
                address_text((const struct sockaddr *)address, text, sizeof(text));
                snprintf(error, error_size, "listen tcp %s: bind: %s", text, uv_strerror(ret));
        }
        return ret;
}

int dns_tcp_start(uv_loop_t *loop, const struct dns_tcp_config *config, struct dns_tcp **out,
                  char *error, size_t error_size)
{
        struct dns_tcp *tcp;
        int ret = 0;

        snprintf(error, error_size, "cannot start DNS over TCP");
        tcp = calloc(1, sizeof(*tcp));
        if (tcp == NULL)
                return -ENOMEM;
        tcp->loop = loop;
        tcp->resolver = config->resolver;
        tcp->connection_limit =
            config->connection_limit > 0 ? config->connection_limit : DEFAULT_CONNECTION_LIMIT;
        tcp->idle_timeout_ms =
            config->idle_timeout_ms > 0 ? config->idle_timeout_ms : DEFAULT_IDLE_TIMEOUT_MS;
        tcp->unsent_limit = config->unsent_limit > 0 ? config->unsent_limit : DEFAULT_UNSENT_LIMIT;
        uv_timer_init(loop, &tcp->timer);
        tcp->timer.data = tcp;
        tcp->handle_count = 1;
        uv_timer_start(&tcp->timer, on_sweep, SWEEP_INTERVAL_MS, SWEEP_INTERVAL_MS);
        for (size_t i = 0; ret == 0 && i < config->address_count; i++)
                ret = listen_on(tcp, &config->addresses[i], error, error_size);
        if (ret < 0) {
                dns_tcp_stop(tcp);
                return ret;
        }
        *out = tcp;
        return 0;
}

void dns_tcp_guard(struct dns_tcp *tcp, struct runtime *runtime)
{
        tcp->runtime = runtime;
}

bool dns_tcp_drain(struct dns_tcp *tcp)
{
        listener_close(&tcp->listeners);
        return tcp->connection_count == 0;
}

void dns_tcp_stop(struct dns_tcp *tcp)
{
        if (tcp == NULL)
                return;
        tcp->stopping = true;
        while (tcp->oldest != NULL)
                tcp_connection_close(tcp->oldest);
        listener_close(&tcp->listeners);
        uv_close((uv_handle_t *)&tcp->timer, on_handle_closed);
}

uint16_t dns_tcp_port(const struct dns_tcp *tcp, size_t i)
{
        return listener_port(tcp->listeners, i);
}

unsigned dns_tcp_connections(const struct dns_tcp *tcp)
{
        return tcp->connection_count;
}

void dns_tcp_stats(const struct dns_tcp *tcp, struct dns_tcp_stats *out)
{
        *out = tcp->stats;
}
