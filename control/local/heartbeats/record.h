#ifndef LICTOR_HEARTBEATS_RECORD_H
#define LICTOR_HEARTBEATS_RECORD_H

// A saved grant: a msgpack map followed by its checksum. A slot's last record counts. Pure.

#include "control/base/msgpack/pack.h"

// The file begins with a magic text and its version; docs/internals/formats.md has the format.
#define HEARTBEATS_FILE_VERSION 1u
#define HEARTBEATS_HEADER_SIZE  12u

// A host's member: its slot and its generation, big-endian.
#define HEARTBEATS_MEMBER_SIZE 8u

struct heartbeats_record {
        uint32_t slot;
        uint32_t generation; // 0: the slot is free
        uint16_t port;
        uint64_t sequence;
        struct pack_slice key;
        struct pack_slice name;    // a check's id or a host's name
        struct pack_slice members; // empty for a check, which needs nothing below
        uint32_t ttl_ms;
        uint64_t list_hash;
};

/** Append the file's header. */
void heartbeats_header_write(struct byte_buffer *out);

/** The version in a file's header, or 0 if it has no header. */
uint32_t heartbeats_header_version(const struct byte_buffer *file);

/** Append a record. */
void heartbeats_record_write(struct byte_buffer *out, const struct heartbeats_record *record);

/**
 * Read a record, whose slices point into the reader's bytes.
 * returns  0, or -EBADMSG when it is torn, damaged or would not fit the table.
 */
int heartbeats_record_read(struct msgpack_reader *reader, struct heartbeats_record *out);

#endif
