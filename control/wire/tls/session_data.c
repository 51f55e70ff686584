// A session after its handshake. Keys, nonces and records stay inside GnuTLS.

#include <errno.h>

#include "control/wire/tls/tls_internal.h"

long tls_session_read(struct tls_session *session, void *out, size_t size)
{
        long ret;

        do {
                ret = gnutls_record_recv(session->gnutls, out, size);
        } while (tls_should_repeat(session, ret));
        if (ret >= 0)
                return ret;
        // Renegotiation ends the connection too.
        return ret == GNUTLS_E_AGAIN ? -EAGAIN : -EPROTO;
}

bool tls_session_has_input(const struct tls_session *session)
{
        return tls_queue_len(&session->input) > 0 ||
               gnutls_record_check_pending(session->gnutls) > 0;
}

static bool write_record(struct tls_session *session, const uint8_t *data, size_t len)
{
        // The peer may have asked for smaller records.
        for (size_t at = 0; at < len;) {
                long ret = gnutls_record_send(session->gnutls, data + at, len - at);

                if (ret <= 0)
                        return false;
                at += (size_t)ret;
        }
        return true;
}

static size_t least(size_t a, size_t b)
{
        return a < b ? a : b;
}

long tls_session_write_parts(struct tls_session *session, const struct iovec *parts, unsigned count,
                             size_t skip, size_t most)
{
        uint8_t data[TLS_RECORD_MAX];
        size_t held = 0, total = 0;

        for (unsigned i = 0; i < count; i++) {
                size_t at = least(skip, parts[i].iov_len);

                skip -= at;
                while (at < parts[i].iov_len && total < most) {
                        size_t len = least(least(parts[i].iov_len - at, most - total),
                                           TLS_RECORD_MAX - held);

                        memcpy(data + held, (const uint8_t *)parts[i].iov_base + at, len);
                        at += len;
                        total += len;
                        held = (held + len) % TLS_RECORD_MAX;
                        if (held == 0 && !write_record(session, data, TLS_RECORD_MAX))
                                return -EPROTO;
                }
        }
        return held > 0 && !write_record(session, data, held) ? -EPROTO : (long)total;
}

int tls_session_write(struct tls_session *session, const void *bytes, size_t len)
{
        const struct iovec part = {(void *)(uintptr_t)bytes, len};

        return tls_session_write_parts(session, &part, 1, 0, len) < 0 ? -EPROTO : 0;
}

void tls_session_end(struct tls_session *session)
{
        (void)gnutls_bye(session->gnutls, GNUTLS_SHUT_WR);
}
