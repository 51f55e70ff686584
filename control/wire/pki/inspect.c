#include <stdio.h>

#include "control/wire/pki/pki_internal.h"

#define ID_MAX 64

int pki_load_certificate(const char *pem, gnutls_x509_crt_t *out)
{
        const gnutls_datum_t text = pki_datum(pem);
        int ret = gnutls_x509_crt_init(out);

        return ret < 0 ? ret : gnutls_x509_crt_import(*out, &text, GNUTLS_X509_FMT_PEM);
}

int pki_key_id(gnutls_x509_crt_t crt, uint8_t *out, size_t *len)
{
        size_t room = *len;

        if (gnutls_x509_crt_get_subject_key_id(crt, out, len, NULL) >= 0)
                return 0;
        *len = room;
        return gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, out, len);
}

static void format_id(const uint8_t *id, size_t len, char out[PKI_ID_SIZE])
{
        for (size_t i = 0; i < len; i++)
                snprintf(out + 3 * i, 4, "%02x%s", id[i], i + 1 < len ? ":" : "");
}

static void read_ids(gnutls_x509_crt_t crt, struct pki_facts *out)
{
        uint8_t id[ID_MAX];
        uint64_t number = 0;
        size_t len = sizeof(id);

        if (gnutls_x509_crt_get_fingerprint(crt, GNUTLS_DIG_SHA1, id, &len) >= 0)
                format_id(id, len, out->fingerprint);
        len = sizeof(id);
        if (pki_key_id(crt, id, &len) >= 0)
                format_id(id, len, out->key_id);
        len = sizeof(id);
        if (gnutls_x509_crt_get_authority_key_id(crt, id, &len, NULL) >= 0)
                format_id(id, len, out->issuer_key_id);
        len = sizeof(id);
        if (gnutls_x509_crt_get_serial(crt, id, &len) < 0)
                return;
        format_id(id, len, out->serial);
        for (size_t i = 0; i < len; i++)
                number = number << 8 | id[i];
        out->serial_number = (int64_t)(number & INT64_MAX);
}

bool pki_inspect(const char *certificate, struct pki_facts *out)
{
        gnutls_x509_crt_t crt = NULL;
        bool is_read = pki_load_certificate(certificate, &crt) >= 0;

        *out = (struct pki_facts){.key_type = ""};
        if (is_read) {
                int algorithm = gnutls_x509_crt_get_pk_algorithm(crt, &out->key_bits);

                out->key_type = algorithm == GNUTLS_PK_RSA ? "rsa" : "ec";
                // GnuTLS rounds P-521 up to whole bytes.
                if (algorithm == GNUTLS_PK_ECDSA && out->key_bits == 528)
                        out->key_bits = 521;
                out->not_before_s = gnutls_x509_crt_get_activation_time(crt);
                out->not_after_s = gnutls_x509_crt_get_expiration_time(crt);
                out->is_authority = gnutls_x509_crt_get_ca_status(crt, NULL) > 0;
                read_ids(crt, out);
        }
        gnutls_x509_crt_deinit(crt);
        return is_read;
}

json_t *pki_inspect_names(const void *der, size_t len)
{
        const gnutls_datum_t bytes = {(unsigned char *)(uintptr_t)der, (unsigned)len};
        gnutls_datum_t extension = {0};
        gnutls_x509_crt_t crt = NULL;
        json_t *names = NULL;

        if (gnutls_x509_crt_init(&crt) >= 0 &&
            gnutls_x509_crt_import(crt, &bytes, GNUTLS_X509_FMT_DER) >= 0 &&
            gnutls_x509_crt_get_extension_by_oid2(crt, GNUTLS_X509EXT_OID_SAN, 0, &extension,
                                                  NULL) >= 0)
                names = pki_names_decode(&extension);
        gnutls_free(extension.data);
        gnutls_x509_crt_deinit(crt);
        return names;
}

bool pki_is_signed_by(const char *certificate, const char *issuer)
{
        gnutls_x509_crt_t crt = NULL, trusted = NULL;
        unsigned faults = 0;
        bool is_judged = pki_load_certificate(certificate, &crt) >= 0 &&
                         pki_load_certificate(issuer, &trusted) >= 0 &&
                         gnutls_x509_crt_verify(crt, &trusted, 1, GNUTLS_VERIFY_DISABLE_TIME_CHECKS,
                                                &faults) >= 0;

        gnutls_x509_crt_deinit(crt);
        gnutls_x509_crt_deinit(trusted);
        return is_judged && faults == 0;
}
