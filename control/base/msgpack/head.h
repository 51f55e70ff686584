#ifndef LICTOR_MSGPACK_HEAD_H
#define LICTOR_MSGPACK_HEAD_H

/** The head of a msgpack value, which every reader of msgpack decodes here. Pure. */

#include <errno.h>

#include "control/base/msgpack/msgpack.h"

enum pack_type {
        PACK_IS_NIL,
        PACK_IS_BOOL,
        PACK_IS_UINT,
        PACK_IS_INT, /* may be negative */
        PACK_IS_FLOAT,
        PACK_IS_RAW,
        PACK_IS_ARRAY,
        PACK_IS_MAP,
        PACK_IS_OTHER, /* an extension */
        PACK_IS_BROKEN /* or the end */
};

struct msgpack_head {
        enum pack_type type;
        bool is_binary;  /* RAW: of the bin family, not text */
        uint64_t number; /* BOOL and UINT; of INT and FLOAT the bits of an int64_t and a double */
        uint64_t length; /* RAW and OTHER: the bytes that follow */
        uint64_t items;  /* ARRAY and MAP: the values that follow, two for each pair */
};

/** The part of msgpack_get_head() for first bytes from 0xc0 to 0xdf. */
int msgpack_get_long_head(struct msgpack_reader *r, uint8_t first, struct msgpack_head *out);

/**
 * Read a head, which for a number includes its value. What follows the head need not be there.
 * returns  0; -EAGAIN when the bytes end within the head; -EBADMSG.
 */
static inline int msgpack_get_head(struct msgpack_reader *r, struct msgpack_head *out)
{
        uint8_t first;

        if (msgpack_at_end(r))
                return -EAGAIN;
        first = *r->at++;
        if (first < 0x80)
                *out = (struct msgpack_head){.type = PACK_IS_UINT, .number = first};
        else if (first < 0x90)
                *out = (struct msgpack_head){.type = PACK_IS_MAP, .items = 2 * (first & 0x0fu)};
        else if (first < 0xa0)
                *out = (struct msgpack_head){.type = PACK_IS_ARRAY, .items = first & 0x0f};
        else if (first < 0xc0)
                *out = (struct msgpack_head){.type = PACK_IS_RAW, .length = first & 0x1f};
        else if (first >= 0xe0)
                *out =
                    (struct msgpack_head){.type = PACK_IS_INT, .number = (uint64_t)(int8_t)first};
        else
                return msgpack_get_long_head(r, first, out);
        return 0;
}

/**
 * Read a head, if the bytes left can hold what follows it; an item takes at least one.
 * returns  0 or -EBADMSG.
 */
static inline int msgpack_get_bounded_head(struct msgpack_reader *r, struct msgpack_head *out)
{
        if (msgpack_get_head(r, out) != 0 || out->length + out->items > (size_t)(r->end - r->at))
                return -EBADMSG;
        return 0;
}

#endif
