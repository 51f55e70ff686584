#include "control/state/records/document_record.h"
#include "control/base/bytes/memory.h"
#include "control/state/records/record_codec.h"
#include "control/state/records/record_key.h"
#include "lictor/bytes.h"
#include <errno.h>
#include <string.h>

struct document_record *document_record_create(const struct document *in, uint64_t create_index,
                                               uint64_t modify_index)
{
        const char *const parts[] = {in->kind, in->name};
        size_t key_len = record_key_len(parts, ARRAY_LEN(parts));
        size_t kind_size = strlen(in->kind) + 1, name_size = strlen(in->name) + 1;
        size_t json_size = strlen(in->json) + 1;
        struct document_record *r =
            memory_get(sizeof(*r) + key_len + kind_size + name_size + json_size);
        uint8_t *texts = r->key + key_len;

        r->head = (struct record){1, RECORD_DOCUMENT, create_index, modify_index};
        r->key_len = (uint32_t)key_len;
        record_key_write(r->key, parts, ARRAY_LEN(parts));
        r->document.kind = memcpy(texts, in->kind, kind_size);
        r->document.name = memcpy(texts + kind_size, in->name, name_size);
        r->document.json = memcpy(texts + kind_size + name_size, in->json, json_size);
        return r;
}

bool document_equal(const struct document *a, const struct document *b)
{
        return strcmp(a->kind, b->kind) == 0 && strcmp(a->name, b->name) == 0 &&
               strcmp(a->json, b->json) == 0;
}

void document_encode(const struct document *in, struct byte_buffer *out)
{
        msgpack_put_array(out, 3);
        msgpack_put_text(out, in->kind);
        msgpack_put_text(out, in->name);
        msgpack_put_text(out, in->json);
}

int document_decode(struct msgpack_reader *r, struct arena *arena, struct document *out)
{
        uint32_t count;

        if (msgpack_get_array(r, &count) < 0 || count != 3 ||
            arena_decode_text(r, arena, &out->kind) < 0 ||
            arena_decode_text(r, arena, &out->name) < 0 ||
            arena_decode_text(r, arena, &out->json) < 0)
                return -EBADMSG;
        return 0;
}
