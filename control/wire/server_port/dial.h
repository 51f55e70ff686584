#ifndef LICTOR_SERVER_PORT_DIAL_H
#define LICTOR_SERVER_PORT_DIAL_H

/**
 * Connecting to another server's port. The caller gives up by a deadline of its own.
 *
 * context  the loop's thread.
 */

#include <uv.h>

#include "control/wire/tls/context.h"

struct dial;

/**
 * The attempt has ended; not called after dial_cancel.
 * @take_tcp  connected, and nothing reads it; end with tls_stream_close and free in its callback.
 *            Or NULL.
 * @error     0, or a negative errno that says why there is no connection.
 */
typedef void (*dial_done_fn)(void *arg, uv_tcp_t *take_tcp, int error);

/**
 * Begin to connect.
 * @address  "ip:port" or "[ip]:port".
 * @done     called once, never before return.
 * returns   NULL without memory or for no such address; @done is not called then.
 */
struct dial *dial_start(uv_loop_t *loop, const char *address, dial_done_fn done, void *arg);

struct dial_security {
        struct tls_context *tls; /* borrowed; NULL: plain text */
        const char *datacenter;  /* the server's, borrowed until the end; "": this agent's own */
        bool is_anonymous;       /* opens with TLS_RPC_ANONYMOUS_BYTE */
        char *error;             /* TLS_ERROR_MAX bytes, for the reason of a -EPROTO; may be NULL */
};

/** As dial_start, followed by a handshake if the agent's settings ask for TLS. */
struct dial *dial_start_secure(uv_loop_t *loop, const char *address,
                               const struct dial_security *security, dial_done_fn done, void *arg);

/**
 * Have the connections of this process come from an address, where that can reach the server.
 * @host      numeric; a wildcard leaves the choice to the kernel, as it is at first.
 * @lan, wan  whether that holds for servers of this datacenter, and for those of others.
 */
void dial_set_source(const char *host, bool lan, bool wan);

/** The same for a handle without a socket that another module connects within the datacenter. */
void dial_bind(uv_tcp_t *tcp, const struct sockaddr *to);

/** Give up; NULL is allowed. */
void dial_cancel(struct dial *take_dial);

/** Read an address of dial_start's form. returns 0 or -EINVAL. */
int dial_address_parse(const char *text, struct sockaddr_storage *out);

#endif
