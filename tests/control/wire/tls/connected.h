#ifndef TESTS_CONTROL_WIRE_TLS_CONNECTED_H
#define TESTS_CONTROL_WIRE_TLS_CONNECTED_H

/** A server's session whose client is GnuTLS alone. Any failure ends the process. */

#include "control/wire/tls/tls_internal.h"

struct connected {
        struct tls_session *server;
        gnutls_session_t client; /* reads the server's output */
        struct tls_queue sent;   /* by the client, and not yet fed to the server */
};

/** @record_max  that the client asks for; 0: none. */
void connected_open(struct connected *out, const char *priority, size_t record_max);

/** Feed the server at most @most bytes. returns  whether there were any. */
bool connected_deliver(struct connected *pair, size_t most);

void connected_close(struct connected *pair);

#endif
