#include "control/agent/mesh/mesh.h"
#include "control/agent/call.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/wire/consul_codec/mesh_wire.h"

// Arguments are decoded, and kept while the call waits.
#define READ_ARGS_MAX (64u << 10)
// Lower than for other reads, as decoded arguments take several times their length.
#define KEPT_MAX ((size_t)16 << 20)

static void put_reply(struct byte_buffer *b, const json_t *reply, const void *method)
{
        mesh_wire_put(b, &((const struct mesh_method *)method)->reply, reply);
}

static void on_done(void *arg, const struct error *error, json_t *reply)
{
        struct consul_call *call = arg;

        if (error != NULL)
                consul_call_refuse(call, "%s", error->text);
        else
                consul_work_value(call, reply, put_reply, call->method->what);
}

void consul_mesh_serve(struct consul_call *call)
{
        const struct mesh_method *method = call->method->what;
        uint32_t limit = method->flags & MESH_WRITES ? DOCUMENT_JSON_MAX : READ_ARGS_MAX;
        json_t *args;

        if (call->args.length > limit) {
                consul_call_refuse(call, "the arguments are longer than %u bytes", limit);
                return;
        }
        if (consul_kept_size(call) > 0 && call->service->kept > KEPT_MAX) {
                consul_call_refuse(call, "too many calls with long arguments are waiting");
                return;
        }
        args = mesh_wire_get(call->args, &method->args);
        // So that long arguments of waiting calls count against the limit of reads.
        consul_call_keep_args(call);
        if (args == NULL)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else
                consul_call_on_cancel(
                    call, task_cancel,
                    call_for(consul_caller_hash(call),
                             mesh_call(call->service->agent, method, args, on_done, call)));
}
