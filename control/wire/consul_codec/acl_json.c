#include <string.h>

#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/base/text/timestamp.h"
#include "control/wire/consul_codec/acl_json.h"
#include "control/wire/consul_codec/struct_codec.h"
#include "lictor/bytes.h"

#define HASH_MAX 64
// Go's binary time: a version, seconds since the year 1, nanoseconds, and the zone's offset.
#define TIME_SIZE 15

// Converts one value. returns  false to have it copied.
typedef bool convert_fn(struct msgpack_reader r, struct byte_buffer *out);

static bool get_text(struct msgpack_reader r, char *text, size_t size)
{
        struct pack_slice raw;

        if (pack_get_raw(&r, &raw) < 0 || raw.length == 0 || raw.length >= size)
                return false;
        memcpy(text, raw.bytes, raw.length);
        text[raw.length] = '\0';
        return true;
}

static bool hash_to_wire(struct msgpack_reader r, struct byte_buffer *out)
{
        char text[2 * HASH_MAX];
        uint8_t bytes[sizeof(text)];
        size_t bad_at;
        long length = get_text(r, text, sizeof(text))
                          ? base64_decode(text, strlen(text), bytes, &bad_at)
                          : -1;

        if (length >= 0)
                pack_put_raw(out, (struct pack_slice){bytes, (uint32_t)length});
        return length >= 0;
}

static bool hash_to_text(struct msgpack_reader r, struct byte_buffer *out)
{
        char text[2 * HASH_MAX] = "";
        struct pack_slice raw;

        if (pack_get_raw(&r, &raw) == 0 && raw.length > 0 && raw.length <= HASH_MAX)
                base64_encode(raw.bytes, raw.length, text);
        pack_put_text(out, text);
        return true;
}

static bool time_to_wire(struct msgpack_reader r, struct byte_buffer *out)
{
        uint8_t bytes[TIME_SIZE] = {1, [13] = 0xff, [14] = 0xff};
        char text[TIMESTAMP_TEXT_MAX];
        struct timespec at;
        uint64_t seconds;

        if (!get_text(r, text, sizeof(text)) || !timestamp_parse(text, &at)) {
                pack_put_nil(out);
                return true;
        }
        seconds = (uint64_t)(at.tv_sec - TIMESTAMP_ZERO_S);
        store_be32(bytes + 1, (uint32_t)(seconds >> 32));
        store_be32(bytes + 5, (uint32_t)seconds);
        store_be32(bytes + 9, (uint32_t)at.tv_nsec);
        pack_put_raw(out, (struct pack_slice){bytes, sizeof(bytes)});
        return true;
}

static bool time_to_text(struct msgpack_reader r, struct byte_buffer *out)
{
        char text[TIMESTAMP_TEXT_MAX];
        struct pack_slice raw;
        struct timespec at;

        if (pack_get_raw(&r, &raw) < 0 || raw.length < TIME_SIZE || raw.bytes[0] > 2)
                return false;
        at.tv_sec = (time_t)(((uint64_t)load_be32(raw.bytes + 1) << 32 | load_be32(raw.bytes + 5)) +
                             (uint64_t)TIMESTAMP_ZERO_S);
        at.tv_nsec = load_be32(raw.bytes + 9);
        pack_put_text(out, timestamp_format(at, text));
        return true;
}

static bool duration_to_wire(struct msgpack_reader r, struct byte_buffer *out)
{
        char text[DURATION_TEXT_MAX];
        int64_t ns;

        if (!get_text(r, text, sizeof(text)) || duration_parse(text, &ns) < 0)
                return false;
        pack_put_int(out, ns);
        return true;
}

static bool duration_to_text(struct msgpack_reader r, struct byte_buffer *out)
{
        char text[DURATION_TEXT_MAX];
        int64_t ns;

        if (pack_get_int(&r, &ns) < 0)
                return false;
        if (ns != 0)
                pack_put_text(out, duration_format(ns, text));
        else
                pack_put_nil(out);
        return true;
}

// For maps whose names are the user's.
static bool keep(struct msgpack_reader r, struct byte_buffer *out)
{
        (void)r;
        (void)out;
        return false;
}

static convert_fn *converter_of(struct pack_slice name, bool to_wire)
{
        static const struct {
                const char *name;
                convert_fn *to_wire, *to_text;
        } members[] = {
            {"Hash", hash_to_wire, hash_to_text},
            {"CreateTime", time_to_wire, time_to_text},
            {"ExpirationTime", time_to_wire, time_to_text},
            {"LastSuccess", time_to_wire, time_to_text},
            {"LastError", time_to_wire, time_to_text},
            {"MaxTokenTTL", duration_to_wire, duration_to_text},
            {"Config", keep, keep},
            {"Meta", keep, keep},
        };

        for (size_t i = 0; i < ARRAY_LEN(members); i++) {
                if (pack_slice_equal(name, pack_slice_of(members[i].name)))
                        return to_wire ? members[i].to_wire : members[i].to_text;
        }
        return NULL;
}

// Copies the next value, converting its members. @convert  for the value itself; or NULL.
static bool copy_value(struct msgpack_reader *r, convert_fn *convert, bool to_wire, unsigned depth,
                       struct byte_buffer *out)
{
        const struct msgpack_reader before = *r;
        enum pack_type type = convert == NULL ? pack_peek(r) : PACK_IS_OTHER;
        uint32_t count = 0;
        int ret;

        if (type == PACK_IS_MAP)
                ret = pack_get_map(r, &count);
        else
                ret = type == PACK_IS_ARRAY ? pack_get_array(r, &count) : pack_skip(r);
        if (ret < 0 || depth > WIRE_DEPTH_MAX)
                return false;
        if (convert == NULL || !convert(before, out))
                byte_buffer_append(out, before.at, (size_t)(r->at - before.at));
        for (uint32_t i = 0; i < count; i++) {
                struct pack_slice name = {0};

                if (type == PACK_IS_MAP) {
                        if (pack_get_raw(r, &name) < 0)
                                return false;
                        pack_put_raw(out, name);
                }
                if (!copy_value(r, converter_of(name, to_wire), to_wire, depth + 1, out))
                        return false;
        }
        return true;
}

static bool transcode(struct pack_slice bytes, bool to_wire, struct byte_buffer *out)
{
        struct msgpack_reader r = pack_reader_of(bytes);

        return copy_value(&r, NULL, to_wire, 0, out);
}

void acl_json_put(struct byte_buffer *b, const json_t *value)
{
        struct byte_buffer plain = BYTE_BUFFER_INIT;

        wire_put_json(&plain, value);
        transcode((struct pack_slice){plain.bytes, (uint32_t)plain.len}, true, b);
        byte_buffer_fini(&plain);
}

json_t *acl_json_get(struct pack_slice bytes)
{
        struct byte_buffer plain = BYTE_BUFFER_INIT;
        bool is_whole = transcode(bytes, false, &plain);
        struct msgpack_reader r =
            pack_reader_of((struct pack_slice){plain.bytes, (uint32_t)plain.len});
        json_t *value;

        if (!is_whole || wire_get_json(&r, &value) < 0)
                value = NULL;
        byte_buffer_fini(&plain);
        return value;
}
