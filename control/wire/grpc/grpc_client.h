#ifndef CONTROL_WIRE_GRPC_GRPC_CLIENT_H
#define CONTROL_WIRE_GRPC_GRPC_CLIENT_H

/**
 * The client's side of one gRPC connection, for calls with one request and a stream of answers.
 * The caller moves the bytes.
 *
 * context  one thread. Events may open and cancel streams, but not destroy the client.
 */

#include "control/wire/grpc/grpc_wire.h"

#define GRPC_CLIENT_MESSAGE_MAX ((size_t)64 << 20)

struct grpc_client;
struct grpc_stream;

struct grpc_stream_events {
        void *arg;
        void (*message)(void *arg, const uint8_t *bytes, size_t len); /* borrowed until return */
        /* Called once unless the stream is cancelled. @code  an enum grpc_code. */
        void (*ended)(void *arg, int code, const char *text);
};

/**
 * @wake    called when there may be output to take; it must not call the client.
 * returns  NULL without memory or libnghttp2.
 */
struct grpc_client *grpc_client_create(void (*wake)(void *arg), void *arg);

/** End all streams as unavailable, whose events must not open others. NULL is allowed. */
void grpc_client_destroy(struct grpc_client *take_client, const char *why);

/** Take bytes from the server. returns  0, or -EPROTO when the connection is of no more use. */
int grpc_client_receive(struct grpc_client *client, const uint8_t *bytes, size_t len);

/** Append what is to be sent. returns  likewise. */
int grpc_client_take_output(struct grpc_client *client, struct byte_buffer *out);

/** Send something that the server has to acknowledge. */
void grpc_client_nudge(struct grpc_client *client);

/**
 * Begin a call.
 * @request  the message; copied.
 * returns   NULL when the server takes no more streams, or without memory.
 */
struct grpc_stream *grpc_stream_open(struct grpc_client *client, const char *path,
                                     const struct byte_buffer *request,
                                     const struct grpc_stream_events *events);

#define GRPC_METADATA_MAX 4u

struct grpc_metadata {
        struct {
                const char *name, *value;
        } sent[GRPC_METADATA_MAX]; /* copied; ends at the first without a name */
        /* Called with the events' arg for each header of the answer. May be NULL. */
        void (*received)(void *arg, const char *name, const char *value);
};

/** As grpc_stream_open(), with metadata. */
struct grpc_stream *grpc_stream_open_with(struct grpc_client *client, const char *path,
                                          const struct byte_buffer *request,
                                          const struct grpc_metadata *metadata,
                                          const struct grpc_stream_events *events);

/** End a call; it has no further events. */
void grpc_stream_cancel(struct grpc_stream *take_stream);

#endif
