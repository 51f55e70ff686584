#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/wire/http/http_internal.h"
#include "lictor/address.h"

unsigned http_server_connections(const struct http_server *server)
{
        return server->connection_count;
}

// Tells a client why its connection is closed, if that works at once and needs no handshake.
static void turn_away(int fd, bool is_tls, const char *status, const char *text)
{
        char answer[512], rest[1024];
        int len = snprintf(answer, sizeof(answer),
                           "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                           "Connection: close\r\n\r\n%s",
                           status, strlen(text), text);

        if (!is_tls)
                (void)!send(fd, answer, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
        shutdown(fd, SHUT_WR);
        // With unread bytes the kernel would reset the connection, and the answer might be lost.
        (void)!recv(fd, rest, sizeof(rest), MSG_DONTWAIT);
        close(fd);
}

static void refuse(struct http_server *server, int take_fd, bool is_tls)
{
        server->stats.out_of_descriptors++;
        turn_away(take_fd, is_tls, "503 Service Unavailable",
                  "The agent has as many connections as its limit of open files allows\n");
}

static void admit(struct http_server *server, int take_fd, const struct sockaddr_storage *address,
                  bool is_tls)
{
        const unsigned limit = server->config.connections_per_client;
        struct http_client_count *peer = NULL;
        int ret = 0;

        if (server->connection_count >= server->config.connection_limit) {
                refuse(server, take_fd, is_tls);
                return;
        }
        if (limit > 0)
                ret = http_client_counts_take(&server->peers, (const struct sockaddr *)address,
                                              limit, &peer);
        if (ret == 0)
                ret = http_connection_take(server, take_fd, address, peer, is_tls);
        if (ret == 0) {
                server->stats.accepted++;
                return;
        }
        http_client_counts_release(&server->peers, peer);
        server->stats.refused++;
        if (ret == -EUSERS)
                turn_away(take_fd, is_tls, "429 Too Many Requests",
                          "Your IP is issuing too many concurrent connections, please rate limit "
                          "your calls\n");
        else
                close(take_fd);
}

static void accept_plain(void *server, int take_fd, const struct sockaddr_storage *peer)
{
        admit(server, take_fd, peer, false);
}

static void accept_tls(void *server, int take_fd, const struct sockaddr_storage *peer)
{
        admit(server, take_fd, peer, true);
}

static void refuse_plain(void *server, int take_fd)
{
        refuse(server, take_fd, false);
}

static void refuse_tls(void *server, int take_fd)
{
        refuse(server, take_fd, true);
}

// Any process of the host can connect to an abstract socket.
static void accept_inside(void *server, int take_fd, const struct sockaddr_storage *peer)
{
        struct sockaddr_storage from = {0};
        struct ucred client;
        socklen_t len = sizeof(client);

        (void)peer;
        uv_ip4_addr("127.0.0.1", 0, (struct sockaddr_in *)&from);
        if (getsockopt(take_fd, SOL_SOCKET, SO_PEERCRED, &client, &len) < 0 ||
            client.pid != getpid() || http_connection_take(server, take_fd, &from, NULL, false) < 0)
                close(take_fd);
}

static const char *describe(const struct sockaddr_storage *address, char *out, size_t size)
{
        return address->ss_family == AF_UNIX
                   ? ((const struct sockaddr_un *)address)->sun_path
                   : address_text((const struct sockaddr *)address, out, size);
}

int http_listen_open(struct http_server *server, char *error, size_t error_size)
{
        const struct http_server_config *config = &server->config;

        for (size_t i = 0; i < config->address_count + config->tls_address_count; i++) {
                const bool is_tls = i >= config->address_count;
                const struct sockaddr_storage *address =
                    is_tls ? &config->tls_addresses[i - config->address_count]
                           : &config->addresses[i];
                const struct listener_options options = {
                    .loop = server->loop,
                    .arg = server,
                    .accept = is_tls ? accept_tls : accept_plain,
                    .refuse = is_tls ? refuse_tls : refuse_plain,
                    .permissions = &config->unix_permissions};
                const int ret = listener_open(&server->listeners, &options, address);
                char text[ADDRESS_TEXT_MAX];

                if (ret < 0) {
                        snprintf(error, error_size, "HTTP cannot listen on %s: %s",
                                 describe(address, text, sizeof(text)),
                                 ret == -EADDRINUSE ? "address already in use" : strerror(-ret));
                        return ret;
                }
        }
        return 0;
}

int http_server_listen_inside(struct http_server *server, char *name, size_t name_size)
{
        const struct listener_options options = {
            .loop = server->loop, .arg = server, .accept = accept_inside, .refuse = refuse_plain};
        const struct sockaddr_un unnamed = {.sun_family = AF_UNIX}, *bound;
        size_t place = 0;
        int ret;

        while (listener_address(server->listeners, place) != NULL)
                place++;
        ret = listener_open(&server->listeners, &options, &unnamed);
        if (ret < 0)
                return ret;
        bound = (const struct sockaddr_un *)listener_address(server->listeners, place);
        snprintf(name, name_size, "%s", bound->sun_path + 1);
        return 0;
}
