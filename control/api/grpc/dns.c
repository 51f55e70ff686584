// DNSService: a DNS message in, its answer out.

#include <stdlib.h>
#include <string.h>

#include "control/api/grpc/services.h"
#include "control/base/bytes/memory.h"
#include "control/dns/resolver.h"
#include "dataplane/guard/guard.h"
#include "dataplane/port/port.h"
#include "dataplane/runtime/runtime.h"

enum { QUERY_MESSAGE = 1, QUERY_PROTOCOL = 2, ANSWER_MESSAGE = 1 };
enum { PROTOCOL_TCP = 1, PROTOCOL_UDP = 2 };

struct resolving {
        struct dns_job job;
        struct task *task; // NULL once it is cancelled
        uint8_t data[UINT16_MAX];
};

static void forget(struct task *task)
{
        struct resolving *resolving = task->awaited;

        resolving->task = NULL;
}

static void on_resolved(struct dns_job *job)
{
        struct resolving *resolving = (struct resolving *)job;

        if (resolving->task != NULL && job->message.verdict == DNS_ANSWERED)
                task_resume(
                    resolving->task, NULL,
                    json_stringn_nocheck((const char *)resolving->data, job->message.length));
        else if (resolving->task != NULL)
                task_resume(resolving->task, ERROR_SAYING("failure decoding dns request"), NULL);
        free(resolving);
}

static void answer(struct task *task)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;

        pb_put_bytes(&message, ANSWER_MESSAGE, json_string_value(task->result),
                     json_string_length(task->result));
        grpc_answer(task, &message);
}

// Source lists and the client's rate hold as over TCP. A cookie is between a proxy's own client
// and the proxy, so the guard does not see the message. returns  false when the task has ended.
static bool pass_guard(struct task *task, const struct sockaddr *peer)
{
        struct guard *guard = runtime_guard(task->agent->runtime);
        struct dns_message unseen = {0};
        struct guard_ticket ticket;

        if (guard == NULL || peer->sa_family == AF_UNIX ||
            guard_admit(guard, &unseen, port_socket_source(peer), DNS_TCP, &ticket))
                return true;
        if (unseen.verdict == DNS_DROP_DENIED)
                grpc_refuse(task, GRPC_PERMISSION_DENIED, "this address may not ask DNS questions");
        else
                grpc_refuse(task, GRPC_RESOURCE_EXHAUSTED,
                            "too many DNS questions from this network");
        return false;
}

void grpc_dns_query(struct task *task)
{
        const struct pb_field message = grpc_field(task, QUERY_MESSAGE, PB_BYTES);
        uint64_t protocol = grpc_field(task, QUERY_PROTOCOL, PB_VARINT).value;
        uint16_t length = message.len <= UINT16_MAX ? (uint16_t)message.len : 0;
        struct grpc_job *job = task->data;
        struct resolving *resolving;

        if (protocol != PROTOCOL_TCP && protocol != PROTOCOL_UDP) {
                grpc_refuse(task, GRPC_INVALID_ARGUMENT,
                            "error protocol type not set: PROTOCOL_UNSET_UNSPECIFIED");
                return;
        }
        if (!pass_guard(task, grpc_call_peer(job->call)))
                return;
        job->failure = GRPC_INTERNAL;
        resolving = memory_get(sizeof(*resolving));
        resolving->task = task;
        resolving->job = (struct dns_job){
            .message = {.data = resolving->data, .length = length, .capacity = UINT16_MAX},
            .transport = protocol == PROTOCOL_TCP ? DNS_TCP : DNS_UDP,
            .done = on_resolved};
        memcpy(resolving->data, message.bytes, length);
        task_suspend(task, forget, answer);
        task->awaited = resolving;
        dns_resolver_parse(task->agent->dns_resolver, &resolving->job);
        if (dns_resolver_answer(&resolving->job))
                on_resolved(&resolving->job);
        else
                dns_resolver_take(&resolving->job);
}
