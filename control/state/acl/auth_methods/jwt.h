#ifndef LICTOR_AUTH_METHODS_JWT_H
#define LICTOR_AUTH_METHODS_JWT_H

/**
 * Signed JSON Web Tokens in compact form (RFC 7515, 7519), and their keys. Only public-key
 * algorithms are known: a token with "none" or an HMAC never verifies. Pure.
 */

#include <gnutls/abstract.h>
#include <jansson.h>
#include <stdbool.h>

#include "control/base/bytes/arena.h"

struct jwt {
        json_t *header, *claims;    /* objects; not to be trusted before jwt_verify() */
        gnutls_datum_t signed_part; /* in the text that was parsed */
        gnutls_datum_t signature;
        struct arena arena;
};

/** @out  to be ended by jwt_fini() in any case. returns  NULL, or what is wrong. */
const char *jwt_parse(const char *text, struct jwt *out);
void jwt_fini(struct jwt *jwt);

/** Whether an algorithm's name, such as "RS256", is known. */
bool jwt_knows_algorithm(const char *name);

/** A key from a public key or certificate in PEM, or from a JWK (RFC 7517). NULL if it is none. */
gnutls_pubkey_t jwt_key_from_pem(const char *pem);
gnutls_pubkey_t jwt_key_from_jwk(const json_t *jwk);

/** Whether the key has signed the token. */
bool jwt_verify(const struct jwt *jwt, gnutls_pubkey_t key);

#endif
