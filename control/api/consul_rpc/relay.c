#include "control/wire/relay/relay.h"
#include "control/agent/acl/local_tokens.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/state/mesh/methods/methods.h"
#include "control/wire/consul_codec/relayed.h"
#include "control/wire/relay/relay_server.h"

static void on_cancelled(void *arg)
{
        relay_cancel(arg);
}

static void on_done(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct consul_call *call = arg;
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_outcome outcome;

        if (error != RELAY_OK) {
                consul_call_refuse(call, "%s", relay_error_of(error, false)->text);
        } else if (len > UINT32_MAX ||
                   consul_outcome_get((struct pack_slice){bytes, (uint32_t)len}, &outcome) < 0) {
                consul_call_refuse(call, ERROR_UNREADABLE_TEXT);
        } else if (outcome.error.length > 0) {
                // Consul's servers put these words before another server's error.
                consul_call_refuse(call, "rpc error making call: %.*s", (int)outcome.error.length,
                                   (const char *)outcome.error.bytes);
        } else {
                byte_buffer_append(&body, outcome.body.bytes, outcome.body.length);
                consul_call_answer(call, &body);
        }
}

// A call that may have changed something is not repeated when the connection breaks.
static bool only_reads(const struct consul_call *call)
{
        if (call->method->serve == consul_mesh_serve)
                return !(((const struct mesh_method *)call->method->what)->flags & MESH_WRITES);
        return call->method->serve == consul_read_serve || call->method->serve == consul_txn_read;
}

void consul_call_relay(struct consul_call *take_call, const char *datacenter)
{
        const struct agent *agent = take_call->service->agent;
        struct consul_relayed_call message = {.method = pack_slice_of(take_call->method->rpc.name),

                                              .origin = pack_slice_of(agent->config->datacenter)};
        struct relay_question question = {
            .kind = RELAY_CALL, .datacenter = datacenter, .repeatable = only_reads(take_call)};
        struct byte_buffer bytes = BYTE_BUFFER_INIT, copy = BYTE_BUFFER_INIT;
        struct relay_call *asked;

        if (take_call->incoming != NULL || !agent_knows_datacenter(agent, datacenter)) {
                consul_call_refuse(take_call, "%s", error_of(ERROR_NO_PATH)->text);
                return;
        }
        message.args = acl_remote_args(agent->acl_resolver, take_call->args, &copy);
        consul_relayed_call_put(&bytes, &message);
        byte_buffer_fini(&copy);
        question.bytes = bytes.bytes;
        question.len = bytes.len;
        asked = relay_start(agent->relay, &question,
                            &(struct relay_events){.arg = take_call, .done = on_done});
        byte_buffer_fini(&bytes);
        if (asked != NULL)
                consul_call_on_cancel(take_call, on_cancelled, asked);
        else
                consul_call_refuse(take_call, CONSUL_MEMORY_TEXT);
}

void consul_service_relayed(struct consul_service *service, struct relay_incoming *take_incoming,
                            const uint8_t *bytes, size_t len)
{
        const struct consul_method *method = NULL;
        struct byte_buffer answer = BYTE_BUFFER_INIT;
        struct consul_outcome refusal = {.error = pack_slice_of(CONSUL_UNREADABLE_TEXT)};
        struct consul_relayed_call call;

        if (service != NULL && len <= UINT32_MAX &&
            consul_relayed_call_get((struct pack_slice){bytes, (uint32_t)len}, &call) == 0) {
                method = consul_find_method(call.method);
                refusal.error = pack_slice_of("rpc: can't find method");
        }
        if (method != NULL) {
                consul_call_serve(service, method, call.args, NULL, take_incoming);
                return;
        }
        consul_outcome_put(&answer, &refusal);
        relay_incoming_answer(take_incoming, &answer);
}
