#ifndef LICTOR_DNS_TYPES_H
#define LICTOR_DNS_TYPES_H

/**
 * The record types and response codes that Lictor knows by name. Zone files, captures and
 * diagnostics all read these tables, so a new record type is one row in dns_types.c. Pure; not for
 * the fast path.
 */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/dns/dns_wire.h"

/* A field of a record's data. The last three take the rest of the data. */
enum dns_field {
        DNS_FIELD_END,
        DNS_FIELD_U8,
        DNS_FIELD_U16,
        DNS_FIELD_U32,
        DNS_FIELD_PERIOD, /* seconds in 32 bits; a zone file may say 1h30m */
        DNS_FIELD_IPV4,
        DNS_FIELD_IPV6,
        DNS_FIELD_NAME,
        DNS_FIELD_STRING,  /* a length byte and so many bytes */
        DNS_FIELD_STRINGS, /* one or more of those */
        DNS_FIELD_TEXT,    /* a string without the length byte */
        DNS_FIELD_HEX      /* bytes that a zone file has in hexadecimal */
};

struct dns_record_type {
        const char *name; /* in upper case */
        uint16_t number;
        uint8_t fields[10]; /* enum dns_field; none: the data is opaque (RFC 3597) */
        bool is_refused;    /* in zones, since it would change how they are answered */
};

/** All types, up to a row without a name. */
extern const struct dns_record_type dns_record_types[];

/** A type's fields, up to DNS_FIELD_END. An unknown type has none. */
const uint8_t *dns_type_fields(unsigned type);

/** The size of a field in bytes; 0 if it varies. */
unsigned dns_field_size(enum dns_field field);

/** The number of a mnemonic in any letter case, such as "srv" or "NXDOMAIN"; -1 for none. */
int dns_type_parse(const char *name);
int dns_rcode_parse(const char *name);

#define DNS_MNEMONIC_SIZE 16u

/** "SRV", or "TYPE29" for a type without a name. returns  constant text or @out. */
const char *dns_type_text(uint16_t type, char out[DNS_MNEMONIC_SIZE]);

/** "NXDOMAIN", or the number behind a short @prefix for a code without a name. returns  likewise.
 */
const char *dns_rcode_text(uint16_t rcode, const char *prefix, char out[DNS_MNEMONIC_SIZE]);

/** "nxdomain" or "11", as metrics and reports name a code. returns  @out. */
const char *dns_rcode_label(uint16_t rcode, char out[DNS_MNEMONIC_SIZE]);

#endif
