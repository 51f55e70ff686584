#ifndef CONTROL_WIRE_TLS_CREDENTIALS_H
#define CONTROL_WIRE_TLS_CREDENTIALS_H

/**
 * A certificate with its key, trusted authorities, and the allowed versions and suites. Immutable
 * and reference-counted: sessions keep theirs when new ones replace them. Each has a ticket key of
 * its own, so no session is resumed across a replacement.
 *
 * context  any thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/config/blocks/tls.h"

#define TLS_ERROR_MAX 256

struct tls_credentials;

/* PEM texts, borrowed until return; NULL or "": none. */
struct tls_material {
        const char *certificate; /* the leaf, then intermediates */
        const char *key;
        const char *authorities;
        const char *mesh_authorities; /* trusted as well, but not for tls_terms.server_name */
        enum tls_version min_version;
        unsigned suites; /* as in config_tls_listener */
};

/** returns  0, or a negative errno and one line in @error. */
int tls_credentials_create(const struct tls_material *material, struct tls_credentials **out,
                           char *error, size_t error_size);

/** When its certificate expires, in seconds since 1970. returns  -1 without one. */
int64_t tls_credentials_expiry_s(const struct tls_credentials *credentials);

/* What an own certificate is used for. */
struct tls_uses {
        bool as_server, as_client;
        bool among_agents;       /* whose authorities are presumably these credentials' */
        const char *server_name; /* that peers require; NULL: none */
};

/** Why peers will refuse its certificate. returns  a static text, or NULL. */
const char *tls_credentials_fault(const struct tls_credentials *credentials,
                                  const struct tls_uses *uses, int64_t now_s);

/** Whether its certificate's key usage forbids signing: agents do not mind, other peers may. */
bool tls_credentials_may_not_sign(const struct tls_credentials *credentials);

/** Whether none of its cipher suites fits its key, so that it serves TLS 1.3 alone. */
bool tls_credentials_lack_suites(const struct tls_credentials *credentials);

/** Take another reference. returns  the argument. */
struct tls_credentials *tls_credentials_hold(struct tls_credentials *credentials);

/** NULL is allowed. */
void tls_credentials_release(struct tls_credentials *take_credentials);

#endif
