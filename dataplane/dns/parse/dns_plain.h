#ifndef LICTOR_PARSE_DNS_PLAIN_H
#define LICTOR_PARSE_DNS_PLAIN_H

/**
 * The parser for plain questions, which nearly all are: type A or SRV, NAME.service[.DC].DOMAIN
 * with a NAME of up to 30 bytes, without EDNS or with EDNS that changes nothing but the size. It
 * walks no labels and has no branch on the name's length or the type. dns_parse() takes all others,
 * and tests hold the two to the same results.
 */

#include <assert.h>

#include "dataplane/dns/dns_query.h"
#include "dataplane/dns/dns_vector.h"
#include "dataplane/table/svc_lookup.h"

/* Bytes behind a question that the parser may read. */
#define DNS_PLAIN_SLACK 32u

struct dns_plain {
        uint8_t key[SVC_SHORT_KEY]; /* padded with zeros */
        uint8_t key_length;
        uint8_t ready; /* enum dns_ready */
        uint16_t end;  /* as in struct dns_query; all behind it is the EDNS record */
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
        const uint8_t *option = record + DNS_OPT_LENGTH;

        if (length < DNS_OPT_LENGTH || record[0] != 0 || load_be16(record + 1) != DNS_TYPE_OPT ||
            record[DNS_OPT_VERSION] != 0 || load_be16(option - 2) != length - DNS_OPT_LENGTH)
                return false;
        length -= DNS_OPT_LENGTH;
        // An empty option may ask for something.
        return length == 0 || (length > 4 && load_be16(option) != DNS_OPTION_ECS &&
                               load_be16(option + 2) == length - 4);
}

/** Whether all around a question that ends at @end is as in a plain one. */
__attribute__((always_inline)) static inline bool dns_plain_has_envelope(const uint8_t *data,
                                                                         size_t end, size_t length)
{
        if (__builtin_expect(end == length, 1))
                return dns_plain_has_header(data, 0);
        return dns_plain_has_header(data, 1) && dns_plain_is_edns(data + end, length - end);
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

/** The ready answer for a type. */
static inline enum dns_ready dns_ready_of(uint16_t type)
{
        // A is 1 and SRV 33: one bit tells them apart, where a branch would be mispredicted.
        return (type | 32) == DNS_TYPE_SRV ? (enum dns_ready)(type >> 5 & 1) : DNS_NOT_READY;
}

/** Copy a short key, of which SVC_SHORT_KEY bytes are readable, and pad it. */
static inline void dns_plain_pad_key(uint8_t *padded, dns_vector first, dns_vector second,
                                     size_t length)
{
        const uint8_t *mask = dns_vector_mask(length);

        dns_vector_store(padded, dns_vector_and(first, dns_vector_load(mask)));
        dns_vector_store(padded + DNS_VECTOR_BYTES,
                         dns_vector_and(second, dns_vector_load(mask + DNS_VECTOR_BYTES)));
}

/** returns  false for any other message, and for one without DNS_PLAIN_SLACK behind it. */
__attribute__((always_inline)) static inline bool
dns_plain_parse(const struct dns_plain_suffix *suffix, const struct dns_message *message,
                struct dns_plain *plain)
{
        // The kind takes the place of the header's last byte, which is 0 or 1.
        static_assert(DNS_KIND_SERVICE == 1, "one bit makes the kind");
        static const uint8_t kind[DNS_VECTOR_BYTES] = {DNS_KIND_SERVICE};
        const uint8_t *data = message->data, *key;
        const size_t length = message->length;
        size_t key_length, end;
        enum dns_ready ready;

        if (length <= DNS_HEADER_LENGTH || length + DNS_PLAIN_SLACK > message->capacity)
                return false;
        key = data + DNS_HEADER_LENGTH - 1;
        key_length = key[1] + 2u;
        end = DNS_HEADER_LENGTH - 1 + key_length + suffix->length + 4;
        if (key_length < 3 || key_length > SVC_SHORT_KEY || end > length)
                return false;
        if (!dns_plain_has_envelope(data, end, length))
                return false;
        ready = dns_ready_of(load_be16(data + end - 4));
        if (ready == DNS_NOT_READY || !dns_plain_has_suffix(suffix, key + key_length))
                return false;
        dns_plain_pad_key(
            plain->key,
            dns_vector_or(dns_vector_lower(dns_vector_load(key)), dns_vector_load(kind)),
            dns_vector_lower(dns_vector_load(key + DNS_VECTOR_BYTES)), key_length);
        plain->key_length = (uint8_t)key_length;
        plain->ready = (uint8_t)ready;
        plain->end = (uint16_t)end;
        return true;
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
               dns_vector_is_zero(dns_vector_or(differing[0], differing[1]));
}

/** The question as dns_parse() gives it, for answers that are not ready. */
static inline void dns_plain_to_query(const struct dns_zone *zone,
                                      const struct dns_message *message,
                                      const struct dns_plain *plain, struct dns_query *query)
{
        query->action = DNS_LOOK_UP;
        query->kind = DNS_KIND_SERVICE;
        query->type = (uint16_t)(DNS_TYPE_A | plain->ready << 5);
        query->end = plain->end;
        query->has_edns = plain->end < message->length;
        query->udp_size =
            query->has_edns ? load_be16(message->data + plain->end + DNS_OPT_UDP_SIZE) : 0;
        query->has_ecs = false;
        query->asked = 0;
        query->name_length = (uint8_t)(plain->end - DNS_HEADER_LENGTH - 4);
        query->domain_offset = (uint8_t)(query->name_length - dns_zone_main(zone)->length);
        query->main_domain = true;
        query->alt_domain = false;
        query->key_length = plain->key_length;
        memcpy(query->text + DNS_QUERY_NAME - 1, plain->key, sizeof(plain->key));
}

#endif
