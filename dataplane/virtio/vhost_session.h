#ifndef LICTOR_VHOST_SESSION_H
#define LICTOR_VHOST_SESSION_H

/**
 * The back-end's side of vhost-user's messages, for split rings without dirty logging or IOMMU.
 * Pure: the caller has the socket and the descriptors, and maps the memory.
 */

#include "dataplane/virtio/virtqueue.h"

#define VHOST_HEADER_BYTES 12u
#define VHOST_REPLY_MAX    20u
#define VHOST_RING_MAX     256u

#define VHOST_F_PROTOCOL_FEATURES 30

struct vhost_ring_state {
        uint64_t descriptors, used, available; /* addresses in the front-end's process */
        uint16_t size, base;
        bool is_started, is_enabled;
};

/* Begins with offered set, and zeros. */
struct vhost_session {
        uint64_t offered, features, protocol_features;
        uint8_t status;
        struct guest_memory memory;
        uint64_t user_addresses[GUEST_REGION_MAX], file_offsets[GUEST_REGION_MAX];
        struct vhost_ring_state rings[VHOST_RING_MAX];
};

/* The caller's task before it sends the reply. */
struct vhost_step {
        enum {
                VHOST_END, /* hang up */
                VHOST_NOTHING,
                VHOST_MEMORY, /* map a descriptor for each region, and set the region's host */
                VHOST_KICK,   /* the descriptor, if any, is signalled by the ring's driver */
                VHOST_CALL,   /* or by the device */
        } kind;
        unsigned ring;
        uint32_t subject; /* a later message of the same subject supersedes this one */
        size_t reply_length;
        uint8_t reply[VHOST_REPLY_MAX];
};

/** The length of a message, as far as its first @length bytes tell. */
size_t vhost_message_length(const uint8_t *bytes, size_t length);

/** Take a whole message. No ring may be in use meanwhile. */
struct vhost_step vhost_session_step(struct vhost_session *s, const uint8_t *message,
                                     unsigned descriptor_count);

/**
 * Set up a queue where its used ring stands, which is where any process left it.
 * returns  false unless the ring is running and lies within the guest's memory.
 */
bool vhost_session_queue(const struct vhost_session *s, unsigned ring, struct virtqueue *out);

#endif
