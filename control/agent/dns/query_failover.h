#ifndef LICTOR_AGENT_DNS_QUERY_FAILOVER_H
#define LICTOR_AGENT_DNS_QUERY_FAILOVER_H

/**
 * Carries out prepared queries in other datacenters when they select nothing in this one, one after
 * the other until one has an instance. The definition is sent along, as those datacenters may not
 * have it.
 *
 * context  the control thread.
 */

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "control/base/msgpack/pack.h"

/* The path at which servers take queries of other datacenters. */
#define QUERY_FAILOVER_PATH "/v1/internal/query"

struct agent;
struct dns_failover;
struct query_failover;

struct query_failover_options {
        const json_t *definition; /* with the template filled in */
        const char *origin;       /* the node whose agent was asked */
        const char *token;        /* the secret of the caller */
        bool connect;
        size_t limit; /* of instances; 0 or SIZE_MAX: none */
        /* Gives the answer of Consul's servers the API's shape. NULL: it keeps that of the RPC. */
        json_t *(*shape)(void *arg, struct pack_slice body);
};

/**
 * How a query ended; called exactly once unless cancelled, never before query_failover_start
 * returns.
 * @take_answer  as the API answers: the first with instances, else the last one. NULL: no
 *               datacenter answered.
 * @asked        how many datacenters were asked.
 */
typedef void (*query_failover_done_fn)(void *arg, json_t *take_answer, unsigned asked);

/**
 * Ask the datacenters that the definition's Failover selects: the nearest, then the listed ones.
 * returns  valid until done or cancelled; NULL without a datacenter or memory.
 */
struct query_failover *query_failover_start(struct agent *agent,
                                            const struct query_failover_options *wish,
                                            query_failover_done_fn done, void *arg);

/**
 * The answer that a client gets in the end, from the arguments of query_failover_done_fn: without
 * instances when nobody answered.
 */
json_t *query_failover_answer(const struct agent *agent, json_t *take_answer, unsigned asked);

/* Where an answer that no other datacenter was asked for says it comes from. */
struct query_source {
        const char *datacenter, *peer; /* one of them is "" */
        unsigned failovers;
};

/** A query that finds nothing has tried its peers in vain, as nothing is imported. */
struct query_source query_failover_source(const struct agent *agent, const json_t *definition,
                                          bool found);

/** Cancel a query; done is not called. */
void query_failover_cancel(struct query_failover *take_query);

/** The same for DNS. */
void query_failover_dns(struct agent *agent, struct dns_failover *out);

#endif
