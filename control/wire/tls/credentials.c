#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/tls/tls_internal.h"

#define PRIORITY_MAX 1024
// Elliptic curves only: a client could choose finite-field groups that take far longer. The
// server's order counts, as in Go: most clients put AES-256 before the cheaper AES-128.
// Like Go, sign whatever the key usage of the own certificate says.
#define PRIORITY_BASE                                                                              \
        "NORMAL:%SERVER_PRECEDENCE:-VERS-ALL:-CIPHER-ALL:-KX-ALL:-GROUP-ALL:+GROUP-X25519:"        \
        "+GROUP-SECP256R1:+GROUP-SECP384R1:+GROUP-SECP521R1:%DEBUG_ALLOW_KEY_USAGE_VIOLATIONS"

static gnutls_datum_t datum_of(const char *text)
{
        return (gnutls_datum_t){(unsigned char *)(uintptr_t)text, (unsigned)strlen(text)};
}

static void allow(char priority[PRIORITY_MAX], const char *name)
{
        size_t len = strlen(priority);

        snprintf(priority + len, PRIORITY_MAX - len, ":+%s", name);
}

// GnuTLS has one list of ciphers for all versions and key exchanges. With @exchange, the list holds
// exactly the suites that a server with such a key may choose below TLS 1.3.
static int make_priority(const struct tls_material *material, const char *exchange,
                         gnutls_priority_t *out)
{
        static const char *const versions[] = {
            [TLS_1_0] = "VERS-TLS1.0", "VERS-TLS1.1", "VERS-TLS1.2", "VERS-TLS1.3"};
        const unsigned lowest = material->min_version == TLS_AUTO ? TLS_1_2 : material->min_version;
        char priority[PRIORITY_MAX] = PRIORITY_BASE;

        for (unsigned version = TLS_1_3; version >= lowest; version--)
                allow(priority, versions[version]);
        for (unsigned i = 0; i < TLS_SUITE_COUNT; i++) {
                if ((material->suites != 0 && (material->suites & 1u << i) == 0) ||
                    (exchange != NULL && strcmp(exchange, tls_suites[i].exchange) != 0))
                        continue;
                allow(priority, tls_suites[i].exchange);
                allow(priority, tls_suites[i].cipher);
        }
        if (exchange == NULL)
                allow(priority, "AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305");
        return gnutls_priority_init(out, priority, NULL);
}

static void narrow_suites(struct tls_credentials *credentials, const struct tls_material *material)
{
        gnutls_x509_privkey_t key;
        bool is_rsa;

        if (material->suites == 0 ||
            gnutls_certificate_get_x509_key(credentials->certificates, 0, &key) < 0)
                return;
        is_rsa = gnutls_x509_privkey_get_pk_algorithm(key) == GNUTLS_PK_RSA;
        gnutls_x509_privkey_deinit(key);
        // When no suite fits the key, tls_verify_suite() leaves TLS 1.3 alone to be used.
        if (make_priority(material, is_rsa ? "ECDHE-RSA" : "ECDHE-ECDSA",
                          &credentials->priority_below_1_3) < 0)
                credentials->priority_below_1_3 = NULL;
}

static int set_pair(struct tls_credentials *credentials, const struct tls_material *material,
                    char *error, size_t error_size)
{
        const gnutls_datum_t certificate = datum_of(material->certificate),
                             key = datum_of(material->key != NULL ? material->key : "");
        int ret = gnutls_certificate_set_x509_key_mem(credentials->certificates, &certificate, &key,
                                                      GNUTLS_X509_FMT_PEM);
        const char *why = gnutls_strerror(ret);

        if (ret >= 0) {
                narrow_suites(credentials, material);
                return 0;
        }
        if (ret == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
                why = "private key does not match public key";
        else if (strstr(material->certificate, "-----BEGIN") == NULL)
                why = "failed to find any PEM data in certificate input";
        else if (strstr((const char *)key.data, "-----BEGIN") == NULL)
                why = "failed to find any PEM data in key input";
        snprintf(error, error_size, "Failed to load cert/key pair: tls: %s", why);
        return -EINVAL;
}

static bool trust(gnutls_x509_trust_list_t list, const char *authorities)
{
        gnutls_datum_t text;

        if (!tls_is_set(authorities))
                return true;
        text = datum_of(authorities);
        return gnutls_x509_trust_list_add_trust_mem(list, &text, NULL, GNUTLS_X509_FMT_PEM, 0, 0) >
               0;
}

static bool set_authorities(struct tls_credentials *credentials,
                            const struct tls_material *material)
{
        gnutls_x509_trust_list_t all;

        gnutls_certificate_get_trust_list(credentials->certificates, &all);
        if (!trust(all, material->authorities) || !trust(all, material->mesh_authorities))
                return false;
        return !tls_is_set(material->mesh_authorities) ||
               (gnutls_x509_trust_list_init(&credentials->without_mesh, 0) == 0 &&
                trust(credentials->without_mesh, material->authorities));
}

static int fill(struct tls_credentials *credentials, const struct tls_material *material,
                char *error, size_t error_size)
{
        int ret = gnutls_certificate_allocate_credentials(&credentials->certificates);

        if (ret == 0)
                ret = gnutls_session_ticket_key_generate(&credentials->ticket_key);
        if (ret == 0)
                ret = make_priority(material, NULL, &credentials->priority);
        if (ret < 0) {
                snprintf(error, error_size, "tls: %s", gnutls_strerror(ret));
                return -ENOMEM;
        }
        if (!set_authorities(credentials, material)) {
                snprintf(error, error_size, "failed to parse PEM of the CA certificates");
                return -EINVAL;
        }
        return tls_is_set(material->certificate)
                   ? set_pair(credentials, material, error, error_size)
                   : 0;
}

int tls_credentials_create(const struct tls_material *material, struct tls_credentials **out,
                           char *error, size_t error_size)
{
        struct tls_credentials *credentials = calloc(1, sizeof(*credentials));
        int ret;

        if (credentials == NULL) {
                snprintf(error, error_size, "tls: out of memory");
                return -ENOMEM;
        }
        atomic_init(&credentials->holders, 1);
        credentials->suites = material->suites;
        ret = fill(credentials, material, error, error_size);
        if (ret < 0)
                tls_credentials_release(credentials);
        else
                *out = credentials;
        return ret; // NOLINT(clang-analyzer-unix.Malloc): it does not follow atomic counts
}

int64_t tls_credentials_expiry_s(const struct tls_credentials *credentials)
{
        gnutls_x509_crt_t leaf;
        gnutls_datum_t bytes;
        int64_t expiry_s = -1;

        if (gnutls_certificate_get_crt_raw(credentials->certificates, 0, 0, &bytes) < 0 ||
            gnutls_x509_crt_init(&leaf) < 0)
                return -1;
        if (gnutls_x509_crt_import(leaf, &bytes, GNUTLS_X509_FMT_DER) == 0)
                expiry_s = gnutls_x509_crt_get_expiration_time(leaf);
        gnutls_x509_crt_deinit(leaf);
        return expiry_s;
}

bool tls_credentials_lack_suites(const struct tls_credentials *credentials)
{
        return credentials->suites != 0 && credentials->priority_below_1_3 == NULL;
}

struct tls_credentials *tls_credentials_hold(struct tls_credentials *credentials)
{
        atomic_fetch_add(&credentials->holders, 1);
        return credentials;
}

void tls_credentials_release(struct tls_credentials *take_credentials)
{
        struct tls_credentials *credentials = take_credentials;

        if (credentials == NULL || atomic_fetch_sub(&credentials->holders, 1) > 1)
                return;
        if (credentials->certificates != NULL)
                gnutls_certificate_free_credentials(credentials->certificates);
        if (credentials->without_mesh != NULL)
                gnutls_x509_trust_list_deinit(credentials->without_mesh, 1);
        gnutls_priority_deinit(credentials->priority);
        gnutls_priority_deinit(credentials->priority_below_1_3);
        if (credentials->ticket_key.data != NULL)
                gnutls_memset(credentials->ticket_key.data, 0, credentials->ticket_key.size);
        gnutls_free(credentials->ticket_key.data);
        free(credentials);
}
