#include "self_signed.h"

#include <gnutls/x509.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DAY_S 86400

static void must(int ret)
{
        if (ret < 0)
                abort();
}

void self_signed_make(struct self_signed *out)
{
        size_t certificate_size = sizeof(out->certificate), key_size = sizeof(out->key);
        gnutls_x509_privkey_t key;
        gnutls_x509_crt_t made;

        must(gnutls_x509_privkey_init(&key));
        must(gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, 256, 0));
        must(gnutls_x509_crt_init(&made));
        must(gnutls_x509_crt_set_version(made, 3));
        must(gnutls_x509_crt_set_serial(made, "\1", 1));
        must(gnutls_x509_crt_set_dn(made, "CN=test", NULL));
        must(gnutls_x509_crt_set_key(made, key));
        must(gnutls_x509_crt_set_ca_status(made, 1));
        must(gnutls_x509_crt_set_activation_time(made, time(NULL) - DAY_S));
        must(gnutls_x509_crt_set_expiration_time(made, time(NULL) + DAY_S));
        must(gnutls_x509_crt_set_subject_alt_name(made, GNUTLS_SAN_DNSNAME, SELF_SIGNED_NAME,
                                                  strlen(SELF_SIGNED_NAME), GNUTLS_FSAN_SET));
        must(gnutls_x509_crt_sign2(made, made, key, GNUTLS_DIG_SHA256, 0));
        must(
            gnutls_x509_crt_export(made, GNUTLS_X509_FMT_PEM, out->certificate, &certificate_size));
        must(gnutls_x509_privkey_export(key, GNUTLS_X509_FMT_PEM, out->key, &key_size));
        gnutls_x509_crt_deinit(made);
        gnutls_x509_privkey_deinit(key);
}
