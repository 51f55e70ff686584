#include <gnutls/x509.h>
#include <string.h>

#include "control/state/mesh/entries/entries_internal.h"
#include "control/state/mesh/entries/entry.h"

// inline-certificate.

#define RSA_BITS_MIN 2048
#define KEY_ID_MAX   64

static SCHEMA(certificate_schema, HEAD_FIELDS, SHOWN_TEXT("Certificate"), SHOWN_TEXT("PrivateKey"),
              TAIL_FIELDS);

static gnutls_datum_t datum_of(const char *text)
{
        return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen(text)};
}

static bool check_pair(const json_t *entry, gnutls_x509_privkey_t key,
                       gnutls_x509_crt_t certificate, struct error *error)
{
        const gnutls_datum_t key_pem = datum_of(json_text(entry, "PrivateKey"));
        const gnutls_datum_t certificate_pem = datum_of(json_text(entry, "Certificate"));
        unsigned char key_id[KEY_ID_MAX], certified_id[KEY_ID_MAX];
        size_t key_id_len = KEY_ID_MAX, certified_id_len = KEY_ID_MAX;
        unsigned bits;

        if (gnutls_x509_privkey_import(key, &key_pem, GNUTLS_X509_FMT_PEM) < 0)
                return mesh_fail(error, "failed to parse private key PEM");
        if (gnutls_x509_privkey_get_pk_algorithm2(key, &bits) == GNUTLS_PK_RSA &&
            bits < RSA_BITS_MIN)
                return mesh_fail(error, "key length must be at least %d bits", RSA_BITS_MIN);
        if (gnutls_x509_crt_import(certificate, &certificate_pem, GNUTLS_X509_FMT_PEM) < 0)
                return mesh_fail(error, "failed to parse certificate PEM");
        if (gnutls_x509_privkey_get_key_id(key, 0, key_id, &key_id_len) < 0 ||
            gnutls_x509_crt_get_key_id(certificate, 0, certified_id, &certified_id_len) < 0 ||
            key_id_len != certified_id_len || memcmp(key_id, certified_id, key_id_len) != 0)
                return mesh_fail(error, "tls: private key does not match public key");
        return true;
}

static bool check_certificate(json_t *entry, struct error *error)
{
        gnutls_x509_privkey_t key = NULL;
        gnutls_x509_crt_t certificate = NULL;
        bool ok;

        if (gnutls_x509_privkey_init(&key) < 0 || gnutls_x509_crt_init(&certificate) < 0)
                ok = mesh_fail(error, "out of memory");
        else
                ok = entry_check_meta(entry, error) && check_pair(entry, key, certificate, error);
        gnutls_x509_privkey_deinit(key);
        gnutls_x509_crt_deinit(certificate);
        return ok;
}

const struct entry_kind entry_certificate = {"inline-certificate", certificate_schema,
                                             check_certificate, ENTRY_BY_MESH, ENTRY_BY_MESH};
