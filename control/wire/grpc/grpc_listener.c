#include "control/wire/grpc/grpc_listener.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/process/listeners.h"
#include "dataplane/port/handover/fd_store.h"
#include "lictor/address.h"

struct grpc_listener {
        union uv_any_handle socket; // first: the listener is freed by its address
        demux_accept_fn accept;
        void *arg;
        struct sockaddr_un file; // to be removed at the end; its path is empty without one
};

static void free_handle(uv_handle_t *handle)
{
        free(handle);
}

// A connection of a Unix socket becomes a TCP handle too: libuv reads and writes both alike.
static void on_connection(uv_stream_t *socket, int status)
{
        const struct grpc_listener *listener = socket->data;
        char text[ADDRESS_TEXT_MAX] = "unix";
        struct sockaddr_storage peer;
        int length = sizeof(peer);
        uv_tcp_t *connection;

        if (status < 0)
                return;
        connection = memory_get(sizeof(*connection));
        uv_tcp_init(socket->loop, connection);
        if (uv_accept(socket, (uv_stream_t *)connection) < 0 ||
            uv_tcp_getpeername(connection, (struct sockaddr *)&peer, &length) < 0) {
                uv_close((uv_handle_t *)connection, free_handle);
                return;
        }
        if (peer.ss_family != AF_UNIX)
                address_text((struct sockaddr *)&peer, text, sizeof(text));
        listener->accept(listener->arg, connection, text);
}

// Not by uv_pipe_bind(), after which closing would remove the file under a successor.
static int open_unix(const struct sockaddr_un *address)
{
        int fd = fd_store_take_socket(SOCK_STREAM, address), ret;
        struct stat info;

        if (fd >= 0)
                return fd;
        // The socket of a killed agent would keep the address in use.
        if (lstat(address->sun_path, &info) == 0 && S_ISSOCK(info.st_mode))
                unlink(address->sun_path);
        fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0)
                return -errno;
        if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) == 0)
                return fd;
        ret = -errno;
        close(fd);
        return ret;
}

static int bind_unix(struct grpc_listener *listener, const struct grpc_listener_options *options)
{
        const struct sockaddr_un *address = (const struct sockaddr_un *)options->address;
        const char *path = address->sun_path;
        const int fd = open_unix(address);
        int ret;

        uv_pipe_init(options->loop, &listener->socket.pipe, 0);
        if (fd < 0)
                return fd;
        listener->file = *address;
        fd_store_offer_socket(fd);
        ret = uv_pipe_open(&listener->socket.pipe, fd);

        if (ret == 0 && (chown(path, options->user, options->group) < 0 ||
                         (options->mode != UINT32_MAX && chmod(path, options->mode) < 0)))
                return -errno;
        return ret;
}

static int bind_tcp(uv_tcp_t *tcp, const struct grpc_listener_options *options)
{
        uv_tcp_init(options->loop, tcp);
        return listener_bind_tcp(tcp, (const struct sockaddr *)options->address,
                                 options->address->ss_family == AF_INET6 ? UV_TCP_IPV6ONLY : 0);
}

int grpc_listener_open(const struct grpc_listener_options *options, struct grpc_listener **out)
{
        struct grpc_listener *listener = calloc(1, sizeof(*listener));
        int ret;

        if (listener == NULL)
                return -ENOMEM;
        ret = options->address->ss_family == AF_UNIX ? bind_unix(listener, options)
                                                     : bind_tcp(&listener->socket.tcp, options);
        listener->socket.handle.data = listener;
        listener->accept = options->accept;
        listener->arg = options->arg;
        if (ret == 0)
                ret = uv_listen(&listener->socket.stream, SOMAXCONN, on_connection);
        if (ret < 0)
                grpc_listener_close(listener);
        else
                *out = listener;
        return ret;
}

void grpc_listener_close(struct grpc_listener *take_listener)
{
        if (take_listener->file.sun_path[0] != '\0' && !fd_store_is_shared())
                unlink(take_listener->file.sun_path);
        uv_close(&take_listener->socket.handle, free_handle);
}
