#include "dataplane/port/socket/datagram.h"

#include <string.h>
#include <sys/mman.h>
#include <time.h>

uint8_t *datagram_buffers_map(size_t count)
{
        void *buffers = mmap(NULL, count * DATAGRAM_STRIDE, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

        return buffers == MAP_FAILED ? NULL : buffers;
}

void datagram_buffers_unmap(uint8_t *take_buffers, size_t count)
{
        if (take_buffers != NULL)
                munmap(take_buffers, count * DATAGRAM_STRIDE);
}

void datagram_moderate(struct moderation *moderation, unsigned batch_count)
{
        struct timespec now, pause = {0};

        if (batch_count == 0)
                return;
        clock_gettime(CLOCK_MONOTONIC, &now);
        pause.tv_nsec = moderation_step(
            moderation, (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec, batch_count);
        if (pause.tv_nsec > 0)
                nanosleep(&pause, NULL);
}

bool datagram_retain(const struct port_packet *packet, struct port_retained *slot)
{
        if (packet->length > slot->buffer_size)
                return false;
        slot->packet = *packet;
        slot->packet.data = slot->buffer;
        slot->packet.handle = NULL;
        if (slot->packet.capacity > slot->buffer_size)
                slot->packet.capacity = (uint16_t)slot->buffer_size;
        memcpy(slot->buffer, packet->data, packet->length);
        return true;
}

void datagram_drop(struct port_queue *q, const struct port_packet take_packets[], unsigned n)
{
        (void)q;
        (void)take_packets;
        (void)n;
}

void datagram_drop_retained(struct port_queue *q, const struct port_retained *slot)
{
        (void)q;
        (void)slot;
}
