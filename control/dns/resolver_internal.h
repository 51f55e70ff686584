#ifndef CONTROL_DNS_RESOLVER_INTERNAL_H
#define CONTROL_DNS_RESOLVER_INTERNAL_H

#include "control/dns/message.h"
#include "control/dns/publisher/publisher_repeated.h"
#include "control/dns/resolver.h"
#include "dataplane/plane/plane.h"

struct dns_resolver {
        struct dns_resolver_config config;
        struct recursor *recursor;
        struct dns_random random;
        struct dns_job *jobs;
        uv_timer_t expiry; // of the names of queries that were offered to the publisher
        struct dns_held_queries held_queries; // ask is NULL without one
};

static inline const struct dns_zone *zone_of(const struct dns_job *job)
{
        return plane_zone(job->resolver->config.dataplane);
}

// resolver.c
struct dns_env dns_job_env(const struct dns_job *job, bool answer_all);
void dns_job_finish(struct dns_job *job);
// Answer from an entry, or with NULL from the table alone, and finish.
void dns_job_finish_with(struct dns_job *job, struct svc_entry *take_entry);
// Send on another name server's answer, cut to the client's limit.
void dns_job_pass_on(struct dns_job *job, const uint8_t *answer, size_t len);
void dns_job_recurse(struct dns_job *job);
unsigned dns_job_find_hosts(const struct dns_job *job,
                            struct dns_message_host hosts[DNS_MESSAGE_HOSTS_MAX]);

// resolver_queries.c
void dns_job_finish_query(struct dns_job *job, const char *name, struct svc_entry *take_entry,
                          enum publisher_origin origin);

// resolver_hosts.c
// The client's limits on the answer's size and number of records.
struct dns_message_limits dns_job_limits(const struct dns_job *job);
void dns_job_chase_hosts(struct dns_job *job);

// resolver_misses.c
enum dns_extent dns_job_extent(const struct dns_job *job);
// Whether a punted question may be one that the table lacks the rows for.
bool dns_job_is_miss(const struct dns_job *job);
// returns  false when it is to be resolved as at any agent.
bool dns_job_take_miss(struct dns_job *job);

#endif
