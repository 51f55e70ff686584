#ifndef LICTOR_GUARD_H
#define LICTOR_GUARD_H

/**
 * Stands around the responder: admits a query by its source and rate, and releases its answer
 * whole, truncated or not at all. Pure. A guard belongs to one thread.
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

/* What is kept of a query until its answer. A zeroed ticket releases any answer as it is. */
struct guard_ticket {
        uint64_t network;          /* a hash of the client's */
        uint16_t forgeable_length; /* the query's; 0 when TCP or a cookie proves its source */
        uint16_t cookie_limit;     /* the answer's size with the cookie; 0: it gets none */
        uint8_t cookie[COOKIE_SIZE];
};

/**
 * Admit 1 to SVC_BURST_MAX queries. A cookie is taken out of its query, whose capacity is lowered
 * to leave room for the answer's.
 * returns  a bit for each that the responder is not to see: its verdict is set.
 */
uint32_t guard_admit_burst(struct guard *g, struct dns_message messages[],
                           const struct flat_address clients[], enum dns_transport transport,
                           struct guard_ticket tickets[], unsigned n);

struct guard_released {
        unsigned truncated; /* how many */
        uint32_t punted;    /* a bit for each that is still to be released, after the slow path */
};

/**
 * Release those whose verdict is DNS_ANSWERED, or change the verdict. Any guard may do so.
 * @hashes  of their names, 0 where there is none yet.
 */
struct guard_released guard_release_burst(struct guard *g, struct dns_message messages[],
                                          const struct guard_ticket tickets[],
                                          const uint64_t hashes[], unsigned n);

/** returns  whether one query is admitted. */
static inline bool guard_admit(struct guard *g, struct dns_message *message,
                               struct flat_address client, enum dns_transport transport,
                               struct guard_ticket *ticket)
{
        return guard_admit_burst(g, message, &client, transport, ticket, 1) == 0;
}

/** returns  whether one answer was truncated. */
static inline bool guard_release(struct guard *g, struct dns_message *message,
                                 const struct guard_ticket *ticket)
{
        return guard_release_burst(g, message, ticket, &(uint64_t){0}, 1).truncated != 0;
}

#endif
