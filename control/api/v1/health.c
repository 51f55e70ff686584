#include "control/api/request/acl/check_token.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/rows.h"
#include "control/base/json/json_key.h"
#include "control/config/settings.h"

static void write_instance(const struct api_view *view, struct json_writer *w,
                           const struct service_record *record, api_item_fn write_service,
                           api_item_fn write_check)
{
        const struct store *store = view->store;
        const struct node_record *node = store_node_get(store, record->service.node);
        const char *const owners[] = {"", record->service.id};
        const struct check_record *check;
        struct store_iter it;

        json_writer_begin_object(w);
        JSON_KEY(w, "Node");
        if (node != NULL)
                api_write_node(view, w, node);
        else
                json_writer_null(w);
        JSON_KEY(w, "Service");
        write_service(view, w, record);
        JSON_KEY(w, "Checks");
        json_writer_begin_array(w);
        for (size_t i = 0; i < 2; i++) {
                store_checks_of_instance(store, record->service.node, owners[i], &it);
                while ((check = store_next_check(&it)) != NULL)
                        write_check(view, w, check);
        }
        json_writer_end_array(w);
        json_writer_end_object(w);
}

void api_write_instance(const struct api_view *view, struct json_writer *w, const void *item)
{
        write_instance(view, w, item, api_write_service, api_write_check);
}

void api_write_kept_instance(const struct api_view *view, struct json_writer *w, const void *item)
{
        write_instance(view, w, item, api_write_kept_service, api_write_kept_check);
}

// Consul answers these from a subscription, which drops unreadable instances without saying so and
// needs no right for the destination of proxies.
static bool is_cached_view(const struct config *config, const struct query_options *options)
{
        return options->cached && config->http_use_cache && *options->near == '\0' &&
               !options->merge_central &&
               setting_bool(config->merged, "use_streaming_backend", true);
}

void api_health_service(struct http_request *request, void *app)
{
        struct api_read read;

        api_rows_init(&read, app, request);
        read.base.is_cached_view = is_cached_view(read.api->agent->config, &read.base.options);
        if (read.base.is_cached_view)
                api_filter_silently(request);
        if (!api_read_has_name(&read))
                return;
        if (read.base.options.bad_passing)
                http_reply_text(request, 400, "Invalid value for ?passing");
        else
                api_read_run(&read);
}
