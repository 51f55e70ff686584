#include "dataplane/port/shm/peer_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/un.h>
#include <unistd.h>

#include "dataplane/port/handover/devices.h"
#include "dataplane/port/shm/socket_path.h"
#include "dataplane/port/thread.h"
#include "lictor/bytes.h"

#define RETRY_MS 100
#define BACKLOG  8

struct heard {
        struct heard *next;
        int subject;
        struct fd_store_item message;
};

struct peer_socket {
        const struct peer_protocol *protocol;
        void *port;
        struct sockaddr_un address;
        int listener; // -1: a client
        int stop_fd;
        pthread_t thread;
        bool is_running;
        struct handover_device device;
        int peer; // this and the rest are the thread's while it runs; -1: none
        struct fd_store_item partial;
        struct heard *transcript; // the oldest first
};

bool peer_say(int peer, const void *message, size_t length)
{
        return peer < 0 || length == 0 ||
               send(peer, message, length, MSG_NOSIGNAL) == (ssize_t)length;
}

void peer_take_descriptor(int *place, struct fd_store_item *message)
{
        if (*place >= 0)
                close(*place);
        *place = -1;
        if (message == NULL || message->descriptors.count == 0)
                return;
        *place = message->descriptors.fds[0];
        message->descriptors.fds[0] = -1;
}

static void drop_heard(struct heard **link)
{
        struct heard *heard = *link;

        *link = heard->next;
        descriptors_close(&heard->message.descriptors);
        free(heard);
}

static void drop_partial(struct peer_socket *s)
{
        descriptors_close(&s->partial.descriptors);
        s->partial.length = 0;
}

static void hang_up(struct peer_socket *s)
{
        s->protocol->withdraw(s->port);
        s->protocol->reset(s->port);
        while (s->transcript != NULL)
                drop_heard(&s->transcript);
        drop_partial(s);
        peer_take_descriptor(&s->peer, NULL);
}

// Have the port hear the partial message, which is whole now. returns  false to hang up.
static bool deliver(struct peer_socket *s, int reply_to)
{
        struct heard *heard = calloc(1, sizeof(*heard)), **link = &s->transcript;
        struct descriptor_list *given = &s->partial.descriptors;
        bool has_all = true;

        if (heard == NULL)
                return false;
        heard->message = s->partial;
        for (unsigned i = 0; i < given->count; i++) {
                given->fds[i] = fcntl(given->fds[i], F_DUPFD_CLOEXEC, 0);
                has_all &= given->fds[i] >= 0;
        }
        s->protocol->withdraw(s->port);
        heard->subject = has_all ? s->protocol->hear(s->port, &s->partial, reply_to) : -1;
        drop_partial(s);
        while (*link != NULL) {
                if ((*link)->subject == heard->subject)
                        drop_heard(link);
                else
                        link = &(*link)->next;
        }
        *link = heard;
        return heard->subject >= 0;
}

static size_t whole_length(const struct peer_socket *s)
{
        return s->protocol->length(s->partial.bytes, s->partial.length);
}

static bool read_peer(struct peer_socket *s)
{
        struct fd_store_item *m = &s->partial;
        ssize_t length;

        if (whole_length(s) > sizeof(m->bytes))
                return false;
        length = descriptors_receive(s->peer, m->bytes + m->length, whole_length(s) - m->length, 0,
                                     &m->descriptors);
        if (length <= 0)
                return length < 0 && errno == EAGAIN;
        m->length += (size_t)length;
        if (m->length < whole_length(s))
                return s->protocol->socket_type == SOCK_STREAM;
        return deliver(s, s->peer);
}

static void accept_peer(struct peer_socket *s)
{
        const int peer = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (peer < 0) {
                // Without descriptors the listener stays readable.
                (void)poll(NULL, 0, RETRY_MS);
        } else if (s->protocol->admit != NULL && !s->protocol->admit(s->port, peer)) {
                close(peer);
        } else {
                hang_up(s);
                s->peer = peer;
        }
}

static int make_socket(const struct peer_socket *s)
{
        return socket(AF_UNIX, s->protocol->socket_type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

static void connect_to_peer(struct peer_socket *s)
{
        s->peer = make_socket(s);
        if (s->peer >= 0 &&
            connect(s->peer, (struct sockaddr *)&s->address, sizeof(s->address)) < 0)
                peer_take_descriptor(&s->peer, NULL);
}

static void *serve(void *argument)
{
        struct peer_socket *s = argument;

        for (int pause_ms = 1;; pause_ms = RETRY_MS) {
                struct pollfd fds[] = {
                    {s->stop_fd, POLLIN, 0}, {s->peer, POLLIN, 0}, {s->listener, POLLIN, 0}};

                if (poll(fds, ARRAY_LEN(fds), s->listener < 0 && s->peer < 0 ? pause_ms : -1) == 0)
                        connect_to_peer(s);
                else if (fds[0].revents != 0)
                        return NULL;
                else if (fds[1].revents == 0 && fds[2].revents != 0)
                        accept_peer(s);
                else if (fds[1].revents != 0 && !read_peer(s))
                        hang_up(s);
        }
}

static int start(struct peer_socket *s)
{
        int ret;

        if (!s->protocol->publish(s->port))
                hang_up(s);
        ret = thread_start(&s->thread, NULL, "port-peer", serve, s);
        s->is_running = ret == 0;
        return ret;
}

static void stop(struct peer_socket *s)
{
        if (!s->is_running)
                return;
        (void)eventfd_write(s->stop_fd, 1);
        pthread_join(s->thread, NULL);
        (void)eventfd_read(s->stop_fd, &(eventfd_t){0});
        s->is_running = false;
}

// The items: one that announces the port, with its listener; then the peer and its messages.

static void describe(void *owner, const struct fd_store_sink *sink)
{
        const struct peer_socket *s = owner;

        fd_store_give(sink, s->device.name, NULL, 0, s->listener);
}

static void yield(void *owner, const struct fd_store_sink *sink)
{
        struct peer_socket *s = owner;

        stop(s);
        s->protocol->withdraw(s->port);
        fd_store_give(sink, s->device.name, NULL, 0, s->peer);
        for (const struct heard *heard = s->transcript; heard != NULL; heard = heard->next)
                sink->give(sink->arg, s->device.name, &heard->message);
        if (s->partial.length > 0)
                sink->give(sink->arg, s->device.name, &s->partial);
}

static void resume(void *owner)
{
        // Without a thread the rings are served all the same.
        (void)start(owner);
}

static int adopt(void *owner)
{
        struct peer_socket *s = owner;
        struct fd_store_item item;

        if (s->is_running)
                return 0;
        if (fd_store_take(s->device.name, &item))
                peer_take_descriptor(&s->peer, &item);
        while (fd_store_take(s->device.name, &s->partial) && s->partial.length >= whole_length(s))
                if (!deliver(s, -1))
                        return -EPROTO;
        return start(s);
}

static int listen_on_path(struct peer_socket *s)
{
        s->listener = make_socket(s);
        if (s->listener < 0 ||
            bind(s->listener, (struct sockaddr *)&s->address, sizeof(s->address)) < 0 ||
            listen(s->listener, BACKLOG) < 0)
                return -errno;
        return 0;
}

static int inherit_or_open(struct peer_socket *s, bool is_client, const struct port_error *error)
{
        const char *path = s->address.sun_path;
        struct fd_store_item item;
        int ret;

        if (s->stop_fd < 0)
                return port_fail(error, -EMFILE, "dataplane: port %s: no descriptor", path);
        if (fd_store_take(s->device.name, &item)) {
                peer_take_descriptor(&s->listener, &item);
                return 0;
        }
        ret = is_client ? 0 : socket_path_claim(path, path, error);
        if (ret < 0)
                return ret;
        ret = is_client ? 0 : listen_on_path(s);
        if (ret == 0)
                ret = start(s);
        return ret < 0 ? port_fail(error, ret, "dataplane: %s socket %s: %s", s->protocol->name,
                                   path, strerror(-ret))
                       : 0;
}

static void destroy(struct peer_socket *take_socket)
{
        peer_take_descriptor(&take_socket->listener, NULL);
        peer_take_descriptor(&take_socket->stop_fd, NULL);
        free(take_socket);
}

int peer_socket_open(const char *path, bool is_client, const struct peer_protocol *protocol,
                     void *port, struct peer_socket **out, const struct port_error *error)
{
        static const struct handover_operations operations = {
            .describe = describe, .yield = yield, .resume = resume, .adopt = adopt};
        struct peer_socket *s = malloc(sizeof(*s));
        int ret;

        if (s == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", path);
        *s = (struct peer_socket){.protocol = protocol,
                                  .port = port,
                                  .address.sun_family = AF_UNIX,
                                  .listener = -1,
                                  .stop_fd = eventfd(0, EFD_CLOEXEC),
                                  .peer = -1};
        snprintf(s->address.sun_path, sizeof(s->address.sun_path), "%s", path);
        snprintf(s->device.name, sizeof(s->device.name), "%s %s %s", protocol->name,
                 is_client ? "client" : "server", path);
        protocol->reset(port);
        ret = inherit_or_open(s, is_client, error);
        if (ret < 0) {
                destroy(s);
                return ret;
        }
        handover_enlist(&s->device, &operations, s);
        *out = s;
        return 0;
}

void peer_socket_close(struct peer_socket *take_socket)
{
        struct peer_socket *s = take_socket;

        if (s == NULL)
                return;
        handover_delist(&s->device);
        stop(s);
        if (!fd_store_is_shared() && s->protocol->part != NULL)
                s->protocol->part(s->peer);
        if (!fd_store_is_shared() && s->listener >= 0)
                unlink(s->address.sun_path);
        hang_up(s);
        destroy(s);
}
