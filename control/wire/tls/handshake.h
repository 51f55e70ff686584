#ifndef CONTROL_WIRE_TLS_HANDSHAKE_H
#define CONTROL_WIRE_TLS_HANDSHAKE_H

/**
 * Handshakes on sockets. The loop only waits for the peer; threads read, compute and write. Their
 * number is bounded: a new one displaces the one whose client has been silent longest.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/wire/tls/session.h"

struct tls_handshaker;
struct tls_handshake;

/** @take_session  NULL on failure, and @error, borrowed until return, says why. */
typedef void (*tls_handshake_fn)(void *arg, struct tls_session *take_session, const char *error);

/** @pending_max  0: 2,048, or fewer when descriptors are short. returns  NULL without memory. */
struct tls_handshaker *tls_handshaker_create(uv_loop_t *loop, unsigned pending_max);

/** Free it once its handshakes have ended. NULL is allowed. */
void tls_handshaker_close(struct tls_handshaker *take_handshaker);

/**
 * Begin a handshake.
 * @fd      stays the caller's, who neither reads nor writes it meanwhile.
 * @done    called once, never before return.
 * returns  NULL without memory or room; @done is not called then.
 */
struct tls_handshake *tls_handshake_start(struct tls_handshaker *handshaker, int fd,
                                          const struct tls_terms *terms, tls_handshake_fn done,
                                          void *arg);

/** Give up; @done is not called and the descriptor may be closed at once. NULL is allowed. */
void tls_handshake_cancel(struct tls_handshake *take_handshake);

#endif
