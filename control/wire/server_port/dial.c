#include "control/wire/server_port/dial.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

struct connection *dial_start(uv_loop_t *loop, const char *address,
                              const struct connection_security *security,
                              const struct connection_events *events)
{
        const bool is_wan = security->datacenter != NULL && *security->datacenter != '\0';
        struct sockaddr_storage to;
        const struct connection_target target = {
            .address = (struct sockaddr *)&to,
            .bind = (is_wan ? source.wan : source.lan) ? bind_source : NULL,
            .security = *security};
        struct connection *connection;

        if (dial_address_parse(address, &to) < 0 ||
            connection_open(loop, &target, events, &connection) < 0)
                return NULL;
        return connection;
}
