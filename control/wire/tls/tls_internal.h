#ifndef CONTROL_WIRE_TLS_TLS_INTERNAL_H
#define CONTROL_WIRE_TLS_TLS_INTERNAL_H

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdatomic.h>

#include "control/wire/tls/queue.h"
#include "control/wire/tls/session.h"

struct tls_credentials {
        atomic_uint holders;
        gnutls_certificate_credentials_t certificates;
        gnutls_x509_trust_list_t without_mesh; /* NULL: there are no mesh authorities */
        gnutls_priority_t priority;
        gnutls_priority_t priority_below_1_3; /* a server's, when suites are chosen; or NULL */
        gnutls_datum_t ticket_key;
        unsigned suites;
};

struct tls_session {
        gnutls_session_t gnutls; /* NULL until the handshake's first step */
        struct tls_terms terms;
        struct tls_queue input, output; /* records */
        size_t unreported; /* plain bytes whose records tls_socket_send() is still sending */
        bool is_verified, peer_is_server;
        char error[TLS_ERROR_MAX];
        char server_name[];
};

/** Judge the peer's certificates by the session's terms; sets its error when they are refused. */
bool tls_verify_peer(struct tls_session *session);

/** Likewise for the negotiated suite. */
bool tls_verify_suite(struct tls_session *session);

/** Before the peer's signature is checked: ignore its certificate's key usage, as Go does. */
void tls_tolerate_key_usage(struct tls_session *session);

/** GnuTLS returns after each warning and each message of its own, with input left. */
static inline bool tls_should_repeat(const struct tls_session *session, long ret)
{
        return ret == GNUTLS_E_WARNING_ALERT_RECEIVED ||
               (ret == GNUTLS_E_AGAIN && tls_queue_len(&session->input) > 0);
}

static inline bool tls_is_set(const char *text)
{
        return text != NULL && text[0] != '\0';
}

#endif
