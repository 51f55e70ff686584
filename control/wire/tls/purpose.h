#ifndef CONTROL_WIRE_TLS_PURPOSE_H
#define CONTROL_WIRE_TLS_PURPOSE_H

/** For the sessions of libcurl, which verifies a server's chain and name but not its purpose. */

#include <gnutls/gnutls.h>
#include <stdbool.h>

/** Whether the peer's certificate is one for servers. No signature is checked, so this is cheap. */
bool tls_peer_is_for_servers(gnutls_session_t gnutls);

#endif
