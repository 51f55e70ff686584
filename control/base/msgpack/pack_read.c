#include "control/base/msgpack/head.h"
#include "control/base/msgpack/pack.h"

#include <errno.h>
#include <string.h>

enum pack_type pack_peek(const struct msgpack_reader *r)
{
        struct msgpack_reader ahead = *r;
        struct msgpack_head head;

        return msgpack_get_bounded_head(&ahead, &head) == 0 ? head.type : PACK_IS_BROKEN;
}

// Reads the head of a value of one type, or of nil, whose members are all zero.
MSGPACK_INLINE bool take(struct msgpack_reader *r, enum pack_type type, struct msgpack_head *out)
{
        return msgpack_get_bounded_head(r, out) == 0 &&
               (out->type == type || out->type == PACK_IS_NIL);
}

// Likewise for an integer, which may be of the other type if its value is in the range of both.
static bool take_integer(struct msgpack_reader *r, enum pack_type type, struct msgpack_head *out)
{
        if (msgpack_get_head(r, out) != 0)
                return false;
        if (out->type == type || out->type == PACK_IS_NIL)
                return true;
        return (out->type == PACK_IS_INT || out->type == PACK_IS_UINT) && out->number <= INT64_MAX;
}

int pack_get_int(struct msgpack_reader *r, int64_t *out)
{
        struct msgpack_head head;

        if (!take_integer(r, PACK_IS_INT, &head))
                return -EBADMSG;
        *out = (int64_t)head.number;
        return 0;
}

int pack_get_uint(struct msgpack_reader *r, uint64_t max, uint64_t *out)
{
        struct msgpack_head head;

        if (!take_integer(r, PACK_IS_UINT, &head))
                return -EBADMSG;
        *out = head.number;
        return head.number > max ? -EBADMSG : 0;
}

int pack_get_bool(struct msgpack_reader *r, bool *out)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_BOOL, &head))
                return -EBADMSG;
        *out = head.number != 0;
        return 0;
}

int pack_get_float(struct msgpack_reader *r, double *out)
{
        struct msgpack_head head;

        if (msgpack_get_head(r, &head) != 0)
                return -EBADMSG;
        if (head.type == PACK_IS_FLOAT)
                memcpy(out, &head.number, sizeof(*out));
        else if (head.type == PACK_IS_INT)
                *out = (double)(int64_t)head.number;
        else if (head.type == PACK_IS_UINT || head.type == PACK_IS_NIL)
                *out = (double)head.number;
        else
                return -EBADMSG;
        return 0;
}

int pack_get_raw(struct msgpack_reader *r, struct pack_slice *out)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_RAW, &head))
                return -EBADMSG;
        *out = (struct pack_slice){r->at, (uint32_t)head.length};
        r->at += head.length;
        return 0;
}

int pack_get_map(struct msgpack_reader *r, uint32_t *pair_count)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_MAP, &head))
                return -EBADMSG;
        *pair_count = (uint32_t)(head.items / 2);
        return 0;
}

int pack_get_array(struct msgpack_reader *r, uint32_t *count)
{
        struct msgpack_head head;

        if (!take(r, PACK_IS_ARRAY, &head))
                return -EBADMSG;
        *count = (uint32_t)head.items;
        return 0;
}

int pack_skip(struct msgpack_reader *r)
{
        // Values still to be skipped; each head takes at least a byte, which bounds the loop.
        for (uint64_t values = 1; values > 0; values--) {
                struct msgpack_head head;

                if (msgpack_get_bounded_head(r, &head) < 0)
                        return -EBADMSG;
                values += head.items;
                r->at += head.length;
        }
        return 0;
}
