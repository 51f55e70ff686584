#ifndef LICTOR_PARSE_DNS_PLAIN_H
#define LICTOR_PARSE_DNS_PLAIN_H

/**
 * The parser for plain questions, which nearly all are: of type A, AAAA, SRV or HTTPS, for
 * KEY.service[.DC].DOMAIN or KEY.query.DOMAIN, without EDNS or with EDNS that changes nothing but
 * the size. dns_parse() takes all others, and tests hold the two to the same results.
 */

#include <assert.h>

#include "dataplane/dns/dns_query.h"
#include "dataplane/dns/dns_vector.h"
#include "dataplane/table/svc_lookup.h"

/* The parser reads, and short answers are written, anywhere in so much of a buffer. */
#define DNS_PLAIN_CAPACITY DNS_UDP_PLAIN_MAX

#define DNS_PLAIN_KEY_MAX 64u
#define DNS_PLAIN_END_MAX (DNS_HEADER_LENGTH + DNS_PLAIN_KEY_MAX + DNS_PLAIN_SUFFIX_MAX + 4)

struct dns_plain {
        uint16_t end;        /* as in struct dns_query */
        uint16_t udp_size;   /* likewise, once dns_plain_parse_edns() has read it */
        uint8_t edns_length; /* of the answer's record; likewise */
        uint8_t ask;         /* enum dns_ask */
        uint8_t key_length;
        alignas(DNS_VECTOR_BYTES) uint8_t key[DNS_PLAIN_KEY_MAX]; /* padded to a short key */
};

static_assert(SVC_SHORT_KEY == 2 * DNS_VECTOR_BYTES, "a short key is two vectors");

/** Whether a query has one question, @additional_count records, and QR and opcode zero. */
static inline bool dns_plain_has_header(const uint8_t *data, uint8_t additional_count)
{
        const uint8_t counts[8] = {[1] = 1, [7] = additional_count};

        return (data[2] & 0xF8) == 0 && load_u64(data + 4) == load_u64(counts);
}

/* Whether bytes are an EDNS record of version 0 without options, or with one that is ignored. */
static inline bool dns_plain_is_edns(const uint8_t *record, size_t length)
{
        static const uint8_t fixed[8] = {0xff, 0xff, 0xff, [DNS_OPT_VERSION] = 0xff};
        static const uint8_t usual[8] = {[2] = DNS_TYPE_OPT};
        const uint8_t *option = record + DNS_OPT_LENGTH;

        // The commonest has no options; whatever its size and flags, two words tell.
        if (length == DNS_OPT_LENGTH)
                return (load_u64(record) & load_u64(fixed)) == load_u64(usual) &&
                       load_be16(option - 2) == 0;
        if (length < DNS_OPT_LENGTH || record[0] != 0 || load_be16(record + 1) != DNS_TYPE_OPT ||
            record[DNS_OPT_VERSION] != 0 || load_be16(option - 2) != length - DNS_OPT_LENGTH)
                return false;
        length -= DNS_OPT_LENGTH;
        // An empty option may ask for something.
        return length > 4 && load_be16(option) != DNS_OPTION_ECS &&
               load_be16(option + 2) == length - 4;
}

static inline bool dns_plain_has_suffix(const struct dns_plain_suffix *suffix, const uint8_t *text)
{
        size_t at = 0;

        do {
                const dns_vector differing =
                    dns_vector_xor(dns_vector_load(text + at), dns_vector_load(suffix->bytes + at));

                if (!dns_vector_is_zero(
                        dns_vector_and(differing, dns_vector_load(suffix->mask + at))))
                        return false;
                at += DNS_VECTOR_BYTES;
        } while (__builtin_expect(at < suffix->length, 0));
        return true;
}

/* Copy SVC_SHORT_KEY bytes in lower case; those behind the first @length become zero. */
static inline void dns_plain_copy_lower(uint8_t *to, const uint8_t *from, size_t length)
{
        const uint8_t *mask = dns_vector_mask(length);

        for (size_t at = 0; at < SVC_SHORT_KEY; at += DNS_VECTOR_BYTES)
                dns_vector_store(to + at,
                                 dns_vector_and(dns_vector_lower(dns_vector_load(from + at)),
                                                dns_vector_load(mask + at)));
}

/*
 * Read a question whose name is @key_length - 1 bytes of sound labels and then a suffix, as far as
 * a short key goes. No branch depends on the type or on EDNS, which would be mispredicted.
 */
__attribute__((always_inline)) static inline bool
dns_plain_parse_as(const struct dns_plain_suffix *suffix, enum dns_kind kind,
                   const struct dns_message *message, size_t key_length, struct dns_plain *plain)
{
        // One more than the enum dns_ask of each type that is plain.
        static const uint8_t asks[DNS_TYPE_HTTPS + 1] = {[DNS_TYPE_A] = 1 + DNS_ASK_A,
                                                         [DNS_TYPE_AAAA] = 1 + DNS_ASK_AAAA,
                                                         [DNS_TYPE_SRV] = 1 + DNS_ASK_SRV,
                                                         [DNS_TYPE_HTTPS] = 1 + DNS_ASK_OTHER};
        static const uint8_t counts[2][8] = {{[1] = 1}, {[1] = 1, [7] = 1}};
        static const uint8_t kinds[][DNS_VECTOR_BYTES] = {
            [DNS_KIND_SERVICE] = {DNS_KIND_SERVICE}, [DNS_KIND_QUERY] = {DNS_KIND_QUERY}};
        const uint8_t *data = message->data, *key = data + DNS_HEADER_LENGTH - 1;
        const uint8_t *mask = dns_vector_mask(key_length);
        const size_t end = DNS_HEADER_LENGTH - 1 + key_length + suffix->length + 4;
        dns_vector first;
        size_t type;

        if (end > message->length || !dns_plain_has_suffix(suffix, key + key_length))
                return false;
        type = load_be16(data + end - 4);
        if (type >= sizeof(asks) || asks[type] == 0 || (data[2] & 0xF8) != 0 ||
            load_u64(data + 4) != load_u64(counts[end < message->length]))
                return false;
        static_assert(DNS_KIND_SERVICE % 2 == 1, "it covers the count of records");
        // The kind takes the place of the header's last byte, which is 0 or 1.
        first = dns_vector_or(dns_vector_lower(dns_vector_load(key)),
                              dns_vector_load(kinds[DNS_KIND_SERVICE]));
        if (kind != DNS_KIND_SERVICE)
                first =
                    dns_vector_xor(first, dns_vector_xor(dns_vector_load(kinds[kind]),
                                                         dns_vector_load(kinds[DNS_KIND_SERVICE])));
        dns_vector_store(plain->key, dns_vector_and(first, dns_vector_load(mask)));
        dns_vector_store(plain->key + DNS_VECTOR_BYTES,
                         dns_vector_and(dns_vector_lower(dns_vector_load(key + DNS_VECTOR_BYTES)),
                                        dns_vector_load(mask + DNS_VECTOR_BYTES)));
        plain->end = (uint16_t)end;
        plain->udp_size = 0;
        plain->edns_length = 0;
        plain->ask = (uint8_t)(asks[type] - 1);
        plain->key_length = (uint8_t)key_length;
        return true;
}

/**
 * Read the commonest question: one label of up to 30 bytes before a suffix for services. It walks
 * no labels. What follows the question is left to dns_plain_parse_edns().
 */
__attribute__((always_inline)) static inline bool
dns_plain_parse_short(const struct dns_plain_suffix *suffix, const struct dns_message *message,
                      struct dns_plain *plain)
{
        size_t label;

        if (message->capacity < DNS_PLAIN_CAPACITY)
                return false;
        label = message->data[DNS_HEADER_LENGTH];
        return label - 1 < SVC_SHORT_KEY - 2 &&
               dns_plain_parse_as(suffix, DNS_KIND_SERVICE, message, label + 2, plain);
}

/** Likewise any plain question: with tags, a long name or a search domain, or for a query. */
static inline bool dns_plain_parse(const struct dns_zone *zone, const struct dns_message *message,
                                   struct dns_plain *plain)
{
        const uint8_t *name;
        size_t at = 0;

        if (message->capacity < DNS_PLAIN_CAPACITY)
                return false;
        name = message->data + DNS_HEADER_LENGTH;
        // Names of RFC 2782 are no piece of their key.
        if (name[1] == '_')
                return false;
        while (name[at] != 0 && (at += name[at] + 1u) < DNS_PLAIN_KEY_MAX) {
                // The suffixes begin with labels of these lengths.
                if (name[at] == sizeof("service") - 1
                        ? dns_plain_parse_as(&zone->plain_suffix, DNS_KIND_SERVICE, message, at + 1,
                                             plain) ||
                              dns_plain_parse_as(&zone->datacenter_suffix, DNS_KIND_SERVICE,
                                                 message, at + 1, plain)
                        : name[at] == sizeof("query") - 1 &&
                              dns_plain_parse_as(&zone->query_suffix, DNS_KIND_QUERY, message,
                                                 at + 1, plain)) {
                        dns_plain_copy_lower(plain->key + SVC_SHORT_KEY, name - 1 + SVC_SHORT_KEY,
                                             SVC_SHORT_KEY);
                        return true;
                }
        }
        return false;
}

/** Read what follows a plain question. returns  false when the question is not plain after all. */
static inline bool dns_plain_parse_edns(const struct dns_message *message, struct dns_plain *plain)
{
        const uint8_t *record = message->data + plain->end;

        plain->udp_size = load_be16(record + DNS_OPT_UDP_SIZE);
        plain->edns_length = DNS_OPT_LENGTH;
        return message->length <= DNS_PLAIN_CAPACITY &&
               dns_plain_is_edns(record, (size_t)message->length - plain->end);
}

/** Whether an entry has the question's key. Every entry is longer than a short key. */
static inline bool dns_plain_is_for(const struct dns_plain *plain, const struct svc_entry *entry)
{
        const uint8_t *mask = dns_vector_mask(plain->key_length);
        dns_vector differing[2];

        for (size_t i = 0, at = 0; i < 2; i++, at += DNS_VECTOR_BYTES)
                differing[i] = dns_vector_xor(
                    dns_vector_and(dns_vector_load(entry->key + at), dns_vector_load(mask + at)),
                    dns_vector_load(plain->key + at));
        return entry->key_length == plain->key_length &&
               dns_vector_is_zero(dns_vector_or(differing[0], differing[1])) &&
               (__builtin_expect(plain->key_length <= SVC_SHORT_KEY, 1) ||
                svc_bytes_equal(entry->key, plain->key, plain->key_length));
}

#endif
