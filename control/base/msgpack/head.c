#include "control/base/msgpack/head.h"

#include <string.h>

// By first byte from 0xc0 on: the type, and the bytes of the number, length or count that follows.
static const struct {
        enum pack_type type;
        uint8_t width;
} forms[32] = {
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

static uint64_t widen_float(uint32_t bits)
{
        uint64_t wide_bits;
        double wide;
        float single;

        memcpy(&single, &bits, sizeof(single));
        wide = (double)single;
        memcpy(&wide_bits, &wide, sizeof(wide_bits));
        return wide_bits;
}

int msgpack_get_long_head(struct msgpack_reader *r, uint8_t first, struct msgpack_head *out)
{
        const unsigned width = forms[first & 0x1f].width;
        uint64_t number = 0;

        *out = (struct msgpack_head){.type = forms[first & 0x1f].type};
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
                out->number = width == 4 ? widen_float((uint32_t)number) : number;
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
