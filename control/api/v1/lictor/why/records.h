#ifndef LICTOR_WHY_RECORDS_H
#define LICTOR_WHY_RECORDS_H

/** DNS records as zone files have them (RFC 1035 5.1, RFC 3597). Pure; takes any bytes. */

#include <jansson.h>
#include <stdint.h>

/** A type by its name in any letter case, or its number. returns  0 for anything else. */
uint16_t why_type_parse(const char *text);

/** The answer section, as far as it can be read: objects with Name, Type, TTL and Data. */
json_t *why_records(const uint8_t *message, uint16_t length);

/** The TTL of the first record, which in a denial is the SOA's; -1 without one. */
int64_t why_ttl_s(const uint8_t *message, uint16_t length);

#endif
