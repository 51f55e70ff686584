#ifndef CONTROL_WIRE_TLS_CONTEXT_H
#define CONTROL_WIRE_TLS_CONTEXT_H

/**
 * An agent's TLS: the current credentials of each listener, and the rules of the server port. New
 * credentials apply to new connections; those that exist go on.
 *
 * context  the loop's thread.
 */

#include "control/wire/tls/files.h"
#include "control/wire/tls/stream.h"

/* First bytes on the server port, before the handshake. */
#define TLS_RPC_BYTE           0x03 /* a protocol's own first byte follows inside */
#define TLS_RPC_ANONYMOUS_BYTE 0x07 /* for agents without a certificate yet; calls follow */

struct tls_context;

/** @take_files  also on failure. The names are copied. returns  NULL without memory. */
struct tls_context *tls_context_create(uv_loop_t *loop, struct tls_files *take_files,
                                       const char *datacenter, const char *domain);

/** Streams and handshakes may outlive it. NULL is allowed. */
void tls_context_close(struct tls_context *take_context);

/**
 * Replace the files. Turning verify_incoming or verify_outgoing on for the server port ends the
 * connections that were made without it.
 * returns  0, or a negative errno and one line in @error; nothing has changed then.
 */
int tls_context_reload(struct tls_context *context, struct tls_files *take_files, char *error,
                       size_t error_size);

/* What auto_encrypt and auto_config add to the files. PEM texts, copied; NULL: none. */
struct tls_automatic {
        const char *certificate, *key; /* shown to servers, and by listeners without their own */
        const char *authorities;       /* from the servers' files */
        const char *mesh_authorities;  /* the roots of the mesh; a server sets only these */
        bool verify_server_hostname;
};

/** Replace all of it; it outlasts reloads. returns  as tls_context_reload(). */
int tls_context_set_automatic(struct tls_context *context, const struct tls_automatic *automatic,
                              char *error, size_t error_size);

/** Borrowed until the next reload. */
const struct tls_files *tls_context_files(const struct tls_context *context);

/** The server port's PEM texts, the caller's to free, or NULL. @pair  certificate and key. */
void tls_context_export(const struct tls_context *context, char **authorities, char **pair);

/** The one that all listeners share; borrowed. */
struct tls_handshaker *tls_context_handshaker(const struct tls_context *context);

/**
 * The terms for a connection that a listener accepts now, with its ALPN protocol.
 * returns  false while the listener has no certificate.
 */
bool tls_context_terms(const struct tls_context *context, enum tls_listener listener,
                       struct tls_terms *out);

/**
 * Secure a new connection to a server's port, if the settings ask for it.
 * @context     NULL: never.
 * @datacenter  the server's; "": this agent's own.
 * @first_byte  TLS_RPC_BYTE or TLS_RPC_ANONYMOUS_BYTE.
 * returns      0 when it stays plain; 1 when @done follows as for tls_stream_secure(); or -errno.
 */
int tls_context_connect(struct tls_context *context, uv_stream_t *stream, const char *datacenter,
                        uint8_t first_byte, tls_secured_fn done, void *arg);

/**
 * Judge a connection to this server's port, plain or secured.
 * @context          NULL: admits all.
 * @is_servers_only  its protocol is one between the servers of a datacenter.
 * returns           NULL, or what is wrong with it, to follow "a connection that".
 */
const char *tls_context_admit(struct tls_context *context, uv_stream_t *stream,
                              bool is_servers_only);

/** End this connection when a reload turns tls.grpc.verify_incoming on. returns  0 or -ENOMEM. */
int tls_context_tolerate_grpc(struct tls_context *context, uv_stream_t *stream);

#endif
