#ifndef LICTOR_DNS_LAYOUT_H
#define LICTOR_DNS_LAYOUT_H

/**
 * The payload of a table entry: records in wire format, ready to be copied into an answer.
 *
 * First comes the head, with all that nearly every answer needs to know of the records right behind
 * it; then those records; and last the lists, which lead any other answer to its records. So an A
 * answer of a service with one instance reads one cache line of its entry, an SRV answer two or
 * three.
 *
 * Every record begins with a two-byte owner, the pointer to the question's name; an answer that
 * needs another owner replaces it. Offsets are in bytes from the payload's first byte. Behind every
 * record there are DNS_PAYLOAD_SLACK readable bytes, so that copies may run in whole words.
 */

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/dns/dns_key.h"

#define DNS_PAYLOAD_SLACK 16u

/* Flags of a payload, for what few payloads have. */
#define DNS_PAYLOAD_SRV_ALIAS   0x01u /* a service's SRV target lies inside the zone */
#define DNS_PAYLOAD_SRV_FOREIGN 0x02u /* an SRV target is a host name outside the zone */
#define DNS_PAYLOAD_SHARED_GLUE 0x04u /* several blocks have one target */
#define DNS_PAYLOAD_META_GLUE   0x08u /* metadata stands beside some block */
#define DNS_PAYLOAD_MORE        0x10u /* struct dns_more_lists follows the lists */
#define DNS_PAYLOAD_PAGED       0x20u /* the lists lie in pages, see dns_paged_entry.h */

/* Records of a list in one page. A list's offset leads to the addresses of its pages. */
#define DNS_PAGE_RECORDS 32u

/* What a page begins with: both halves of each record's hash (dns_subset.h). */
struct dns_page_hashes {
        uint16_t low[DNS_PAGE_RECORDS], high[DNS_PAGE_RECORDS];
};

/* The page with the i-th record of a list. */
static inline const struct dns_page_hashes *dns_page_of(const uint8_t *list, uint32_t i)
{
        return ((const struct dns_page_hashes *const *)(const void *)list)[i / DNS_PAGE_RECORDS];
}

/* What a question asks a service for. Services never have records of the types behind the last. */
enum dns_ask { DNS_ASK_A, DNS_ASK_AAAA, DNS_ASK_SRV, DNS_ASK_OTHER };

/* The forms of answers that the fast path writes, each by a loop of its own (fast/dns_fast.h). */
enum dns_shape {
        DNS_SHAPE_GENERAL,   /* none of them */
        DNS_SHAPE_ONE_A,     /* the record behind the head */
        DNS_SHAPE_SOME_A,    /* of the a_count records behind the head */
        DNS_SHAPE_ADDRESSES, /* of any list */
        DNS_SHAPE_ONE_SRV,   /* the bytes at srv_at: a record, and glue that its target owns */
        DNS_SHAPE_SRV,       /* of the blocks, each of which has an address */
        DNS_SHAPE_NO_DATA,
        DNS_SHAPE_NO_NAME, /* there is no entry */
        DNS_SHAPE_COUNT
};

#define DNS_SHAPE_BITS 4u

struct dns_payload {
        uint8_t kind;    /* enum dns_kind */
        uint8_t flags;   /* DNS_PAYLOAD_* */
        uint16_t shapes; /* DNS_SHAPE_BITS for each enum dns_ask, the first one lowest */
        /* checksum_add sums of the two answers that never vary, with the glue's owners as zero. */
        uint16_t a_sum, srv_sum;
        uint8_t a_count;
        uint8_t srv_at, srv_length;
        uint8_t srv_glue; /* where in those bytes the glue begins */
        uint32_t lists;   /* offset of struct dns_lists */
};
static_assert(sizeof(struct dns_payload) == 16, "with key and A record a head fills a cache line");

/* Address records of one family follow one another; so do blocks. Every at is an offset. */
struct dns_lists {
        uint32_t a_count;
        uint32_t a_at;
        uint32_t aaaa_count;
        uint32_t aaaa_at;
        uint32_t block_count; /* SRV of services, TXT of nodes, PTR, NS */
        uint32_t block_at;
};

/* Lists that few entries need. Without them ANY finds the address records above. */
struct dns_more_lists {
        uint32_t any_a_count;
        uint32_t any_a_at;
        uint32_t any_aaaa_count;
        uint32_t any_aaaa_at;
        uint32_t cname_count;
        uint32_t cname_at; /* of blocks */
};

/* Flags of a block: where its target lies. */
#define DNS_BLOCK_ALIAS   0x01u /* inside the zone */
#define DNS_BLOCK_FOREIGN 0x02u /* a host name outside */

/* A record and its glue, which goes into the additional section. */
struct dns_block {
        /* Offset from the block to its record, behind which come the node's name and the glue. */
        int32_t wire_at;
        uint32_t group;       /* index of the first block with the same glue */
        uint32_t glue_length; /* bytes of the glue as sent with compression */
        uint16_t record_length;
        uint16_t glue_count;
        uint8_t target; /* offset of the name inside the record */
        uint8_t flags;  /* DNS_BLOCK_* */
        uint8_t node_length;
        uint8_t address_length; /* of the glue's first record if that is an address, or 0 */
};
static_assert(sizeof(struct dns_block) == 20, "blocks are packed");

/* The owner of a glue record, kept in the record's first two bytes. An address comes first. */
enum dns_glue_owner { DNS_GLUE_TARGET, DNS_GLUE_NODE };

static inline const struct dns_payload *dns_payload_of(const struct svc_entry *entry)
{
        return (const struct dns_payload *)(const void *)svc_entry_payload(entry);
}

static inline const uint8_t *dns_payload_at(const struct dns_payload *payload, uint32_t offset)
{
        return (const uint8_t *)payload + offset;
}

static inline const struct dns_lists *dns_payload_lists(const struct dns_payload *payload)
{
        return (const struct dns_lists *)(const void *)dns_payload_at(payload, payload->lists);
}

static inline enum dns_shape dns_payload_shape(const struct dns_payload *payload, unsigned ask)
{
        return (enum dns_shape)(payload->shapes >> ask * DNS_SHAPE_BITS &
                                ((1u << DNS_SHAPE_BITS) - 1));
}

static inline bool dns_payload_is_paged(const struct dns_payload *payload)
{
        return (payload->flags & DNS_PAYLOAD_PAGED) != 0;
}

/* NULL when the payload has none. */
static inline const struct dns_more_lists *dns_payload_more(const struct dns_payload *payload)
{
        if ((payload->flags & DNS_PAYLOAD_MORE) == 0)
                return NULL;
        return (const struct dns_more_lists *)(const void *)(dns_payload_lists(payload) + 1);
}

static inline uint32_t dns_payload_cname_count(const struct dns_payload *payload)
{
        const struct dns_more_lists *more = dns_payload_more(payload);

        return more == NULL ? 0 : more->cname_count;
}

/* The i-th record of a list in pages. */
static inline const uint8_t *dns_paged_record(const uint8_t *list, uint32_t i, uint32_t length)
{
        return (const uint8_t *)(dns_page_of(list, i) + 1) +
               (size_t)(i % DNS_PAGE_RECORDS) * length;
}

/* The i-th of the equally long records in a list. */
static inline const uint8_t *dns_list_record(const uint8_t *list, bool paged, uint32_t i,
                                             uint32_t length)
{
        return paged ? dns_paged_record(list, i, length) : list + (size_t)i * length;
}

static inline const struct dns_block *dns_payload_block_at(const struct dns_payload *payload,
                                                           uint32_t list, uint32_t i)
{
        return (const struct dns_block *)(const void *)dns_list_record(
            dns_payload_at(payload, list), (payload->flags & DNS_PAYLOAD_PAGED) != 0, i,
            sizeof(struct dns_block));
}

static inline const struct dns_block *dns_payload_block(const struct dns_payload *payload,
                                                        uint32_t i)
{
        return dns_payload_block_at(payload, dns_payload_lists(payload)->block_at, i);
}

/* Only for payloads with CNAMEs. */
static inline const struct dns_block *dns_payload_cname(const struct dns_payload *payload,
                                                        uint32_t i)
{
        return dns_payload_block_at(payload, dns_payload_more(payload)->cname_at, i);
}

static inline const uint8_t *dns_block_wire(const struct dns_block *block)
{
        return (const uint8_t *)block + block->wire_at;
}

static inline uint32_t dns_glue_length(const uint8_t *glue)
{
        return DNS_RECORD_DATA + load_be16(glue + DNS_RECORD_DATA - 2);
}

static inline enum dns_glue_owner dns_glue_owner(const uint8_t *glue)
{
        return (enum dns_glue_owner)glue[1];
}

#endif
