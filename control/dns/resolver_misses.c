// Names that a partial table lacks. Services and nodes are fetched, and are in the table from then
// on. Servers answer what cannot be fetched by a name: addresses, proxies and prepared queries.

#include "control/dns/question.h"
#include "control/dns/resolver_internal.h"
#include "dataplane/dns/dns_wire.h"
#include "lictor/bytes.h"

enum dns_extent dns_job_extent(const struct dns_job *job)
{
        const struct dns_misses *misses = &job->resolver->config.misses;

        return misses->extent != NULL ? misses->extent(misses->arg) : DNS_WHOLE;
}

bool dns_job_is_miss(const struct dns_job *job)
{
        return zone_of(job)->partial &&
               (job->query.action == DNS_LOOK_UP || job->query.action == DNS_SAY_CONNECT);
}

// A large service is published in steps, so the table may not have it yet.
static void on_fetched(void *arg, bool has_rows)
{
        struct dns_job *job = arg;
        struct publisher_name name;

        job->miss = NULL;
        job->unreached = !has_rows;
        dns_job_finish_with(job, has_rows && dns_question_name(&job->query, &name)
                                     ? publisher_compile_as(job->resolver->config.publisher,
                                                            job->identity, &name, false)
                                     : NULL);
}

static void fetch(struct dns_job *job, const struct publisher_name *name)
{
        const struct dns_misses *misses = &job->resolver->config.misses;
        bool has_rows = true;

        if (dns_job_extent(job) != DNS_WHOLE)
                job->miss = misses->fetch(misses->arg, name, &has_rows, on_fetched, job);
        job->unreached = job->miss == NULL && !has_rows;
        if (job->miss == NULL)
                dns_job_finish_with(job, NULL);
}

// An address that the catalog lacks is for this agent's own recursors.
static void on_server_answer(void *arg, const uint8_t *answer, size_t len)
{
        struct dns_job *job = arg;
        const bool has_answer = answer != NULL && len >= DNS_HEADER_LENGTH;

        job->elsewhere = NULL;
        job->unreached = !has_answer;
        if (job->query.action == DNS_LOOK_UP && zone_of(job)->recursion &&
            (!has_answer || load_be16(answer + 6) == 0))
                dns_job_recurse(job);
        else if (has_answer)
                dns_job_pass_on(job, answer, len);
        else
                dns_job_finish_with(job, NULL);
}

bool dns_job_take_miss(struct dns_job *job)
{
        const struct dns_elsewhere *servers = &job->resolver->config.elsewhere;
        const bool is_reverse =
            job->query.action == DNS_LOOK_UP && job->query.kind == DNS_KIND_REVERSE;
        struct publisher_name name;

        if (!dns_job_is_miss(job))
                return false;
        if ((is_reverse || job->query.action == DNS_SAY_CONNECT) &&
            dns_job_extent(job) != DNS_WHOLE) {
                job->elsewhere = servers->ask(servers->arg, "", job->transport, &job->message,
                                              on_server_answer, job);
                if (job->elsewhere == NULL)
                        on_server_answer(job, NULL, 0);
        } else if (is_reverse && zone_of(job)->recursion) {
                dns_job_recurse(job);
        } else if (!dns_question_name(&job->query, &name) || name.kind == PUBLISHER_MESH) {
                dns_job_finish_with(job, NULL);
        } else if (name.kind == PUBLISHER_QUERY) {
                return false;
        } else {
                fetch(job, &name);
        }
        return true;
}
