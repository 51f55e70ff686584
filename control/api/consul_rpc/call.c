#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/consul_rpc/consul_internal.h"
#include "control/base/bytes/memory.h"
#include "control/wire/consul_codec/relayed.h"
#include "control/wire/relay/relay_server.h"

#define ERROR_MAX 1024
// Arguments are a few hundred bytes. Longer ones of waiting calls are counted, see
// consul_kept_size().
#define ARGS_SHORT 1024u

static void free_call(struct consul_call *take_call)
{
        byte_buffer_fini(&take_call->body);
        acl_identity_release(take_call->identity);
        free(take_call->secret);
        free(take_call);
}

// Ends a call. consul_call_resume() frees it if it is held.
static void release(struct consul_call *take_call)
{
        free(consul_call_take_args(take_call));
        acl_lookup_cancel(&take_call->lookup);
        take_call->service = NULL;
        LIST_REMOVE(take_call, entry);
        if (!take_call->is_held)
                free_call(take_call);
}

static void on_incoming_cancelled(void *arg)
{
        struct consul_call *call = arg;

        if (call->cancelled != NULL)
                call->cancelled(call->arg);
        release(call);
}

static void on_rpc_cancelled(void *arg, struct rpc_call *rpc)
{
        (void)rpc;
        on_incoming_cancelled(arg);
}

// Sends the outcome of a call to its caller. @error  NULL: the body is the answer.
static void end_call(struct rpc_call *rpc, struct relay_incoming *incoming, const char *error,
                     struct byte_buffer *take_body)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        if (rpc != NULL && error != NULL) {
                rpc_call_refuse(rpc, error);
        } else if (rpc != NULL) {
                rpc_call_answer(rpc, take_body->bytes, take_body->len);
        } else {
                const struct consul_outcome outcome = {
                    .error = error != NULL ? pack_slice_of(error) : (struct pack_slice){NULL, 0},
                    .body = {take_body->bytes, (uint32_t)take_body->len}};

                relay_incoming_on_cancel(incoming, NULL, NULL);
                consul_outcome_put(&bytes, &outcome);
                relay_incoming_answer(incoming, &bytes);
        }
        byte_buffer_fini(take_body);
}

static void conclude(struct consul_call *take_call, const char *error,
                     struct byte_buffer *take_body)
{
        const struct consul_call ended = *take_call;
        struct error received;

        consul_times_end(take_call, error != NULL);
        release(take_call);
        if (ended.own_done == NULL) {
                end_call(ended.rpc, ended.incoming, error, take_body);
                return;
        }
        // The text may be that of another datacenter's server.
        ended.own_done(ended.own_arg,
                       error != NULL ? error_receive(&received, error, strlen(error)) : NULL,
                       (struct pack_slice){take_body->bytes, (uint32_t)take_body->len});
        byte_buffer_fini(take_body);
}

void consul_call_answer(struct consul_call *take_call, struct byte_buffer *take_body)
{
        conclude(take_call, NULL, take_body);
}

void consul_call_answer_shared(struct consul_call *take_call, struct shared_bytes *beginning,
                               struct byte_buffer *take_rest)
{
        struct byte_buffer rest = take_rest != NULL ? *take_rest : (struct byte_buffer){0};
        struct byte_buffer whole = BYTE_BUFFER_INIT;
        struct rpc_call *rpc = take_call->rpc;

        if (rpc != NULL) {
                consul_times_end(take_call, false);
                release(take_call);
                rpc_call_answer_shared(rpc, beginning, rest.bytes, rest.len);
        } else {
                byte_buffer_append(&whole, beginning->buffer.bytes, beginning->buffer.len);
                byte_buffer_append(&whole, rest.bytes, rest.len);
                conclude(take_call, NULL, &whole);
        }
        byte_buffer_fini(&rest);
}

void consul_call_answer_json(struct consul_call *take_call, json_t *take_value)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;

        if (take_value == NULL) {
                consul_call_refuse(take_call, CONSUL_MEMORY_TEXT);
                return;
        }
        wire_put_json(&body, take_value);
        json_decref(take_value);
        consul_call_answer(take_call, &body);
}

void consul_call_refuse(struct consul_call *take_call, const char *format, ...)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        char text[ERROR_MAX];
        va_list args;

        va_start(args, format);
        vsnprintf(text, sizeof(text), format, args);
        va_end(args);
        // An empty error text means success on the wire.
        conclude(take_call, text[0] != '\0' ? text : "refused", &nothing);
}

void consul_call_stop(struct consul_call *take_call)
{
        if (take_call->cancelled != NULL)
                take_call->cancelled(take_call->arg);
        consul_call_refuse(take_call, "this server is stopping");
}

void consul_call_on_cancel(struct consul_call *call, void (*cancelled)(void *arg), void *arg)
{
        call->cancelled = cancelled;
        call->arg = arg;
}

bool consul_call_query(struct consul_call *call, struct consul_query *out)
{
        if (consul_query_get(call->args, call->arena, out) == 0)
                return true;
        consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        return false;
}

// --- Calls that outlast their method.

void consul_call_hold(struct consul_call *call)
{
        call->is_held = true;
}

bool consul_call_resume(struct consul_call *call)
{
        call->is_held = false;
        if (call->service != NULL)
                return true;
        free_call(call);
        return false;
}

size_t consul_kept_size(const struct consul_call *call)
{
        // Only reads may wait for minutes, and only they are refused for want of room.
        bool is_read =
            call->method->serve == consul_read_serve || call->method->serve == consul_mesh_serve;

        return is_read && call->args.length > ARGS_SHORT ? call->args.length : 0;
}

void consul_call_keep_args(struct consul_call *call)
{
        if (call->kept_args != NULL || call->args.length == 0)
                return;
        call->kept_args = memory_resize(NULL, call->args.length);
        memcpy(call->kept_args, call->args.bytes, call->args.length);
        call->args.bytes = call->kept_args;
        call->service->kept += consul_kept_size(call);
}

uint8_t *consul_call_take_args(struct consul_call *call)
{
        uint8_t *kept = call->kept_args;

        if (kept != NULL)
                call->service->kept -= consul_kept_size(call);
        call->kept_args = NULL;
        return kept;
}

void consul_call_run(struct consul_call *call, void (*serve)(struct consul_call *call))
{
        struct arena arena = ARENA_INIT;

        // cppcheck-suppress autoVariables ; only serve() uses it, and the call may end there
        call->arena = &arena;
        serve(call);
        arena_fini(&arena);
}

static void on_readable(void *arg, const char *error)
{
        struct consul_call *call = arg;

        if (!consul_call_resume(call))
                return;
        if (error != NULL)
                consul_call_refuse(call, "%s", error);
        else
                consul_call_run(call, call->go_on);
}

void consul_call_when_readable(struct consul_call *call, enum server_consistency consistency,
                               void (*go_on)(struct consul_call *call))
{
        consul_call_keep_args(call);
        consul_call_hold(call);
        call->go_on = go_on;
        server_read(call->service->agent->server, consistency, on_readable, call);
}

// --- New calls.

static bool is_foreign(const struct consul_call *call, const char *datacenter)
{
        return !call->method->anywhere && *datacenter != '\0' &&
               strcasecmp(datacenter, call->service->agent->config->datacenter) != 0;
}

static void serve(struct consul_call *call)
{
        const char *datacenter;
        int ret = consul_datacenter_get(call->args, call->arena, &datacenter);

        consul_times_begin(call, ret < 0 ? "" : datacenter);
        if (ret < 0)
                consul_call_refuse(call, CONSUL_UNREADABLE_TEXT);
        else if (is_foreign(call, datacenter))
                consul_call_relay(call, datacenter);
        else
                consul_serve_checked(call);
}

// returns  NULL, or why a call is over a limit.
static const char *limit_of(struct agent *agent, const struct consul_method *method,
                            struct pack_slice args, const char *source)
{
        struct sender {
                const char *token;
        } sender = {""};
        static const struct wire_field field = WIRE_FIELD(struct sender, token, "Token", WIRE_TEXT);
        struct arena arena = ARENA_INIT;
        const char *refusal;

        if (agent->limiter == NULL)
                return NULL;
        // Arguments that are no structure have no token.
        (void)wire_get_value(args, &field, 1, &arena, &sender);
        refusal = request_limits_take_call(agent, method->rpc.name, source, sender.token);
        arena_fini(&arena);
        return refusal;
}

void consul_call_serve(struct consul_service *service, const struct consul_method *method,
                       struct pack_slice args, struct rpc_call *take_rpc,
                       struct relay_incoming *take_incoming)
{
        const char *refusal = limit_of(service->agent, method, args,
                                       take_rpc != NULL ? rpc_call_source_text(take_rpc)
                                                        : relay_incoming_source(take_incoming));
        struct consul_call *call = refusal == NULL ? malloc(sizeof(*call)) : NULL;
        struct byte_buffer nothing = BYTE_BUFFER_INIT;

        if (call == NULL) {
                end_call(take_rpc, take_incoming, refusal != NULL ? refusal : CONSUL_MEMORY_TEXT,
                         &nothing);
                return;
        }
        *call = (struct consul_call){.service = service,
                                     .method = method,
                                     .began_ns = uv_hrtime(),
                                     .args = args,
                                     .rpc = take_rpc,
                                     .incoming = take_incoming};
        LIST_INSERT_HEAD(&service->calls, call, entry);
        if (take_rpc != NULL)
                rpc_call_on_cancel(take_rpc, on_rpc_cancelled, call);
        else
                relay_incoming_on_cancel(take_incoming, on_incoming_cancelled, call);
        consul_call_run(call, serve);
}

void consul_service_call(struct agent *agent, const struct consul_client_question *question,
                         void **out)
{
        const struct consul_method *method = consul_find_method(pack_slice_of(question->method));
        struct consul_call *call = method != NULL ? malloc(sizeof(*call)) : NULL;

        *out = call;
        if (call == NULL) {
                question->done(question->arg,
                               error_of(method != NULL ? ERROR_OTHER : ERROR_NO_METHOD),
                               (struct pack_slice){NULL, 0});
                return;
        }
        *call = (struct consul_call){.service = agent->consul,
                                     .method = method,
                                     .began_ns = uv_hrtime(),
                                     .args = question->args,
                                     .own_done = question->done,
                                     .own_arg = question->arg};
        LIST_INSERT_HEAD(&call->service->calls, call, entry);
        consul_call_run(call, serve);
}

void consul_service_cancel(void *take_call)
{
        on_incoming_cancelled(take_call);
}
