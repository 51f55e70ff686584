#include "control/base/msgpack/msgpack.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "control/base/msgpack/head.h"

// A marker byte followed by the low `width` bytes of a value, most significant first.
static void put_marked(struct byte_buffer *b, uint8_t marker, uint64_t value, unsigned width)
{
        uint8_t *out;

        // Every value of the log is written here, so a call is made only to grow.
        if (b->capacity - b->len < 1 + width)
                byte_buffer_reserve(b, 1 + width);
        out = b->bytes + b->len;
        b->len += 1 + width;
        out[0] = marker;
        for (unsigned i = 0; i < width; i++)
                out[1 + i] = (uint8_t)(value >> (8 * (width - 1 - i)));
}

void msgpack_put_bool(struct byte_buffer *b, bool value)
{
        put_marked(b, value ? 0xc3 : 0xc2, 0, 0);
}

void msgpack_put_uint(struct byte_buffer *b, uint64_t value)
{
        if (value < 0x80)
                put_marked(b, (uint8_t)value, 0, 0);
        else if (value <= UINT8_MAX)
                put_marked(b, 0xcc, value, 1);
        else if (value <= UINT16_MAX)
                put_marked(b, 0xcd, value, 2);
        else if (value <= UINT32_MAX)
                put_marked(b, 0xce, value, 4);
        else
                put_marked(b, 0xcf, value, 8);
}

void msgpack_put_int(struct byte_buffer *b, int64_t value)
{
        if (value >= 0)
                msgpack_put_uint(b, (uint64_t)value);
        else if (value >= -32)
                put_marked(b, (uint8_t)value, 0, 0);
        else if (value >= INT8_MIN)
                put_marked(b, 0xd0, (uint64_t)value, 1);
        else if (value >= INT16_MIN)
                put_marked(b, 0xd1, (uint64_t)value, 2);
        else if (value >= INT32_MIN)
                put_marked(b, 0xd2, (uint64_t)value, 4);
        else
                put_marked(b, 0xd3, (uint64_t)value, 8);
}

void msgpack_put_text(struct byte_buffer *b, const char *text)
{
        size_t len = strlen(text);

        assert(len <= UINT32_MAX);
        if (len < 32)
                put_marked(b, (uint8_t)(0xa0 | len), 0, 0);
        else if (len <= UINT8_MAX)
                put_marked(b, 0xd9, len, 1);
        else if (len <= UINT16_MAX)
                put_marked(b, 0xda, len, 2);
        else
                put_marked(b, 0xdb, len, 4);
        byte_buffer_append(b, text, len);
}

void msgpack_put_bytes(struct byte_buffer *b, const void *bytes, uint32_t len)
{
        if (len <= UINT8_MAX)
                put_marked(b, 0xc4, len, 1);
        else if (len <= UINT16_MAX)
                put_marked(b, 0xc5, len, 2);
        else
                put_marked(b, 0xc6, len, 4);
        byte_buffer_append(b, bytes, len);
}

void msgpack_put_array(struct byte_buffer *b, uint32_t count)
{
        if (count < 16)
                put_marked(b, (uint8_t)(0x90 | count), 0, 0);
        else if (count <= UINT16_MAX)
                put_marked(b, 0xdc, count, 2);
        else
                put_marked(b, 0xdd, count, 4);
}

void msgpack_put_map(struct byte_buffer *b, uint32_t count)
{
        if (count < 16)
                put_marked(b, (uint8_t)(0x80 | count), 0, 0);
        else if (count <= UINT16_MAX)
                put_marked(b, 0xde, count, 2);
        else
                put_marked(b, 0xdf, count, 4);
}

MSGPACK_INLINE bool take(struct msgpack_reader *r, enum pack_type type, struct msgpack_head *out)
{
        return msgpack_get_bounded_head(r, out) == 0 && out->type == type;
}

int msgpack_get_bool(struct msgpack_reader *r, bool *out)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_BOOL, &head))
                return -EBADMSG;
        *out = head.number != 0;
        return 0;
}

int msgpack_get_uint(struct msgpack_reader *r, uint64_t *out)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_UINT, &head))
                return -EBADMSG;
        *out = head.number;
        return 0;
}

int msgpack_get_int(struct msgpack_reader *r, int64_t *out)
{
        struct msgpack_head head;

        if (msgpack_get_head(r, &head) != 0 ||
            (head.type != PACK_IS_INT && (head.type != PACK_IS_UINT || head.number > INT64_MAX)))
                return -EBADMSG;
        *out = (int64_t)head.number;
        return 0;
}

int msgpack_get_text(struct msgpack_reader *r, const char **out, size_t *len)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_RAW, &head) || head.is_binary || memchr(r->at, 0, head.length) != NULL)
                return -EBADMSG;
        *out = (const char *)r->at;
        *len = head.length;
        r->at += head.length;
        return 0;
}

int msgpack_get_bytes(struct msgpack_reader *r, const uint8_t **out, uint32_t *len)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_RAW, &head) || !head.is_binary)
                return -EBADMSG;
        *out = r->at;
        *len = (uint32_t)head.length;
        r->at += head.length;
        return 0;
}

int msgpack_get_array(struct msgpack_reader *r, uint32_t *count)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_ARRAY, &head))
                return -EBADMSG;
        *count = (uint32_t)head.items;
        return 0;
}

int msgpack_get_map(struct msgpack_reader *r, uint32_t *pair_count)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_MAP, &head))
                return -EBADMSG;
        *pair_count = (uint32_t)(head.items / 2);
        return 0;
}
