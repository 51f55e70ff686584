// DNSService: a DNS message in, its answer out.

#include <stdlib.h>
#include <string.h>

#include "control/api/grpc/services.h"
#include "control/base/bytes/memory.h"
#include "control/dns/resolver.h"

enum { QUERY_MESSAGE = 1, QUERY_PROTOCOL = 2, ANSWER_MESSAGE = 1 };
enum { PROTOCOL_TCP = 1, PROTOCOL_UDP = 2 };

struct resolving {
        struct dns_job job;
        struct grpc_call *call; // NULL once it is cancelled
        uint8_t data[UINT16_MAX];
};

static void forget(void *arg)
{
        struct resolving *resolving = arg;

        resolving->call = NULL;
}

static void on_resolved(struct dns_job *job)
{
        struct resolving *resolving = (struct resolving *)job;
        struct byte_buffer answer = BYTE_BUFFER_INIT;

        if (resolving->call != NULL && job->message.verdict == DNS_ANSWERED) {
                pb_put_bytes(&answer, ANSWER_MESSAGE, job->message.data, job->message.length);
                grpc_call_send_one(resolving->call, &answer);
                grpc_call_finish(resolving->call, GRPC_OK, "");
        } else if (resolving->call != NULL) {
                grpc_call_finish(resolving->call, GRPC_INTERNAL, "failure decoding dns request");
        }
        byte_buffer_fini(&answer);
        free(resolving);
}

void grpc_dns_query(void *owner, struct grpc_call *call, const uint8_t *request, size_t len)
{
        const struct pb_field message = pb_find(request, len, QUERY_MESSAGE, PB_BYTES);
        uint64_t protocol = pb_find(request, len, QUERY_PROTOCOL, PB_VARINT).value;
        const struct agent *agent = owner;
        struct resolving *resolving;

        if (!agent->started) {
                grpc_call_finish(call, GRPC_UNAVAILABLE, "the agent is starting");
                return;
        }
        if ((protocol != PROTOCOL_TCP && protocol != PROTOCOL_UDP) || message.len > UINT16_MAX) {
                grpc_call_finish(call, GRPC_INVALID_ARGUMENT, "error protocol type not set");
                return;
        }
        resolving = memory_get(sizeof(*resolving));
        resolving->call = call;
        resolving->job = (struct dns_job){.message = {.data = resolving->data,
                                                      .length = (uint16_t)message.len,
                                                      .capacity = UINT16_MAX},
                                          .transport = protocol == PROTOCOL_TCP ? DNS_TCP : DNS_UDP,
                                          .done = on_resolved};
        memcpy(resolving->data, message.bytes, message.len);
        grpc_call_on_cancel(call, forget, resolving);
        dns_resolver_parse(agent->dns_resolver, &resolving->job);
        if (dns_resolver_answer(&resolving->job))
                on_resolved(&resolving->job);
        else
                dns_resolver_take(&resolving->job);
}
