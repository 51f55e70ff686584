#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/wire/http/http_internal.h"
#include "dataplane/port/handover/fd_store.h"
#include "lictor/address.h"

// Accepted in one turn of the loop, so that a flood of connections does not starve the rest.
#define ACCEPT_BURST 64
// How long accepting rests when descriptors ran out.
#define ACCEPT_PAUSE_MS 100

unsigned http_server_connections(const struct http_server *server)
{
        return server->connection_count;
}

static void on_pause_over(uv_timer_t *timer)
{
        http_listen_resume(timer->data);
}

void http_listen_pause(struct http_server *server)
{
        server->accept_paused = true;
        for (size_t i = 0; i < server->listener_count; i++)
                uv_poll_stop(&server->listeners[i].poll);
        uv_timer_start(&server->accept_timer, on_pause_over, ACCEPT_PAUSE_MS, 0);
}

// Tells a client why its connection is closed, if that works at once and needs no handshake.
static void turn_away(const struct http_listener *listener, int fd, const char *status,
                      const char *text)
{
        char answer[512], rest[1024];
        int len = snprintf(answer, sizeof(answer),
                           "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                           "Connection: close\r\n\r\n%s",
                           status, strlen(text), text);

        if (!listener->is_tls)
                (void)!send(fd, answer, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
        shutdown(fd, SHUT_WR);
        // With unread bytes the kernel would reset the connection, and the answer might be lost.
        (void)!recv(fd, rest, sizeof(rest), MSG_DONTWAIT);
        close(fd);
}

static void refuse(const struct http_listener *listener, int fd)
{
        listener->server->stats.out_of_descriptors++;
        turn_away(listener, fd, "503 Service Unavailable",
                  "The agent has as many connections as its limit of open files allows\n");
}

// Takes the descriptor.
static void take_connection(const struct http_listener *listener, int fd,
                            const struct sockaddr *address, socklen_t len)
{
        struct http_server *server = listener->server;
        const unsigned limit = server->config.connections_per_client;
        struct http_client_count *peer = NULL;
        int ret = limit > 0 ? http_client_counts_take(&server->peers, address, limit, &peer) : 0;

        if (ret == 0)
                ret = http_connection_take(server, fd, address, len, peer, listener->is_tls);
        if (ret == 0) {
                server->stats.accepted++;
                return;
        }
        http_client_counts_release(&server->peers, peer);
        server->stats.refused++;
        if (ret == -EUSERS)
                turn_away(listener, fd, "429 Too Many Requests",
                          "Your IP is issuing too many concurrent connections, please rate limit "
                          "your calls\n");
        else
                close(fd);
}

// Takes the descriptor. Any process of the host can connect to an abstract socket.
static void take_inside(struct http_server *server, int fd)
{
        const struct sockaddr_in from = {.sin_family = AF_INET,
                                         .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        struct ucred peer;
        socklen_t len = sizeof(peer);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 || peer.pid != getpid() ||
            http_connection_take(server, fd, (const struct sockaddr *)&from, sizeof(from), NULL,
                                 false) < 0)
                close(fd);
}

// Without a free descriptor no connection can be taken, not even to be refused: the one held in
// reserve does that, so that clients need not wait for others to end.
static bool refuse_by_reserve(struct http_listener *listener)
{
        struct http_server *server = listener->server;
        int fd = -1;

        if (server->reserve_fd >= 0) {
                close(server->reserve_fd);
                fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        }
        if (fd >= 0)
                refuse(listener, fd);
        server->reserve_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
        return fd >= 0;
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
        struct http_listener *listener = poll->data;
        struct http_server *server = listener->server;

        (void)events;
        if (status < 0)
                return;
        for (unsigned i = 0; i < ACCEPT_BURST; i++) {
                struct sockaddr_storage peer;
                socklen_t len = sizeof(peer);
                int fd = accept4(listener->fd, (struct sockaddr *)&peer, &len,
                                 SOCK_NONBLOCK | SOCK_CLOEXEC);

                if (fd < 0 && errno == EMFILE && refuse_by_reserve(listener))
                        continue;
                if (fd < 0) {
                        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
                            errno == ENOMEM)
                                http_listen_pause(server);
                        break;
                }
                if (listener->is_inside)
                        take_inside(server, fd);
                else if (server->connection_count < server->config.connection_limit)
                        take_connection(listener, fd, (struct sockaddr *)&peer, len);
                else
                        refuse(listener, fd);
        }
}

void http_listen_resume(struct http_server *server)
{
        if (!server->accept_paused || server->stopping || server->draining)
                return;
        server->accept_paused = false;
        uv_timer_stop(&server->accept_timer);
        for (size_t i = 0; i < server->listener_count; i++)
                uv_poll_start(&server->listeners[i].poll, UV_READABLE, on_connection);
}

static socklen_t address_length(const struct sockaddr_storage *address)
{
        switch (address->ss_family) {
        case AF_UNIX:
                return sizeof(struct sockaddr_un);
        case AF_INET6:
                return sizeof(struct sockaddr_in6);
        default:
                return sizeof(struct sockaddr_in);
        }
}

static const char *socket_path(const struct sockaddr_storage *address)
{
        return address->ss_family == AF_UNIX ? ((const struct sockaddr_un *)address)->sun_path
                                             : NULL;
}

static const char *describe(const struct sockaddr_storage *address, char *out, size_t size)
{
        const char *path = socket_path(address);

        return path != NULL ? path : address_text((const struct sockaddr *)address, out, size);
}

// Removes the socket of a killed agent, which would keep the address in use, but nothing else.
static void remove_stale(const char *path)
{
        struct stat info;

        if (path != NULL && lstat(path, &info) == 0 && S_ISSOCK(info.st_mode))
                unlink(path);
}

static int set_permissions(const char *path, const struct http_unix_permissions *permissions)
{
        if (path == NULL)
                return 0;
        if ((permissions->user != HTTP_UNIX_KEEP || permissions->group != HTTP_UNIX_KEEP) &&
            chown(path, permissions->user, permissions->group) < 0)
                return -errno;
        if (permissions->mode != HTTP_UNIX_KEEP && chmod(path, permissions->mode) < 0)
                return -errno;
        return 0;
}

static int open_socket(const struct sockaddr_storage *address,
                       const struct http_unix_permissions *permissions)
{
        const char *path = socket_path(address);
        int on = 1, fd, ret;

        fd = socket(address->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        remove_stale(path);
        if (path == NULL && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0)
                goto close_fd;
        // [::] must not claim 0.0.0.0 as well, which may be listed beside it.
        if (address->ss_family == AF_INET6 &&
            setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) < 0)
                goto close_fd;
        if (bind(fd, (const struct sockaddr *)address, address_length(address)) < 0)
                goto close_fd;
        ret = set_permissions(path, permissions);
        errno = -ret;
        if (ret == 0 && listen(fd, SOMAXCONN) == 0)
                return fd;
close_fd:
        ret = -errno;
        close(fd);
        return ret;
}

static int inherit_or_open(const struct sockaddr_storage *address,
                           const struct http_unix_permissions *permissions)
{
        const int fd = fd_store_take_socket(SOCK_STREAM, address);
        int ret;

        if (fd < 0)
                return open_socket(address, permissions);
        ret = set_permissions(socket_path(address), permissions);
        if (ret < 0)
                close(fd);
        return ret < 0 ? ret : fd;
}

static uint16_t bound_port(int fd)
{
        struct sockaddr_storage address;
        socklen_t len = sizeof(address);

        if (getsockname(fd, (struct sockaddr *)&address, &len) < 0)
                return 0;
        if (address.ss_family == AF_UNIX)
                return 0;
        // The port stands at the same place in both families.
        return ntohs(((struct sockaddr_in *)&address)->sin_port);
}

// Makes the next listener of a listening socket, which is closed on failure.
static int add_listener(struct http_server *server, int take_fd)
{
        struct http_listener *listener = &server->listeners[server->listener_count];
        int ret = uv_poll_init(server->loop, &listener->poll, take_fd);

        if (ret < 0) {
                close(take_fd);
                return ret;
        }
        listener->server = server;
        listener->fd = take_fd;
        listener->port = bound_port(take_fd);
        listener->poll.data = listener;
        server->listener_count++;
        server->open_handle_count++;
        return uv_poll_start(&listener->poll, UV_READABLE, on_connection);
}

int http_listen_open(struct http_server *server, char *error, size_t error_size)
{
        const struct http_server_config *config = &server->config;

        for (size_t i = 0; i < config->address_count + config->tls_address_count; i++) {
                struct http_listener *listener = &server->listeners[i];
                char text[ADDRESS_TEXT_MAX];
                int ret;

                listener->is_tls = i >= config->address_count;
                listener->address = listener->is_tls
                                        ? config->tls_addresses[i - config->address_count]
                                        : config->addresses[i];
                ret = inherit_or_open(&listener->address, &config->unix_permissions);
                if (ret >= 0)
                        ret = add_listener(server, ret);
                if (ret < 0) {
                        snprintf(error, error_size, "HTTP cannot listen on %s: %s",
                                 describe(&listener->address, text, sizeof(text)),
                                 ret == -EADDRINUSE ? "address already in use" : strerror(-ret));
                        return ret;
                }
                fd_store_offer_socket(listener->fd);
        }
        return 0;
}

int http_server_listen_inside(struct http_server *server, char *name, size_t name_size)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        socklen_t len = sizeof(address);
        int fd, ret;

        if (server->listener_count == HTTP_LISTEN_MAX)
                return -ENOSPC;
        fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        // Given no name, the kernel chooses an abstract one.
        if (bind(fd, (struct sockaddr *)&address, sizeof(sa_family_t)) < 0 ||
            getsockname(fd, (struct sockaddr *)&address, &len) < 0 || listen(fd, SOMAXCONN) < 0) {
                ret = -errno;
                close(fd);
                return ret;
        }
        snprintf(name, name_size, "%s", address.sun_path + 1);
        server->listeners[server->listener_count].is_inside = true;
        return add_listener(server, fd);
}

static void on_listener_closed(uv_handle_t *handle)
{
        struct http_listener *listener = handle->data;

        http_server_release_handle(listener->server);
}

void http_listen_close(struct http_server *server)
{
        for (size_t i = 0; i < server->listener_count; i++) {
                uv_poll_stop(&server->listeners[i].poll);
                if (!fd_store_is_shared())
                        remove_stale(socket_path(&server->listeners[i].address));
                close(server->listeners[i].fd);
                uv_close((uv_handle_t *)&server->listeners[i].poll, on_listener_closed);
        }
}
