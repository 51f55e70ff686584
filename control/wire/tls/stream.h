#ifndef CONTROL_WIRE_TLS_STREAM_H
#define CONTROL_WIRE_TLS_STREAM_H

/**
 * libuv's streams with or without TLS. As with the kernel's TLS, the session is attached to the
 * descriptor: a protocol keeps its uv_tcp_t and calls these functions in place of libuv's of the
 * same names, which they are for a stream that was never secured.
 *
 * context  the loop's thread.
 */

#include <sys/queue.h>

#include "control/wire/tls/handshake.h"

/** @error  NULL on success; else borrowed until return, and the stream is only to be closed. */
typedef void (*tls_secured_fn)(void *arg, const char *error);

/**
 * Make the handshake on a connected stream that is neither being read nor written.
 * @done    called once, never before return, and not after tls_stream_close().
 * returns  0 or a negative errno; @done is not called then.
 */
int tls_stream_secure(uv_stream_t *stream, struct tls_handshaker *handshaker,
                      const struct tls_terms *terms, tls_secured_fn done, void *arg);

/** For the peer's certificate. returns  NULL for a plain stream. */
const struct tls_session *tls_stream_session(const uv_stream_t *stream);

/** As libuv's. A read that reports an end or an error may come without a buffer. */
int tls_stream_read_start(uv_stream_t *stream, uv_alloc_cb allocate, uv_read_cb read);
int tls_stream_read_stop(uv_stream_t *stream);
int tls_stream_write(uv_write_t *request, uv_stream_t *stream, const uv_buf_t parts[],
                     unsigned count, uv_write_cb written);
/** After a partial write, the next one must continue with the bytes that were not taken. */
int tls_stream_try_write(uv_stream_t *stream, const uv_buf_t parts[], unsigned count);
int tls_stream_shutdown(uv_shutdown_t *request, uv_stream_t *stream, uv_shutdown_cb done);
void tls_stream_close(uv_handle_t *stream, uv_close_cb closed);

/* Streams that are tolerated until a setting changes; starts as zeros. */
LIST_HEAD(tls_stream_set, tls_layer);

/** Keep a stream in one set until it is closed. returns  0 or a negative errno. */
int tls_stream_set_add(struct tls_stream_set *set, uv_stream_t *stream);

/** Empty a set. @breaks  shut its connections down, which their readers see as an end. */
void tls_stream_set_clear(struct tls_stream_set *set, bool breaks);

#endif
