#ifndef LICTOR_GUARD_H
#define LICTOR_GUARD_H

/**
 * Stands around the responder. It admits a query by its source and rate. Then response rate
 * limiting (RRL) and the limit on amplification let the response pass whole, truncated or not at
 * all. Pure. A guard belongs to one thread.
 */

#include "dataplane/dns/dns_burst.h"
#include "dataplane/guard/buckets.h"
#include "dataplane/guard/cookie.h"

/* Zeroed at first; the owner sets the first three members before each use. */
struct guard {
        const struct guard_rules *rules;
        uint64_t now_ns;    /* monotonic */
        uint32_t now_s;     /* Unix time */
        uint32_t unslipped; /* answers dropped since the last one slipped */
        struct buckets clients, responses;
};

/* The cookie that an answer is to get. */
struct guard_cookie {
        uint8_t bytes[COOKIE_SIZE];
        uint16_t limit;   /* of the answer's size with it; 0: it gets none */
        bool is_in_query; /* the query's cookie is still in the buffer, so the checksum stays valid
                           */
};

/* What is kept of a query until its answer. A zeroed ticket releases any answer as it is. */
struct guard_ticket {
        uint32_t network;          /* a hash of the client's */
        uint16_t forgeable_length; /* the query's; 0 when TCP or a cookie proves its source */
        struct guard_cookie cookie;
};

/**
 * Admit a query. A cookie is taken out of it, and its capacity lowered to leave room for the
 * answer's.
 * returns  false when the responder is not to see it: its verdict is set.
 */
bool guard_admit(struct guard *g, struct dns_message *message, struct flat_address client,
                 enum dns_transport transport, struct guard_ticket *ticket);

/**
 * Release a message whose verdict is DNS_ANSWERED, or change the verdict. Any guard may do so.
 * @hash    of its name, or 0.
 * returns  whether it was truncated.
 */
bool guard_release(struct guard *g, struct dns_message *message, const struct guard_ticket *ticket,
                   uint64_t hash);

/* The tickets of a burst, member by member: without cookies they take four cache lines. */
struct guard_tickets {
        _Alignas(LICTOR_CACHE_LINE) uint32_t networks[SVC_BURST_MAX];
        uint16_t forgeable_lengths[SVC_BURST_MAX];
        uint32_t with_cookie; /* a bit for each that has an element in cookies[] */
        struct guard_cookie cookies[SVC_BURST_MAX];
};

static inline struct guard_ticket guard_tickets_get(const struct guard_tickets *tickets, size_t i)
{
        struct guard_ticket ticket = {.network = tickets->networks[i],
                                      .forgeable_length = tickets->forgeable_lengths[i]};

        if ((tickets->with_cookie >> i & 1) != 0)
                ticket.cookie = tickets->cookies[i];
        return ticket;
}

static inline void guard_tickets_set(struct guard_tickets *tickets, size_t i,
                                     struct guard_ticket ticket)
{
        tickets->networks[i] = ticket.network;
        tickets->forgeable_lengths[i] = ticket.forgeable_length;
        tickets->with_cookie &= ~(1u << i);
        if (ticket.cookie.limit != 0) {
                tickets->with_cookie |= 1u << i;
                tickets->cookies[i] = ticket.cookie;
        }
}

/**
 * guard_admit() for 1 to SVC_BURST_MAX datagrams. A cookie that is a query's only option stays in
 * it unless the query is punted: the responder ignores it.
 * returns  a bit for each that is not admitted.
 */
uint32_t guard_admit_burst(struct guard *g, struct dns_message messages[],
                           const struct flat_address clients[], struct guard_tickets *tickets,
                           unsigned n);

struct guard_released {
        unsigned truncated; /* how many */
        uint32_t punted;    /* a bit for each that is still to be released, after the slow path */
};

/** guard_release() for each. @hashes  0 for all but answers with records, as dns_env.key_hashes. */
struct guard_released guard_release_burst(struct guard *g, struct dns_message messages[],
                                          const struct guard_tickets *tickets,
                                          const uint64_t hashes[], unsigned n);

#endif
