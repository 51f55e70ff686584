#ifndef CONTROL_WIRE_TLS_SESSION_H
#define CONTROL_WIRE_TLS_SESSION_H

/**
 * One side of a TLS connection, on memory: records are fed in and taken out by the caller.
 *
 * context  any thread, one at a time.
 */

#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

#include "control/wire/tls/credentials.h"

#define TLS_RECORD_MAX 16384u /* plain bytes */

struct tls_session;

struct tls_terms {
        struct tls_credentials *credentials; /* the session takes a reference of its own */
        bool is_client;
        bool verifies; /* the peer must show a certificate that the authorities vouch for */
        /* Copied; NULL: none. A client asks for this name and, when it verifies, requires it. A
           server notes whether the peer has it: see tls_session_peer_is_server(). */
        const char *server_name;
        const char *protocol;     /* for ALPN; static; NULL: none */
        const char *plain_answer; /* to a client that sends text instead; static; NULL: an alert */
        uint64_t timeout_ms;      /* for the handshake; 0: 10 s */
};

/** Cheap: the work begins with the first step. returns  NULL without memory. */
struct tls_session *tls_session_create(const struct tls_terms *terms);

/** NULL is allowed. */
void tls_session_destroy(struct tls_session *take_session);

/** Add bytes that the peer has sent. */
void tls_session_feed(struct tls_session *session, const void *bytes, size_t len);

/** The bytes to be sent; borrowed until the session's next use. */
const uint8_t *tls_session_output(const struct tls_session *session, size_t *len);

/** Drop the first @len bytes of the output. */
void tls_session_sent(struct tls_session *session, size_t len);

/**
 * Advance the handshake, which may take milliseconds. Every outcome may leave output.
 * returns  0 when it is complete, -EAGAIN for more input, or -EPROTO.
 */
int tls_session_step(struct tls_session *session);

/** Why the handshake failed. */
const char *tls_session_error(const struct tls_session *session);

/** Decrypt. returns  the length; 0 after the peer's close_notify; -EAGAIN or -EPROTO. */
long tls_session_read(struct tls_session *session, void *out, size_t size);

/** Whether a read may succeed without more input. */
bool tls_session_has_input(const struct tls_session *session);

/** Encrypt into the output. returns  0 or -EPROTO. */
int tls_session_write(struct tls_session *session, const void *bytes, size_t len);

/**
 * Encrypt the parts' bytes from offset @skip on, at most @most of them; small parts share a record.
 * returns  how many, or -EPROTO.
 */
long tls_session_write_parts(struct tls_session *session, const struct iovec *parts, unsigned count,
                             size_t skip, size_t most);

/** Put close_notify into the output. */
void tls_session_end(struct tls_session *session);

/** The peer's leaf certificate in DER, borrowed for the session's life. returns  NULL: none. */
const uint8_t *tls_session_peer_certificate(const struct tls_session *session, size_t *len);

/** Whether a verified client has the terms' server_name from other than a mesh authority. */
bool tls_session_peer_is_server(const struct tls_session *session);

#endif
