#ifndef LICTOR_PARSE_DNS_PARSE_INTERNAL_H
#define LICTOR_PARSE_DNS_PARSE_INTERNAL_H

#include <string.h>

#include "dataplane/dns/dns_query.h"

struct labels {
        unsigned count;
        uint8_t at[DNS_LABELS_MAX + 1]; // where each starts, inside the name
};

// A label of up to seven bytes, its length byte included, is one integer.
static inline uint64_t word_of(const char *label, unsigned length)
{
        uint64_t word = 0;

        memcpy(&word, label, length);
        return word;
}

static inline uint64_t first_bytes(uint64_t word, unsigned length)
{
        uint64_t mask = 0;

        memset(&mask, 0xff, length);
        return word & mask;
}

static inline void look_up(struct dns_query *query, enum dns_kind kind, unsigned name_bytes)
{
        query->action = DNS_LOOK_UP;
        query->kind = (uint8_t)kind;
        query->text[DNS_QUERY_NAME - 1] = (uint8_t)kind;
        query->key_length = (uint16_t)(1 + name_bytes);
}

/**
 * Decide what a name of the zone asks for, which the query holds in lower case.
 * @count  labels below the domain.
 */
void dns_parse_kind(const struct dns_zone *zone, struct dns_query *query,
                    const struct labels *labels, unsigned count);

#endif
