#ifndef CONTROL_WIRE_GRPC_GRPC_LISTENER_H
#define CONTROL_WIRE_GRPC_GRPC_LISTENER_H

/**
 * A TCP or Unix socket whose connections carry gRPC from their first byte.
 *
 * context  the loop's thread.
 */

#include "control/wire/server_port/demux.h"

struct grpc_listener;

struct grpc_listener_options {
        uv_loop_t *loop;
        const struct sockaddr_storage *address;
        uint32_t user, group, mode; /* of a Unix socket; UINT32_MAX leaves the default */
        demux_accept_fn accept;
        void *arg;
};

/** Listen. returns  0 or a negative errno. */
int grpc_listener_open(const struct grpc_listener_options *options, struct grpc_listener **out);

/** Stop listening. The memory is freed in the loop's next turn. */
void grpc_listener_close(struct grpc_listener *take_listener);

#endif
