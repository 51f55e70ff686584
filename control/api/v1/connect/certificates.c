#include <stdlib.h>

#include "control/agent/acl/caller.h"
#include "control/agent/connect/connect.h"
#include "control/agent/connect/leaves.h"
#include "control/api/request/blocking.h"
#include "control/api/request/call.h"
#include "control/api/v1/connect/connect_internal.h"
#include "control/api/v1/connect/render.h"
#include "control/base/text/strconv.h"
#include "control/cluster/ca/ca_state.h"

static uint64_t number_of(const json_t *object, const char *name)
{
        return (uint64_t)json_schema_int(object, name);
}

static json_t *pem_file(const json_t *roots)
{
        json_t *file = json_string(""), *root, *link;
        size_t i, k;

        json_array_foreach(json_object_get(roots, "Roots"), i, root)
        {
                ca_append_pem(file, json_text(root, "RootCert"));
                json_array_foreach(json_object_get(root, "IntermediateCerts"), k, link)
                {
                        if (json_is_string(link))
                                ca_append_pem(file, json_string_value(link));
                }
        }
        return file;
}

static void on_roots(struct task *task)
{
        struct http_request *request = task->data;
        const json_t *roots = task->result;

        api_call_reply_meta(request, roots);
        if (task_var(task, "Hit") != NULL)
                connect_reply_cache(task);
        task_finish(task, json_schema_bool(task->vars, "PEM")
                              ? pem_file(roots)
                              : connect_render_roots(roots, connect_time_text));
}

static void call_roots(struct task *task)
{
        connect_call(task, "ConnectCA.Roots", json_incref(task->vars), on_roots);
}

void api_ca_roots(struct http_request *request, void *app)
{
        const char *text = api_param(request, "pem");
        bool as_pem = false;

        if (*text != '\0' && !go_parse_bool(text, &as_pem))
                http_reply_text(request, 400, "The 'pem' query parameter must be a boolean value");
        else
                connect_answer_by(app, request, call_roots, json_pack("{sb}", "PEM", as_pem));
}

static void read_roots(struct task *task)
{
        roots_read(task, task_text(task, "Datacenter"), number_of(task->vars, "MinQueryIndex"),
                   api_wait_ms(task->agent->api, task_int(task, "MaxQueryTime")), on_roots);
}

void api_agent_ca_roots(struct http_request *request, void *app)
{
        connect_answer_by(app, request, read_roots, json_object());
}

static void on_leaf(struct task *task)
{
        http_reply_header_uint(task->data, "X-Consul-Index", number_of(task->result, "Index"));
        connect_reply_cache(task);
        task_finish(task, connect_render_leaf(task->result, connect_time_text));
}

static void on_resolved(void *arg, const struct acl_identity *identity, const struct error *error)
{
        struct task *task = arg;
        struct error refusal;

        if (error == NULL &&
            !acl_require(identity, ACL_SERVICE, ACL_WRITE, task_text(task, "Service"), &refusal))
                error = &refusal;
        task_resume(task, error, error == NULL ? json_incref(task->result) : NULL);
}

static void stop_resolving(struct task *task)
{
        acl_lookup_cancel(task->awaited);
}

static void free_lookup(struct task *task)
{
        free(task->awaited);
}

// The token may have lost its right while the query waited.
static void check_again(struct task *task)
{
        task->awaited = calloc(1, sizeof(struct acl_lookup));
        task->cleanup = free_lookup;
        task_suspend(task, stop_resolving, on_leaf);
        if (task->awaited != NULL)
                acl_lookup_begin(task->awaited, task->agent, task_text(task, "Token"), on_resolved,
                                 task);
        else
                task_resume(task, NULL, NULL);
}

// Leaves are kept by token, because they are renewed with it.
static void read_leaf(struct task *task)
{
        const struct connect_cache_query query = {
            .kind = &leaves,
            .take_key =
                json_pack("{ssssss}", "Datacenter", task_text(task, "Datacenter"), "Service",
                          task_text(task, "Service"), "Token", task_text(task, "Token")),
            .min_index = number_of(task->vars, "MinQueryIndex"),
            .wait_ms = api_wait_ms(task->agent->api, task_int(task, "MaxQueryTime"))};

        connect_cache_read(task, &query, check_again);
}

void api_agent_ca_leaf(struct http_request *request, void *app)
{
        const char *service = http_request_rest(request);

        if (api_require(request, ACL_SERVICE, ACL_WRITE, service))
                connect_answer_by(app, request, read_leaf, json_pack("{ss}", "Service", service));
}
