#include <string.h>

#include "control/api/request/acl/local_state.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/agent/listing.h"
#include "control/api/v1/handlers.h"
#include "control/base/json/schema_fields.h"
#include "control/local/services/definition/definition.h"
#include "control/local/services/local.h"
#include "control/state/acl/visible.h"

static bool may_list(struct selection *found, const struct catalog_check *check)
{
        return *check->service_id != '\0'
                   ? selection_may_list(found, ACL_SERVICE, check->service_name)
                   : selection_may_list(found, ACL_NODE, check->node);
}

static void write_checks(struct api_writing *writing)
{
        const struct listed_rows *rows = &((const struct agent_listing *)writing->given)->checks;
        struct selection *found = &writing->found;

        found->is_barred = !acl_sees_any_of_catalog(writing->read.identity);
        json_writer_begin_object(&writing->w);
        for (size_t i = 0;
             i < rows->count && selection_wants_more(found) && api_writing_goes_on(writing, 0);
             i++) {
                // Its indexes are 0, as only the catalog has them.
                const struct check_record listed = {
                    .check = ((const struct check_record *)rows->records[i])->check};

                if (!may_list(found, &listed.check) ||
                    !read_row_passes(&writing->read, rows->records[i]))
                        continue;
                json_writer_key(&writing->w, listed.check.id);
                api_write_check(&writing->view, &writing->w, &listed);
        }
        json_writer_end_object(&writing->w);
}

static bool takes_any(const struct catalog_check *check, const char *name)
{
        (void)check, (void)name;
        return true;
}

void api_agent_checks(struct http_request *request, void *app)
{
        static const struct listing_query query = {{{.rows = ROWS_CHECKS},
                                                    .write = write_checks,
                                                    .release = agent_listing_release,
                                                    .is_own = true},
                                                   .takes_check = takes_any};

        agent_listing_start(app, request, &query, false);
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
