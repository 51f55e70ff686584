#include "control/api/request/acl/require.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/operator/reports.h"
#include "control/state/query/usage.h"
#include "control/wire/consul_codec/args.h"

static void on_report(void *pending, json_t *take_report)
{
        struct http_request *request = api_pending_end(pending, NULL);

        if (request != NULL)
                api_reply_value(request, take_report);
        else
                json_decref(take_report);
}

static void reply_usage(const struct api_read *read)
{
        struct http_request *request = read->request;
        const struct read_scope scope = read_scope_of(&read->base);
        struct consul_meta meta = {.index = read_scope_index(&scope)};
        const struct usage_wish wish = {.global = http_request_param(request, "global") != NULL,
                                        .token = api_secret(read->api, request),
                                        .consistency = query_consistency_name(api_options(request)),
                                        .meta = &meta};
        struct api_pending *pending = api_pending_create(read->api, request);

        if (pending == NULL)
                return;
        api_contact(read->api, request, &meta.known_leader, &meta.last_contact_ms);
        api_reply_index(read);
        report_usage(read->api->agent, &wish, on_report, pending);
}

void api_operator_usage(struct http_request *request, void *app)
{
        static const struct api_query query = {{.tables = READ_CATALOG, .shows_consistency = true},
                                               .reply = reply_usage};

        api_read(app, request, &query, "");
}

static void write_overview(struct api_writing *writing)
{
        api_write_value(&writing->w, usage_count_health(writing->view.store));
}

void api_ui_catalog_overview(struct http_request *request, void *app)
{
        static const struct api_query query = {.write = write_overview, .is_own = true};

        if (api_check_read(app, request))
                api_read_own(app, request, &query, "", NULL);
}

void api_operator_raft_configuration(struct http_request *request, void *app)
{
        struct api *api = app;
        struct api_pending *pending;

        if (!api_check_read(api, request))
                return;
        if (api->agent->server == NULL) {
                http_reply_text(request, 500, "No known Consul servers");
                return;
        }
        pending = api_pending_create(api, request);
        if (pending != NULL)
                report_raft(api->agent, api_options(request)->stale, on_report, pending);
}
