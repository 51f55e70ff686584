#include <string.h>

#include "control/agent/connect/connect.h"
#include "control/api/request/cache.h"
#include "control/api/request/call.h"
#include "control/api/v1/connect/connect_internal.h"
#include "control/base/text/duration.h"
#include "control/cluster/ca/ca_state.h"

// Tokens are part of the keys of the agent's cache, which outlive the request.
#define TOKEN_MAX 1024

static void reply_error(struct http_request *request, const struct error *error)
{
        if (error->code == ERROR_CA_READ_ONLY)
                http_reply_text(request, 400,
                                "Provider State is read-only. It must be omitted or identical to "
                                "the current value");
        else if (error->code == ERROR_CA_RATE)
                http_reply_text(request, 429, "%s", error->text);
        else
                api_reply_error(request, error);
}

static void on_done(void *arg, const struct error *error, json_t *result)
{
        char *pem = json_is_string(result) ? strdup(json_string_value(result)) : NULL;
        struct http_request *request = arg;

        http_request_on_cancel(request, NULL, NULL);
        if (pem != NULL)
                http_reply_bytes(request, 200, "application/pem-certificate-chain", pem,
                                 strlen(pem));
        else if (json_is_null(result))
                http_reply_empty(request, 200);
        else if (json_is_object(result))
                api_reply_value(request, json_incref(result));
        else
                reply_error(request, error != NULL ? error : error_of(ERROR_OTHER));
}

void connect_answer_by(struct api *api, struct http_request *request, task_step_fn first,
                       json_t *take_vars)
{
        const char *datacenter = api_options(request)->datacenter;
        json_t *vars = json_pack("{ss ss}", "Datacenter",
                                 api_is_elsewhere(api, datacenter) ? datacenter
                                                                   : api->agent->config->datacenter,
                                 "Token", api_secret(api, request));
        struct task *task;

        if (!api_call_add_options(api, request, vars)) {
                json_decref(vars);
                json_decref(take_vars);
                return;
        }
        if (json_object_update_new(vars, take_vars) < 0 ||
            strlen(api_secret(api, request)) > TOKEN_MAX) {
                json_decref(vars);
                http_reply_text(request, 400,
                                "Names and tokens must be UTF-8, tokens at most %d bytes",
                                TOKEN_MAX);
                return;
        }
        task = task_start(api->agent, first, vars, on_done, request);
        task->data = request;
        http_request_on_cancel(request, task_cancel, task);
}

void connect_reply_cache(const struct task *task)
{
        api_reply_cache_outcome(task->agent->api, task->data, json_schema_bool(task->vars, "Hit"));
}
