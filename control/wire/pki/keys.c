#include "control/wire/pki/pki_internal.h"

json_t *pki_result(int ret, gnutls_datum_t *take_pem, const char *doing, struct error *error)
{
        json_t *text = ret < 0 ? NULL : json_stringn((const char *)take_pem->data, take_pem->size);
        const char *why = gnutls_strerror(ret < 0 ? ret : GNUTLS_E_MEMORY_ERROR);

        if (text == NULL && doing != NULL)
                error_format(error, "error %s: %s", doing, why);
        else if (text == NULL)
                error_format(error, "%s", why);
        gnutls_free(take_pem->data);
        return text;
}

int pki_load_key(const char *pem, gnutls_x509_privkey_t *out)
{
        const gnutls_datum_t text = pki_datum(pem);
        int ret = gnutls_x509_privkey_init(out);

        return ret < 0 ? ret
                       : gnutls_x509_privkey_import2(*out, &text, GNUTLS_X509_FMT_PEM, NULL,
                                                     GNUTLS_PKCS_PLAIN);
}

json_t *pki_key_create(const char *type, unsigned bits, struct error *error)
{
        gnutls_x509_privkey_t key = NULL;
        gnutls_datum_t pem = {0};
        int ret = gnutls_x509_privkey_init(&key);

        if (ret >= 0)
                ret = gnutls_x509_privkey_generate(
                    key, strcmp(type, "rsa") == 0 ? GNUTLS_PK_RSA : GNUTLS_PK_ECDSA, bits, 0);
        if (ret >= 0)
                ret = gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &pem);
        gnutls_x509_privkey_deinit(key);
        return pki_result(ret, &pem, "generating private key", error);
}

bool pki_key_matches(const char *certificate, const char *key)
{
        uint8_t public_id[PKI_KEY_ID_LEN], private_id[PKI_KEY_ID_LEN];
        gnutls_x509_privkey_t loaded = NULL;
        gnutls_x509_crt_t crt = NULL;
        size_t len = PKI_KEY_ID_LEN;
        bool matches =
            pki_load_certificate(certificate, &crt) >= 0 && pki_load_key(key, &loaded) >= 0 &&
            gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, public_id, &len) >= 0 &&
            gnutls_x509_privkey_get_key_id(loaded, GNUTLS_KEYID_USE_SHA256, private_id, &len) >=
                0 &&
            memcmp(public_id, private_id, len) == 0;

        gnutls_x509_privkey_deinit(loaded);
        gnutls_x509_crt_deinit(crt);
        return matches;
}
