#include "control/wire/pki/pki_internal.h"

#define RSA_BITS_MIN 2048
#define RSA_BITS_MAX 8192
#define EC_BITS_MIN  224

int pki_load_request(const char *pem, gnutls_x509_crq_t *out)
{
        const gnutls_datum_t text = pki_datum(pem);
        int ret = text.size > PKI_TEXT_MAX ? GNUTLS_E_LARGE_PACKET : gnutls_x509_crq_init(out);

        return ret < 0 ? ret : gnutls_x509_crq_import(*out, &text, GNUTLS_X509_FMT_PEM);
}

static int describe(gnutls_x509_crq_t crq, const json_t *names, const char *common_name)
{
        gnutls_datum_t extension = {0};
        int ret = pki_names_encode(names, &extension);

        if (ret >= 0)
                ret = gnutls_x509_crq_set_extension_by_oid(crq, GNUTLS_X509EXT_OID_SAN,
                                                           extension.data, extension.size,
                                                           common_name == NULL);
        gnutls_free(extension.data);
        if (ret < 0 || common_name == NULL)
                return ret;
        ret = gnutls_x509_crq_set_basic_constraints(crq, 1, 0);
        return ret < 0 ? ret
                       : gnutls_x509_crq_set_dn_by_oid(crq, GNUTLS_OID_X520_COMMON_NAME, 0,
                                                       common_name, (unsigned)strlen(common_name));
}

json_t *pki_request_create(const char *key, const json_t *names, const char *common_name,
                           struct error *error)
{
        gnutls_x509_privkey_t loaded = NULL;
        gnutls_x509_crq_t crq = NULL;
        gnutls_datum_t der = {0}, pem = {0};
        int ret = pki_load_key(key, &loaded);

        if (ret >= 0)
                ret = gnutls_x509_crq_init(&crq);
        if (ret >= 0)
                ret = gnutls_x509_crq_set_version(crq, 1);
        if (ret >= 0)
                ret = gnutls_x509_crq_set_key(crq, loaded);
        if (ret >= 0)
                ret = describe(crq, names, common_name);
        if (ret >= 0)
                ret = gnutls_x509_crq_sign2(crq, loaded, GNUTLS_DIG_SHA256, 0);
        if (ret >= 0)
                ret = gnutls_x509_crq_export2(crq, GNUTLS_X509_FMT_DER, &der);
        // GnuTLS's own label begins with "NEW", which Consul refuses.
        if (ret >= 0)
                ret = gnutls_pem_base64_encode2("CERTIFICATE REQUEST", &der, &pem);
        gnutls_free(der.data);
        gnutls_x509_crq_deinit(crq);
        gnutls_x509_privkey_deinit(loaded);
        return pki_result(ret, &pem, "creating CSR", error);
}

static bool has_sound_key(gnutls_x509_crq_t crq)
{
        unsigned bits = 0;
        int algorithm = gnutls_x509_crq_get_pk_algorithm(crq, &bits);

        if (algorithm == GNUTLS_PK_RSA)
                return bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX;
        return algorithm == GNUTLS_PK_ECDSA && bits >= EC_BITS_MIN;
}

json_t *pki_request_names(const char *request, struct error *error)
{
        gnutls_datum_t extension = {0};
        gnutls_x509_crq_t crq = NULL;
        json_t *names = NULL;
        unsigned critical;

        if (strstr(request, "-----BEGIN ") == NULL) {
                error_format(error, "no PEM-encoded data found");
        } else if (pki_load_request(request, &crq) < 0) {
                error_format(error, "first PEM-block should be CERTIFICATE REQUEST type");
        } else if (!has_sound_key(crq)) {
                error_format(error, "CSR key must be EC of at least %d bits, or RSA of %d to %d",
                             EC_BITS_MIN, RSA_BITS_MIN, RSA_BITS_MAX);
        } else if (gnutls_x509_crq_verify(crq, 0) < 0) {
                error_format(error, "CSR is not signed by its key");
        } else {
                gnutls_x509_crq_get_extension_by_oid2(crq, GNUTLS_X509EXT_OID_SAN, 0, &extension,
                                                      &critical);
                names = pki_names_decode(&extension);
                if (names == NULL)
                        error_format(error, "CSR SAN contains invalid or too many names");
        }
        gnutls_free(extension.data);
        gnutls_x509_crq_deinit(crq);
        return names;
}
