#include "dataplane/memif/memif_ring.h"

#include <assert.h>
#include <errno.h>

#include "dataplane/virtio/guest_copy.h"

// Buffers of one frame; bounds the work that a client can cause in a burst.
#define CHAIN_MAX 1024u

static_assert(sizeof(struct memif_shared) == 128 && sizeof(struct memif_descriptor) == 16,
              "the layout is the protocol's");

// A descriptor as it was at one moment.
struct buffer {
        uint8_t *data; // NULL: not in the client's memory
        uint32_t length;
};

int memif_ring_init(struct memif_ring *ring, enum memif_direction direction,
                    const struct guest_region regions[], struct memif_place place)
{
        struct memif_shared *shared;

        if (place.region >= MEMIF_REGION_MAX || place.log2_size > MEMIF_RING_LOG2_MAX ||
            place.offset % _Alignof(struct memif_shared) != 0)
                return -EINVAL;
        shared = (void *)guest_region_at(&regions[place.region], place.offset,
                                         sizeof(*shared) +
                                             (sizeof(struct memif_descriptor) << place.log2_size));
        if (shared == NULL || __atomic_load_n(&shared->cookie, __ATOMIC_RELAXED) != MEMIF_COOKIE)
                return -EINVAL;
        *ring = (struct memif_ring){.shared = shared,
                                    .regions = regions,
                                    .slot.bytes = VIRTQUEUE_SLOT_BYTES,
                                    .mask = (uint16_t)((1u << place.log2_size) - 1)};
        if (direction == MEMIF_FROM_CLIENT)
                __atomic_store_n(&shared->flags, MEMIF_NO_INTERRUPT, __ATOMIC_RELAXED);
        return 0;
}

// The i-th from the tail on.
static inline struct memif_descriptor *descriptor_at(const struct memif_ring *ring, unsigned i)
{
        return &ring->shared->descriptors[(ring->tail + i) & ring->mask];
}

static inline struct buffer buffer_of(const struct memif_ring *ring,
                                      const struct memif_descriptor *d)
{
        const uint16_t region = __atomic_load_n(&d->region, __ATOMIC_RELAXED);
        struct buffer buffer = {.length = __atomic_load_n(&d->length, __ATOMIC_RELAXED)};

        if (region < MEMIF_REGION_MAX)
                buffer.data =
                    guest_region_at(&ring->regions[region],
                                    __atomic_load_n(&d->offset, __ATOMIC_RELAXED), buffer.length);
        return buffer;
}

// How many buffers are offered. The head is in the client's cache line, and read only when fewer
// than @wanted are known.
static inline unsigned offered(struct memif_ring *ring, unsigned wanted)
{
        if ((uint16_t)(ring->head - ring->tail) < wanted) {
                const uint16_t head = __atomic_load_n(&ring->shared->head, __ATOMIC_ACQUIRE);

                if ((uint16_t)(head - ring->tail) <= ring->mask + 1u)
                        ring->head = head;
        }
        return (uint16_t)(ring->head - ring->tail);
}

// Start fetching up to @wanted buffers. returns  how many are offered.
static inline unsigned fetch(struct memif_ring *ring, enum memif_direction direction,
                             unsigned wanted)
{
        const unsigned count = offered(ring, wanted);

        for (; ring->fetched < wanted && ring->fetched < count; ring->fetched++) {
                const struct memif_descriptor *d = descriptor_at(ring, ring->fetched);
                const uint16_t region =
                    __atomic_load_n(&d->region, __ATOMIC_RELAXED) % MEMIF_REGION_MAX;
                // Not checked: prefetching any address is harmless.
                const uintptr_t data = (uintptr_t)ring->regions[region].host +
                                       __atomic_load_n(&d->offset, __ATOMIC_RELAXED);

                if (direction == MEMIF_FROM_CLIENT) {
                        prefetch_to_read((const uint8_t *)data);
                        prefetch_to_read((const uint8_t *)(data + 64));
                        continue;
                }
                prefetch_to_write((const uint8_t *)d);
                for (uintptr_t line = 0; line < 3; line++)
                        prefetch_to_write((const uint8_t *)(data + 64 * line));
        }
        return count;
}

static inline void give_back(struct memif_ring *ring, unsigned n)
{
        if (n == 0)
                return;
        ring->tail = (uint16_t)(ring->tail + n);
        ring->fetched = ring->fetched > n ? (uint16_t)(ring->fetched - n) : 0;
        __atomic_store_n(&ring->shared->tail, ring->tail, __ATOMIC_RELEASE);
}

// Copy the frame that begins in buffer *next, and step over its buffers.
// returns  false when it is malformed or longer than the slot.
static inline bool gather(const struct memif_ring *ring, unsigned *next, unsigned end,
                          uint8_t *slot, uint16_t *length)
{
        bool is_whole = true, goes_on;
        size_t at = 0;

        if (end > *next + CHAIN_MAX)
                end = *next + CHAIN_MAX;
        do {
                const struct memif_descriptor *d = descriptor_at(ring, (*next)++);
                const struct buffer buffer = buffer_of(ring, d);

                goes_on = (__atomic_load_n(&d->flags, __ATOMIC_RELAXED) & MEMIF_NEXT) != 0;
                is_whole = is_whole && buffer.data != NULL;
                if (is_whole && buffer.length > ring->slot.bytes - at) {
                        slot_count_oversized(ring->slot);
                        is_whole = false;
                }
                if (is_whole) {
                        copy_frame(slot + at, buffer.data, buffer.length);
                        at += buffer.length;
                }
        } while (goes_on && *next < end);
        *length = (uint16_t)at;
        return is_whole && !goes_on;
}

// Both directions work on a copy of the ring, which stays in registers while frames are written.
__attribute__((flatten)) unsigned memif_ring_receive(struct memif_ring *ring, uint8_t *slots,
                                                     uint16_t lengths[], unsigned n,
                                                     uint64_t *dropped)
{
        struct memif_ring r = *ring;
        const unsigned end = fetch(&r, MEMIF_FROM_CLIENT, n + VIRTQUEUE_BURST);
        unsigned next = 0, count = 0;

        while (next < end && next < n) {
                if (gather(&r, &next, end, slots + (size_t)count * r.slot.bytes, &lengths[count]))
                        count++;
                else
                        __atomic_store_n(dropped, *dropped + 1, __ATOMIC_RELAXED);
        }
        give_back(&r, next);
        *ring = r;
        return count;
}

static inline void fill(struct memif_descriptor *d, uint8_t *data, const uint8_t *bytes,
                        uint32_t length, uint16_t flags)
{
        copy_frame(data, bytes, length);
        __atomic_store_n(&d->flags, flags, __ATOMIC_RELAXED);
        __atomic_store_n(&d->length, length, __ATOMIC_RELAXED);
}

// Copy a frame into the buffers from *next on, and step over them. A descriptor is shortened only
// by a frame's end, so all stay as large as they were when the frame does not fit.
static inline bool scatter(struct memif_ring *ring, unsigned *next, const uint8_t *frame,
                           uint32_t length)
{
        for (unsigned i = *next; i < offered(ring, i + 1); i++) {
                struct memif_descriptor *d = descriptor_at(ring, i);
                const struct buffer buffer = buffer_of(ring, d);

                if (buffer.data == NULL || buffer.length == 0)
                        return false;
                if (length <= buffer.length) {
                        fill(d, buffer.data, frame, length, 0);
                        *next = i + 1;
                        return true;
                }
                fill(d, buffer.data, frame, buffer.length, MEMIF_NEXT);
                frame += buffer.length;
                length -= buffer.length;
        }
        return false;
}

__attribute__((flatten)) unsigned memif_ring_send(struct memif_ring *ring,
                                                  const uint8_t *const frames[],
                                                  const uint16_t lengths[], unsigned n)
{
        struct memif_ring r = *ring;
        unsigned next = 0, sent = 0;

        while (sent < n && scatter(&r, &next, frames[sent], lengths[sent]))
                sent++;
        give_back(&r, next);
        (void)fetch(&r, MEMIF_TO_CLIENT, VIRTQUEUE_BURST);
        *ring = r;
        return sent;
}

bool memif_ring_wants_signal(const struct memif_ring *ring)
{
        return (__atomic_load_n(&ring->shared->flags, __ATOMIC_RELAXED) & MEMIF_NO_INTERRUPT) == 0;
}

void memif_ring_want_kicks(struct memif_ring *ring, bool on)
{
        __atomic_store_n(&ring->shared->flags, on ? 0 : MEMIF_NO_INTERRUPT, __ATOMIC_RELAXED);
}
