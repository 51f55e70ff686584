#include "control/local/checks/stream.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/local/checks/stream_internal.h"
#include "lictor/address.h"

static void try_next(struct stream *stream);

static const char *network(const struct stream *stream)
{
        if (stream->target.is_icmp)
                return "icmp";
        return stream->target.is_datagram ? "udp" : "tcp";
}

static void fail(struct stream *stream)
{
        stream->fn(stream->arg, STREAM_FAILED, stream->error);
}

static void free_poll(uv_handle_t *handle)
{
        free(handle);
}

static void free_stream(uv_handle_t *handle)
{
        free(handle->data);
}

static void drop_socket(struct stream *stream)
{
        stream_tls_end(stream);
        if (stream->poll != NULL)
                uv_close((uv_handle_t *)stream->poll, free_poll);
        if (stream->fd >= 0)
                close(stream->fd);
        stream->poll = NULL;
        stream->fd = -1;
}

static void note_dial_error(struct stream *stream, const char *call, int error)
{
        char reason[96];

        snprintf(stream->error, sizeof(stream->error), "dial %s %s: %s%s", network(stream),
                 stream->peer, call, check_errno_text(error, reason, sizeof(reason)));
}

static void on_event(uv_poll_t *poll, int status, int events);

static void become_open(struct stream *stream)
{
        uv_timer_stop(&stream->timer);
        stream->is_open = true;
        uv_poll_start(stream->poll, UV_READABLE, on_event);
        stream->fn(stream->arg, STREAM_OPEN, NULL);
}

static void shake_hands(struct stream *stream)
{
        int events = 0, ret = stream_tls_shake(stream, &events);

        if (ret > 0)
                become_open(stream);
        else if (ret == 0)
                uv_poll_start(stream->poll, events, on_event);
        else
                fail(stream); // other addresses would fail alike
}

static void on_connected(struct stream *stream)
{
        int error = 0;
        socklen_t len = sizeof(error);

        if (getsockopt(stream->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
                error = errno;
        if (error != 0) {
                note_dial_error(stream, "connect: ", error);
                try_next(stream);
        } else if (!stream->target.use_tls) {
                become_open(stream);
        } else if (stream_tls_begin(stream) < 0) {
                snprintf(stream->error, sizeof(stream->error), "out of memory");
                fail(stream);
        } else {
                shake_hands(stream);
        }
}

static void on_event(uv_poll_t *poll, int status, int events)
{
        struct stream *stream = poll->data;

        (void)events;
        // libuv stops polling at an error on the socket, but not every ICMP error is final.
        if (status < 0 && stream->is_open && stream->target.is_icmp)
                uv_poll_start(poll, UV_READABLE, on_event);
        if (stream->is_open)
                stream->fn(stream->arg, STREAM_READABLE, NULL);
        else if (stream->session != NULL)
                shake_hands(stream);
        else
                on_connected(stream);
}

static int open_socket(struct stream *stream, const union name_address *address)
{
        int type = stream->target.is_datagram ? SOCK_DGRAM : SOCK_STREAM;
        socklen_t len =
            address->any.sa_family == AF_INET6 ? sizeof(address->six) : sizeof(address->four);
        int ret;

        stream->fd = stream->target.is_icmp
                         ? check_icmp_socket(address->any.sa_family)
                         : socket(address->any.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (stream->fd < 0)
                return -errno;
        if (connect(stream->fd, &address->any, len) < 0 && errno != EINPROGRESS)
                return -errno;
        stream->poll = malloc(sizeof(*stream->poll));
        if (stream->poll == NULL)
                return -ENOMEM;
        ret = uv_poll_init(stream->loop, stream->poll, stream->fd);
        if (ret < 0) {
                free(stream->poll);
                stream->poll = NULL;
                return ret;
        }
        stream->poll->data = stream;
        return uv_poll_start(stream->poll, UV_WRITABLE, on_event);
}

static void on_timeout(uv_timer_t *timer)
{
        struct stream *stream = timer->data;

        snprintf(stream->error, sizeof(stream->error), "dial %s %s: i/o timeout", network(stream),
                 stream->peer);
        try_next(stream);
}

static void note_peer(struct stream *stream, const union name_address *address)
{
        if (stream->target.is_icmp)
                uv_ip_name(&address->any, stream->peer, sizeof(stream->peer));
        else
                address_text(&address->any, stream->peer, sizeof(stream->peer));
}

// Connects to the next address, each with its share of the time left.
static void try_next(struct stream *stream)
{
        drop_socket(stream);
        while (stream->address_at < stream->address_count) {
                const union name_address *address = &stream->addresses[stream->address_at++];
                size_t left = stream->address_count - stream->address_at + 1;
                int ret;

                note_peer(stream, address);
                ret = open_socket(stream, address);
                if (ret == 0) {
                        // The last address has all of the time left.
                        if (left > 1)
                                uv_timer_start(&stream->timer, on_timeout,
                                               stream->target.timeout_ms / left, 0);
                        else
                                uv_timer_stop(&stream->timer);
                        return;
                }
                note_dial_error(stream, "connect: ", -ret);
                drop_socket(stream);
        }
        uv_timer_stop(&stream->timer);
        fail(stream);
}

static void on_trust(void *arg, struct trust_store *store)
{
        struct stream *stream = arg;

        stream->waiting = NULL;
        stream->store = store;
        if (store != NULL) {
                try_next(stream);
                return;
        }
        snprintf(stream->error, sizeof(stream->error), "out of memory");
        fail(stream);
}

static void on_found(void *arg, const struct host_answer *answer)
{
        struct stream *stream = arg;
        char why[HOSTS_FAILURE_MAX];

        stream->lookup = NULL;
        while (stream->address_count < answer->count &&
               stream->address_count < STREAM_ADDRESS_MAX) {
                stream->addresses[stream->address_count] = answer->addresses[stream->address_count];
                stream->address_count++;
        }
        if (answer->error < 0)
                snprintf(stream->error, sizeof(stream->error), "dial %s: %s", network(stream),
                         hosts_failure(stream->host, answer->error, why));
        if (stream->target.use_tls && stream->target.trust != NULL)
                stream->waiting = system_ca_await(stream->target.trust, on_trust, stream);
        if (stream->waiting == NULL)
                try_next(stream);
}

// A number or the name of a service, as in /etc/services.
static bool read_port(struct stream *stream, const char *text, uint16_t *out)
{
        char *end, room[1024];
        unsigned long number = strtoul(text, &end, 10);
        struct servent service, *found = NULL;

        if (*text == '\0' || *end != '\0') {
                if (getservbyname_r(text, network(stream), &service, room, sizeof(room), &found) !=
                        0 ||
                    found == NULL) {
                        snprintf(stream->error, sizeof(stream->error),
                                 "dial %s: lookup %s/%.200s: unknown port", network(stream),
                                 network(stream), text);
                        return false;
                }
                number = ntohs((uint16_t)service.s_port);
        }
        if (number > UINT16_MAX) {
                snprintf(stream->error, sizeof(stream->error),
                         "dial %s: address %.200s: invalid port", network(stream), text);
                return false;
        }
        *out = (uint16_t)number;
        return true;
}

// Splits HOST:PORT, [HOST]:PORT or :PORT.
static bool split_address(struct stream *stream, uint16_t *port)
{
        const char *address = stream->target.address, *colon = strrchr(address, ':');
        size_t len = colon != NULL ? (size_t)(colon - address) : 0;

        if (colon == NULL || strchr(colon, ']') != NULL) {
                snprintf(stream->error, sizeof(stream->error),
                         "dial %s: address %.200s: missing port in address", network(stream),
                         address);
                return false;
        }
        if (len >= 2 && address[0] == '[' && address[len - 1] == ']') {
                address++;
                len -= 2;
        } else if (memchr(address, ':', len) != NULL) {
                snprintf(stream->error, sizeof(stream->error),
                         "dial %s: address %.200s: too many colons in address", network(stream),
                         address);
                return false;
        }
        if (len >= sizeof(stream->host)) {
                snprintf(stream->error, sizeof(stream->error),
                         "dial %s: lookup %.100s...: no such host", network(stream), address);
                return false;
        }
        snprintf(stream->host, sizeof(stream->host), "%.*s", (int)len, address);
        if (len == 0)
                snprintf(stream->host, sizeof(stream->host), "127.0.0.1");
        return read_port(stream, colon + 1, port);
}

// HOST or [HOST].
static void take_host(struct stream *stream)
{
        const char *address = stream->target.address;
        const int len = (int)strnlen(address, sizeof(stream->host));
        const int brackets = len > 2 && address[0] == '[' && address[len - 1] == ']';

        snprintf(stream->host, sizeof(stream->host), "%.*s", len - 2 * brackets,
                 address + brackets);
}

static void on_start(uv_timer_t *timer)
{
        struct stream *stream = timer->data;
        uint16_t port = 0;

        if (stream->target.is_icmp) {
                take_host(stream);
        } else if (!split_address(stream, &port)) {
                fail(stream);
                return;
        }
        stream->lookup = hosts_find(stream->hosts, stream->host, port, 0, on_found, stream);
        if (stream->lookup == NULL) {
                snprintf(stream->error, sizeof(stream->error), "out of memory");
                fail(stream);
        }
}

struct stream *stream_open(uv_loop_t *loop, struct hosts *hosts, const struct stream_target *target,
                           stream_event_fn fn, void *arg)
{
        struct stream *stream = calloc(1, sizeof(*stream));

        if (stream == NULL)
                return NULL;
        stream->loop = loop;
        stream->hosts = hosts;
        stream->target = *target;
        stream->fn = fn;
        stream->arg = arg;
        stream->fd = -1;
        if (uv_timer_init(loop, &stream->timer) < 0) {
                free(stream);
                return NULL;
        }
        stream->timer.data = stream;
        uv_timer_start(&stream->timer, on_start, 0, 0);
        return stream;
}

const char *stream_peer(const struct stream *stream)
{
        return stream->peer;
}

void stream_close(struct stream *take_stream)
{
        drop_socket(take_stream);
        hosts_cancel(take_stream->lookup);
        system_ca_cancel(take_stream->waiting);
        trust_store_release(take_stream->store);
        uv_close((uv_handle_t *)&take_stream->timer, free_stream);
}

int stream_send(struct stream *stream, const void *bytes, size_t len)
{
        ssize_t sent;

        if (stream->session != NULL) {
                sent = gnutls_record_send(stream->session, bytes, len);
                return sent == (ssize_t)len ? 0 : -EIO;
        }
        sent = send(stream->fd, bytes, len, MSG_NOSIGNAL);
        if (sent < 0)
                return -errno;
        return sent == (ssize_t)len ? 0 : -EIO;
}

void stream_dismiss_error(struct stream *stream)
{
        char byte;

        (void)recv(stream->fd, &byte, sizeof(byte), MSG_ERRQUEUE);
}

ssize_t stream_receive(struct stream *stream, void *bytes, size_t size)
{
        ssize_t got;

        if (stream->session != NULL) {
                got = gnutls_record_recv(stream->session, bytes, size);
                if (got == GNUTLS_E_AGAIN || got == GNUTLS_E_INTERRUPTED)
                        return -EAGAIN;
                return got < 0 ? -EIO : got;
        }
        got = recv(stream->fd, bytes, size, 0);
        if (got < 0)
                return errno == EINTR || errno == EWOULDBLOCK ? -EAGAIN : -errno;
        return got;
}
