#ifndef LICTOR_TRUNK_H
#define LICTOR_TRUNK_H

/** A port's identities by VLAN (IEEE 802.1Q), and the frames that it admits. Pure. */

#include "dataplane/packet/frame.h"
#include "lictor/bytes.h"

#define TRUNK_HOST_MAX   64u
#define TRUNK_ID_COUNT   4096u
#define TRUNK_ID_MAX     4094u
#define TRUNK_TAG_OFFSET 12u
#define TRUNK_TAG_LENGTH 4u
#define TRUNK_TAG_TYPE   0x8100u

/* Zero at first. Its hosts have the same MAC and point to it, so it must not be moved. */
struct trunk {
        unsigned count;
        bool ignores_tags;              /* the first host gets every frame that fits its MTU */
        uint8_t places[TRUNK_ID_COUNT]; /* by VLAN: 1 + the index in hosts; 0: not served */
        struct frame_host hosts[TRUNK_HOST_MAX];
};

/** Add a copy of the host of another VLAN. One without addresses gets no frames. */
void trunk_add(struct trunk *trunk, const struct frame_host *host);

static inline bool trunk_is_tagged(const uint8_t *frame, size_t length)
{
        return length >= TRUNK_TAG_OFFSET + TRUNK_TAG_LENGTH + 2 &&
               load_be16(frame + TRUNK_TAG_OFFSET) == TRUNK_TAG_TYPE;
}

/** returns  0 for a frame without a tag, or with one that holds only a priority. */
static inline uint16_t trunk_vlan_of(const uint8_t *frame, size_t length)
{
        return trunk_is_tagged(frame, length)
                   ? load_be16(frame + TRUNK_TAG_OFFSET + 2) % TRUNK_ID_COUNT
                   : 0;
}

/** frame_classify_plain for the host of the frame's VLAN; false also where trunk_admit refuses. */
bool trunk_classify_plain(const struct trunk *trunk, const uint8_t *data, uint16_t length,
                          uint16_t capacity, struct frame_checksums checksums,
                          struct frame_info *info);

/** returns  the host that is to classify a frame, or NULL with the reason to drop it. */
const struct frame_host *trunk_admit(const struct trunk *trunk, const uint8_t *data,
                                     uint16_t length, enum frame_verdict *reason);

/**
 * Tag a frame, unless @vlan is 0. It needs TRUNK_TAG_LENGTH bytes of room behind it.
 * returns  its new length.
 */
uint16_t trunk_push_tag(uint8_t *frame, uint16_t length, uint16_t vlan);

#endif
