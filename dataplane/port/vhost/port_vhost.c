#include "dataplane/port/vhost/port_vhost.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/virtio_net.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/port_memory.h"
#include "dataplane/port/shm/peer_memory.h"
#include "dataplane/port/shm/peer_socket.h"
#include "dataplane/port/vhost/vhost_queue.h"
#include "dataplane/table/svc_reader.h"
#include "dataplane/virtio/vhost_session.h"

#ifndef VIRTIO_F_IN_ORDER
#define VIRTIO_F_IN_ORDER 35
#endif

// No offloads: what the guest sends is whole, and so are the answers. Mergeable buffers only for
// jumbo frames: without them neither side has to look at the other's header.
#define FEATURES                                                                                   \
        (1ull << VIRTIO_F_VERSION_1 | 1ull << VIRTIO_F_ANY_LAYOUT | 1ull << VIRTIO_F_IN_ORDER |    \
         1ull << VIRTIO_NET_F_CTRL_VQ | 1ull << VHOST_F_PROTOCOL_FEATURES)

// The socket's thread owns all but the queues.
struct vhost_port {
        struct peer_socket *socket;
        unsigned queue_count;
        atomic_bool is_running;
        struct vhost_session session;
        struct peer_mapping mappings[GUEST_REGION_MAX];
        int kick_fds[VHOST_QUEUE_MAX];
        struct vhost_queue queues[];
};

// virtio-net numbers rings from the guest: its receive queue i is ring 2i, transmit 2i + 1.
static struct vhost_ring *ring_at(struct vhost_port *port, unsigned index)
{
        struct vhost_queue *q = &port->queues[index / 2];

        return index % 2 == 0 ? &q->to_guest : &q->from_guest;
}

// Sleeping and stopped workers are offline, and no reader waits for this thread, so it cannot
// deadlock.
static void withdraw_direction(struct vhost_port *port, enum virtqueue_direction direction)
{
        bool any = false;

        for (unsigned i = direction == VIRTQUEUE_FROM_GUEST; i < 2 * port->queue_count; i += 2)
                any |= vhost_ring_withdraw(ring_at(port, i));
        if (!any)
                return;
        synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
}

// In this order, so that a burst that has been received can still be answered.
static void withdraw(void *owner)
{
        struct vhost_port *port = owner;

        withdraw_direction(port, VIRTQUEUE_FROM_GUEST);
        withdraw_direction(port, VIRTQUEUE_TO_GUEST);
        for (unsigned i = 0; i < port->queue_count; i++)
                rx_interrupt_disconnect(&port->queues[i].kicks);
}

static bool publish(void *owner)
{
        struct vhost_port *port = owner;
        unsigned first_pair = 0;

        for (unsigned i = 0; i < 2 * port->queue_count; i++) {
                struct vhost_ring *ring = ring_at(port, i);

                if (!vhost_session_queue(&port->session, i, &ring->queue))
                        continue;
                ring->queue.slot = port->queues[i / 2].slot;
                vhost_ring_publish(ring);
                if (i % 2 == 1)
                        rx_interrupt_connect(&port->queues[i / 2].kicks, port->kick_fds[i / 2]);
                first_pair += i < 2;
        }
        atomic_store(&port->is_running, first_pair == 2);
        return true;
}

static bool map_memory(struct vhost_port *port, const int fds[])
{
        peer_memory_unmap(port->mappings, GUEST_REGION_MAX);
        for (unsigned i = 0; i < port->session.memory.region_count; i++) {
                struct guest_region *region = &port->session.memory.regions[i];

                region->host = peer_memory_map(&port->mappings[i], fds[i],
                                               port->session.file_offsets[i], region->size);
                if (region->host == NULL)
                        return false;
        }
        return true;
}

static int hear(void *owner, struct fd_store_item *message, int peer)
{
        struct vhost_port *port = owner;
        const struct vhost_step step =
            vhost_session_step(&port->session, message->bytes, message->descriptors.count);
        const bool is_served = step.ring < 2 * port->queue_count;

        if (step.kind == VHOST_END ||
            (step.kind == VHOST_MEMORY && !map_memory(port, message->descriptors.fds)))
                return -1;
        if (step.kind == VHOST_KICK && is_served && step.ring % 2 == 1)
                peer_take_descriptor(&port->kick_fds[step.ring / 2], message);
        if (step.kind == VHOST_CALL && is_served) {
                // A worker writes to it, and must not wait.
                if (message->descriptors.count > 0)
                        (void)fcntl(message->descriptors.fds[0], F_SETFL, O_NONBLOCK);
                peer_take_descriptor(&ring_at(port, step.ring)->call_fd, message);
        }
        if (peer >= 0)
                (void)publish(port);
        return peer_say(peer, step.reply, step.reply_length) ? (int)step.subject : -1;
}

static void reset(void *owner)
{
        struct vhost_port *port = owner;

        atomic_store(&port->is_running, false);
        for (unsigned i = 0; i < 2 * port->queue_count; i++) {
                peer_take_descriptor(&ring_at(port, i)->call_fd, NULL);
                peer_take_descriptor(&port->kick_fds[i / 2], NULL);
        }
        peer_memory_unmap(port->mappings, GUEST_REGION_MAX);
        port->session = (struct vhost_session){.offered = port->session.offered};
}

// The newest peer is the one served: one that hangs must not keep its successor out.
static const struct peer_protocol protocol = {
    .name = "vhost-user",
    .socket_type = SOCK_STREAM,
    .length = vhost_message_length,
    .hear = hear,
    .publish = publish,
    .withdraw = withdraw,
    .reset = reset,
};

int vhost_port_open(const struct vhost_device *device, struct vhost_port **out,
                    const struct port_error *error)
{
        struct vhost_port *port =
            port_memory_alloc(sizeof(*port) + device->queue_count * sizeof(port->queues[0]));
        int ret = 0;

        if (port == NULL)
                return port_fail(error, -ENOMEM, "dataplane: port %s: no memory", device->path);
        port->queue_count = device->queue_count;
        port->session.offered = FEATURES |
                                (device->mtu > VHOST_MTU ? 1ull << VIRTIO_NET_F_MRG_RXBUF : 0) |
                                (port->queue_count > 1 ? 1ull << VIRTIO_NET_F_MQ : 0);
        for (unsigned i = 0; i < port->queue_count && ret == 0; i++) {
                port->kick_fds[i] = -1;
                ret = vhost_queue_init(&port->queues[i], device->mtu);
        }
        if (ret < 0)
                ret = port_fail(error, ret, "dataplane: port %s: %s", device->path, strerror(-ret));
        else
                ret = peer_socket_open(device->path, device->is_client, &protocol, port,
                                       &port->socket, error);
        if (ret < 0)
                vhost_port_close(port);
        else
                *out = port;
        return ret;
}

void vhost_port_close(struct vhost_port *take_port)
{
        if (take_port == NULL)
                return;
        peer_socket_close(take_port->socket);
        for (unsigned i = 0; i < take_port->queue_count; i++)
                vhost_queue_fini(&take_port->queues[i]);
        free(take_port);
}

bool vhost_port_has_peer(const struct vhost_port *port)
{
        return atomic_load(&port->is_running);
}

struct port_queue *vhost_port_queue(struct vhost_port *port, unsigned index)
{
        return &port->queues[index].base;
}
