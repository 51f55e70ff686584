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
        uint64_t name_hash;        /* may be set by who has hashed the name already */
        uint16_t forgeable_length; /* the query's; 0 when TCP or a cookie proves its source */
        uint16_t cookie_limit;     /* the answer's size with the cookie; 0: it gets none */
        uint8_t cookie[COOKIE_SIZE];
};

/**
 * Admit a query. Its cookie is taken out, and its capacity lowered to leave room for the answer's.
 * returns  false when the responder is not to see it: its verdict is set.
 */
bool guard_admit(struct guard *g, struct dns_message *message, struct guard_address client,
                 enum dns_transport transport, struct guard_ticket *ticket);

/**
 * Release a message whose verdict is DNS_ANSWERED, or change the verdict. Any guard may do so.
 * returns  whether it was truncated.
 */
bool guard_release(struct guard *g, struct dns_message *message, const struct guard_ticket *ticket);

#endif
