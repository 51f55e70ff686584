// Completes an answer with the addresses of hosts outside the zone, which recursors know.

#include <stdlib.h>
#include <string.h>

#include "control/dns/resolver_internal.h"

struct dns_message_limits dns_job_limits(const struct dns_job *job)
{
        const struct dns_zone *zone = zone_of(job);
        struct dns_message_limits limits = {.size = job->message.capacity,
                                            .answer_max = UINT16_MAX,
                                            .compress = !zone->disable_compression};
        unsigned udp_size = job->query.udp_size;

        if (job->transport != DNS_UDP)
                return limits;
        if (udp_size <= DNS_UDP_PLAIN_MAX) {
                limits.answer_max = zone->udp_answer_limit;
                udp_size = DNS_UDP_PLAIN_MAX;
        }
        if (udp_size < limits.size)
                limits.size = udp_size;
        return limits;
}

// The host names an answer leads to, looked up one after the other.
struct dns_chase {
        struct dns_message_host hosts[DNS_MESSAGE_HOSTS_MAX];
        unsigned host_count;
        unsigned next;
        struct dns_message_taking taking;
        struct dns_message_added added;
};

static void ask_next_host(struct dns_job *job);

static void add_found(struct dns_job *job)
{
        const struct dns_message_limits limits = dns_job_limits(job);
        uint8_t *bytes = malloc(job->message.capacity);
        size_t len = 0;

        if (bytes != NULL)
                len = dns_message_add(job->message.data, job->message.length, &job->chase->added,
                                      &limits, bytes);
        // On failure the answer goes out without the hosts' addresses.
        if (len > 0) {
                memcpy(job->message.data, bytes, len);
                job->message.length = (uint16_t)len;
        }
        free(bytes);
        dns_job_finish(job);
}

static void on_host_answer(void *arg, const uint8_t *answer, size_t len)
{
        struct dns_job *job = arg;
        const struct dns_message_host *host = &job->chase->hosts[job->chase->next - 1];

        job->call = NULL;
        if (answer != NULL) {
                job->chase->taking.beside = host->is_target;
                dns_message_gather(answer, len, &job->chase->taking, &job->chase->added);
        }
        ask_next_host(job);
}

static void ask_next_host(struct dns_job *job)
{
        struct dns_chase *chase = job->chase;

        while (chase->next < chase->host_count) {
                uint8_t query[300];
                size_t len = dns_message_ask(&chase->hosts[chase->next++], query);

                job->call = recursor_ask(job->resolver->recursor, query, len,
                                         job->transport == DNS_TCP, true, on_host_answer, job);
                if (job->call != NULL)
                        return;
        }
        add_found(job);
}

// Look up the hosts an answer leads to, then finish.
void dns_job_chase_hosts(struct dns_job *job)
{
        struct dns_chase *chase = zone_of(job)->recursion ? calloc(1, sizeof(*chase)) : NULL;

        job->chase = chase;
        if (chase != NULL)
                chase->host_count = dns_job_find_hosts(job, chase->hosts);
        if (chase == NULL || chase->host_count == 0) {
                dns_job_finish(job);
                return;
        }
        dns_message_taking_init(&job->query, job->message.data, job->message.length,
                                &chase->taking);
        ask_next_host(job);
}
