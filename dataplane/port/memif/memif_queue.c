#include "dataplane/port/memif/memif_queue.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "dataplane/port/shm/slots.h"

static unsigned memif_receive(struct port_queue *q, struct port_packet packets[], unsigned n)
{
        struct memif_queue *m = (struct memif_queue *)q;
        struct memif_ring *ring =
            atomic_load_explicit(&m->published[MEMIF_FROM_CLIENT], memory_order_acquire);
        uint16_t lengths[PORT_BURST_MAX];

        if (ring == NULL)
                return 0;
        n = memif_ring_receive(ring, m->slots, lengths, n, &m->dropped);
        slots_describe(m->slots, m->slot.bytes, lengths, packets, n);
        return n;
}

static unsigned memif_send(struct port_queue *q, const struct port_packet take_packets[],
                           unsigned n)
{
        struct memif_queue *m = (struct memif_queue *)q;
        struct memif_ring *ring =
            atomic_load_explicit(&m->published[MEMIF_TO_CLIENT], memory_order_acquire);
        const uint8_t *frames[PORT_BURST_MAX];
        uint16_t lengths[PORT_BURST_MAX];

        if (ring == NULL)
                return 0;
        for (unsigned i = 0; i < n; i++) {
                frames[i] = take_packets[i].data;
                lengths[i] = take_packets[i].length;
        }
        n = memif_ring_send(ring, frames, lengths, n);
        if (n > 0 && memif_ring_wants_signal(ring))
                (void)eventfd_write(m->interrupt_fd, 1);
        return n;
}

// Without a ring nothing can come, and a new one wakes the worker.
static bool set_kicks(struct port_queue *q, bool on)
{
        struct memif_ring *ring =
            atomic_load(&((struct memif_queue *)q)->published[MEMIF_FROM_CLIENT]);

        if (ring != NULL)
                memif_ring_want_kicks(ring, on);
        return ring == NULL || rx_interrupt_is_connected(q->interrupt);
}

static const struct port_operations memif_operations = {
    .receive = memif_receive,
    .send = memif_send,
    .send_copies = memif_send,
    .drop = slots_drop,
    .retain = slots_retain,
    .send_retained = slots_send_retained,
    .drop_retained = slots_drop_retained,
};

int memif_queue_init(struct memif_queue *q, uint16_t mtu)
{
        *q = (struct memif_queue){
            .base = {.operations = &memif_operations,
                     .receive_dropped = &q->dropped,
                     .interrupt = &q->kicks,
                     .carries_frames = true},
            .interrupt_fd = -1,
            .kick_fd = -1,
            .slot = {slots_bytes(mtu), &q->base.oversized},
            .slots = slots_create(slots_bytes(mtu)),
        };
        return q->slots == NULL ? -ENOMEM : rx_interrupt_init(&q->kicks, set_kicks);
}

void memif_queue_fini(struct memif_queue *q)
{
        rx_interrupt_fini(&q->kicks);
        free(q->slots);
}
