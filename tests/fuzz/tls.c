// Arbitrary bytes as what a client sends to a server that verifies and has chosen its suites. The
// first byte says how the rest is cut into pieces. No such handshake may succeed.

#include <errno.h>
#include <stdlib.h>

#include "control/wire/tls/session.h"
#include "tests/control/wire/tls/self_signed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct tls_credentials *credentials(void)
{
        static struct tls_credentials *made;
        static struct self_signed own;
        const struct tls_material material = {.certificate = own.certificate,
                                              .key = own.key,
                                              .authorities = own.certificate,
                                              .suites = 1};
        char error[TLS_ERROR_MAX];

        if (made != NULL)
                return made;
        self_signed_make(&own);
        if (tls_credentials_create(&material, &made, error, sizeof(error)) < 0)
                abort();
        return made;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const struct tls_terms terms = {
            .credentials = credentials(), .verifies = true, .protocol = "h2", .plain_answer = "no"};
        struct tls_session *session = tls_session_create(&terms);
        const size_t piece = size > 0 ? 1u + data[0] : 0;
        int ret = -EAGAIN;

        for (size_t at = 1; session != NULL && at < size && ret == -EAGAIN; at += piece) {
                tls_session_feed(session, data + at, size - at < piece ? size - at : piece);
                ret = tls_session_step(session);
        }
        if (ret == 0)
                abort();
        tls_session_destroy(session);
        return 0;
}
