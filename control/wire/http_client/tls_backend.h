#ifndef LICTOR_HTTP_CLIENT_TLS_BACKEND_H
#define LICTOR_HTTP_CLIENT_TLS_BACKEND_H

/**
 * libcurl's TLS backend. A session of GnuTLS can be verified by a trust store directly; with any
 * other backend, such as OpenSSL on Fedora and RHEL, libcurl verifies by a copy of the store.
 */

#include <curl/curl.h>
#include <stdbool.h>

struct trust_store;

/** Whether the libcurl that is loaded uses GnuTLS. */
bool tls_backend_is_gnutls(CURL *easy);

/**
 * Have libcurl verify the server's chain and name by these authorities alone.
 * @store   borrowed until the transfer ends.
 * @pem     what trust_store_of_pem() has made the store of, or else NULL.
 * returns  0 or -ENOMEM, after which the transfer must not be started.
 */
int tls_backend_verify_by(CURL *easy, struct trust_store *store, const char *pem);

/** Whether libcurl's error text says that the certificate is not one for servers. */
bool tls_backend_refused_purpose(const char *error);

/**
 * Put Go's words in the place of OpenSSL's for a refused certificate; other texts stay.
 * @error  libcurl's error buffer.
 */
void tls_backend_reword(const char *host, char error[CURL_ERROR_SIZE]);

#endif
