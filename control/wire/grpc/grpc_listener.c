#include "control/wire/grpc/grpc_listener.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/process/listeners.h"
#include "lictor/address.h"

struct grpc_listener {
        union uv_any_handle socket; // first: the listener is freed by its address
        demux_accept_fn accept;
        void *arg;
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

static int bind_unix(uv_pipe_t *pipe, const struct grpc_listener_options *options)
{
        const char *path = ((const struct sockaddr_un *)options->address)->sun_path;
        struct stat info;
        int ret;

        uv_pipe_init(options->loop, pipe, 0);
        // The socket of a killed agent would keep the address in use.
        if (lstat(path, &info) == 0 && S_ISSOCK(info.st_mode))
                unlink(path);
        ret = uv_pipe_bind(pipe, path);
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
        ret = options->address->ss_family == AF_UNIX ? bind_unix(&listener->socket.pipe, options)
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
        uv_close(&take_listener->socket.handle, free_handle);
}
