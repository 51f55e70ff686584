#include <stdlib.h>
#include <string.h>

#include "control/api/grpc/services.h"
#include "control/base/bytes/memory.h"
#include "control/base/text/duration.h"
#include "control/config/query_time.h"

#define BACKLOG_MAX ((size_t)1 << 20)

// --- The end.

static void release(void *take_job)
{
        struct grpc_job *job = take_job;

        task_cancel(job->task);
        acl_hold_end(&job->rights);
        byte_buffer_fini(&job->sent);
        arena_fini(&job->arena);
        free(job);
}

static void finish(struct grpc_job *take_job, enum grpc_code code, const char *text)
{
        grpc_call_finish(take_job->call, code, text);
        release(take_job);
}

static enum grpc_code status_of(const struct error *error, enum grpc_code otherwise)
{
        switch (error->code) {
        case ERROR_ACL_DENIED:
                return GRPC_PERMISSION_DENIED;
        case ERROR_ACL_DISABLED:
        case ERROR_ACL_NOT_REPLICATED:
        case ERROR_CONNECT_DISABLED:
                return GRPC_FAILED_PRECONDITION;
        case ERROR_NO_LEADER:
        case ERROR_NO_PATH:
                return GRPC_UNAVAILABLE;
        default:
                return error->code == ERROR_CA_RATE || error_is_rate_limit(error)
                           ? GRPC_RESOURCE_EXHAUSTED
                           : otherwise;
        }
}

static void on_done(void *arg, const struct error *error, json_t *result)
{
        struct grpc_job *job = arg;

        (void)result;
        job->task = NULL;
        if (error != NULL)
                finish(job, status_of(error, job->failure), error->text);
        else
                finish(job, GRPC_OK, "");
}

// --- For endpoints.

struct pb_field grpc_field(const struct task *task, uint32_t number, enum pb_wire wire)
{
        const struct grpc_job *job = task->data;

        return pb_find(job->request, job->request_len, number, wire);
}

const char *grpc_text(const struct task *task, uint32_t number)
{
        const struct pb_field field = grpc_field(task, number, PB_BYTES);
        struct grpc_job *job = task->data;

        return arena_text(&job->arena, field.bytes, field.len);
}

void grpc_refuse(struct task *take_task, enum grpc_code code, const char *text)
{
        struct grpc_job *job = take_task->data;

        job->failure = code;
        task_fail(take_task, "%s", text);
}

bool grpc_update(struct task *task, struct byte_buffer *take_message)
{
        struct grpc_job *job = task->data;
        bool is_known = job->has_sent && take_message->len == job->sent.len &&
                        (job->sent.len == 0 ||
                         memcmp(take_message->bytes, job->sent.bytes, job->sent.len) == 0);

        byte_buffer_fini(&job->sent);
        job->sent = *take_message;
        job->has_sent = true;
        if (grpc_call_backlog(job->call) > BACKLOG_MAX) {
                grpc_refuse(task, GRPC_ABORTED, "the client does not keep up");
                return false;
        }
        if (!is_known)
                grpc_call_send_one(job->call, &job->sent);
        return true;
}

void grpc_answer(struct task *take_task, struct byte_buffer *take_message)
{
        if (grpc_update(take_task, take_message))
                task_finish(take_task, json_null());
}

void grpc_answer_empty(struct task *take_task)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;

        grpc_answer(take_task, &nothing);
}

// --- The beginning.

static void begin(struct grpc_job *job)
{
        job->task = task_start(job->agent, job->endpoint->first, json_object(), on_done, job);
        job->task->data = job;
}

// Runs again whenever the token's rights change, so that a stream ends with its token.
static void on_rights(void *arg, const struct error *error)
{
        struct grpc_job *job = arg;
        const struct acl_identity *identity = job->rights.identity;
        enum api_permission permission = job->endpoint->permission;
        struct error refusal;

        if (error != NULL)
                finish(job, status_of(error, GRPC_UNAUTHENTICATED), error->text);
        else if (permission == ANY_TOKEN &&
                 strcmp(acl_identity_accessor(identity), ACL_ANONYMOUS_ACCESSOR) == 0)
                finish(job, GRPC_UNAUTHENTICATED,
                       "An ACL token must be provided (via the `x-consul-token` metadata field) to "
                       "call this endpoint");
        else if (!api_permission_admits(permission, identity, job->agent->config->node_name,
                                        &refusal))
                finish(job, GRPC_PERMISSION_DENIED, refusal.text);
        else if (job->task == NULL)
                begin(job);
}

static uint64_t wait_ms_of(const struct config *config, const struct grpc_call *call)
{
        int64_t ns;

        if (strtoull(grpc_call_metadata(call, "min-query-index"), NULL, 10) == 0)
                return 0;
        if (duration_parse(grpc_call_metadata(call, "max-query-time"), &ns) < 0)
                ns = 0;
        return query_time_ms(config, ns);
}

static bool is_message(const uint8_t *bytes, size_t len)
{
        struct pb_reader reader = {bytes, bytes + len};
        struct pb_field field;
        int ret = 1;

        while (ret > 0)
                ret = pb_next(&reader, &field);
        return ret == 0;
}

void grpc_job_serve(void *owner, struct grpc_call *call, const uint8_t *request, size_t request_len)
{
        const char *secret = grpc_call_metadata(call, "x-consul-token");
        struct grpc_job *job = memory_get(sizeof(*job) + request_len);
        const struct grpc_binding *binding = owner;

        *job = (struct grpc_job){.agent = binding->agent,
                                 .endpoint = binding->endpoint,
                                 .call = call,
                                 .wait_ms = wait_ms_of(binding->agent->config, call),
                                 .failure = GRPC_CODE_UNKNOWN,
                                 .request_len = request_len};
        memcpy(job->request, request, request_len);
        job->secret = arena_text(&job->arena, secret, strlen(secret));
        grpc_call_on_cancel(call, release, job);
        if (!job->agent->started)
                finish(job, GRPC_UNAVAILABLE, "the agent is starting");
        else if (!is_message(request, request_len))
                finish(job, GRPC_INTERNAL, "grpc: the request cannot be read");
        else if (job->endpoint->permission == ANYONE)
                begin(job);
        else
                acl_hold_begin(&job->rights, job->agent, job->secret, on_rights, job);
}
