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
struct dns_message_limits dns_job_limits(const struct dns_job *job);
unsigned dns_job_find_hosts(const struct dns_job *job,
                            struct dns_message_host hosts[DNS_MESSAGE_HOSTS_MAX]);

// resolver_queries.c
void dns_job_finish_query(struct dns_job *job, const char *name, struct svc_entry *take_entry,
                          enum publisher_origin origin);

// resolver_hosts.c
void dns_job_chase_hosts(struct dns_job *job);

#endif
