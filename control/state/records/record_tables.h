#ifndef LICTOR_RECORDS_RECORD_FIELDS_H
#define LICTOR_RECORDS_RECORD_FIELDS_H

/** Tables of the catalog's values, by which they are stored, copied, compared and read. */

#include "control/state/records/records.h"

enum record_field_kind {
        FIELD_TEXT,      /* const char * */
        FIELD_TEXTS,     /* struct text_list */
        FIELD_TEXT_MAP,  /* struct text_map */
        FIELD_ADDRESSES, /* struct service_address_map */
        FIELD_BOOL,
        FIELD_I32,
        FIELD_I64,
        FIELD_WEIGHTS,  /* two int32_t, which are stored and compared as fields of their own */
        FIELD_LOCALITY, /* struct locality, which is stored in the metadata */
        FIELD_PROXY,    /* const char *: JSON text, or "" */
        FIELD_CONNECT,  /* likewise */
        FIELD_DEFINITION,
};

struct record_field {
        const char *key;
        uint8_t key_len;
        uint8_t kind;    /* enum record_field_kind */
        uint16_t offset; /* of the member */
        int32_t absent;  /* the FIELD_I32 that is not stored */
};

/* Its fields are in the order in which they are stored, which is part of the format. */
struct record_table {
        const struct record_field *fields;
        size_t count;
};

extern const struct record_table node_table, service_table, check_table, query_table, session_table;

/** The member of a value that a field describes. */
static inline const void *record_member(const void *value, const struct record_field *field)
{
        return (const char *)value + field->offset;
}

/** See record_member(). */
static inline void *record_member_to_set(void *value, const struct record_field *field)
{
        return (char *)value + field->offset;
}

#endif
