#ifndef CONTROL_WIRE_PKI_PKI_H
#define CONTROL_WIRE_PKI_PKI_H

/**
 * Keys, certificate requests and X.509 certificates, as PEM texts in JSON strings. Alternative
 * names are an object of lists, each optional: {"URIs", "DNSNames", "IPAddresses", "Emails"}.
 *
 * Results are new references; NULL comes with a text in @error.
 *
 * context  any thread. All but pki_inspect*() take from a millisecond to seconds: not the loop's.
 */

#include <jansson.h>

#include "control/state/store/store_write.h"

#define PKI_ID_SIZE   196   /* up to 64 bytes as "0a:1b:..." */
#define PKI_TEXT_MAX  32768 /* of a request */
#define PKI_NAMES_MAX 256

/** Generate a private key. @type  "ec" or "rsa". */
json_t *pki_key_create(const char *type, unsigned bits, struct error *error);

/** Make a certificate request. @common_name  that of an authority; NULL for a leaf. */
json_t *pki_request_create(const char *key, const json_t *names, const char *common_name,
                           struct error *error);

/** The names of a request, whose signature must be valid and whose key must not be weak. */
json_t *pki_request_names(const char *request, struct error *error);

enum pki_role {
        PKI_ROOT,         /* signs itself */
        PKI_CROSS_SIGNED, /* another root, vouched for by the issuer */
        PKI_INTERMEDIATE, /* may sign leaves only */
        PKI_LEAF,         /* of a TLS client and server */
        /* Outside the mesh, for `lictor tls`: */
        PKI_TLS_ROOT,  /* its DNSNames, if any, are the only domains that it may sign for */
        PKI_TLS_AGENT, /* of a TLS server and client */
        PKI_TLS_CLI,   /* of a TLS client */
};

struct pki_order {
        enum pki_role role;
        const char *subject; /* a request, of which only the key counts; the root to cross-sign */
        const char *subject_key; /* a private key, in place of a request */
        const char *common_name; /* of all but PKI_LEAF */
        const json_t *names;
        const char *issuer; /* a certificate; NULL for a root */
        const char *issuer_key;
        int64_t not_before_s, not_after_s; /* Unix time */
};

/** Sign a certificate, with a random serial number. */
json_t *pki_issue(const struct pki_order *order, struct error *error);

struct pki_facts {
        char fingerprint[PKI_ID_SIZE]; /* SHA-1 */
        char serial[PKI_ID_SIZE];
        char key_id[PKI_ID_SIZE];
        char issuer_key_id[PKI_ID_SIZE];
        int64_t serial_number; /* its low 63 bits */
        int64_t not_before_s, not_after_s;
        const char *key_type; /* static */
        unsigned key_bits;
        bool is_authority;
};

/** Read the first certificate of a text. returns  whether there is one. */
bool pki_inspect(const char *certificate, struct pki_facts *out);

/** The names of a certificate in DER; NULL if it cannot be read. */
json_t *pki_inspect_names(const void *der, size_t len);

/** Whether a private key belongs to a certificate. */
bool pki_key_matches(const char *certificate, const char *key);

/** Whether a certificate is signed by another, whatever their periods of validity. */
bool pki_is_signed_by(const char *certificate, const char *issuer);

#endif
