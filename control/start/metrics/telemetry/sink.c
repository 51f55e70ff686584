#include "control/start/metrics/telemetry/sink.h"

#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/gossip/member/members.h"
#include "lictor/units.h"

#define MODULE            "agent.telemetry"
#define UNIX_SCHEME       "unix://"
#define BACKLOG_MAX       (1u << 20)
#define UDP_DATAGRAM_MAX  1400u
#define UNIX_DATAGRAM_MAX 8192u

struct sink {
        struct sink_options options;
        struct sockaddr_un path; // without a family when there is a host
        char host[256];
        uint16_t port;
        struct host_lookup *lookup;
        unsigned address_index; // among the host's; the next one after a failure
        bool has_given_up;
        int fd;
        uint64_t connected_ms; // 0: never
        struct byte_buffer backlog;
        struct log_limit complaints;
};

static void disconnect(struct sink *sink)
{
        if (sink->fd >= 0)
                close(sink->fd);
        sink->fd = -1;
}

// The backlog goes, too: it may begin in the middle of a line.
static void fail(struct sink *sink, const char *error)
{
        uint64_t others;

        disconnect(sink);
        byte_buffer_fini(&sink->backlog);
        sink->address_index++;
        ++*sink->options.failures;
        if (log_limit_allow(&sink->complaints, uv_now(sink->options.loop), &others))
                log_warn(sink->options.log, MODULE,
                         "Failed to send metrics: address=%s error=\"%s\" retrying=%s",
                         sink->options.address, error, sink->has_given_up ? "false" : "true");
}

// A datagram holds whole lines, and at least one.
static size_t piece_length(const struct sink *sink, const uint8_t *lines, size_t length)
{
        const size_t max = sink->path.sun_family == AF_UNIX ? UNIX_DATAGRAM_MAX : UDP_DATAGRAM_MAX;
        const uint8_t *end;

        if (sink->options.socket_type == SOCK_STREAM || length <= max)
                return length;
        end = memrchr(lines, '\n', max);
        if (end == NULL)
                end = memchr(lines, '\n', length);
        return (size_t)(end + 1 - lines);
}

static void drain(struct sink *sink)
{
        struct byte_buffer *backlog = &sink->backlog;
        size_t done = 0;

        while (done < backlog->len) {
                const uint8_t *rest = backlog->bytes + done;
                const ssize_t sent = send(
                    sink->fd, rest, piece_length(sink, rest, backlog->len - done), MSG_NOSIGNAL);

                if (sent < 0 && errno == EAGAIN)
                        break;
                if (sent < 0) {
                        fail(sink, strerror(errno));
                        return;
                }
                done += (size_t)sent;
        }
        backlog->len -= done;
        if (backlog->len > 0)
                memmove(backlog->bytes, backlog->bytes + done, backlog->len);
}

static void connect_to(struct sink *sink, const struct sockaddr *address, socklen_t length)
{
        disconnect(sink);
        sink->connected_ms = uv_now(sink->options.loop);
        sink->fd =
            socket(address->sa_family, sink->options.socket_type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (sink->fd < 0 || (connect(sink->fd, address, length) < 0 && errno != EINPROGRESS))
                fail(sink, strerror(errno));
        else
                drain(sink);
}

static void on_found(void *arg, const struct host_answer *answer)
{
        struct sink *sink = arg;
        char error[HOSTS_FAILURE_MAX];

        sink->lookup = NULL;
        if (answer->error == 0 && answer->count > 0) {
                connect_to(sink, &answer->addresses[sink->address_index % answer->count].any,
                           sizeof(union name_address));
        } else if (sink->fd < 0) {
                sink->has_given_up = !sink->options.retries_lookup && sink->connected_ms == 0;
                fail(sink, hosts_failure(sink->host, answer->error, error));
        }
}

// Datagrams to a host that has moved need not fail, so its name is looked up every minute.
static bool wants_connection(const struct sink *sink)
{
        return sink->fd < 0 || (sink->options.socket_type == SOCK_DGRAM &&
                                uv_now(sink->options.loop) - sink->connected_ms >= MS_PER_MINUTE);
}

void sink_send(struct sink *sink, const struct byte_buffer *lines)
{
        if (sink->has_given_up || lines->len == 0)
                return;
        if (sink->backlog.len > BACKLOG_MAX)
                fail(sink, "the server does not keep up");
        byte_buffer_append(&sink->backlog, lines->bytes, lines->len);
        if (sink->fd >= 0)
                drain(sink);
        if (sink->lookup != NULL || !wants_connection(sink))
                return;
        if (sink->path.sun_family == AF_UNIX)
                connect_to(sink, (const struct sockaddr *)&sink->path, sizeof(sink->path));
        else
                sink->lookup =
                    hosts_find(sink->options.hosts, sink->host, sink->port, 0, on_found, sink);
}

static bool read_address(struct sink *sink, const char *address)
{
        char full[sizeof(sink->host) + sizeof(":65535")];

        if (strncmp(address, UNIX_SCHEME, strlen(UNIX_SCHEME)) == 0) {
                const int length = snprintf(sink->path.sun_path, sizeof(sink->path.sun_path), "%s",
                                            address + strlen(UNIX_SCHEME));

                sink->path.sun_family = AF_UNIX;
                return length > 0 && (size_t)length < sizeof(sink->path.sun_path);
        }
        // ":8125" is this host, as in Go.
        return (size_t)snprintf(full, sizeof(full), "%s%s", *address == ':' ? "127.0.0.1" : "",
                                address) < sizeof(full) &&
               member_address_split(full, sink->host, sizeof(sink->host), &sink->port) == 0 &&
               sink->port != 0;
}

struct sink *sink_create(const struct sink_options *options)
{
        struct sink *sink = malloc(sizeof(*sink));

        if (sink != NULL) {
                *sink = (struct sink){
                    .options = *options, .fd = -1, .complaints.interval_ms = MS_PER_MINUTE};
                if (read_address(sink, options->address))
                        return sink;
        }
        log_error(options->log, MODULE, "Not sending metrics: address=%s error=\"%s\"",
                  options->address,
                  sink != NULL ? "expected host:port or unix:///path" : "out of memory");
        free(sink);
        return NULL;
}

void sink_destroy(struct sink *take_sink)
{
        if (take_sink == NULL)
                return;
        hosts_cancel(take_sink->lookup);
        disconnect(take_sink);
        byte_buffer_fini(&take_sink->backlog);
        free(take_sink);
}
