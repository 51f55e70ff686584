#ifndef LICTOR_CLI_TLS_H
#define LICTOR_CLI_TLS_H

/* Certificates and their files; shared by the tls commands only. */

#include <stdbool.h>
#include <stddef.h>

#include "control/wire/pki/pki.h"

#define TLS_NAMES_MAX 64

/* The contents of a new certificate. */
struct tls_wanted {
        const char *common_name;
        long days;
        enum pki_role role;
        const char *dns_names[TLS_NAMES_MAX]; /* of an authority: the only domains it may sign */
        size_t dns_name_count;
        const char *addresses[TLS_NAMES_MAX]; /* as text; checked by tls_is_address() */
        size_t address_count;
};

/* A certificate and its key as PEM, in JSON strings. */
struct tls_pair {
        json_t *certificate, *key;
};

/** Free both; either may be NULL. */
void tls_pair_fini(struct tls_pair *pair);

/** Whether it is an IPv4 or IPv6 address. */
bool tls_is_address(const char *text);

/**
 * Make a key and a certificate for it.
 * @issuer  the signing pair; NULL: the key signs itself.
 * @out     to be freed after a failure, too.
 * returns  0, or -EINVAL and @error.
 */
int tls_make(const struct tls_wanted *wanted, const struct tls_pair *issuer, struct tls_pair *out,
             struct error *error);

/** Whether there is a file of that name. */
bool tls_exists(const char *path);

/** Write a new file and say so on stdout. returns 0 or, having told why not, the exit status. */
int tls_save(const char *path, const json_t *text, bool is_secret);

/** Read a file. @what  "CA" or "CA key", for the message. returns as tls_save(). */
int tls_load(const char *path, const char *what, json_t **out);

#endif
