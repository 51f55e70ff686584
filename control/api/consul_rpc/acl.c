#include "control/agent/acl/call.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/acl/endpoints.h"
#include "control/wire/consul_codec/acl_json.h"

// The arguments are read before any token is checked. Those of a read may be held for minutes.
#define ARGS_MAX          (2u << 20)
#define BLOCKING_ARGS_MAX 4096u

static void on_answer(void *arg, json_t *answer, const char *error)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;

        if (error != NULL) {
                consul_call_refuse(arg, "%s", error);
                return;
        }
        acl_json_put(&body, answer);
        consul_call_answer(arg, &body);
}

static void on_cancel(void *arg)
{
        acl_call_cancel(arg);
}

void consul_acl(struct consul_call *call)
{
        json_t *args = call->args.length <= ARGS_MAX ? acl_json_get(call->args) : NULL;
        struct acl_call *started;

        if (call->args.length > BLOCKING_ARGS_MAX)
                json_object_del(args, "MinQueryIndex");
        started = acl_call_start(call->service->agent->acl_resolver, call->method->rpc.name,
                                 json_is_null(args) ? json_object() : args, on_answer, call);
        if (started != NULL)
                consul_call_on_cancel(call, on_cancel, started);
        else
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
}
