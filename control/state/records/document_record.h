#ifndef LICTOR_RECORDS_DOCUMENT_RECORD_H
#define LICTOR_RECORDS_DOCUMENT_RECORD_H

/**
 * Documents: JSON texts under a kind and a name, such as ACL tokens and config entries. The store
 * does not interpret them; the module that owns a kind validates before it proposes, and makes
 * what it has read a condition of its command (COMMAND_DOCUMENTS).
 *
 * Kinds and names are compared without regard to letter case. Documents may hold secrets, and are
 * not part of the catalog that client agents follow.
 */

#include "control/state/records/records.h"

struct byte_buffer;
struct msgpack_reader;
struct arena;

#define DOCUMENT_JSON_MAX (2u << 20)

/*
 * The store's own kind: one empty document for each other kind, named as it, which is written with
 * every change of that kind. So a kind's index outlives its documents.
 */
#define DOCUMENT_KIND_INDEX ""

/* A plain value; see control/state/records/records.h for who owns its texts. */
struct document {
        const char *kind;
        const char *name; /* not empty */
        const char *json;
};

struct document_record {
        struct record head;
        struct document document;
        uint32_t key_len;
        uint8_t key[]; /* kind and name; the texts follow */
};

/** Copy a value into a new record with one reference. */
struct document_record *document_record_create(const struct document *in, uint64_t create_index,
                                               uint64_t modify_index);

/** Equality of the texts, letter case included. */
bool document_equal(const struct document *a, const struct document *b);

/** Append one value's only encoding; read one back. returns  0 or -EBADMSG. */
void document_encode(const struct document *in, struct byte_buffer *out);
int document_decode(struct msgpack_reader *r, struct arena *arena, struct document *out);

#endif
