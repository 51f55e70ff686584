#include "control/wire/server_port/dial.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/wire/tls/stream.h"

struct dial {
        uv_connect_t request;
        uv_tcp_t *tcp;
        dial_done_fn done; /* NULL: given up */
        void *arg;
        struct dial_security security;
        bool is_in_handshake;
};

// Like the routes, this belongs to the process: it has one agent, and no reload changes it.
static struct {
        union {
                struct sockaddr any;
                struct sockaddr_in v4;
                struct sockaddr_in6 v6;
        } address;
        bool lan, wan;
} source;

void dial_set_source(const char *host, bool lan, bool wan)
{
        bool is_specific = false;

        if (uv_ip4_addr(host, 0, &source.address.v4) == 0)
                is_specific = source.address.v4.sin_addr.s_addr != htonl(INADDR_ANY);
        else if (uv_ip6_addr(host, 0, &source.address.v6) == 0)
                is_specific = !IN6_IS_ADDR_UNSPECIFIED(&source.address.v6.sin6_addr);
        source.lan = is_specific && lan;
        source.wan = is_specific && wan;
}

enum scope { SCOPE_HOST, SCOPE_LINK, SCOPE_GLOBAL };

static enum scope scope_of(const struct sockaddr *address)
{
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)address;

        if (address->sa_family == AF_INET)
                return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET ? SCOPE_HOST
                                                                          : SCOPE_GLOBAL;
        if (IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr))
                return SCOPE_HOST;
        return IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr) ? SCOPE_LINK : SCOPE_GLOBAL;
}

// Whatever fails here leaves the choice to the kernel.
static void bind_source(uv_tcp_t *tcp, const struct sockaddr *to)
{
        const struct sockaddr *from = &source.address.any;
        const socklen_t len =
            from->sa_family == AF_INET ? sizeof(source.address.v4) : sizeof(source.address.v6);
        const int on = 1;
        int fd;

        if (from->sa_family != to->sa_family || scope_of(from) < scope_of(to))
                return;
        fd = socket(from->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return;
        // The port is chosen on connecting, so that one can serve several destinations.
        (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
        if (bind(fd, from, len) < 0 || uv_tcp_open(tcp, fd) < 0)
                close(fd);
}

void dial_bind(uv_tcp_t *tcp, const struct sockaddr *to)
{
        if (source.lan)
                bind_source(tcp, to);
}

static void free_tcp(uv_handle_t *handle)
{
        free(handle);
}

static void finish(struct dial *take_dial, int status)
{
        if (status < 0)
                tls_stream_close((uv_handle_t *)take_dial->tcp, free_tcp);
        take_dial->done(take_dial->arg, status < 0 ? NULL : take_dial->tcp, status);
        free(take_dial);
}

static void on_secured(void *arg, const char *error)
{
        struct dial *dial = arg;

        if (error != NULL && dial->security.error != NULL)
                snprintf(dial->security.error, TLS_ERROR_MAX, "TLS handshake: %s", error);
        finish(dial, error != NULL ? -EPROTO : 0);
}

static void on_connected(uv_connect_t *request, int status)
{
        struct dial *dial = request->data;
        const struct dial_security *security = &dial->security;

        // After dial_cancel() the connection is closed already.
        if (dial->done == NULL) {
                free(dial);
                return;
        }
        uv_tcp_nodelay(dial->tcp, 1);
        if (status == 0)
                status = tls_context_connect(security->tls, request->handle, security->datacenter,
                                             security->is_anonymous ? TLS_RPC_ANONYMOUS_BYTE
                                                                    : TLS_RPC_BYTE,
                                             on_secured, dial);
        if (status > 0)
                dial->is_in_handshake = true;
        else
                finish(dial, status);
}

int dial_address_parse(const char *text, struct sockaddr_storage *out)
{
        const char *colon = strrchr(text, ':');
        bool bracketed = text[0] == '[';
        char host[INET6_ADDRSTRLEN], *end;
        size_t len = colon != NULL ? (size_t)(colon - text) : 0;
        long port;

        if (len < 2 + 2 * (size_t)bracketed || (bracketed && colon[-1] != ']'))
                return -EINVAL;
        len -= 2 * (size_t)bracketed;
        port = strtol(colon + 1, &end, 10);
        if (len >= sizeof(host) || colon[1] < '0' || colon[1] > '9' || *end != '\0' || port < 1 ||
            port > UINT16_MAX)
                return -EINVAL;
        memcpy(host, text + bracketed, len);
        host[len] = '\0';
        return bracketed ? uv_ip6_addr(host, (int)port, (struct sockaddr_in6 *)out)
                         : uv_ip4_addr(host, (int)port, (struct sockaddr_in *)out);
}

struct dial *dial_start(uv_loop_t *loop, const char *address, dial_done_fn done, void *arg)
{
        return dial_start_secure(loop, address, &(struct dial_security){.tls = NULL}, done, arg);
}

struct dial *dial_start_secure(uv_loop_t *loop, const char *address,
                               const struct dial_security *security, dial_done_fn done, void *arg)
{
        struct sockaddr_storage to;
        struct dial *dial;

        if (dial_address_parse(address, &to) < 0)
                return NULL;
        dial = calloc(1, sizeof(*dial));
        if (dial == NULL)
                return NULL;
        *dial = (struct dial){.tcp = malloc(sizeof(*dial->tcp)), .done = done, .arg = arg};
        dial->request.data = dial;
        dial->security = *security;
        if (dial->tcp == NULL || uv_tcp_init(loop, dial->tcp) < 0) {
                free(dial->tcp);
                free(dial);
                return NULL;
        }
        if (security->datacenter != NULL && *security->datacenter != '\0' ? source.wan : source.lan)
                bind_source(dial->tcp, (struct sockaddr *)&to);
        if (uv_tcp_connect(&dial->request, dial->tcp, (struct sockaddr *)&to, on_connected) < 0) {
                tls_stream_close((uv_handle_t *)dial->tcp, free_tcp);
                free(dial);
                return NULL;
        }
        return dial;
}

void dial_cancel(struct dial *take_dial)
{
        if (take_dial == NULL)
                return;
        take_dial->done = NULL;
        tls_stream_close((uv_handle_t *)take_dial->tcp, free_tcp);
        // Before the handshake, closing ends the attempt, whose callback frees the rest.
        if (take_dial->is_in_handshake)
                free(take_dial);
}
