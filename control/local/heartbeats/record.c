#include "control/local/heartbeats/record.h"

#include <errno.h>

#include "control/base/msgpack/wire_struct.h"
#include "dataplane/heartbeat/beat.h"
#include "lictor/bytes.h"

#define MAGIC      "LICTORHB"
#define MAGIC_SIZE (sizeof(MAGIC) - 1)

static const struct wire_field fields[] = {
    WIRE_FIELD(struct heartbeats_record, slot, "slot", WIRE_U32),
    WIRE_FIELD(struct heartbeats_record, generation, "gen", WIRE_U32),
    WIRE_FIELD(struct heartbeats_record, port, "port", WIRE_U16),
    WIRE_FIELD(struct heartbeats_record, sequence, "seq", WIRE_U64),
    WIRE_FIELD(struct heartbeats_record, key, "key", WIRE_OPTIONAL_BYTES),
    WIRE_FIELD(struct heartbeats_record, name, "name", WIRE_OPTIONAL_BYTES),
    WIRE_FIELD(struct heartbeats_record, members, "members", WIRE_OPTIONAL_BYTES),
    WIRE_FIELD(struct heartbeats_record, ttl_ms, "ttl", WIRE_U32),
    WIRE_FIELD(struct heartbeats_record, list_hash, "list", WIRE_U64),
};

void heartbeats_header_write(struct byte_buffer *out)
{
        uint8_t header[HEARTBEATS_HEADER_SIZE] = MAGIC;

        store_be32(header + MAGIC_SIZE, HEARTBEATS_FILE_VERSION);
        byte_buffer_append(out, header, sizeof(header));
}

uint32_t heartbeats_header_version(const struct byte_buffer *file)
{
        if (file->len < HEARTBEATS_HEADER_SIZE || memcmp(file->bytes, MAGIC, MAGIC_SIZE) != 0)
                return 0;
        return load_be32(file->bytes + MAGIC_SIZE);
}

static uint64_t checksum(const uint8_t *bytes, size_t length)
{
        static const uint8_t no_key[LICTOR_SIPHASH_KEY_SIZE];

        return lictor_siphash64(no_key, bytes, length);
}

void heartbeats_record_write(struct byte_buffer *out, const struct heartbeats_record *record)
{
        const size_t start = out->len;

        wire_put_map(out, fields, ARRAY_LEN(fields), record);
        pack_put_uint(out, checksum(out->bytes + start, out->len - start));
}

static bool fits(const struct heartbeats_record *record)
{
        const struct pack_slice members = record->members;

        if (record->slot == 0 || record->slot >= BEAT_SLOT_LIMIT ||
            members.length % HEARTBEATS_MEMBER_SIZE != 0 ||
            members.length / HEARTBEATS_MEMBER_SIZE > LICTOR_BEAT_HOST_CHECKS)
                return false;
        for (size_t at = 0; at < members.length; at += HEARTBEATS_MEMBER_SIZE)
                if (load_be32(members.bytes + at) >= BEAT_SLOT_LIMIT)
                        return false;
        return record->generation == 0 ||
               (record->key.length == LICTOR_BEAT_KEY_SIZE && record->name.length > 0);
}

int heartbeats_record_read(struct msgpack_reader *reader, struct heartbeats_record *out)
{
        const uint8_t *start = reader->at;
        uint64_t computed, saved;

        *out = (struct heartbeats_record){0};
        if (wire_get(reader, fields, ARRAY_LEN(fields), NULL, out) < 0 || !fits(out))
                return -EBADMSG;
        computed = checksum(start, (size_t)(reader->at - start));
        return pack_get_uint(reader, UINT64_MAX, &saved) == 0 && saved == computed ? 0 : -EBADMSG;
}
