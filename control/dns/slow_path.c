#include "control/dns/slow_path.h"

#include <errno.h>
#include <stdlib.h>

#include "dataplane/port/port.h"

// Bursts answered before other events get their turn.
#define BURSTS_PER_TURN 16u

struct dns_slow {
        uv_poll_t poll;
        struct runtime *runtime;
        struct dns_resolver *resolver;
        uint64_t counts[DNS_SLOW_REASON_COUNT];
};

struct slow_job {
        struct dns_job job;
        struct runtime_slow_query *query;
        struct dns_slow *slow;
};

static void on_resolved(struct dns_job *done)
{
        struct slow_job *job = (struct slow_job *)done;

        job->query->message = done->message;
        job->query->key_hash = done->key_hash;
        runtime_slow_reply(job->slow->runtime, job->query);
        free(job);
}

// After the control thread's own attempt: what the table still cannot answer waits for a renewal.
static enum dns_slow_reason reason_of(const struct dns_job *job)
{
        switch (job->query.action) {
        case DNS_SAY_FOREIGN:
        case DNS_SAY_NO_REVERSE:
        case DNS_SAY_REVERSE_PARENT:
                return DNS_SLOW_RECURSOR;
        case DNS_SAY_ELSEWHERE:
                return DNS_SLOW_DATACENTER;
        case DNS_SAY_CONNECT:
        case DNS_SAY_VIRTUAL:
                return DNS_SLOW_MESH;
        default:
                break;
        }
        if (job->query.kind == DNS_KIND_QUERY)
                return DNS_SLOW_PREPARED_QUERY;
        if (job->query.kind == DNS_KIND_REVERSE)
                return DNS_SLOW_RECURSOR;
        return job->message.verdict == DNS_PUNT ? DNS_SLOW_STALE : DNS_SLOW_ALIAS;
}

static void answer(struct dns_slow *slow, struct runtime_slow_query *query)
{
        struct slow_job *job = calloc(1, sizeof(*job));
        bool is_answered;

        if (job == NULL) {
                query->message.verdict = DNS_DROP_NO_ROOM;
                runtime_slow_reply(slow->runtime, query);
                return;
        }
        job->job.message = query->message;
        job->job.transport = DNS_UDP;
        job->job.has_source = true;
        job->job.source = port_socket_source((const struct sockaddr *)&query->client);
        job->job.done = on_resolved;
        job->query = query;
        job->slow = slow;
        dns_resolver_parse(slow->resolver, &job->job);
        is_answered = dns_resolver_answer(&job->job);
        slow->counts[reason_of(&job->job)]++;
        if (is_answered)
                on_resolved(&job->job);
        else
                dns_resolver_take(&job->job);
}

static unsigned answer_burst(struct dns_slow *slow)
{
        struct runtime_slow_query *queries[SVC_BURST_MAX];
        unsigned count = runtime_slow_take(slow->runtime, queries, SVC_BURST_MAX);

        for (unsigned i = 0; i < count; i++)
                answer(slow, queries[i]);
        return count;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
        struct dns_slow *slow = poll->data;

        (void)events;
        if (status < 0)
                return;
        for (unsigned i = 0; i < BURSTS_PER_TURN; i++) {
                if (answer_burst(slow) == 0)
                        return;
        }
}

int dns_slow_start(uv_loop_t *loop, struct runtime *runtime, struct dns_resolver *resolver,
                   struct dns_slow **out)
{
        struct dns_slow *slow = calloc(1, sizeof(*slow));
        int ret;

        if (slow == NULL)
                return -ENOMEM;
        slow->runtime = runtime;
        slow->poll.data = slow;
        slow->resolver = resolver;
        ret = uv_poll_init(loop, &slow->poll, runtime_slow_fd(runtime));
        if (ret < 0) {
                free(slow);
                return ret;
        }
        ret = uv_poll_start(&slow->poll, UV_READABLE, on_readable);
        if (ret < 0) {
                dns_slow_stop(slow);
                return ret;
        }
        *out = slow;
        return 0;
}

void dns_slow_counts(const struct dns_slow *slow, uint64_t out[DNS_SLOW_REASON_COUNT])
{
        for (unsigned i = 0; i < DNS_SLOW_REASON_COUNT; i++)
                out[i] = slow != NULL ? slow->counts[i] : 0;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void dns_slow_stop(struct dns_slow *slow)
{
        if (slow == NULL)
                return;
        uv_poll_stop(&slow->poll);
        uv_close((uv_handle_t *)&slow->poll, on_closed);
}
