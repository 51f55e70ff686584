#ifndef CONTROL_DNS_RESOLVER_H
#define CONTROL_DNS_RESOLVER_H

/**
 * Answers DNS questions on the control thread. A job is parsed once and answered from the data
 * plane's tables; where these have no answer, from a query's template, by servers of other
 * datacenters or by recursors, which also give the addresses of host names outside the zone.
 */

#include <stdbool.h>
#include <uv.h>

#include "control/dns/recursor.h"
#include "dataplane/dns/dns_query.h"

struct acl_identity;
struct dns_resolver;
struct json_t;
struct publisher;

/* Names of other datacenters, asked for at their servers. */
struct dns_elsewhere {
        void *arg;
        /**
         * @done    called once unless cancelled, after return, with the answer or NULL.
         * returns  the call, or NULL when no server is known.
         */
        void *(*ask)(void *arg, const char *datacenter, enum dns_transport transport,
                     const struct dns_message *message,
                     void (*done)(void *done_arg, const uint8_t *answer, size_t len),
                     void *done_arg);
        void (*cancel)(void *take_call);
};

/* The only member of an answer when the servers do not know the query's token. */
#define DNS_FAILOVER_REFUSED "Refused"

/* Prepared queries that select nothing here and name other datacenters. */
struct dns_failover {
        void *arg;
        /**
         * @done    called once unless cancelled, after return, with the API's answer to the
         *          executed query, or NULL.
         * returns  the call, or NULL when there is no such query or datacenter.
         */
        void *(*ask)(void *arg, const char *name,
                     void (*done)(void *done_arg, const struct json_t *answer), void *done_arg);
        void (*cancel)(void *take_call);
};

/* Fresh entries for a table that the zone calls stale. */
struct dns_renewal {
        void *arg;
        /** @done  called once, perhaps before return, with NULL or an error. */
        void (*wait)(void *arg, void (*done)(void *done_arg, const char *error), void *done_arg);
};

enum dns_extent { DNS_WHOLE, DNS_PART, DNS_PART_CUT_OFF /* from the servers */ };

struct publisher_name;

/* A store that has only the services and nodes that were asked for. */
struct dns_misses {
        void *arg;
        enum dns_extent (*extent)(void *arg);
        /**
         * Have the store follow a name.
         * @has_rows  whether it has all of that name already.
         * @done      called once unless cancelled, after return, with the same.
         * returns    the call, or NULL when there is nothing to wait for.
         */
        void *(*fetch)(void *arg, const struct publisher_name *name, bool *has_rows,
                       void (*done)(void *done_arg, bool has_rows), void *done_arg);
        void (*cancel)(void *take_call);
};

struct dns_resolver_config {
        struct lictor_dataplane *dataplane; /* borrowed until stopped */
        struct publisher *publisher;        /* for templates; borrowed; may be NULL */
        struct recursor_config recursors;   /* copied; the zone says whether there are any */
        struct dns_elsewhere elsewhere;     /* ask may be NULL */
        struct dns_failover failover;       /* ask may be NULL */
        struct dns_failover
            virtual_ips;            /* likewise; asked for a service, answers {"Value": address} */
        struct dns_renewal renewal; /* wait may be NULL */
        struct dns_misses misses;   /* all zero for a store with the whole catalog */
};

/* One question. The caller sets the first members and zeroes the others. */
struct dns_job {
        struct dns_message message; /* the query, then its answer; its buffer is borrowed */
        enum dns_transport transport;
        bool has_source; /* else the question is from no client, and gets no view or subset */
        struct flat_address source;
        bool for_wan; /* answer names of this datacenter with addresses tagged for the WAN */
        struct acl_identity *identity; /* of a client whose rights are not the table's; borrowed */
        void (*done)(struct dns_job *job); /* once; the verdict says whether to send */

        struct dns_query query; /* the parsed message */
        uint64_t key_hash;      /* of the entry of a zone that answered, or 0 */
        struct dns_resolver *resolver;
        struct dns_job *next, **link;
        struct recursor_call *call;
        void *elsewhere;           /* a call to another datacenter */
        void *failover;            /* likewise */
        uint64_t failover_ms;      /* when that began */
        void *virtual_ip;          /* a call to the servers */
        void *miss;                /* likewise, through misses */
        void *delegated;           /* a call through held_queries */
        struct dns_job_wait *wait; /* for a renewal */
        enum dns_when_stale when_stale;
        bool unreached; /* the name's datacenter did not answer */
        struct dns_chase *chase;
};

/** returns  0 or a negative errno. context  the data plane's writer, like everything here. */
int dns_resolver_start(uv_loop_t *loop, const struct dns_resolver_config *config,
                       struct dns_resolver **out);

/** Replace the recursors. returns  0 or -ENOMEM, and then nothing has changed. */
int dns_resolver_configure(struct dns_resolver *resolver, const struct recursor_config *recursors);

/** Counters of questions to recursors since the start. */
void dns_resolver_stats(const struct dns_resolver *resolver, struct recursor_stats *out);

/** End every job without an answer, then the resolver; the loop's next turn frees it. NULL is
 * allowed. */
void dns_resolver_stop(struct dns_resolver *take_resolver);

/** Parse a new job's message. */
void dns_resolver_parse(struct dns_resolver *resolver, struct dns_job *job);

/**
 * Answer a parsed job in place from the tables; its done is not called.
 * returns  false when that is not enough: hand the job, or a copy of it, to dns_resolver_take.
 */
bool dns_resolver_answer(struct dns_job *job);

/** Finish a job by other means, then call its done, perhaps before return. */
void dns_resolver_take(struct dns_job *job);

/* Another process that answers in place of this one's servers; as struct dns_elsewhere. */
struct dns_held_queries {
        void *arg;
        void *(*ask)(void *arg, struct dns_job *job,
                     void (*done)(void *job, const uint8_t *answer, size_t len));
        void (*cancel)(void *take_call);
};

/** Pass to another process all questions that need servers, those under way included. @held_queries
 * copied.
 */
void dns_resolver_delegate(struct dns_resolver *resolver,
                           const struct dns_held_queries *held_queries);

/** Whether every job has ended. */
bool dns_resolver_is_idle(const struct dns_resolver *resolver);

#endif
