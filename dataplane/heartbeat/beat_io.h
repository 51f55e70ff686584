#ifndef LICTOR_HEARTBEAT_BEAT_IO_H
#define LICTOR_HEARTBEAT_BEAT_IO_H

/** The two ways by which heartbeats reach a lane: an lcore's frames, and kernel sockets. */

#include <sys/socket.h>

#include "dataplane/heartbeat/beat.h"
#include "dataplane/worker/handler.h"

#define BEAT_SOCKET_MAX 8u

/** Read the system's clocks. */
struct beat_time beat_time_now(void);

/**
 * A worker's handler that feeds a lane with the datagrams to a UDP port.
 * returns  NULL without memory; to be freed with free() when the worker has stopped.
 */
struct handler *beat_handler_create(struct beat_lane *lane, uint16_t port);

struct beat_sockets;

/**
 * Bind one UDP port on up to BEAT_SOCKET_MAX addresses, whose own ports are ignored.
 * @port    0 lets the kernel choose, and is set to its choice.
 * returns  0 or a negative errno.
 */
int beat_sockets_open(const struct sockaddr_storage addresses[], size_t count, uint16_t *port,
                      struct beat_sockets **out);

/** Start the thread that feeds a lane from them. returns  0 or a negative errno. */
int beat_sockets_serve(struct beat_sockets *sockets, struct beat_lane *lane);

/** Stop the thread and close the sockets. NULL is allowed. */
void beat_sockets_close(struct beat_sockets *take_sockets);

#endif
