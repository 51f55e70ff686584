// A session after its handshake. Records go through the offload while it lasts, then through
// GnuTLS.

#include <errno.h>

#include "control/wire/tls/tls_internal.h"

static void end_offload(struct tls_session *session)
{
        tls_offload_end(session->offload);
        session->offload = NULL;
}

static long measure_input(const struct tls_session *session)
{
        return tls_offload_measure(tls_queue_front(&session->input),
                                   tls_queue_len(&session->input));
}

// returns  the length, -EAGAIN, or -ENOTSUP with the input as it was.
static long read_offloaded(struct tls_session *session, void *out, size_t size)
{
        const long ret = measure_input(session);
        const size_t len = (size_t)ret;
        const bool fits = len < size;

        if (ret < 0)
                return ret;
        if (!tls_offload_open(session->offload, tls_queue_front(&session->input), len,
                              fits ? out : tls_queue_reserve(&session->unread, len + 1)))
                return -ENOTSUP;
        tls_queue_drop(&session->input, len + TLS_OFFLOAD_OVERHEAD);
        if (fits)
                return ret;
        tls_queue_commit(&session->unread, len);
        return (long)tls_queue_take(&session->unread, out, size);
}

long tls_session_read(struct tls_session *session, void *out, size_t size)
{
        long ret;

        if (tls_queue_len(&session->unread) > 0)
                return (long)tls_queue_take(&session->unread, out, size);
        if (session->offload != NULL) {
                ret = read_offloaded(session, out, size);
                if (ret != -ENOTSUP)
                        return ret;
                end_offload(session);
        }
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
        if (tls_queue_len(&session->unread) > 0)
                return true;
        if (session->offload != NULL)
                return measure_input(session) != -EAGAIN;
        return tls_queue_len(&session->input) > 0 ||
               gnutls_record_check_pending(session->gnutls) > 0;
}

// @data  has room for one byte more.
static bool write_record(struct tls_session *session, uint8_t *data, size_t len)
{
        if (session->offload != NULL) {
                const size_t whole = len + TLS_OFFLOAD_OVERHEAD;

                if (tls_offload_seal(session->offload, data, len,
                                     tls_queue_reserve(&session->output, whole))) {
                        tls_queue_commit(&session->output, whole);
                        return true;
                }
                end_offload(session);
        }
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
        uint8_t data[TLS_RECORD_MAX + 1];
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
        end_offload(session);
        (void)gnutls_bye(session->gnutls, GNUTLS_SHUT_WR);
}
