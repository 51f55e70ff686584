// Answers from the entries that were compiled for templates and fail-over. When such a name
// repeats, the publisher leaves it to the workers for a while.

#include "control/dns/resolver_internal.h"
#include "dataplane/dns/dns_answer.h"

static void on_expiry(uv_timer_t *timer)
{
        const struct dns_resolver *resolver = timer->data;
        const uint64_t now_ms = uv_now(timer->loop);
        const uint64_t next_ms = publisher_expire(resolver->config.publisher, now_ms);

        // With no delay at all the timer would run again in the same turn.
        if (next_ms != UINT64_MAX)
                uv_timer_start(timer, on_expiry, next_ms > now_ms ? next_ms - now_ms : 1, 0);
}

void dns_job_finish_query(struct dns_job *job, const char *name, struct svc_entry *take_entry,
                          enum publisher_origin origin)
{
        struct dns_resolver *resolver = job->resolver;
        const struct dns_env env = dns_job_env(job, true);

        dns_answer(&env, &job->message, &job->query, take_entry);
        if (job->identity == NULL) {
                const struct publisher_question question = {name, origin, job->failover_ms,
                                                            uv_now(resolver->expiry.loop)};

                publisher_offer(resolver->config.publisher, &question, take_entry);
                on_expiry(&resolver->expiry);
        } else {
                plane_discard(resolver->config.dataplane, take_entry);
        }
        dns_job_chase_hosts(job);
}
