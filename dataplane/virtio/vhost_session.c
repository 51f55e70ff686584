#include "dataplane/virtio/vhost_session.h"

#include <string.h>

enum request {
        GET_FEATURES = 1,
        SET_FEATURES = 2,
        SET_OWNER = 3,
        RESET_OWNER = 4,
        SET_MEM_TABLE = 5,
        SET_VRING_NUM = 8,
        SET_VRING_ADDR = 9,
        SET_VRING_BASE = 10,
        GET_VRING_BASE = 11,
        SET_VRING_KICK = 12,
        SET_VRING_CALL = 13,
        SET_VRING_ERR = 14,
        GET_PROTOCOL_FEATURES = 15,
        SET_PROTOCOL_FEATURES = 16,
        GET_QUEUE_NUM = 17,
        SET_VRING_ENABLE = 18,
        SET_STATUS = 39,
        GET_STATUS = 40,
};

enum { FLAG_VERSION = 1, VERSION_MASK = 3, FLAG_REPLY = 4, FLAG_NEED_REPLY = 8 };
enum { PROTOCOL_MQ = 1 << 0, PROTOCOL_REPLY_ACK = 1 << 3, PROTOCOL_STATUS = 1 << 16 };
enum { F_MRG_RXBUF = 15, F_VERSION_1 = 32 };

#define PROTOCOL_FEATURES ((uint64_t)(PROTOCOL_MQ | PROTOCOL_REPLY_ACK | PROTOCOL_STATUS))
#define STATUS_DRIVER_OK  4u
#define NO_DESCRIPTOR     0x100u

// Numbers are in the host's byte order.
struct header {
        uint32_t request, flags, size;
};

union payload {
        uint64_t number;
        struct {
                uint32_t index, value;
                uint64_t descriptors, used, available;
        } ring;
        struct {
                uint32_t count, padding;
                struct {
                        uint64_t guest_address, size, user_address, offset;
                } regions[GUEST_REGION_MAX];
        } table;
};

size_t vhost_message_length(const uint8_t *bytes, size_t length)
{
        struct header header = {0};

        if (length >= sizeof(header))
                memcpy(&header, bytes, sizeof(header));
        return sizeof(header) + header.size;
}

static void *translate(const struct vhost_session *s, uint64_t user_address, uint64_t length)
{
        uint8_t *found = NULL;

        for (unsigned i = 0; i < s->memory.region_count && found == NULL; i++) {
                struct guest_region region = s->memory.regions[i];

                region.guest_address = s->user_addresses[i];
                found = guest_region_at(&region, user_address, length);
        }
        return found;
}

// Buffers are used in order and within a burst, so this is also how many have been taken.
static uint16_t used_index(const struct vhost_session *s, const struct vhost_ring_state *ring)
{
        const uint16_t *words = ring->is_started ? translate(s, ring->used, 4) : NULL;

        return words != NULL && (uintptr_t)words % 2 == 0
                   ? __atomic_load_n(&words[1], __ATOMIC_RELAXED)
                   : ring->base;
}

static bool has_feature(const struct vhost_session *s, unsigned bit)
{
        return (s->features >> bit & 1) != 0;
}

bool vhost_session_queue(const struct vhost_session *s, unsigned ring, struct virtqueue *out)
{
        const struct vhost_ring_state *r = &s->rings[ring];
        const uint64_t n = r->size;
        const struct virtqueue_rings rings = {.descriptors = translate(s, r->descriptors, 16 * n),
                                              .available = translate(s, r->available, 4 + 2 * n),
                                              .used = translate(s, r->used, 4 + 8 * n),
                                              .size = r->size};
        const bool merges = has_feature(s, F_MRG_RXBUF);
        const uint16_t at = used_index(s, r);

        if (!r->is_started || (!r->is_enabled && has_feature(s, VHOST_F_PROTOCOL_FEATURES)) ||
            ((s->protocol_features & PROTOCOL_STATUS) != 0 && (s->status & STATUS_DRIVER_OK) == 0))
                return false;
        if (rings.descriptors == NULL || rings.available == NULL || rings.used == NULL ||
            virtqueue_init(out, ring % 2 == 0 ? VIRTQUEUE_TO_GUEST : VIRTQUEUE_FROM_GUEST, &rings,
                           &s->memory, merges || has_feature(s, F_VERSION_1) ? 12 : 10,
                           (struct virtqueue_position){at, at}) < 0)
                return false;
        out->merges = merges;
        return true;
}

// These return whether the message is acceptable.

static bool reply(struct vhost_step *step, uint32_t request, uint64_t number)
{
        const struct header header = {request, FLAG_VERSION | FLAG_REPLY, sizeof(number)};

        memcpy(step->reply, &header, sizeof(header));
        memcpy(step->reply + sizeof(header), &number, sizeof(number));
        step->reply_length = VHOST_REPLY_MAX;
        return true;
}

static bool take_table(struct vhost_session *s, const union payload *p, unsigned descriptor_count)
{
        if (p->table.count > GUEST_REGION_MAX || p->table.count != descriptor_count)
                return false;
        s->memory.region_count = p->table.count;
        for (unsigned i = 0; i < p->table.count; i++) {
                s->memory.regions[i] =
                    (struct guest_region){.guest_address = p->table.regions[i].guest_address,
                                          .size = p->table.regions[i].size};
                s->user_addresses[i] = p->table.regions[i].user_address;
                s->file_offsets[i] = p->table.regions[i].offset;
        }
        return true;
}

static bool take_ring(struct vhost_session *s, uint32_t request, union payload *p,
                      struct vhost_step *step)
{
        struct vhost_ring_state *ring;

        if (p->ring.index >= VHOST_RING_MAX)
                return false;
        step->ring = p->ring.index;
        ring = &s->rings[step->ring];
        switch (request) {
        case SET_VRING_NUM:
                ring->size = (uint16_t)p->ring.value;
                return p->ring.value <= VIRTQUEUE_SIZE_MAX;
        case SET_VRING_ADDR:
                ring->descriptors = p->ring.descriptors;
                ring->used = p->ring.used;
                ring->available = p->ring.available;
                return true;
        case SET_VRING_BASE:
                ring->base = (uint16_t)p->ring.value;
                return true;
        case GET_VRING_BASE:
                p->ring.value = ring->base = used_index(s, ring);
                ring->is_started = false;
                return reply(step, request, p->number);
        case SET_VRING_ENABLE:
                ring->is_enabled = p->ring.value != 0;
                return true;
        default:
                return false;
        }
}

static bool take(struct vhost_session *s, uint32_t request, union payload *p,
                 unsigned descriptor_count, struct vhost_step *step)
{
        switch (request) {
        case GET_FEATURES:
                return reply(step, request, s->offered);
        case GET_PROTOCOL_FEATURES:
                return reply(step, request, PROTOCOL_FEATURES);
        case GET_QUEUE_NUM:
                // QEMU does not start with fewer than it is configured for, used or not.
                return reply(step, request, VHOST_RING_MAX / 2);
        case GET_STATUS:
                return reply(step, request, s->status);
        case SET_FEATURES:
                s->features = p->number;
                return (p->number & ~s->offered) == 0;
        case SET_PROTOCOL_FEATURES:
                s->protocol_features = p->number;
                return (p->number & ~PROTOCOL_FEATURES) == 0;
        case SET_STATUS:
                s->status = (uint8_t)p->number;
                return true;
        case RESET_OWNER:
                memset(s->rings, 0, sizeof(s->rings));
                return true;
        case SET_OWNER:
        case SET_VRING_ERR:
                return true;
        case SET_MEM_TABLE:
                step->kind = VHOST_MEMORY;
                return take_table(s, p, descriptor_count);
        case SET_VRING_KICK:
        case SET_VRING_CALL:
                step->kind = request == SET_VRING_KICK ? VHOST_KICK : VHOST_CALL;
                step->ring = (uint8_t)p->number;
                s->rings[step->ring].is_started |= request == SET_VRING_KICK;
                return descriptor_count == ((p->number & NO_DESCRIPTOR) != 0 ? 0 : 1);
        default:
                return take_ring(s, request, p, step);
        }
}

static size_t least_size(uint32_t request, const union payload *p)
{
        switch (request) {
        case GET_FEATURES:
        case SET_OWNER:
        case RESET_OWNER:
        case GET_PROTOCOL_FEATURES:
        case GET_QUEUE_NUM:
        case GET_STATUS:
                return 0;
        case SET_MEM_TABLE:
                return offsetof(union payload, table.regions) +
                       p->table.count * sizeof(p->table.regions[0]);
        case SET_VRING_ADDR:
                return sizeof(p->ring);
        default:
                return sizeof(p->number);
        }
}

struct vhost_step vhost_session_step(struct vhost_session *s, const uint8_t *message,
                                     unsigned descriptor_count)
{
        struct vhost_step step = {.kind = VHOST_NOTHING};
        union payload payload = {.table = {0}};
        struct header header;

        memcpy(&header, message, sizeof(header));
        if (header.size > sizeof(payload) || (header.flags & VERSION_MASK) != FLAG_VERSION)
                return (struct vhost_step){.kind = VHOST_END};
        memcpy(&payload, message + sizeof(header), header.size);
        if (header.size < least_size(header.request, &payload) ||
            !take(s, header.request, &payload, descriptor_count, &step) ||
            (step.kind == VHOST_NOTHING && descriptor_count > 0 && header.request != SET_VRING_ERR))
                return (struct vhost_step){.kind = VHOST_END};
        if (step.reply_length == 0 && (header.flags & FLAG_NEED_REPLY) != 0)
                (void)reply(&step, header.request, 0);
        step.subject = header.request * VHOST_RING_MAX + step.ring;
        return step;
}
