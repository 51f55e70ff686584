#ifndef LICTOR_CONSUL_MIRROR_RPC_STREAM_LINK_H
#define LICTOR_CONSUL_MIRROR_RPC_STREAM_LINK_H

/**
 * A gRPC connection to a server's RPC port. It is given up when the server is silent for ten
 * seconds.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/wire/grpc/grpc_client.h"

struct stream_link;
struct tls_context;

/** Begin to connect. @address  "ip:port". returns  NULL for no such address, or without memory. */
struct stream_link *stream_link_open(uv_loop_t *loop, struct tls_context *tls, const char *address);

/** Its client, which takes calls before it is connected; NULL once it is lost, and for NULL. */
struct grpc_client *stream_link_client(const struct stream_link *link);

/** End its streams and free it, but not from their events. NULL is allowed. */
void stream_link_close(struct stream_link *take_link, const char *why);

#endif
