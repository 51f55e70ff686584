#ifndef LICTOR_DNS_BURST_H
#define LICTOR_DNS_BURST_H

/**
 * The DNS responder: a burst of messages in, their answers out, in the same buffers.
 *
 * Pure: no I/O, no clock, no allocation, no globals. Follows RFC 1035, 2181, 2308, 2782, 3597, 6891
 * and 7871, and Consul's choices where those leave one.
 */

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/dns/dns_policy.h"
#include "dataplane/dns/dns_zone.h"
#include "dataplane/table/svc_table.h"

#define DNS_HEADER_LENGTH 12u
#define DNS_UDP_MAX       65535u

enum dns_verdict {
        DNS_ANSWERED,       /* length and rcode are set; send it */
        DNS_PUNT,           /* only the slow path can answer; the message is untouched */
        DNS_DROP_SHORT,     /* less than a header */
        DNS_DROP_NOT_QUERY, /* QR set: answering answers makes loops */
        DNS_DROP_NO_ROOM,   /* the buffer cannot hold even a header-only answer */
        DNS_DROP_DENIED,    /* by the guard, as those that follow */
        DNS_DROP_CLIENT_RATE,
        DNS_DROP_RESPONSE_RATE,
        DNS_VERDICT_COUNT
};

enum dns_transport { DNS_UDP, DNS_TCP };

struct dns_message {
        uint8_t *data;     /* the query; overwritten by the answer */
        uint16_t length;   /* of the query, then of the answer */
        uint16_t capacity; /* bytes writable at data */
        uint8_t verdict;   /* enum dns_verdict, set on return */
        uint8_t rcode;     /* of the answer, set with DNS_ANSWERED */
        /*
         * By how much the answer's checksum_add sum exceeds the query's, but for the changed
         * length. Zero before the call, and after it when this is not known.
         */
        uint16_t sum_change;
};
static_assert(sizeof(struct dns_message) == 16, "four messages share a cache line");

/** Whether a message is an answer with records in its answer section. */
static inline bool dns_has_records(const struct dns_message *message)
{
        return message->verdict == DNS_ANSWERED && (message->data[6] | message->data[7]) != 0;
}

/* How to answer questions that need the table while the zone is stale. */
enum dns_when_stale { DNS_STALE_PUNT, DNS_STALE_ANSWER, DNS_STALE_FAIL };

/* One per thread; the only state that changes from burst to burst. */
struct dns_random {
        uint64_t state;
};

/* Which state of the catalog a table holds. */
struct dns_origin {
        uint64_t index; /* all changes up to it are in the table; 0: not known */
        uint32_t age_s; /* since it was last known to be current */
};

/* Above this age extended errors call answers stale. */
#define DNS_STALE_AGE_S 15u

struct dns_env {
        const struct dns_zone *zone; /* borrowed under the caller's RCU section */
        const struct svc_table *table;
        struct dns_random *random;
        uint32_t now_s; /* Unix time: the SOA serial */
        enum dns_transport transport;
        bool
            follow_aliases; /* true on the slow path: the caller asks recursors for outside hosts */
        bool answer_all;    /* nobody else can be asked: answer what would be punted */
        bool unreached;     /* the other datacenter was asked and did not answer */
        bool mesh_names;    /* the slow path knows connect and virtual names */
        uint64_t *key_hashes; /* NULL, or gets each name's hash; 0 unless dns_has_records() */
        enum dns_when_stale when_stale;
        const struct dns_policy *policy;    /* or NULL; borrowed as the zone */
        const struct auth *auth;            /* further zones; likewise */
        const struct flat_address *sources; /* of a burst's messages; NULL: all are anybody's */
        struct dns_client client;           /* of a message that is answered alone */
        struct dns_origin origin;
        /*
         * Tables of other datacenters, or NULL. peer_of finds one by its datacenter's label,
         * lower-cased and with its length in front.
         */
        const struct plane_peers *peers;
        bool (*peer_of)(const struct plane_peers *peers, const uint8_t *label,
                        const struct dns_zone **zone, const struct svc_table **table);
};

/**
 * Answer up to SVC_BURST_MAX messages.
 *
 * A UDP answer never exceeds min(capacity, what the query's EDNS size or 512 allows). Punted are,
 * with recursion, foreign names and unknown addresses, and unless follow_aliases is set, answers
 * that may lead to a host name outside the zone: with it such names stand alone, for the caller to
 * add to. Host names inside the zone are resolved here. With query_templates unknown prepared
 * queries are punted, with datacenters the names of others that are not among the peers. answer_all
 * is for what nobody could answer: foreign names and unknown addresses get SERVFAIL, unknown
 * queries NXDOMAIN. While the zone is unready, and when unreached, a name that is not found gets
 * SERVFAIL. In a stale zone all that needs the table is punted, answered all the same, or gets
 * SERVFAIL, as when_stale says.
 *
 * context  registered reader.
 */
void dns_respond_burst(const struct dns_env *env, struct dns_message messages[], unsigned n);

#endif
