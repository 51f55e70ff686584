#include "dataplane/port/shm/slots.h"

#include <stdlib.h>

#include "lictor/bytes.h"

uint16_t slots_bytes(uint16_t mtu)
{
        // An odd number of cache lines, with one to spare for Ethernet's header and tags.
        const unsigned bytes = ((mtu / 64u + 2) | 1) * 64;

        return (uint16_t)(bytes > VIRTQUEUE_SLOT_BYTES ? bytes : VIRTQUEUE_SLOT_BYTES);
}

uint8_t *slots_create(uint16_t slot_bytes)
{
        const size_t bytes = (size_t)PORT_BURST_MAX * slot_bytes;
        uint8_t *slots = aligned_alloc(LICTOR_CACHE_LINE, bytes);

        return slots == NULL ? NULL : memset(slots, 0, bytes);
}

void slots_describe(uint8_t *slots, uint16_t slot_bytes, const uint16_t lengths[],
                    struct port_packet packets[], unsigned n)
{
        for (size_t i = 0; i < n; i++) {
                struct port_packet *p = &packets[i];

                p->data = slots + i * slot_bytes;
                p->handle = NULL;
                p->length = lengths[i];
                p->capacity = slot_bytes;
                p->checksums = (struct frame_checksums){0};
                p->l2_length = 0;
                p->l3_length = 0;
                p->ip_version = 0;
        }
}

void slots_drop(struct port_queue *q, const struct port_packet take_packets[], unsigned n)
{
        (void)q;
        (void)take_packets;
        (void)n;
}

bool slots_retain(struct port_queue *q, const struct port_packet *packet,
                  struct port_retained *slot)
{
        (void)q;
        if (packet->length > slot->buffer_size)
                return false;
        slot->packet = *packet;
        slot->packet.data = slot->buffer;
        if (slot->packet.capacity > slot->buffer_size)
                slot->packet.capacity = (uint16_t)slot->buffer_size;
        memcpy(slot->buffer, packet->data, packet->length);
        return true;
}

bool slots_send_retained(struct port_queue *q, const struct port_retained *slot)
{
        return port_operations(q)->send(q, &slot->packet, 1) == 1;
}

void slots_drop_retained(struct port_queue *q, const struct port_retained *slot)
{
        (void)q;
        (void)slot;
}
