#ifndef LICTOR_COMPILE_DNS_DISTINCT_H
#define LICTOR_COMPILE_DNS_DISTINCT_H

/**
 * The distinct records that a service's members give, each kind in a list without gaps, so that one
 * is drawn by its number. Adding and removing a member costs the same however many there are.
 */

#include <stdbool.h>

#include "dataplane/dns/compile/dns_targets.h"

enum dns_list {
        DNS_LIST_A,
        DNS_LIST_AAAA,
        DNS_LIST_ANY_A, /* for ANY questions */
        DNS_LIST_ANY_AAAA,
        DNS_LIST_SRV,
        DNS_LIST_CNAME,
        DNS_LIST_COUNT,
        DNS_LIST_GLUE = DNS_LIST_COUNT, /* of SRV records; no records, but keeps its numbers */
        DNS_LIST_ALL
};

/* An instance of a large service, which may be a member of several entries. */
struct dns_instance {
        struct lictor_instance record;
        const uint8_t
            *id; /* of instances with the same SRV record, the lowest id's weight counts */
        size_t id_length;
};

/* Its place in one entry. The owner of its memory sets the instance. */
struct dns_member {
        const struct dns_instance *instance;
        uint32_t glue;    /* number in DNS_LIST_GLUE */
        uint8_t lists;    /* bit i: it is in list i */
        uint8_t srv_kind; /* enum dns_srv_kind */
        /* Others with the same record. Lists that no member is in together share a link. */
        struct dns_link {
                struct dns_member *next;
                struct dns_member *previous;
        } links[5];
};

/* A record. Without a member it is a gap. */
struct dns_item {
        struct dns_member *first;
        uint32_t hash;
        uint32_t next; /* in the bucket, or the next gap; number + 1, or 0 */
};

/* A page of DNS_PAGE_RECORDS neighbouring records that differs from what readers have. */
struct dns_change {
        void *fresh; /* replaces the page with the next publication; NULL: there is none */
        uint32_t page;
        uint8_t flags;
};

/* Beside a page's DNS_PAYLOAD_* flags: it is among the changes. */
#define DNS_PAGE_CHANGED 0x80u

struct dns_distinct {
        struct dns_item *items;
        uint32_t *buckets;   /* number + 1, or 0 */
        void **pages;        /* as readers have them */
        uint8_t *page_flags; /* one for each page */
        struct dns_change *changes;
        uint32_t change_count;
        uint32_t capacity; /* of items and buckets, a power of two */
        uint32_t size;     /* items with gaps */
        uint32_t count;    /* items without */
        uint32_t gap;      /* number + 1, or 0 */
};

/** The address that a member gives to one of the lists before DNS_LIST_SRV. */
const struct lictor_address *dns_member_address(const struct dns_member *member,
                                                enum dns_list list);

/** Make room for one more record. returns 0 or -ENOMEM. */
int dns_distinct_reserve(struct dns_distinct *d);
/** Free it, but not the pages' memory. */
void dns_distinct_fini(struct dns_distinct *d);

/** Add a member for which there is room. returns  its record's number. */
uint32_t dns_distinct_add(struct dns_distinct *d, enum dns_list list, struct dns_member *member);
void dns_distinct_remove(struct dns_distinct *d, enum dns_list list, struct dns_member *member);

/** Close the gaps with records from the end. */
void dns_distinct_close(struct dns_distinct *d);

#endif
