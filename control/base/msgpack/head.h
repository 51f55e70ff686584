#ifndef LICTOR_MSGPACK_HEAD_H
#define LICTOR_MSGPACK_HEAD_H

/** The head of a msgpack value, which every reader of msgpack decodes here. Pure. */

#include <errno.h>
#include <string.h>

#include "control/base/msgpack/pack.h"

struct msgpack_head {
        enum pack_type type;
        bool is_binary;  /* RAW: of the bin family, not text */
        uint64_t number; /* BOOL and UINT; of INT and FLOAT the bits of an int64_t and a double */
        uint64_t length; /* RAW and OTHER: the bytes that follow */
        uint64_t items;  /* ARRAY and MAP: the values that follow, two for each pair */
};

/* Inlined into a reader of one type, the decoder shrinks to the cases of that type. */
#define MSGPACK_INLINE __attribute__((always_inline)) static inline

// By first byte from 0xc0 on: the type, and the bytes of the number, length or count that follows.
static const struct {
        enum pack_type type;
        uint8_t width;
} msgpack_forms[32] = {
    // clang-format off
    {PACK_IS_NIL, 0},   {PACK_IS_BROKEN, 0}, {PACK_IS_BOOL, 0},  {PACK_IS_BOOL, 0},
    {PACK_IS_RAW, 1},   {PACK_IS_RAW, 2},    {PACK_IS_RAW, 4},                       // bin
    {PACK_IS_OTHER, 1}, {PACK_IS_OTHER, 2},  {PACK_IS_OTHER, 4},                     // ext
    {PACK_IS_FLOAT, 4}, {PACK_IS_FLOAT, 8},
    {PACK_IS_UINT, 1},  {PACK_IS_UINT, 2},   {PACK_IS_UINT, 4},  {PACK_IS_UINT, 8},
    {PACK_IS_INT, 1},   {PACK_IS_INT, 2},    {PACK_IS_INT, 4},   {PACK_IS_INT, 8},
    {PACK_IS_OTHER, 0}, {PACK_IS_OTHER, 0},  {PACK_IS_OTHER, 0}, {PACK_IS_OTHER, 0}, // fixext
    {PACK_IS_OTHER, 0},
    {PACK_IS_RAW, 1},   {PACK_IS_RAW, 2},    {PACK_IS_RAW, 4},                       // str
    {PACK_IS_ARRAY, 2}, {PACK_IS_ARRAY, 4},  {PACK_IS_MAP, 2},   {PACK_IS_MAP, 4},
    // clang-format on
};

static inline uint64_t msgpack_widen_float(uint32_t bits)
{
        uint64_t wide_bits;
        double wide;
        float single;

        memcpy(&single, &bits, sizeof(single));
        wide = (double)single;
        memcpy(&wide_bits, &wide, sizeof(wide_bits));
        return wide_bits;
}

// The part of msgpack_get_head() for first bytes from 0xc0 to 0xdf.
MSGPACK_INLINE int msgpack_get_long_head(struct msgpack_reader *r, uint8_t first,
                                         struct msgpack_head *out)
{
        const unsigned width = msgpack_forms[first & 0x1f].width;
        uint64_t number = 0;

        *out = (struct msgpack_head){.type = msgpack_forms[first & 0x1f].type};
        if ((size_t)(r->end - r->at) < width)
                return -EAGAIN;
        for (unsigned i = 0; i < width; i++)
                number = number << 8 | r->at[i];
        r->at += width;
        switch (out->type) {
        case PACK_IS_NIL:
                break;
        case PACK_IS_BOOL:
                out->number = first & 1;
                break;
        case PACK_IS_UINT:
                out->number = number;
                break;
        case PACK_IS_INT:
                // Extend the sign from the width on the wire.
                if (width < 8 && 2 * number >> 8 * width != 0)
                        number |= UINT64_MAX << 8 * width;
                out->number = number;
                break;
        case PACK_IS_FLOAT:
                out->number = width == 4 ? msgpack_widen_float((uint32_t)number) : number;
                break;
        case PACK_IS_RAW:
                out->is_binary = first <= 0xc6;
                out->length = number;
                break;
        case PACK_IS_ARRAY:
        case PACK_IS_MAP:
                out->items = out->type == PACK_IS_MAP ? 2 * number : number;
                break;
        case PACK_IS_OTHER:
                // An extension has one byte of type before its data.
                out->length = 1 + (first >= 0xd4 ? 1u << (first - 0xd4) : number);
                break;
        case PACK_IS_BROKEN:
                return -EBADMSG;
        }
        return 0;
}

/**
 * Read a head, which for a number includes its value. What follows the head need not be there.
 * returns  0; -EAGAIN when the bytes end within the head; -EBADMSG.
 */
MSGPACK_INLINE int msgpack_get_head(struct msgpack_reader *r, struct msgpack_head *out)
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
MSGPACK_INLINE int msgpack_get_bounded_head(struct msgpack_reader *r, struct msgpack_head *out)
{
        if (msgpack_get_head(r, out) != 0 || out->length + out->items > (size_t)(r->end - r->at))
                return -EBADMSG;
        return 0;
}

#endif
