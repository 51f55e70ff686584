#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/local_tokens.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/dns/via_consul.h"
#include "control/agent/rpc_client.h"
#include "control/dns/question.h"
#include "control/dns/resolver.h"
#include "control/wire/relay/relay.h"
#include "control/wire/relay/relay_server.h"
#include "dataplane/dns/dns_wire.h"
#include "lictor/bytes.h"

#define HEAD     3u /* bytes before the message: options, and the answer's capacity */
#define OVER_TCP 1u
#define FOR_WAN  2u

// --- Asking.

struct asking {
        struct agent *agent;
        struct relay_call *call;       // to Lictor's servers, or
        struct dns_via_consul *lookup; // at Consul's
        char datacenter[64];
        const char *secret; // borrowed until the question is sent
        void (*done)(void *arg, const uint8_t *answer, size_t len);
        void *arg;
};

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct asking *asking = arg;

        // Invented names do not count as use of a datacenter.
        if (error == RELAY_OK && len > 3 && (bytes[3] & 15) == DNS_NOERROR)
                datacenters_note(asking->agent->datacenters, asking->datacenter);
        if (error == RELAY_OK && len > 0)
                asking->done(asking->arg, bytes, len);
        else
                asking->done(asking->arg, NULL, 0);
        free(asking);
}

// A client asks a server of its own datacenter, which relays the question.
static void ask_lictor(struct asking *asking, uint8_t options, const struct dns_message *message)
{
        const struct agent *agent = asking->agent;
        struct relay_question question = {.kind = RELAY_DNS,
                                          .datacenter =
                                              agent->server != NULL ? asking->datacenter : "",
                                          .repeatable = true,
                                          .token = acl_need_tokens(agent) ? asking->secret : NULL};
        struct byte_buffer bytes = BYTE_BUFFER_INIT;
        uint8_t head[HEAD] = {options};

        store_be16(head + 1, message->capacity);
        byte_buffer_append(&bytes, head, sizeof(head));
        byte_buffer_append(&bytes, message->data, message->length);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        asking->call = relay_start(agent->relay, &question,
                                   &(struct relay_events){.arg = asking, .done = on_done});
        byte_buffer_fini(&bytes);
}

static void on_looked_up(void *arg, const uint8_t *answer, size_t len)
{
        struct asking *asking = arg;

        asking->done(asking->arg, answer, len);
        free(asking);
}

static void ask_consul(struct asking *asking, uint8_t options, const struct dns_message *message)
{
        const struct dns_via_consul_question question = {.datacenter = asking->datacenter,
                                                         .token = asking->secret,
                                                         .message = message,
                                                         .transport =
                                                             options & OVER_TCP ? DNS_TCP : DNS_UDP,
                                                         .for_wan = (options & FOR_WAN) != 0,
                                                         .done = on_looked_up,
                                                         .arg = asking};

        asking->lookup = dns_via_consul_ask(asking->agent, &question);
}

static struct asking *start_asking(struct agent *agent, const char *secret, const char *datacenter,
                                   uint8_t options, const struct dns_message *message,
                                   void (*done)(void *, const uint8_t *, size_t), void *done_arg)
{
        struct asking *asking;

        if (agent->server != NULL && !agent_remembers_datacenter(agent, datacenter))
                return NULL;
        asking = calloc(1, sizeof(*asking));
        if (asking == NULL)
                return NULL;
        *asking = (struct asking){.agent = agent,
                                  .secret = acl_remote_secret(agent->acl_resolver, secret),
                                  .done = done,
                                  .arg = done_arg};
        snprintf(asking->datacenter, sizeof(asking->datacenter), "%s", datacenter);
        if (agent_asks_consul(agent, datacenter))
                ask_consul(asking, options, message);
        else
                ask_lictor(asking, options, message);
        if (asking->call != NULL || asking->lookup != NULL)
                return asking;
        free(asking);
        return NULL;
}

static void *ask(void *arg, const char *datacenter, enum dns_transport transport,
                 const struct dns_message *message,
                 void (*done)(void *done_arg, const uint8_t *answer, size_t len), void *done_arg)
{
        struct agent *agent = arg;
        unsigned options = (transport == DNS_TCP ? OVER_TCP : 0) |
                           (agent->config->translate_wan_addresses ? FOR_WAN : 0);

        return start_asking(agent, acl_own_secret(agent, OWN_TOKEN_DNS), datacenter,
                            (uint8_t)options, message, done, done_arg);
}

static void cancel(void *take_call)
{
        struct asking *asking = take_call;

        if (asking->lookup != NULL)
                dns_via_consul_cancel(asking->lookup);
        else
                relay_cancel(asking->call);
        free(asking);
}

void dns_via_relay(struct agent *agent, struct dns_elsewhere *out)
{
        *out = (struct dns_elsewhere){agent, ask, cancel};
}

// --- Answering.

struct answering {
        struct dns_job job;
        struct relay_incoming *incoming; /* NULL once cancelled */
        uint8_t data[];
};

static void forget(void *arg)
{
        struct answering *answering = arg;

        answering->incoming = NULL;
}

static void send_answer(void *take_answering, const uint8_t *answer, size_t len)
{
        struct answering *answering = take_answering;
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (answering->incoming != NULL) {
                relay_incoming_on_cancel(answering->incoming, NULL, NULL);
                byte_buffer_append(&bytes, answer, len);
                relay_incoming_answer(answering->incoming, &bytes);
        }
        acl_identity_release(answering->job.identity);
        free(answering);
}

static void on_resolved(struct dns_job *done)
{
        const struct dns_message *message = &done->message;

        send_answer(done, message->data, message->verdict == DNS_ANSWERED ? message->length : 0);
}

static struct answering *make_answering(const uint8_t *bytes, size_t len)
{
        uint16_t capacity = len >= HEAD ? load_be16(bytes + 1) : 0;
        struct answering *answering;

        if (len < HEAD || bytes[0] > (OVER_TCP | FOR_WAN) || len - HEAD > capacity)
                return NULL;
        answering = calloc(1, sizeof(*answering) + capacity);
        if (answering == NULL)
                return NULL;
        answering->job.transport = bytes[0] & OVER_TCP ? DNS_TCP : DNS_UDP;
        answering->job.for_wan = (bytes[0] & FOR_WAN) != 0;
        answering->job.done = on_resolved;
        answering->job.message = (struct dns_message){
            .data = answering->data, .length = (uint16_t)(len - HEAD), .capacity = capacity};
        memcpy(answering->data, bytes + HEAD, len - HEAD);
        return answering;
}

void dns_via_relay_serve(struct agent *agent, struct relay_incoming *take_incoming,
                         const uint8_t *bytes, size_t len, const struct acl_hold *http_client)
{
        struct answering *answering = make_answering(bytes, len);
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        struct dns_job *job;
        char datacenter[64];

        if (answering == NULL) {
                relay_incoming_answer(take_incoming, &nothing);
                return;
        }
        job = &answering->job;
        if (http_client != NULL &&
            !acl_same_rights(http_client->identity, agent_identity_of_dns(agent)))
                job->identity = acl_identity_hold(http_client->identity);
        answering->incoming = take_incoming;
        relay_incoming_on_cancel(take_incoming, forget, answering);
        dns_resolver_parse(agent->dns_resolver, job);
        // The client's translate_wan_addrs counts, so relay what this server's tables translate
        // otherwise. So does its token.
        if ((http_client != NULL || job->for_wan != agent->config->translate_wan_addresses) &&
            dns_question_datacenter(&job->query, datacenter) &&
            start_asking(agent, http_client != NULL ? http_client->secret : "", datacenter,
                         bytes[0], &job->message, send_answer, answering))
                return;
        if (dns_resolver_answer(job))
                on_resolved(job);
        else
                dns_resolver_take(job);
}
