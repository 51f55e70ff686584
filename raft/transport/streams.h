#ifndef LICTOR_RAFT_TRANSPORT_STREAMS_H
#define LICTOR_RAFT_TRANSPORT_STREAMS_H

#include <uv.h>

/** @error  NULL, or why the connection cannot be used; borrowed until return. */
typedef void (*raft_secured_fn)(void *arg, const char *error);

/** Give a handle that has no socket yet a bound one, or leave it; it is connected next. */
typedef void (*raft_bind_fn)(uv_tcp_t *tcp, const struct sockaddr *to);

/** A layer between Raft and its connections, such as TLS. All zeros: none. */
struct raft_streams {
        void *arg;
        /* Prepare a connection that this server has opened. returns  0 when it is ready, 1 when
           @done will be called unless it is closed first, or a negative errno. */
        int (*secure)(void *arg, uv_stream_t *stream, raft_secured_fn done, void *done_arg);
        /* In place of libuv's functions of these names, for connections of both directions. */
        int (*read_start)(uv_stream_t *stream, uv_alloc_cb allocate, uv_read_cb read);
        int (*try_write)(uv_stream_t *stream, const uv_buf_t parts[], unsigned count);
        int (*write)(uv_write_t *request, uv_stream_t *stream, const uv_buf_t parts[],
                     unsigned count, uv_write_cb written);
        void (*close)(uv_handle_t *stream, uv_close_cb closed);
};

#endif
