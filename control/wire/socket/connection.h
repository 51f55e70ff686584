#ifndef CONTROL_WIRE_SOCKET_CONNECTION_H
#define CONTROL_WIRE_SOCKET_CONNECTION_H

/**
 * A TCP connection with a deadline, with or without TLS. It connects, reads, writes and closes, so
 * that a protocol needs no handles of its own.
 *
 * Events come from the loop, never from within a function of this file, and each may call any of
 * these functions. Whatever happens, the owner ends with connection_close().
 *
 * context  the loop's thread.
 */

#include "control/wire/tls/context.h"

struct connection;

/* Any of them may be NULL. */
struct connection_events {
        void *arg;
        /* Connecting and any handshake have succeeded. */
        void (*connected)(void *arg);
        /* @bytes  at least one; borrowed until return. */
        void (*received)(void *arg, const uint8_t *bytes, size_t len);
        /* The time to write: after connection_wake(), and when the backlog has shrunk. */
        void (*flush)(void *arg);
        /* The deadline has passed, and the connection goes on. NULL: it fails with UV_ETIMEDOUT. */
        void (*expired)(void *arg);
        /*
         * Nothing more is received. After UV_EOF the connection can still be written, and may
         * still fail; any other error is the last. What the peer sent before it refused a write
         * is received first, unless reading is paused.
         * @text  for a message; it names the reason of a failed handshake. Borrowed until return.
         */
        void (*ended)(void *arg, int error, const char *text);
        /* The only event after connection_close(), when no other is running: free @arg here. */
        void (*closed)(void *arg);
};

/* For a server's port, which gets a handshake if the agent's settings ask for TLS. */
struct connection_security {
        struct tls_context *tls; /* borrowed; NULL: plain text */
        const char *datacenter;  /* the server's, borrowed until connected; "": this agent's own */
        bool is_anonymous;       /* opens with TLS_RPC_ANONYMOUS_BYTE */
};

struct connection_target {
        const struct sockaddr *address;
        void (*bind)(uv_tcp_t *tcp, const struct sockaddr *to); /* picks a source; may be NULL */
        struct connection_security security;
};

/** Begin to connect. returns  0, or a negative errno; no event follows then. */
int connection_open(uv_loop_t *loop, const struct connection_target *target,
                    const struct connection_events *events, struct connection **out);

/** Begin to read an accepted connection. @take_tcp  from malloc; nothing reads it. */
struct connection *connection_adopt(uv_tcp_t *take_tcp, const struct connection_events *events);

/** Make a handshake, right after connection_adopt(). returns  0 or a negative errno. */
int connection_secure(struct connection *connection, struct tls_handshaker *handshaker,
                      const struct tls_terms *terms);

/** Hand the connection to another owner. */
void connection_set_events(struct connection *connection, const struct connection_events *events);

/** The handle, for socket options and the peer's certificate; borrowed until connection_close(). */
uv_tcp_t *connection_tcp(const struct connection *connection);

/** Set the deadline to @ms from now, in place of an earlier one. There is none at first. */
void connection_set_deadline(struct connection *connection, uint64_t ms);

/** Stop or resume reading. */
void connection_pause(struct connection *connection, bool is_paused);

/** Ask for one flush event before the loop waits, so that a turn's output leaves together. */
void connection_wake(struct connection *connection);

/** Send bytes, also while connecting; what the kernel does not take at once is copied. */
void connection_write(struct connection *connection, const void *bytes, size_t len);

/**
 * Send a protocol's output for as long as there is no backlog, so that the rest waits in the
 * protocol, where it is counted.
 * @take  gets the events' arg and copies up to @size bytes. returns  how many; 0 when it has none.
 */
void connection_pull(struct connection *connection,
                     size_t (*take)(void *arg, uint8_t *out, size_t size));

/** Bytes that were written and wait for the kernel, or for the loop's next turn. */
size_t connection_backlog(const struct connection *connection);

/** Close the sending side after the backlog. Call it once, and write no more. */
void connection_shutdown(struct connection *connection);

/** Close it in any phase; the backlog is dropped. Until the closed event, calls do nothing. */
void connection_close(struct connection *take_connection);

#endif
