#ifndef CONTROL_DNS_PUBLISHER_PUBLISHER_LARGE_H
#define CONTROL_DNS_PUBLISHER_PUBLISHER_LARGE_H

/**
 * Inside the publisher's part for large services. Each of their entries knows its instances, so
 * that a change costs what it changes. An entry with few, such as that of a rare tag, is compiled
 * whole; one with many has a paged entry in the data plane.
 */

#include "control/dns/publisher/publisher_internal.h"
#include "dataplane/dns/compile/dns_paged_entry.h"

struct large_entry {
        struct lictor_service service;       /* without instances */
        struct dns_paged_entry *paged_entry; /* NULL while there are few members */
        struct large_member *first;
        size_t member_count;
        uint64_t number; /* of all entries ever */
        bool touched;
        bool incomplete; /* a member could not be added to the paged entry for want of memory */
        uint32_t key_len;
        uint8_t key[]; /* as in large.entries; behind it lie the service's texts */
};

/* An instance in an entry. */
struct large_member {
        struct dns_member member;
        struct large_entry *entry;
        struct large_member *next;
        struct large_member *previous;
        bool added; /* to the paged entry */
};

/* An instance as the entries have it that it is a member of. */
struct large_instance {
        struct dns_instance instance;
        const struct service_record *service; /* referenced, as is the node */
        const struct node_record *node;
        const uint8_t *key; /* the record's own, or for a query behind the members */
        uint32_t key_len;
        uint32_t member_count;
        enum store_health health;
        uint8_t load;
        struct large_member members[];
};

/** Free an entry. What the table has of it stays, unless it is paged. */
void large_free_entry(void *take_entry);

/** Add a member to the pages of its entry; without memory with the next publication. */
void large_join_paged_entry(struct publisher *p, struct large_member *member);

/** Publish the entries that were touched, and free those without members. */
void large_publish(struct publisher *p);

#endif
