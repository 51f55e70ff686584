// Single values: members of maps, truth, and Go's binary form of a time.

#include <errno.h>

#include "control/wire/consul_codec/struct_codec.h"
#include "lictor/bytes.h"

// A time is a version, seconds since the year 1, nanoseconds, and a zone that is -1 for UTC.
#define TIME_LEN     15u
#define UNIX_EPOCH_S INT64_C(62135596800)

int wire_next_value(struct msgpack_reader *r, struct pack_slice *out)
{
        const uint8_t *begin = r->at;

        if (pack_skip(r) < 0 || r->at - begin > UINT32_MAX)
                return -EBADMSG;
        *out = (struct pack_slice){begin, (uint32_t)(r->at - begin)};
        return 0;
}

struct pack_slice wire_member(struct pack_slice map, const char *name)
{
        const struct wire_field field = {name, WIRE_VALUE, 0};
        struct msgpack_reader r = wire_reader_of(map);
        struct pack_slice found = {NULL, 0};

        if (wire_get(&r, &field, 1, NULL, &found) < 0 || !wire_is_there(found))
                return (struct pack_slice){NULL, 0};
        return found;
}

bool wire_is_true(struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(value);
        bool flag;

        return pack_get_bool(&r, &flag) == 0 && flag;
}

json_t *consul_binary_time(int64_t unix_s, uint32_t ns)
{
        uint8_t bytes[TIME_LEN] = {1, [13] = 0xff, [14] = 0xff};
        uint64_t seconds = (uint64_t)unix_s + UNIX_EPOCH_S;

        store_be32(bytes + 1, (uint32_t)(seconds >> 32));
        store_be32(bytes + 5, (uint32_t)seconds);
        store_be32(bytes + 9, ns);
        return json_stringn_nocheck((const char *)bytes, sizeof(bytes));
}

int64_t consul_time_get(struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(value);
        struct pack_slice raw;
        uint64_t seconds;

        if (pack_get_raw(&r, &raw) < 0 || raw.length < TIME_LEN)
                return 0;
        seconds = (uint64_t)load_be32(raw.bytes + 1) << 32 | load_be32(raw.bytes + 5);
        return seconds > UNIX_EPOCH_S && seconds < INT64_MAX / 2 ? (int64_t)seconds - UNIX_EPOCH_S
                                                                 : 0;
}
