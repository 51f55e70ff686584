#include "control/wire/http_client/client_cert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

// The path stays the same, as transfers that have begun will still open it.
static void write_pair(struct client_cert *identity)
{
        const size_t len = strlen(identity->pair);

        if (identity->path[0] == '\0')
                identity->fd = memfd_create("lictor-certificate", MFD_CLOEXEC);
        if (identity->fd < 0)
                return;
        snprintf(identity->path, sizeof(identity->path), "/proc/self/fd/%d", identity->fd);
        // After a failure the checks report that the certificate cannot be read.
        if (ftruncate(identity->fd, 0) == 0)
                (void)!pwrite(identity->fd, identity->pair, len, 0);
}

static void forget(struct client_cert *identity)
{
        tls_credentials_release(identity->copied);
        free(identity->authorities);
        tls_secret_free(identity->pair);
}

bool client_cert_renew(struct client_cert *identity, const struct tls_context *tls)
{
        struct tls_terms terms;

        (void)tls_context_terms(tls, TLS_RPC, &terms);
        if (terms.credentials == identity->copied)
                return false;
        forget(identity);
        identity->copied =
            terms.credentials != NULL ? tls_credentials_hold(terms.credentials) : NULL;
        tls_context_export(tls, &identity->authorities, &identity->pair);
        if (identity->pair != NULL)
                write_pair(identity);
        return true;
}

void client_cert_fini(struct client_cert *identity)
{
        forget(identity);
        if (identity->path[0] != '\0')
                close(identity->fd);
}
