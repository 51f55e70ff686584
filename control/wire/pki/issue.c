#include "control/wire/pki/pki_internal.h"

#define SERIAL_LEN 16
// The API shows a root's serial number as a JSON number, which a double must hold.
#define ROOT_SERIAL_LEN 6

#define SIGNS_CERTIFICATES                                                                         \
        (GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN)
#define SPEAKS_TLS (GNUTLS_KEY_DIGITAL_SIGNATURE | GNUTLS_KEY_KEY_ENCIPHERMENT)
#define CLIENT     GNUTLS_KP_TLS_WWW_CLIENT
#define SERVER     GNUTLS_KP_TLS_WWW_SERVER

// What a role may do with its key. A cross-signed root keeps the extensions that it has.
static const struct profile {
        unsigned usage;
        const char *purposes[3];
} profiles[] = {
    [PKI_ROOT] = {SIGNS_CERTIFICATES, {NULL}},
    [PKI_INTERMEDIATE] = {SIGNS_CERTIFICATES, {NULL}},
    [PKI_LEAF] = {SPEAKS_TLS | GNUTLS_KEY_DATA_ENCIPHERMENT | GNUTLS_KEY_KEY_AGREEMENT,
                  {CLIENT, SERVER}},
    [PKI_TLS_ROOT] = {SIGNS_CERTIFICATES, {NULL}},
    [PKI_TLS_AGENT] = {SPEAKS_TLS, {SERVER, CLIENT}},
    [PKI_TLS_CLI] = {SPEAKS_TLS, {CLIENT}},
};

static bool is_of_mesh(const struct pki_order *order)
{
        return order->role < PKI_TLS_ROOT;
}

static int set_requested_key(gnutls_x509_crt_t crt, const char *request)
{
        gnutls_x509_crq_t crq = NULL;
        gnutls_pubkey_t key = NULL;
        int ret = pki_load_request(request, &crq);

        if (ret >= 0)
                ret = gnutls_pubkey_init(&key);
        if (ret >= 0)
                ret = gnutls_pubkey_import_x509_crq(key, crq, 0);
        if (ret >= 0)
                ret = gnutls_x509_crt_set_pubkey(crt, key);
        gnutls_pubkey_deinit(key);
        gnutls_x509_crq_deinit(crq);
        return ret;
}

static int set_own_key(gnutls_x509_crt_t crt, const char *pem)
{
        gnutls_x509_privkey_t key = NULL;
        int ret = pki_load_key(pem, &key);

        if (ret >= 0)
                ret = gnutls_x509_crt_set_key(crt, key);
        gnutls_x509_privkey_deinit(key);
        return ret;
}

static int set_profile(gnutls_x509_crt_t crt, enum pki_role role)
{
        const struct profile *profile = &profiles[role];
        int ret = gnutls_x509_crt_set_key_usage(crt, profile->usage);

        for (const char *const *oid = profile->purposes; ret >= 0 && *oid != NULL; oid++)
                ret = gnutls_x509_crt_set_key_purpose_oid(crt, *oid, 0);
        return ret < 0 ? ret
                       : gnutls_x509_crt_set_basic_constraints(crt,
                                                               profile->usage == SIGNS_CERTIFICATES,
                                                               role == PKI_INTERMEDIATE ? 0 : -1);
}

static int set_names(gnutls_x509_crt_t crt, const struct pki_order *order)
{
        gnutls_datum_t names = {0};
        int ret = pki_names_encode(order->names, &names);

        // Without a subject the alternative names are critical (RFC 5280, 4.2.1.6).
        if (ret >= 0)
                ret = gnutls_x509_crt_set_extension_by_oid(crt, GNUTLS_X509EXT_OID_SAN, names.data,
                                                           names.size, order->role == PKI_LEAF);
        gnutls_free(names.data);
        return ret;
}

static int set_name_constraints(gnutls_x509_crt_t crt, const json_t *names)
{
        const json_t *domains = json_object_get(names, "DNSNames");
        gnutls_x509_name_constraints_t constraints;
        int ret;

        if (json_array_size(domains) == 0)
                return 0;
        ret = gnutls_x509_name_constraints_init(&constraints);
        if (ret < 0)
                return ret;
        for (size_t i = 0; ret >= 0 && i < json_array_size(domains); i++) {
                const gnutls_datum_t domain =
                    pki_datum(json_string_value(json_array_get(domains, i)));

                ret = gnutls_x509_name_constraints_add_permitted(constraints, GNUTLS_SAN_DNSNAME,
                                                                 &domain);
        }
        if (ret >= 0)
                ret = gnutls_x509_crt_set_name_constraints(crt, constraints, 1);
        gnutls_x509_name_constraints_deinit(constraints);
        return ret;
}

static int create(const struct pki_order *order, gnutls_x509_crt_t *out)
{
        const char *key = order->issuer == NULL ? order->issuer_key : order->subject_key;
        uint8_t id[PKI_KEY_ID_LEN];
        size_t len = sizeof(id);
        int ret = gnutls_x509_crt_init(out);

        if (ret >= 0)
                ret = gnutls_x509_crt_set_version(*out, 3);
        if (ret >= 0)
                ret =
                    key != NULL ? set_own_key(*out, key) : set_requested_key(*out, order->subject);
        if (ret >= 0 && order->role != PKI_LEAF)
                ret = gnutls_x509_crt_set_dn_by_oid(*out, GNUTLS_OID_X520_COMMON_NAME, 0,
                                                    order->common_name,
                                                    (unsigned)strlen(order->common_name));
        if (ret >= 0)
                ret = set_profile(*out, order->role);
        if (ret >= 0)
                ret = gnutls_x509_crt_get_key_id(
                    *out, is_of_mesh(order) ? GNUTLS_KEYID_USE_SHA256 : GNUTLS_KEYID_USE_SHA1, id,
                    &len);
        if (ret >= 0)
                ret = gnutls_x509_crt_set_subject_key_id(*out, id, len);
        if (ret < 0)
                return ret;
        return order->role == PKI_TLS_ROOT ? set_name_constraints(*out, order->names)
                                           : set_names(*out, order);
}

// Written as a raw extension, because GnuTLS's setter does not replace the one that a root has.
static int set_issuer_key_id(gnutls_x509_crt_t crt, gnutls_x509_crt_t issuer)
{
        gnutls_datum_t extension = {0};
        gnutls_x509_aki_t identifier;
        uint8_t id[2 * PKI_KEY_ID_LEN];
        size_t len = sizeof(id);
        int ret = gnutls_x509_aki_init(&identifier);

        if (ret < 0)
                return ret;
        ret = pki_key_id(issuer, id, &len);
        if (ret >= 0)
                ret = gnutls_x509_aki_set_id(identifier, &(gnutls_datum_t){id, (unsigned)len});
        if (ret >= 0)
                ret = gnutls_x509_ext_export_authority_key_id(identifier, &extension);
        if (ret >= 0)
                ret = gnutls_x509_crt_set_extension_by_oid(crt, GNUTLS_X509EXT_OID_AUTHORITY_KEY_ID,
                                                           extension.data, extension.size, 0);
        gnutls_free(extension.data);
        gnutls_x509_aki_deinit(identifier);
        return ret;
}

// Times from 2050 on have another ASN.1 type, which GnuTLS cannot change in a parsed certificate.
// Such a root keeps its own end; the cross-signature is useless once the old root is dropped.
static int set_end(gnutls_x509_crt_t crt, const struct pki_order *order)
{
        int ret = gnutls_x509_crt_set_expiration_time(crt, order->not_after_s);

        return order->role == PKI_CROSS_SIGNED && ret == GNUTLS_E_ASN1_ELEMENT_NOT_FOUND ? 0 : ret;
}

static int sign(gnutls_x509_crt_t crt, const struct pki_order *order, gnutls_x509_crt_t issuer,
                gnutls_x509_privkey_t key)
{
        uint8_t serial[SERIAL_LEN];
        int ret = gnutls_rnd(GNUTLS_RND_RANDOM, serial, sizeof(serial));

        serial[0] = (uint8_t)(serial[0] >> 2 | 0x40); // positive, without a leading zero
        if (ret >= 0)
                ret = gnutls_x509_crt_set_serial(
                    crt, serial, order->role == PKI_ROOT ? ROOT_SERIAL_LEN : SERIAL_LEN);
        if (ret >= 0)
                ret = gnutls_x509_crt_set_activation_time(crt, order->not_before_s);
        if (ret >= 0)
                ret = set_end(crt, order);
        if (ret >= 0)
                ret = set_issuer_key_id(crt, issuer);
        return ret < 0 ? ret : gnutls_x509_crt_sign2(crt, issuer, key, GNUTLS_DIG_SHA256, 0);
}

json_t *pki_issue(const struct pki_order *order, struct error *error)
{
        gnutls_x509_crt_t crt = NULL, issuer = NULL;
        gnutls_x509_privkey_t key = NULL;
        gnutls_datum_t pem = {0};
        // The mesh's errors have Consul's words; `lictor tls` names the file that is at fault.
        const char *doing = is_of_mesh(order) ? "generating certificate" : NULL;
        int ret = order->issuer != NULL ? pki_load_certificate(order->issuer, &issuer) : 0;

        if (ret < 0 && !is_of_mesh(order))
                doing = "parsing CA";
        if (ret >= 0 && (ret = pki_load_key(order->issuer_key, &key)) < 0)
                doing = is_of_mesh(order) ? "parsing private key" : "parsing CA key";
        if (ret >= 0)
                ret = order->role == PKI_CROSS_SIGNED ? pki_load_certificate(order->subject, &crt)
                                                      : create(order, &crt);
        if (ret >= 0)
                ret = sign(crt, order, issuer != NULL ? issuer : crt, key);
        if (ret >= 0)
                ret = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &pem);
        gnutls_x509_crt_deinit(crt);
        gnutls_x509_crt_deinit(issuer);
        gnutls_x509_privkey_deinit(key);
        return pki_result(ret, &pem, doing, error);
}
