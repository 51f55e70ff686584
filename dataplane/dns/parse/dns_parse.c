#include "dataplane/dns/parse/dns_parse_internal.h"

#include <string.h>

// Find the labels of a name that ends before @max. Returns its length, or 0 when it is broken.
static inline unsigned split_labels(const uint8_t *name, unsigned max, struct labels *labels)
{
        unsigned at = 0, count = 0;

        for (;;) {
                unsigned length;

                if (at >= max)
                        return 0;
                length = name[at];
                if (length == 0)
                        break;
                if (length > DNS_LABEL_MAX)
                        return 0;
                labels->at[count++] = (uint8_t)at;
                at += length + 1;
        }
        labels->count = count;
        labels->at[count] = (uint8_t)at;
        return at + 1;
}

static inline bool is_domain(const struct dns_domain *domain, const uint8_t *raw)
{
        const uint8_t *wire = domain->name.wire;

        // Even with type and class behind it a shorter domain is no whole word.
        if (domain->length < 4)
                return dns_equals_lower(raw, wire, domain->length);
        if (!dns_word_is(load_u64(raw), domain->head, domain->head_mask))
                return false;
        return domain->length <= 8 || dns_equals_lower(raw + 8, wire + 8, domain->length - 8u);
}

static inline const struct dns_domain *find_domain(const struct dns_zone *zone,
                                                   const struct dns_query *query,
                                                   const uint8_t *raw, const struct labels *labels)
{
        for (unsigned i = 0; i < zone->domain_count; i++) {
                const struct dns_domain *domain = &zone->domains[i];
                unsigned offset;

                if (labels->count < domain->label_count)
                        continue;
                offset = labels->at[labels->count - domain->label_count];
                if ((unsigned)query->name_length - offset == domain->length &&
                    is_domain(domain, raw + offset))
                        return domain;
        }
        return NULL;
}

static bool is_arpa(const uint8_t *raw, const struct labels *labels)
{
        const uint8_t *last;

        if (labels->count == 0)
                return false;
        last = raw + labels->at[labels->count - 1];
        return last[0] == 4 &&
               first_bytes(dns_lower_word(load_u64(last)), 6) == word_of("\4arpa", 6);
}

// Whether the name is [TAG.]NAME.service.DOMAIN, and not one of RFC 2782.
static inline bool is_plain_service(const uint8_t *raw, const struct labels *labels,
                                    unsigned below_domain)
{
        const uint8_t *kind;

        if (below_domain < 2 || (below_domain == 3 && raw[1] == '_'))
                return false;
        kind = raw + labels->at[below_domain - 1];
        return dns_word_is(load_u64(kind), word_of("\7service", 8), UINT64_MAX);
}

// @raw  the name in any case; eight bytes are readable from each of its labels on.
static inline void dispatch_name(const struct dns_zone *zone, struct dns_query *query,
                                 const uint8_t *raw, const struct labels *labels)
{
        const struct dns_domain *domain = find_domain(zone, query, raw, labels);
        uint8_t *text = query->text + DNS_QUERY_NAME;
        unsigned below_domain;

        // Even when the domain is the root, reverse names do not belong to it.
        if (domain == NULL || (domain->label_count == 0 && is_arpa(raw, labels))) {
                query->action = DNS_SAY_FOREIGN;
                if (is_arpa(raw, labels)) {
                        dns_lower_copy(text, raw, query->name_length);
                        dns_parse_reverse(query, text, labels->count);
                }
                return;
        }
        query->main_domain = domain->main;
        query->alt_domain = !domain->main;
        query->domain_offset = (uint8_t)(query->name_length - domain->length);
        below_domain = labels->count - domain->label_count;
        if (query->type == DNS_TYPE_SOA || query->type == DNS_TYPE_NS) {
                look_up(query, DNS_KIND_NAMESERVERS, 0);
        } else if (query->type == DNS_TYPE_AXFR) {
                query->action = DNS_SAY_UNSUPPORTED;
        } else if (is_plain_service(raw, labels, below_domain)) {
                // The commonest kind: only what becomes the key is copied.
                dns_lower_words(text, raw, labels->at[below_domain - 1]);
                look_up(query, DNS_KIND_SERVICE, labels->at[below_domain - 1]);
        } else {
                dns_lower_copy(text, raw, query->name_length);
                dns_parse_kind(zone, query, labels, below_domain);
        }
}

static inline bool has_ordinary_header(const uint8_t *data)
{
        // QR and opcode zero; one question; at most one record, in the additional section.
        return (data[2] & 0xF8) == 0 && load_be32(data + 4) == 0x00010000 &&
               (load_be32(data + 8) & ~1u) == 0;
}

// Decide on an odd header. Returns true when the message is to be answered as a query.
static bool accept_odd_header(const uint8_t *data, struct dns_query *query)
{
        unsigned opcode = (data[2] & 0x78u) >> 3;

        query->action = DNS_SAY_ERROR;
        query->rcode = DNS_FORMERR;
        if ((data[2] & 0x80) != 0) {
                query->action = DNS_SAY_VERDICT;
                query->verdict = DNS_DROP_NOT_QUERY;
                return false;
        }
        if (opcode != DNS_OPCODE_QUERY && opcode != DNS_OPCODE_NOTIFY) {
                query->rcode = DNS_NOTIMP;
                return false;
        }
        // A notification may carry one SOA in either section (RFC 1996, 1995); no query has more.
        return load_be16(data + 4) == 1 && load_be16(data + 6) <= 1 && load_be16(data + 8) <= 1 &&
               load_be16(data + 10) <= 2;
}

void dns_parse(const struct dns_zone *zone, const struct dns_message *message,
               struct dns_query *query)
{
        const uint8_t *data = message->data, *name = data + DNS_HEADER_LENGTH;
        struct labels labels;
        unsigned max, length;

        query->has_edns = false;
        query->is_other_edns = false;
        query->main_domain = false;
        query->alt_domain = false;
        query->has_ecs = false;
        query->udp_size = 0;
        if (message->length < DNS_HEADER_LENGTH || message->capacity < message->length) {
                query->action = DNS_SAY_VERDICT;
                query->verdict =
                    message->length < DNS_HEADER_LENGTH ? DNS_DROP_SHORT : DNS_DROP_NO_ROOM;
                return;
        }
        if (!has_ordinary_header(data) && !accept_odd_header(data, query))
                return;
        // Type and class follow the name.
        max = message->length - DNS_HEADER_LENGTH;
        max = max < 4 ? 0 : max - 4;
        length = split_labels(name, max < DNS_NAME_MAX ? max : DNS_NAME_MAX, &labels);
        if (length == 0) {
                query->action = DNS_SAY_ERROR;
                query->rcode = DNS_FORMERR;
                return;
        }
        query->name_length = (uint8_t)length;
        query->type = load_be16(name + length);
        query->end = (uint16_t)(DNS_HEADER_LENGTH + length + 4);
        if ((load_be32(data + 8) | load_be16(data + 6)) != 0 && !dns_parse_edns(message, query)) {
                query->action = DNS_SAY_ERROR;
                query->rcode = DNS_FORMERR;
                return;
        }
        if (query->is_other_edns) {
                query->action = DNS_SAY_BAD_VERSION;
                return;
        }
        dispatch_name(zone, query, name, &labels);
}

bool dns_parse_target(const struct dns_zone *zone, const uint8_t *name, size_t length,
                      struct dns_query *query)
{
        struct labels labels;

        if (split_labels(name, (unsigned)length, &labels) != length)
                return false;
        query->name_length = (uint8_t)length;
        dns_lower_copy(query->text + DNS_QUERY_NAME, name, length);
        memset(query->text + DNS_QUERY_NAME + length, 0, 8);
        query->type = DNS_TYPE_ANY;
        // The copy in query->text has readable bytes behind it, which @name may lack.
        dispatch_name(zone, query, query->text + DNS_QUERY_NAME, &labels);
        return query->action != DNS_SAY_FOREIGN && query->action != DNS_SAY_NO_REVERSE &&
               !(query->action == DNS_LOOK_UP && query->kind == DNS_KIND_REVERSE);
}
