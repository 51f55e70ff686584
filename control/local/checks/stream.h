#ifndef CONTROL_LOCAL_CHECKS_STREAM_H
#define CONTROL_LOCAL_CHECKS_STREAM_H

// A connection to HOST:PORT, with or without TLS. The host's addresses are tried in turn. Errors
// are in the words of Go's dialer.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

struct hosts;
struct system_ca;
struct stream;

struct stream_target {
        const char *address; // borrowed until the stream is closed, like all texts here
        uint64_t timeout_ms; // for all addresses of the name together
        bool is_datagram;
        bool is_icmp; // the address is a HOST alone, and so is the peer
        bool use_tls;
        struct system_ca *trust;     // for the server's certificate; NULL accepts any
        bool skips_verify;           // the trust only supplies the agent's certificate
        const char *tls_server_name; // "" is the host
        const char *tls_protocol;    // for ALPN, or NULL
};

enum stream_event {
        STREAM_OPEN,
        STREAM_READABLE,
        STREAM_FAILED // see @error; the stream can only be closed
};

/** May close the stream. @error  of STREAM_FAILED, else NULL; borrowed until return. */
typedef void (*stream_event_fn)(void *arg, enum stream_event event, const char *error);

/**
 * Open a stream. Events come after return.
 * returns  NULL without memory.
 */
struct stream *stream_open(uv_loop_t *loop, struct hosts *hosts, const struct stream_target *target,
                           stream_event_fn fn, void *arg);

/** Send a few bytes, all or none. returns 0 or a negative errno. */
int stream_send(struct stream *stream, const void *bytes, size_t len);

/** Receive bytes. returns their number, 0 at the end, or a negative errno: -EAGAIN if there are
 * none. */
ssize_t stream_receive(struct stream *stream, void *bytes, size_t size);

/** Take the ICMP error that stream_receive has returned off the socket's error queue. */
void stream_dismiss_error(struct stream *stream);

/** The remote address it is connected to or tried last, as text; "" while the host is looked up. */
const char *stream_peer(const struct stream *stream);

/** Close it without further events; freed in the loop's next turns. */
void stream_close(struct stream *take_stream);

#endif
