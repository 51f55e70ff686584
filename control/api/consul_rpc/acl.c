#include "control/agent/acl/call.h"
#include "control/agent/call.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/v1/acl/endpoints.h"
#include "control/state/acl/methods/request.h"
#include "control/wire/consul_codec/acl_json.h"

// The arguments are read before any token is checked. Those of a read may be held for minutes.
#define ARGS_MAX          (2u << 20)
#define BLOCKING_ARGS_MAX 4096u

static void put_answer(struct byte_buffer *b, const json_t *answer, const void *what)
{
        (void)what;
        acl_json_put(b, answer);
}

static void on_answer(void *arg, const struct error *error, json_t *answer)
{
        if (error != NULL)
                consul_call_refuse(arg, "%s", error->text);
        else
                consul_work_value(arg, answer, put_answer, NULL);
}

void consul_acl(struct consul_call *call)
{
        json_t *args = call->args.length <= ARGS_MAX ? acl_json_get(call->args) : NULL;

        if (call->args.length > BLOCKING_ARGS_MAX)
                json_object_del(args, "MinQueryIndex");
        if (json_is_null(args))
                args = json_object();
        if (json_is_object(args)) {
                consul_call_on_cancel(
                    call, task_cancel,
                    call_for(consul_caller_hash(call),
                             acl_call(call->service->agent, acl_method_find(call->method->rpc.name),
                                      args, on_answer, call)));
        } else {
                json_decref(args);
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        }
}
