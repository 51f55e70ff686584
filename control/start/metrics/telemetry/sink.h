#ifndef LICTOR_TELEMETRY_SINK_H
#define LICTOR_TELEMETRY_SINK_H

/**
 * Sends lines to a metrics server and never waits: what the socket does not take goes with the next
 * lines, and beyond a megabyte lines are dropped. After a failure the next lines connect anew.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/base/hosts/lookup.h"
#include "control/base/log/log.h"

struct sink;

/* All is borrowed for the sink's life. */
struct sink_options {
        uv_loop_t *loop;
        struct hosts *hosts;
        const struct log *log;
        const char *address; /* "host:port" or "unix:///path" */
        int socket_type;     /* SOCK_DGRAM or SOCK_STREAM */
        bool retries_lookup; /* of a name that has never been found */
        uint64_t *failures;  /* a counter */
};

/** returns  NULL, which is logged, for a malformed address and without memory. */
struct sink *sink_create(const struct sink_options *options);

/** NULL does nothing. */
void sink_destroy(struct sink *take_sink);

/** @lines  each with its line feed. */
void sink_send(struct sink *sink, const struct byte_buffer *lines);

#endif
