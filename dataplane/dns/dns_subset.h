#ifndef LICTOR_DNS_SUBSET_H
#define LICTOR_DNS_SUBSET_H

/**
 * The records of a service that one client sees, by rendezvous hashing (Thaler and Ravishankar,
 * 1998): those whose hash with the client's address is lowest. So a record that comes or goes
 * changes one member of a set at most, and all agents agree, whatever the order of their lists.
 *
 * A page begins with the hashes of its records, which are scored eight at a time without touching
 * the records; those of a list without pages are hashed for each question.
 */

#include "dataplane/dns/dns_burst.h"
#include "dataplane/dns/dns_layout.h"

/* A list of address records or of blocks, as dns_list_record() takes it. */
struct dns_subset_list {
        const uint8_t *at;
        uint32_t count;
        uint32_t length; /* of an element */
        bool paged;
};

/** Hash DNS_PAGE_RECORDS at most, which follow one another. TTL and weight do not count. */
void dns_subset_hash(const uint8_t *first, uint32_t count, uint32_t length,
                     struct dns_page_hashes *out);

/** How many of @total records the client sees. */
static inline uint32_t dns_subset_size(const struct dns_env *env, uint32_t total)
{
        return env->client.subset != 0 && env->client.subset < total ? env->client.subset : total;
}

/**
 * Turn @count indexes into the client's set into indexes into two lists, counted as one, which hold
 * more records than the set.
 */
void dns_subset_map(const struct dns_client *client, const struct dns_subset_list lists[2],
                    uint32_t count, uint32_t picks[]);

#endif
