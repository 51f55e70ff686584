#include "control/wire/tls/socket.h"

#include <errno.h>
#include <sys/socket.h>

#include "control/wire/tls/tls_internal.h"

long tls_socket_fill(struct tls_session *session, int fd)
{
        uint8_t records[2 * TLS_RECORD_MAX];
        ssize_t len = recv(fd, records, sizeof(records), MSG_DONTWAIT);

        if (len < 0)
                return errno == EINTR ? -EAGAIN : -errno;
        if (len > 0)
                tls_session_feed(session, records, (size_t)len);
        return len;
}

int tls_socket_flush(struct tls_session *session, int fd)
{
        size_t len;
        const uint8_t *bytes = tls_session_output(session, &len);
        ssize_t sent = len > 0 ? send(fd, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;

        if (sent < 0)
                return errno == EINTR ? -EAGAIN : -errno;
        tls_session_sent(session, (size_t)sent);
        return (size_t)sent < len ? -EAGAIN : 0;
}

static ssize_t with_errno(long ret)
{
        if (ret >= 0)
                return ret;
        errno = (int)-ret;
        return -1;
}

ssize_t tls_socket_receive(struct tls_session *session, int fd, void *out, size_t size)
{
        long ret = tls_session_has_input(session) ? tls_session_read(session, out, size) : -EAGAIN;

        if (ret == -EAGAIN) {
                ret = tls_socket_fill(session, fd);
                if (ret > 0)
                        ret = tls_session_read(session, out, size);
        }
        return with_errno(ret);
}

ssize_t tls_socket_send(struct tls_session *session, int fd, const struct iovec *parts,
                        unsigned count)
{
        long len = session->unreported > 0
                       ? (long)session->unreported
                       : tls_session_write_parts(session, parts, count, 0, TLS_SEND_MAX);
        int ret = len < 0 ? (int)len : tls_socket_flush(session, fd);

        session->unreported = ret == -EAGAIN ? (size_t)len : 0;
        return with_errno(ret < 0 ? ret : len);
}

void tls_socket_end(struct tls_session *session, int fd)
{
        tls_session_end(session);
        (void)tls_socket_flush(session, fd);
}
