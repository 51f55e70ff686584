#include <string.h>

#include "control/api/request/acl/local_state.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/base/filter/filter.h"
#include "control/base/json/schema_fields.h"
#include "control/local/services/definition/definition.h"
#include "control/local/services/local.h"
#include "control/state/acl/visible.h"

// A check of this agent in the catalog's form; its indexes are 0, as only the catalog has them.
static void write_listed(const struct api *api, struct json_writer *w, const void *item)
{
        const struct local_check *local = item;
        const struct check_record record = {.check = local->check};

        api_write_check(api, w, &record);
}

static bool may_list(struct http_request *request, const struct catalog_check *check)
{
        return *check->service_id != '\0' ? api_may_list(request, ACL_SERVICE, check->service_name)
                                          : api_may_list(request, ACL_NODE, check->node);
}

void api_agent_checks(struct http_request *request, void *app)
{
        const bool is_barred = !acl_sees_any_of_catalog(api_identity(request));
        const struct api *api = app;
        const struct local_check *check;
        struct filter *filter;
        struct json_writer w;
        size_t cursor = 0;

        if (!api_compile_filter(request, api_check_selectors, &filter))
                return;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_object(&w);
        while (!api_list_is_settled(request, is_barred) &&
               (check = local_next_check(api->agent->local, &cursor)) != NULL) {
                if (!may_list(request, &check->check) ||
                    !api_filter_keeps(api, filter, write_listed, check))
                        continue;
                json_writer_key(&w, check->check.id);
                write_listed(api, &w, check);
        }
        json_writer_end_object(&w);
        if (api_check_filtered(request, filter, &w))
                http_reply_json(request, 200, &w);
        filter_destroy(filter);
}

void api_agent_check_register(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending;
        json_t *body;

        if (!api_parse_body(request, check_body_schema, 0, false, &body))
                return;
        api_take_token(request, body);
        pending =
            api_may_register_check(api, request, body) ? api_pending_create(api, request) : NULL;
        if (pending != NULL)
                local_register_check(api->agent->local, body, api_answer_local, pending);
        json_decref(body);
}

// returns  NULL when the request has been refused.
static struct api_pending *begin_change(struct api *api, struct http_request *request)
{
        if (!api_may_change_check(api, request, http_request_rest(request)))
                return NULL;
        return api_pending_create(api, request);
}

void api_agent_check_deregister(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending = begin_change(api, request);

        if (pending != NULL)
                local_deregister_check(api->agent->local, http_request_rest(request),
                                       api_answer_local, pending);
}

static void set_status(struct http_request *request, struct api *api, const char *status,
                       const char *output)
{
        struct api_pending *pending = begin_change(api, request);

        if (pending != NULL)
                local_update_ttl(api->agent->local, http_request_rest(request), status, output,
                                 api_answer_local, pending);
}

void api_agent_check_pass(struct http_request *request, void *app)
{
        set_status(request, app, "passing", api_param(request, "note"));
}

void api_agent_check_warn(struct http_request *request, void *app)
{
        set_status(request, app, "warning", api_param(request, "note"));
}

void api_agent_check_fail(struct http_request *request, void *app)
{
        set_status(request, app, "critical", api_param(request, "note"));
}

void api_agent_check_update(struct http_request *request, void *app)
{
        static SCHEMA(schema, TEXT("Status"), TEXT("Output"));
        const char *status;
        json_t *body;

        if (!api_parse_body(request, schema, 0, false, &body))
                return;
        status = json_text(body, "Status");
        if (strcmp(status, "passing") == 0 || strcmp(status, "warning") == 0 ||
            strcmp(status, "critical") == 0)
                set_status(request, app, status, json_text(body, "Output"));
        else
                http_reply_text(request, 400, "Invalid check status: '%.60s'", status);
        json_decref(body);
}
