#include "dataplane/port/xdp/xdp_queue.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "dataplane/port/socket/datagram.h"
#include "dataplane/port/socket/port_socket.h"
#include "dataplane/port/xdp/xdp_datagram.h"
#include "lictor/bytes.h"

// Sleep ends now and then, so that the worker takes back the slow path's items.
#define SLEEP_MAX_MS 1000

// The moderation forgets large batches slowly, so a long backlog counts as several.
#define BATCH_MAX 128u

// From 400,000 frames a second on a worker is seldom idle, and pauses would only lower its rate.
#define MODERATED_GAP_MIN_NS 2500u

struct xdp_queue {
        _Alignas(LICTOR_CACHE_LINE) struct port_queue base;
        const struct xdp_link *link;
        struct xdp_socket *const *sockets;
        unsigned socket_count;
        unsigned current; // the socket of the last burst
        bool has_unsent;  // the device did not take all frames
        int retry_ms;     // how long to sleep before offering them again
        int wake_fd;
        unsigned batch_count; // frames that waited at the last look
        unsigned taken_count; // since then
        struct moderation moderation;
        uint64_t dropped;
        uint8_t *buffers;
        struct xdp_datagram datagrams[PORT_BURST_MAX];
        struct pollfd polls[XDP_SOCKET_MAX + 1]; // the sockets, then wake_fd
};

static struct xdp_queue *queue_of(struct port_queue *q)
{
        return (struct xdp_queue *)q;
}

// Each burst comes from one socket, and they take turns.
static unsigned receive_frames(struct xdp_queue *x, struct port_packet frames[], unsigned n)
{
        unsigned count = 0;

        for (unsigned i = 0; i < x->socket_count && count == 0; i++) {
                x->current = (x->current + 1) % x->socket_count;
                count = xdp_socket_receive(x->sockets[x->current], frames, n);
        }
        return count;
}

static void flush_unsent(struct xdp_queue *x)
{
        x->has_unsent = false;
        for (unsigned i = 0; i < x->socket_count; i++)
                x->has_unsent |= !xdp_socket_flush(x->sockets[i]);
}

// A busy device takes frames again soon, one that is down may never.
static void await_frames(struct xdp_queue *x)
{
        if (poll(x->polls, x->socket_count + 1, x->has_unsent ? x->retry_ms : SLEEP_MAX_MS) == 0 &&
            x->retry_ms < SLEEP_MAX_MS)
                x->retry_ms *= 2;
}

static void start_batch(struct xdp_queue *x)
{
        unsigned waiting = 0;

        datagram_moderate(&x->moderation, x->batch_count);
        for (unsigned i = 0; i < x->socket_count; i++)
                waiting += xdp_socket_waiting(x->sockets[i]);
        x->batch_count = MIN(waiting, BATCH_MAX);
        x->taken_count = 0;
}

// Replace frames by their messages, leaving out bad ones. returns how many remain.
static unsigned unwrap(struct xdp_queue *x, struct port_packet packets[], unsigned frame_count)
{
        const uint16_t mtu = atomic_load_explicit(&x->link->mtu, memory_order_relaxed);
        unsigned count = 0;

        for (unsigned i = 0; i < frame_count; i++) {
                struct xdp_datagram *d = &x->datagrams[i];

                if (!xdp_datagram_read(d, packets[i].length, mtu))
                        continue;
                packets[count++] = (struct port_packet){
                    .data = d->frame + d->info.message_offset,
                    .handle = d,
                    .length = d->info.message_length,
                    .capacity = SOCKET_MESSAGE_MAX,
                };
        }
        return count;
}

static unsigned queue_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct xdp_queue *x = queue_of(q);
        unsigned frame_count, count;
        uint64_t dropped;

        if (x->has_unsent)
                flush_unsent(x);
        if (x->taken_count == x->batch_count)
                start_batch(x);
        if (x->batch_count == 0) {
                await_frames(x);
                return 0;
        }
        n = MIN(n, x->batch_count - x->taken_count);
        for (unsigned i = 0; i < n; i++)
                packets[i].data = x->datagrams[i].frame;
        frame_count = receive_frames(x, packets, n);
        x->taken_count += frame_count;
        count = unwrap(x, packets, frame_count);
        dropped = frame_count - count + xdp_socket_take_lost(x->sockets[x->current]);
        __atomic_store_n(&x->dropped, x->dropped + dropped, __ATOMIC_RELAXED);
        return count;
}

// Address an answer for the kernel socket that listens where it was asked; that is its handle.
static bool address_for_kernel(const struct xdp_queue *x, const struct xdp_datagram *d,
                               struct port_retained *answer)
{
        const struct xdp_endpoint asked = xdp_datagram_endpoint(d);
        const struct xdp_listener *listener = xdp_listener_find(x->link->listeners, &asked);

        if (listener == NULL)
                return false;
        answer->packet.handle = listener->queue;
        xdp_datagram_address(d, x->link->interface_index, answer);
        return true;
}

static struct flat_address queue_source(const struct port_packet *packet)
{
        const struct xdp_datagram *d = packet->handle;

        return port_frame_source(d->frame, &d->info);
}

static bool queue_retain(struct port_queue *q, const struct port_packet *packet,
                         struct port_retained *slot)
{
        return datagram_retain(packet, slot) &&
               address_for_kernel(queue_of(q), packet->handle, slot);
}

static bool queue_send_retained(struct port_queue *q, const struct port_retained *slot)
{
        struct port_queue *kernel = slot->packet.handle;

        (void)q;
        return port_operations(kernel)->send_retained(kernel, slot);
}

static bool send_answer(struct xdp_queue *x, const struct port_packet *packet)
{
        const struct xdp_datagram *d = packet->handle;
        uint16_t length;

        if (packet->length > d->info.message_max) {
                struct port_retained answer = {.packet = *packet};

                return address_for_kernel(x, d, &answer) && queue_send_retained(&x->base, &answer);
        }
        length = frame_finish_answer(&d->host, d->frame, &d->info, packet->length, false);
        return xdp_socket_send(x->sockets[x->current], d->frame, length);
}

static unsigned queue_send(struct port_queue *q, const struct port_packet take_packets[],
                           unsigned n)
{
        struct xdp_queue *x = queue_of(q);
        unsigned sent_count = 0;

        for (unsigned i = 0; i < n; i++)
                sent_count += send_answer(x, &take_packets[i]);
        if (!xdp_socket_flush(x->sockets[x->current])) {
                x->has_unsent = true;
                x->retry_ms = 1;
        }
        return sent_count;
}

static void queue_wake(struct port_queue *q)
{
        (void)eventfd_write(queue_of(q)->wake_fd, 1);
}

static const struct port_operations queue_operations = {
    .receive = queue_receive,
    .send = queue_send,
    .drop = datagram_drop,
    .retain = queue_retain,
    .source = queue_source,
    .send_retained = queue_send_retained,
    .drop_retained = datagram_drop_retained,
    .wake = queue_wake,
};

int xdp_queue_create(const struct xdp_link *link, struct xdp_socket *const sockets[],
                     unsigned socket_count, struct port_queue **out)
{
        struct xdp_queue *x = aligned_alloc(LICTOR_CACHE_LINE, sizeof(*x));

        if (x == NULL)
                return -ENOMEM;
        *x = (struct xdp_queue){
            .base.operations = &queue_operations,
            .base.receive_dropped = &x->dropped,
            .base.blocks = true,
            .base.replies_from_anyone = true,
            .link = link,
            .moderation.gap_min_ns = MODERATED_GAP_MIN_NS,
            .sockets = sockets,
            .socket_count = socket_count,
            .buffers = datagram_buffers_map(PORT_BURST_MAX),
        };
        x->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        if (x->wake_fd < 0 || x->buffers == NULL) {
                const int ret = x->wake_fd < 0 ? -errno : -ENOMEM;

                xdp_queue_destroy(&x->base);
                return ret;
        }
        for (unsigned i = 0; i < PORT_BURST_MAX; i++)
                x->datagrams[i].frame = x->buffers + (size_t)i * DATAGRAM_STRIDE;
        for (unsigned i = 0; i < socket_count; i++)
                x->polls[i] = (struct pollfd){.fd = xdp_socket_fd(sockets[i]), .events = POLLIN};
        x->polls[socket_count] = (struct pollfd){.fd = x->wake_fd, .events = POLLIN};
        *out = &x->base;
        return 0;
}

void xdp_queue_destroy(struct port_queue *take_queue)
{
        struct xdp_queue *x = queue_of(take_queue);

        if (x->wake_fd >= 0)
                close(x->wake_fd);
        datagram_buffers_unmap(x->buffers, PORT_BURST_MAX);
        free(x);
}
