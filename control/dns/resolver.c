#include "control/dns/resolver.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "control/base/json/json_text.h"
#include "control/dns/question.h"
#include "control/dns/resolver_internal.h"
#include "control/state/acl/identity.h"
#include "dataplane/dns/auth/auth.h"
#include "dataplane/dns/dns_answer.h"
#include "dataplane/plane/plane.h"
#include "lictor/bytes.h"

static bool is_refused(const struct dns_job *job)
{
        const struct publisher *publisher = job->resolver->config.publisher;
        struct publisher_name name;

        return publisher != NULL && dns_question_name(&job->query, &name) &&
               publisher_refuses(publisher, job->identity, &name);
}

struct dns_env dns_job_env(const struct dns_job *job, bool answer_all)
{
        const struct lictor_dataplane *dataplane = job->resolver->config.dataplane;
        struct dns_env env = {
            .zone = plane_zone(dataplane),
            .table = job->identity == NULL ? plane_table(dataplane) : NULL,
            .random = &job->resolver->random,
            .now_s = (uint32_t)time(NULL),
            .transport = job->transport,
            .follow_aliases = true,
            .mesh_names = job->query.action == DNS_SAY_VIRTUAL ||
                          (job->query.action == DNS_SAY_CONNECT &&
                           (is_refused(job) || dns_job_extent(job) != DNS_WHOLE)),
            .answer_all = answer_all,
            .when_stale = job->when_stale,
            .unreached = job->unreached,
        };

        plane_fill_env(dataplane, &env);
        if (job->has_source)
                env.client = dns_policy_client(env.policy, job->source, &job->query);
        return env;
}

// Answer from the tables; with answer_all there is an answer to everything.
static void respond(struct dns_job *job, bool answer_all)
{
        struct dns_env env = dns_job_env(job, answer_all);

        env.key_hashes = &job->key_hash;
        dns_respond(&env, &job->message, &job->query);
}

// Answer from an entry outside the table. returns  false without one.
static bool respond_with(struct dns_job *job, struct svc_entry *take_entry, bool for_wan)
{
        struct dns_env env = dns_job_env(job, true);

        if (take_entry == NULL)
                return false;
        // Aliases are not followed for the WAN: the table has this datacenter's own addresses.
        if (for_wan)
                env.table = NULL;
        dns_answer(&env, &job->message, &job->query, take_entry);
        plane_discard(job->resolver->config.dataplane, take_entry);
        return true;
}

static bool is_for_further_zone(const struct dns_job *job)
{
        const struct dns_env env = dns_job_env(job, false);

        return auth_covers(&env, &job->message, &job->query);
}

static bool is_stale(const struct dns_job *job)
{
        return zone_of(job)->stale && job->when_stale != DNS_STALE_ANSWER &&
               (job->query.action == DNS_LOOK_UP || is_for_further_zone(job));
}

// Answer for the mesh, with WAN addresses, or with the client's own rights. returns  false when the
// table will do, or nothing is found here.
static bool respond_compiled(struct dns_job *job)
{
        struct publisher_name name;

        if (job->resolver->config.publisher == NULL || dns_job_extent(job) != DNS_WHOLE)
                return false;
        return (job->for_wan || job->identity != NULL || job->query.action == DNS_SAY_CONNECT) &&
               !is_stale(job) && dns_question_name(&job->query, &name) &&
               respond_with(job,
                            publisher_compile_as(job->resolver->config.publisher, job->identity,
                                                 &name, job->for_wan),
                            job->for_wan);
}

void dns_job_finish(struct dns_job *job)
{
        *job->link = job->next;
        if (job->next != NULL)
                job->next->link = job->link;
        free(job->chase);
        job->done(job);
}

// The host names in an answer that other name servers know. returns  how many.
unsigned dns_job_find_hosts(const struct dns_job *job,
                            struct dns_message_host hosts[DNS_MESSAGE_HOSTS_MAX])
{
        const struct dns_zone *zone = zone_of(job);

        if (!zone->recursion || job->message.verdict != DNS_ANSWERED || is_for_further_zone(job))
                return 0;
        return dns_message_open_hosts(zone, job->message.data, job->message.length, hosts);
}

// Answer with what is known here, for nobody else is left to ask.
static void finish_alone(struct dns_job *job)
{
        respond(job, true);
        dns_job_chase_hosts(job);
}

static void finish_refused(struct dns_job *job)
{
        const struct dns_env env = dns_job_env(job, true);

        dns_answer_failed(&env, &job->message, &job->query);
        dns_job_finish(job);
}

void dns_job_pass_on(struct dns_job *job, const uint8_t *answer, size_t len)
{
        if (len > dns_job_limits(job).size) {
                // Header and question alone: the client asks again over TCP.
                store_be16(job->message.data + 2, (uint16_t)(load_be16(answer + 2) | DNS_FLAG_TC));
                memset(job->message.data + 6, 0, DNS_HEADER_LENGTH - 6);
                len = job->query.end;
        } else {
                memcpy(job->message.data, answer, len);
        }
        job->message.length = (uint16_t)len;
        job->message.rcode = answer[3] & 15;
        job->message.verdict = DNS_ANSWERED;
        // Rows of another datacenter may name hosts that nobody has looked up yet.
        if (job->query.action == DNS_SAY_ELSEWHERE)
                dns_job_chase_hosts(job);
        else
                dns_job_finish(job);
}

static void on_answer(void *arg, const uint8_t *answer, size_t len)
{
        struct dns_job *job = arg;

        job->call = NULL;
        if (answer != NULL)
                dns_job_pass_on(job, answer, len);
        else
                finish_alone(job);
}

void dns_job_recurse(struct dns_job *job)
{
        job->call = recursor_ask(job->resolver->recursor, job->message.data, job->message.length,
                                 job->transport == DNS_TCP, false, on_answer, job);
        if (job->call == NULL)
                finish_alone(job);
}

void dns_job_finish_with(struct dns_job *job, struct svc_entry *take_entry)
{
        if (!respond_with(job, take_entry, false))
                respond(job, true);
        dns_job_chase_hosts(job);
}

static void on_failover(void *arg, const struct json_t *answer)
{
        struct dns_job *job = arg;
        struct publisher_name name;
        struct svc_entry *entry = NULL;

        job->failover = NULL;
        job->unreached = answer == NULL && dns_job_extent(job) == DNS_PART_CUT_OFF;
        if (json_object_get(answer, DNS_FAILOVER_REFUSED) != NULL) {
                finish_refused(job);
                return;
        }
        if (answer != NULL && dns_question_name(&job->query, &name))
                entry =
                    publisher_compile_answer(job->resolver->config.publisher, name.name, answer);
        if (entry != NULL)
                dns_job_finish_query(job, name.name, entry, PUBLISHER_REMOTE);
        else
                finish_alone(job);
}

// A query that is not in the table: a template takes its name, or it selects nothing here.
static void resolve_query(struct dns_job *job, const struct publisher_name *name)
{
        const struct dns_failover *failover = &job->resolver->config.failover;
        struct publisher *publisher = job->resolver->config.publisher;
        struct svc_entry *entry =
            publisher == NULL ? NULL : publisher_compile_as(publisher, job->identity, name, false);

        if (entry != NULL) {
                dns_job_finish_query(job, name->name, entry, PUBLISHER_LOCAL);
                return;
        }
        if (publisher != NULL && publisher_query_failed(publisher)) {
                finish_refused(job);
                return;
        }
        job->failover_ms = uv_now(job->resolver->expiry.loop);
        // Other datacenters would be asked with this agent's token.
        if (publisher != NULL && failover->ask != NULL && job->identity == NULL)
                job->failover = failover->ask(failover->arg, name->name, on_failover, job);
        if (job->failover == NULL)
                finish_alone(job);
}

static void on_elsewhere(void *arg, const uint8_t *answer, size_t len)
{
        struct dns_job *job = arg;

        job->elsewhere = NULL;
        job->unreached = answer == NULL || len < DNS_HEADER_LENGTH;
        if (!job->unreached)
                dns_job_pass_on(job, answer, len);
        else
                finish_alone(job);
}

static void on_virtual_ip(void *arg, const struct json_t *answer)
{
        struct dns_job *job = arg;
        const struct dns_env env = dns_job_env(job, true);
        uint8_t address[4];

        job->virtual_ip = NULL;
        job->unreached = answer == NULL;
        if (inet_pton(AF_INET, json_text(answer, "Value"), address) == 1)
                dns_answer_virtual(&env, &job->message, &job->query, address);
        else
                respond(job, true);
        dns_job_finish(job);
}

static void resolve_virtual(struct dns_job *job)
{
        const struct dns_failover *servers = &job->resolver->config.virtual_ips;
        const uint8_t *label = job->query.text + DNS_QUERY_NAME;
        char service[64] = "";

        memcpy(service, label + 1, label[0]);
        if (servers->ask != NULL && strlen(service) == label[0] &&
            acl_allows(job->identity, ACL_SERVICE, ACL_READ, service))
                job->virtual_ip = servers->ask(servers->arg, service, on_virtual_ip, job);
        if (job->virtual_ip == NULL)
                finish_alone(job);
}

static void on_delegated(void *arg, const uint8_t *answer, size_t len)
{
        struct dns_job *job = arg;

        job->delegated = NULL;
        job->message.verdict = DNS_DROP_NO_ROOM;
        if (len >= DNS_HEADER_LENGTH)
                dns_job_pass_on(job, answer, len);
        else
                dns_job_finish(job);
}

static void delegate(struct dns_job *job)
{
        job->delegated =
            job->resolver->held_queries.ask(job->resolver->held_queries.arg, job, on_delegated);
        if (job->delegated == NULL)
                on_delegated(job, NULL, 0);
}

static bool needs_servers(const struct dns_job *job)
{
        struct publisher_name name;
        char datacenter[64];

        return is_stale(job) || dns_job_is_miss(job) || job->query.action == DNS_SAY_VIRTUAL ||
               dns_question_datacenter(&job->query, datacenter) ||
               (dns_question_name(&job->query, &name) && name.kind == PUBLISHER_QUERY);
}

static void resolve(struct dns_job *job)
{
        const struct dns_elsewhere *elsewhere = &job->resolver->config.elsewhere;
        struct publisher_name name;
        char datacenter[64];

        // The table was fresh when the question came: it may be answered from afterwards.
        job->when_stale = DNS_STALE_ANSWER;
        if (job->query.action == DNS_SAY_VIRTUAL) {
                resolve_virtual(job);
                return;
        }
        if (is_refused(job)) {
                finish_refused(job);
                return;
        }
        if (dns_job_take_miss(job))
                return;
        if (dns_question_name(&job->query, &name) && name.kind == PUBLISHER_QUERY) {
                resolve_query(job, &name);
                return;
        }
        if (job->query.action == DNS_SAY_CONNECT) {
                finish_alone(job);
                return;
        }
        if (!dns_question_datacenter(&job->query, datacenter)) {
                dns_job_recurse(job);
                return;
        }
        if (elsewhere->ask != NULL && job->identity == NULL)
                job->elsewhere = elsewhere->ask(elsewhere->arg, datacenter, job->transport,
                                                &job->message, on_elsewhere, job);
        if (job->elsewhere == NULL)
                finish_alone(job);
}

// Given to a renewal, which may outlive the job.
struct dns_job_wait {
        struct dns_job *job; // NULL after its end
};

static void on_renewed(void *arg, const char *error)
{
        struct dns_job_wait *wait = arg;
        struct dns_job *job = wait->job;

        free(wait);
        if (job == NULL)
                return;
        job->wait = NULL;
        job->when_stale = error == NULL ? DNS_STALE_ANSWER : DNS_STALE_FAIL;
        if (!respond_compiled(job))
                respond(job, error != NULL);
        if (job->message.verdict == DNS_PUNT)
                resolve(job);
        else
                dns_job_chase_hosts(job);
}

static void renew(struct dns_job *job)
{
        const struct dns_renewal *renewal = &job->resolver->config.renewal;

        job->wait = renewal->wait != NULL ? malloc(sizeof(*job->wait)) : NULL;
        if (job->wait == NULL) {
                job->when_stale = DNS_STALE_FAIL;
                finish_alone(job);
                return;
        }
        job->wait->job = job;
        renewal->wait(renewal->arg, on_renewed, job->wait);
}

void dns_resolver_parse(struct dns_resolver *resolver, struct dns_job *job)
{
        job->resolver = resolver;
        dns_parse(zone_of(job), &job->message, &job->query);
}

bool dns_resolver_answer(struct dns_job *job)
{
        struct dns_message_host hosts[DNS_MESSAGE_HOSTS_MAX];

        if (!respond_compiled(job))
                respond(job, false);
        return job->message.verdict != DNS_PUNT && dns_job_find_hosts(job, hosts) == 0;
}

void dns_resolver_take(struct dns_job *job)
{
        struct dns_resolver *resolver = job->resolver;

        job->next = resolver->jobs;
        job->link = &resolver->jobs;
        if (job->next != NULL)
                job->next->link = &job->next;
        resolver->jobs = job;
        if (job->message.verdict != DNS_PUNT)
                dns_job_chase_hosts(job);
        else if (resolver->held_queries.ask != NULL && needs_servers(job))
                delegate(job);
        else if (is_stale(job))
                renew(job);
        else
                resolve(job);
}

int dns_resolver_start(uv_loop_t *loop, const struct dns_resolver_config *config,
                       struct dns_resolver **out)
{
        struct dns_resolver *resolver = calloc(1, sizeof(*resolver));
        int ret = -EIO;

        if (resolver == NULL)
                return -ENOMEM;
        resolver->config = *config;
        if (getrandom(&resolver->random, sizeof(resolver->random), 0) == sizeof(resolver->random))
                ret = recursor_create(loop, &config->recursors, &resolver->recursor);
        if (ret < 0) {
                free(resolver);
                return ret;
        }
        uv_timer_init(loop, &resolver->expiry);
        resolver->expiry.data = resolver;
        *out = resolver;
        return 0;
}

int dns_resolver_configure(struct dns_resolver *resolver, const struct recursor_config *recursors)
{
        return recursor_configure(resolver->recursor, recursors);
}

void dns_resolver_stats(const struct dns_resolver *resolver, struct recursor_stats *out)
{
        recursor_stats(resolver->recursor, out);
}

static void cancel_server_call(const struct dns_resolver *resolver, struct dns_job *job)
{
        if (job->elsewhere != NULL)
                resolver->config.elsewhere.cancel(job->elsewhere);
        if (job->wait != NULL)
                job->wait->job = NULL;
        if (job->failover != NULL)
                resolver->config.failover.cancel(job->failover);
        if (job->virtual_ip != NULL)
                resolver->config.virtual_ips.cancel(job->virtual_ip);
        if (job->miss != NULL)
                resolver->config.misses.cancel(job->miss);
        job->elsewhere = job->failover = job->virtual_ip = job->miss = job->wait = NULL;
}

void dns_resolver_delegate(struct dns_resolver *resolver,
                           const struct dns_held_queries *held_queries)
{
        resolver->held_queries = *held_queries;
        for (struct dns_job *job = resolver->jobs, *next; job != NULL; job = next) {
                next = job->next;
                if (job->call != NULL)
                        continue;
                cancel_server_call(resolver, job);
                delegate(job);
        }
}

bool dns_resolver_is_idle(const struct dns_resolver *resolver)
{
        return resolver->jobs == NULL;
}

static void on_closed(uv_handle_t *expiry)
{
        free(expiry->data);
}

void dns_resolver_stop(struct dns_resolver *resolver)
{
        if (resolver == NULL)
                return;
        while (resolver->jobs != NULL) {
                struct dns_job *job = resolver->jobs;

                recursor_cancel(job->call);
                cancel_server_call(resolver, job);
                if (job->delegated != NULL)
                        resolver->held_queries.cancel(job->delegated);
                job->message.verdict = DNS_DROP_NO_ROOM;
                dns_job_finish(job);
        }
        recursor_destroy(resolver->recursor);
        uv_close((uv_handle_t *)&resolver->expiry, on_closed);
}
