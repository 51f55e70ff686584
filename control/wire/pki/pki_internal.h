#ifndef CONTROL_WIRE_PKI_PKI_INTERNAL_H
#define CONTROL_WIRE_PKI_PKI_INTERNAL_H

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/x509-ext.h>
#include <gnutls/x509.h>
#include <string.h>

#include "control/wire/pki/pki.h"

#define PKI_KEY_ID_LEN 32

// Functions return GnuTLS's codes. What they load is to be freed after a failure too.

static inline gnutls_datum_t pki_datum(const char *text)
{
        return (gnutls_datum_t){(unsigned char *)(uintptr_t)text, (unsigned)strlen(text)};
}

int pki_load_key(const char *pem, gnutls_x509_privkey_t *out);
int pki_load_request(const char *pem, gnutls_x509_crq_t *out);
int pki_load_certificate(const char *pem, gnutls_x509_crt_t *out);

// The subject key identifier, or without one the SHA-256 of the public key.
int pki_key_id(gnutls_x509_crt_t crt, uint8_t *out, size_t *len);

// Names to and from the extension subjectAltName.
int pki_names_encode(const json_t *names, gnutls_datum_t *out);
json_t *pki_names_decode(const gnutls_datum_t *extension);

// Turns an exported text into a result, or @ret into an error that names @doing, if any.
json_t *pki_result(int ret, gnutls_datum_t *take_pem, const char *doing, struct error *error);

#endif
