#include "control/base/msgpack/wire_struct.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/utf8.h"

// --- Kinds.

// Defines wire_NAME, whose member is a @type that @get_call reads into a variable, `value`, of the
// type @wide.
#define NUMBER_KIND(name, type, wide, get_call, put_function)                                      \
        static int get_##name(struct msgpack_reader *r, struct arena *arena, void *member)         \
        {                                                                                          \
                wide value;                                                                        \
                                                                                                   \
                (void)arena;                                                                       \
                if ((get_call) < 0)                                                                \
                        return -EBADMSG;                                                           \
                *(type *)member = (type)value;                                                     \
                return 0;                                                                          \
        }                                                                                          \
        static void put_##name(struct byte_buffer *b, const void *member)                          \
        {                                                                                          \
                put_function(b, *(const type *)member);                                            \
        }                                                                                          \
        static bool is_set_##name(const void *member)                                              \
        {                                                                                          \
                return *(const type *)member != 0;                                                 \
        }                                                                                          \
        const struct wire_kind wire_##name = {get_##name, put_##name, is_set_##name, false}

static int get_clamped(struct msgpack_reader *r, int64_t *out)
{
        if (pack_get_int(r, out) < 0)
                return -EBADMSG;
        *out = *out < INT32_MIN ? INT32_MIN : *out > INT32_MAX ? INT32_MAX : *out;
        return 0;
}

NUMBER_KIND(u8, uint8_t, uint64_t, pack_get_uint(r, UINT8_MAX, &value), pack_put_uint);
NUMBER_KIND(u16, uint16_t, uint64_t, pack_get_uint(r, UINT16_MAX, &value), pack_put_uint);
NUMBER_KIND(u32, uint32_t, uint64_t, pack_get_uint(r, UINT32_MAX, &value), pack_put_uint);
NUMBER_KIND(u64, uint64_t, uint64_t, pack_get_uint(r, UINT64_MAX, &value), pack_put_uint);
NUMBER_KIND(i32, int32_t, int64_t, get_clamped(r, &value), pack_put_int);
NUMBER_KIND(i64, int64_t, int64_t, pack_get_int(r, &value), pack_put_int);
NUMBER_KIND(bool, bool, bool, pack_get_bool(r, &value), pack_put_bool);
NUMBER_KIND(float, double, double, pack_get_float(r, &value), pack_put_float);

static bool is_utf8(struct pack_slice s)
{
        for (size_t i = 0, step; i < s.length; i += step) {
                step = utf8_sequence(s.bytes + i, s.length - i);
                if (step == 0)
                        return false;
        }
        return true;
}

int wire_get_text(struct msgpack_reader *r, struct arena *arena, const char **out)
{
        struct pack_slice s;
        char *repaired;

        if (pack_get_raw(r, &s) < 0 || memchr(s.bytes, '\0', s.length) != NULL)
                return -EBADMSG;
        if (is_utf8(s)) {
                *out = arena_text(arena, s.bytes, s.length);
                return 0;
        }
        repaired = utf8_repair((const char *)s.bytes, s.length);
        if (repaired == NULL)
                return -ENOMEM;
        *out = arena_text(arena, repaired, strlen(repaired));
        free(repaired);
        return 0;
}

static int get_text(struct msgpack_reader *r, struct arena *arena, void *member)
{
        return wire_get_text(r, arena, member);
}

static void put_text(struct byte_buffer *b, const void *member)
{
        pack_put_text(b, *(const char *const *)member);
}

bool wire_text_is_set(const void *member)
{
        return **(const char *const *)member != '\0';
}

const struct wire_kind wire_text = {get_text, put_text, wire_text_is_set, false};

static int get_bytes(struct msgpack_reader *r, struct arena *arena, void *member)
{
        (void)arena;
        return pack_get_raw(r, member);
}

static void put_bytes(struct byte_buffer *b, const void *member)
{
        pack_put_raw(b, *(const struct pack_slice *)member);
}

static bool is_set_slice(const void *member)
{
        return ((const struct pack_slice *)member)->length > 0;
}

const struct wire_kind wire_bytes = {get_bytes, put_bytes, is_set_slice, false};
const struct wire_kind wire_optional_bytes = {get_bytes, put_bytes, is_set_slice, true};

static int get_whole(struct msgpack_reader *r, struct arena *arena, void *member)
{
        (void)arena;
        return wire_next_value(r, member);
}

static void put_whole(struct byte_buffer *b, const void *member)
{
        const struct pack_slice *value = member;

        if (value->length > 0)
                byte_buffer_append(b, value->bytes, value->length);
        else
                pack_put_nil(b);
}

const struct wire_kind wire_whole_value = {get_whole, put_whole, is_set_slice, false};

// --- Reading.

int wire_get(struct msgpack_reader *r, const struct wire_field fields[], size_t field_count,
             struct arena *arena, void *structure)
{
        uint32_t pair_count;

        if (pack_get_map(r, &pair_count) < 0)
                return -EBADMSG;
        for (uint32_t pair = 0; pair < pair_count; pair++) {
                const struct wire_field *field = NULL;
                struct pack_slice name;
                int ret;

                if (pack_get_raw(r, &name) < 0)
                        return -EBADMSG;
                for (size_t i = 0; i < field_count && field == NULL; i++)
                        if (pack_slice_equal(name, pack_slice_of(fields[i].name)))
                                field = &fields[i];
                ret = field == NULL
                          ? pack_skip(r)
                          : field->kind->get(r, arena, (uint8_t *)structure + field->offset);
                if (ret < 0)
                        return ret;
        }
        return 0;
}

struct msgpack_reader wire_reader_of(struct pack_slice value)
{
        static const uint8_t nil[] = {0xc0};

        return pack_reader_of(value.length > 0 ? value : (struct pack_slice){nil, 1});
}

bool wire_is_there(struct pack_slice value)
{
        struct msgpack_reader r = wire_reader_of(value);

        return pack_peek(&r) != PACK_IS_NIL;
}

int wire_get_value(struct pack_slice value, const struct wire_field fields[], size_t field_count,
                   struct arena *arena, void *structure)
{
        struct msgpack_reader r = pack_reader_of(value);

        return wire_get(&r, fields, field_count, arena, structure);
}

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

// --- Writing.

static const void *member_of(const struct wire_field *field, const void *structure)
{
        return (const uint8_t *)structure + field->offset;
}

void wire_put(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
              const void *structure)
{
        for (size_t i = 0; i < field_count; i++) {
                wire_put_name(b, fields[i].name);
                fields[i].kind->put(b, member_of(&fields[i], structure));
        }
}

static bool is_sent(const struct wire_field *field, const void *structure, bool all_optional)
{
        return !(all_optional || field->kind->is_optional) ||
               field->kind->is_set(member_of(field, structure));
}

static void put_map(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
                    const void *structure, bool all_optional, uint32_t more_pairs)
{
        uint32_t pair_count = more_pairs;

        for (size_t i = 0; i < field_count; i++)
                pair_count += is_sent(&fields[i], structure, all_optional);
        pack_put_map(b, pair_count);
        for (size_t i = 0; i < field_count; i++) {
                if (is_sent(&fields[i], structure, all_optional))
                        wire_put(b, &fields[i], 1, structure);
        }
}

void wire_put_map(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
                  const void *structure)
{
        put_map(b, fields, field_count, structure, false, 0);
}

void wire_put_set(struct byte_buffer *b, const struct wire_field fields[], size_t field_count,
                  const void *structure, uint32_t more_pairs)
{
        put_map(b, fields, field_count, structure, true, more_pairs);
}
