#include "control/wire/http_client/tls_backend.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/wire/http_client/system_ca.h"

bool tls_backend_is_gnutls(CURL *easy)
{
        const struct curl_tlssessioninfo *tls = NULL;

        curl_easy_getinfo(easy, CURLINFO_TLS_SSL_PTR, &tls);
        return tls != NULL && tls->backend == CURLSSLBACKEND_GNUTLS;
}

// libcurl parses a blob for each connection but a file only once, which the host's hundreds of
// authorities need. A blob is compared by content, so that a connection outlives its store.
static bool set_authorities(CURL *easy, struct trust_store *store, const char *pem)
{
        const char *path;

        if (pem != NULL) {
                struct curl_blob blob = {(char *)pem, strlen(pem), CURL_BLOB_COPY};

                curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
                if (curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &blob) == CURLE_OK)
                        return true;
        }
        path = trust_store_path(store);
        return path != NULL && curl_easy_setopt(easy, CURLOPT_CAINFO, path) == CURLE_OK;
}

int tls_backend_verify_by(CURL *easy, struct trust_store *store, const char *pem)
{
        if (!set_authorities(easy, store, pem))
                return -ENOMEM;
        curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 1L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 2L);
        return 0;
}

bool tls_backend_refused_purpose(const char *error)
{
        return strstr(error, "certificate purpose") != NULL;
}

void tls_backend_reword(const char *host, char error[CURL_ERROR_SIZE])
{
        if (strstr(error, "issuer certificate") != NULL || strstr(error, "self-signed") != NULL)
                trust_store_explain(GNUTLS_CERT_SIGNER_NOT_FOUND, host, error, CURL_ERROR_SIZE);
        else if (strstr(error, "certificate subject name") != NULL)
                trust_store_explain(GNUTLS_CERT_UNEXPECTED_OWNER, host, error, CURL_ERROR_SIZE);
        else if (tls_backend_refused_purpose(error))
                snprintf(error, CURL_ERROR_SIZE, "certificate specifies an incompatible key usage");
}
