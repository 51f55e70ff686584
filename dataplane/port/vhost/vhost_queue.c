#include "dataplane/port/vhost/vhost_queue.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "dataplane/port/shm/slots.h"

static_assert(PORT_BURST_MAX == VIRTQUEUE_BURST, "what the worker asks for is staged at once");

static struct vhost_queue *vhost_of(struct port_queue *q)
{
        return (struct vhost_queue *)q;
}

static struct virtqueue *published(const struct vhost_ring *ring)
{
        return __atomic_load_n(&ring->published, __ATOMIC_ACQUIRE);
}

static void signal_guest(const struct vhost_ring *ring, struct virtqueue *vq, bool settle)
{
        if (virtqueue_take_signal(vq, settle) && ring->call_fd >= 0)
                (void)eventfd_write(ring->call_fd, 1);
}

static unsigned vhost_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct vhost_queue *v = vhost_of(q);
        struct virtqueue *from = published(&v->from_guest), *to = published(&v->to_guest);
        uint16_t lengths[PORT_BURST_MAX];
        unsigned count = 0;

        if (from != NULL) {
                count = virtqueue_receive(from, v->slots, lengths, n, &v->dropped);
                signal_guest(&v->from_guest, from, count == 0);
        }
        // While frames come, vhost_send() signals for the answers; then it is done here.
        if (count == 0 && to != NULL)
                signal_guest(&v->to_guest, to, true);
        slots_describe(v->slots, v->slot.bytes, lengths, packets, count);
        return count;
}

static unsigned vhost_send(struct port_queue *q, const struct port_packet take_packets[],
                           unsigned n)
{
        struct vhost_queue *v = vhost_of(q);
        struct virtqueue *to = published(&v->to_guest);
        const uint8_t *frames[PORT_BURST_MAX];
        uint16_t lengths[PORT_BURST_MAX];
        unsigned sent;

        if (to == NULL)
                return 0;
        for (unsigned i = 0; i < n; i++) {
                frames[i] = take_packets[i].data;
                lengths[i] = take_packets[i].length;
        }
        sent = virtqueue_send(to, frames, lengths, n);
        signal_guest(&v->to_guest, to, false);
        return sent;
}

// Without a ring nothing can come, and a new one wakes the worker.
static bool set_kicks(struct port_queue *q, bool on)
{
        struct virtqueue *ring = published(&vhost_of(q)->from_guest);

        if (ring != NULL)
                virtqueue_want_kicks(ring, on);
        return ring == NULL || rx_interrupt_is_connected(q->interrupt);
}

static const struct port_operations vhost_operations = {
    .receive = vhost_receive,
    .send = vhost_send,
    .send_copies = vhost_send, // it copies whatever it sends
    .drop = slots_drop,
    .retain = slots_retain,
    .send_retained = slots_send_retained,
    .drop_retained = slots_drop_retained,
};

int vhost_queue_init(struct vhost_queue *q, uint16_t mtu)
{
        *q = (struct vhost_queue){
            .base =
                {
                    .operations = &vhost_operations,
                    .receive_dropped = &q->dropped,
                    .interrupt = &q->kicks,
                    .carries_frames = true,
                },
            .from_guest.call_fd = -1,
            .to_guest.call_fd = -1,
            .slot = {slots_bytes(mtu), &q->base.oversized},
            .slots = slots_create(slots_bytes(mtu)),
        };
        return q->slots == NULL ? -ENOMEM : rx_interrupt_init(&q->kicks, set_kicks);
}

void vhost_queue_fini(struct vhost_queue *q)
{
        rx_interrupt_fini(&q->kicks);
        free(q->slots);
}

void vhost_ring_publish(struct vhost_ring *ring)
{
        __atomic_store_n(&ring->published, &ring->queue, __ATOMIC_RELEASE);
}

bool vhost_ring_withdraw(struct vhost_ring *ring)
{
        return __atomic_exchange_n(&ring->published, NULL, __ATOMIC_RELAXED) != NULL;
}
