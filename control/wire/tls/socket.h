#ifndef CONTROL_WIRE_TLS_SOCKET_H
#define CONTROL_WIRE_TLS_SOCKET_H

/** A session on a non-blocking socket, for callers that poll the descriptor themselves. */

#include <sys/types.h>
#include <sys/uio.h>

#include "control/wire/tls/session.h"

/** Feed the session from the socket, once. returns  the length, 0 at its end, or -errno. */
long tls_socket_fill(struct tls_session *session, int fd);

/** Send the session's output. returns  0, -EAGAIN while some is left, or another -errno. */
int tls_socket_flush(struct tls_session *session, int fd);

/** As recv(), with errno. Polling does not report what tls_session_has_input() does. */
ssize_t tls_socket_receive(struct tls_session *session, int fd, void *out, size_t size);

/** As writev(), with errno. After EAGAIN the next call must begin with the same bytes. */
ssize_t tls_socket_send(struct tls_session *session, int fd, const struct iovec *parts,
                        unsigned count);

/** Send close_notify if the socket has room. */
void tls_socket_end(struct tls_session *session, int fd);

/* Plain bytes that are encrypted before the kernel has shown that it has room. */
#define TLS_SEND_MAX (3 * (size_t)TLS_RECORD_MAX)

#endif
