#include "control/agent/connect/connect.h"
#include "control/api/v1/connect/connect_internal.h"
#include "control/api/v1/connect/render.h"
#include "control/base/json/schema_fields.h"

static void on_read(struct task *task)
{
        task_finish(task, connect_render_configuration(task->result));
}

static void call_get(struct task *task)
{
        connect_call(task, "ConnectCA.ConfigurationGet", json_incref(task->vars), on_read);
}

void api_ca_configuration(struct http_request *request, void *app)
{
        connect_answer_by(app, request, call_get, json_object());
}

static void on_written(struct task *task)
{
        task_finish(task, json_null());
}

static void call_set(struct task *task)
{
        connect_call(task, "ConnectCA.ConfigurationSet", json_incref(task->vars), on_written);
}

void api_ca_configure(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Provider"), ANY("Config"), TEXT_MAP("State"),
                      FLAG("ForceWithoutCrossSigning"), IGNORED("CreateIndex"),
                      IGNORED("ModifyIndex"));
        const json_t *config;
        json_t *body;

        if (!api_parse_body(request, schema, SCHEMA_SNAKE_CASE, false, &body))
                return;
        config = json_object_get(body, "Config");
        if (config != NULL && !json_is_object(config))
                http_reply_text(request, 400, "Request decode failed: Config must be an object");
        else
                connect_answer_by(app, request, call_set, json_pack("{sO}", "Config", body));
        json_decref(body);
}
