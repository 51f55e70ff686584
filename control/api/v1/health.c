#include <string.h>
#include <strings.h>

#include "control/api/request/acl/admit.h"
#include "control/api/request/near.h"
#include "control/api/request/service_counts.h"
#include "control/api/v1/handlers.h"
#include "control/base/json/json_key.h"
#include "control/base/text/strconv.h"
#include "control/config/settings.h"
#include "control/state/query/query.h"

static void write_checks(const struct api_read *read, struct json_writer *w, struct store_iter *it,
                         const char *status)
{
        const struct check_record *record;
        struct api_near near;

        json_writer_begin_array(w);
        api_near_begin(&near, read, w, api_write_check);
        while (api_near_wants_more(&near) && (record = store_next_check(it)) != NULL) {
                if (!api_sees(read->request, &record->head) ||
                    (status != NULL && strcasecmp(record->check.status, status) != 0))
                        continue;
                if (api_node_matches(read, record->check.node))
                        api_near_put(&near, record->check.node, record);
        }
        api_near_end(&near);
        json_writer_end_array(w);
}

static void write_node_checks(const struct api_read *read, struct json_writer *w)
{
        struct store_iter it;

        store_checks_of_node(read->api->agent->store, read->name, &it);
        write_checks(read, w, &it, NULL);
}

void api_health_node(struct http_request *request, void *app)
{
        static const struct api_query query = {store_node_index, write_node_checks,
                                               api_check_selectors, .watch = api_watch_node,
                                               .shows_consistency = true};

        api_read_named(app, request, &query, "Missing node name");
}

static void write_service_checks(const struct api_read *read, struct json_writer *w)
{
        struct store_iter it;

        store_checks_of_service(read->api->agent->store, read->name, &it);
        write_checks(read, w, &it, NULL);
}

void api_health_checks(struct http_request *request, void *app)
{
        static const struct api_query query = {store_service_index, write_service_checks,
                                               api_check_selectors, .watch = api_watch_service,
                                               .shows_consistency = true};

        api_read_named(app, request, &query, "Missing service name");
}

static void write_state(const struct api_read *read, struct json_writer *w)
{
        const char *status = strcasecmp(read->name, "any") == 0 ? NULL : read->name;
        struct store_iter it;

        store_checks(read->api->agent->store, &it);
        write_checks(read, w, &it, status);
}

void api_health_state(struct http_request *request, void *app)
{
        static const struct api_query query = {api_index_checks, write_state, api_check_selectors,
                                               .watch = api_watch_checks,
                                               .shows_consistency = true};

        api_read_named(app, request, &query, "Missing check state");
}

static void write_instance(const struct api *api, struct json_writer *w,
                           const struct service_record *record, api_item_fn write_service,
                           api_item_fn write_check)
{
        const struct store *store = api->agent->store;
        const struct node_record *node = store_node_get(store, record->service.node);
        const char *const owners[] = {"", record->service.id};
        const struct check_record *check;
        struct store_iter it;

        json_writer_begin_object(w);
        JSON_KEY(w, "Node");
        if (node != NULL)
                api_write_node(api, w, node);
        else
                json_writer_null(w);
        JSON_KEY(w, "Service");
        write_service(api, w, record);
        JSON_KEY(w, "Checks");
        json_writer_begin_array(w);
        for (size_t i = 0; i < 2; i++) {
                store_checks_of_instance(store, record->service.node, owners[i], &it);
                while ((check = store_next_check(&it)) != NULL)
                        write_check(api, w, check);
        }
        json_writer_end_array(w);
        json_writer_end_object(w);
}

void api_write_instance(const struct api *api, struct json_writer *w, const void *item)
{
        write_instance(api, w, item, api_write_service, api_write_check);
}

void api_write_kept_instance(const struct api *api, struct json_writer *w, const void *item)
{
        write_instance(api, w, item, api_write_kept_service, api_write_kept_check);
}

static void write_entries(const struct api_read *read, struct json_writer *w, bool connect)
{
        const struct store *store = read->api->agent->store;
        bool only_passing = api_options(read->request)->passing;
        const struct service_record *record;
        struct api_near near;
        struct store_iter it;

        json_writer_begin_array(w);
        api_near_begin_instances(&near, read, w, api_write_instance);
        // Instances that a peered cluster exports are not in the catalog, and none has no name.
        if (*api_options(read->request)->peer != '\0')
                store_instances(store, "", &it);
        else if (connect)
                store_mesh_instances(store, read->name, &it);
        else
                store_instances(store, read->name, &it);
        while (api_near_wants_more(&near) && (record = store_next_service(&it)) != NULL) {
                if ((connect && !query_is_mesh_of(record, read->name)) ||
                    !api_sees(read->request, &record->head))
                        continue;
                if (only_passing && store_instance_health(store, record, NULL) != STORE_PASSING)
                        continue;
                // ?tag does not apply to proxies, which have tags of their own.
                if ((connect || api_matches_tags(read->request, &record->service)) &&
                    api_node_matches(read, record->service.node))
                        api_near_put(&near, record->service.node, record);
        }
        api_near_end(&near);
        json_writer_end_array(w);
}

static void write_instances(const struct api_read *read, struct json_writer *w)
{
        write_entries(read, w, false);
}

static void write_connect(const struct api_read *read, struct json_writer *w)
{
        write_entries(read, w, true);
}

// Consul answers these from a subscription, which drops unreadable instances without saying so and
// needs no right for the destination of proxies.
static bool is_cached_view(const struct api *api, const struct http_request *request)
{
        const struct config *config = api->agent->config;

        return http_request_param(request, "cached") != NULL && config->http_use_cache &&
               *api_param(request, "near") == '\0' &&
               http_request_param(request, "merge-central-config") == NULL &&
               setting_bool(config->merged, "use_streaming_backend", true);
}

static bool permits_connect(const struct api_read *read)
{
        return is_cached_view(read->api, read->request) || api_permits_destination(read);
}

static void read_service(struct http_request *request, void *app, const struct api_query *query)
{
        const char *name = http_request_rest(request);
        const char *passing = http_request_param(request, "passing");
        bool flag;

        if (is_cached_view(app, request))
                api_filter_silently(request);
        if (name[0] == '\0')
                http_reply_text(request, 400, "Missing service name");
        else if (passing != NULL && *passing != '\0' && !go_parse_bool(passing, &flag))
                http_reply_text(request, 400, "Invalid value for ?passing");
        else
                api_read(app, request, query, name);
}

static void reply_service(const struct api_read *read)
{
        api_reply_counted(read, ENDPOINT_HEALTH_SERVICE);
}

void api_health_service(struct http_request *request, void *app)
{
        static const struct api_query query = {store_service_index,    write_instances,
                                               api_health_selectors,   .watch = api_watch_service,
                                               .reply = reply_service, .shows_consistency = true,
                                               .may_merge = true};

        read_service(request, app, &query);
}

static void reply_connect(const struct api_read *read)
{
        api_reply_counted(read, ENDPOINT_HEALTH_CONNECT);
}

void api_health_connect(struct http_request *request, void *app)
{
        static const struct api_query query = {
            api_index_health,           write_connect,
            api_health_selectors,       .watch = api_watch_health,
            .permits = permits_connect, .reply = reply_connect,
            .shows_consistency = true,  .may_merge = true};

        read_service(request, app, &query);
}
