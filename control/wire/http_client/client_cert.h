#ifndef LICTOR_HTTP_CLIENT_CLIENT_CERT_H
#define LICTOR_HTTP_CLIENT_CLIENT_CERT_H

/** A copy of the agent's certificate and authorities, for enable_agent_tls_for_checks. */

#include "control/wire/tls/context.h"

/* Starts as zeros. */
struct client_cert {
        struct tls_credentials *copied; /* held, to notice when the agent has new ones */
        char *authorities;              /* PEM; NULL: none */
        char *pair;                     /* PEM, the certificate and its key; NULL: none */
        /* libcurl with GnuTLS takes a certificate only from a file: this one is in memory. */
        char path[32]; /* "": none */
        int fd;
};

/** Copy again if the agent's credentials have changed. returns  whether they have. */
bool client_cert_renew(struct client_cert *identity, const struct tls_context *tls);

/** Free the copies and close the file. */
void client_cert_fini(struct client_cert *identity);

#endif
