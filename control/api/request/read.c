#include "control/api/request/read.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/routes.h"
#include "control/base/filter/filter.h"
#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"
#include "control/state/mesh/central.h"

uint64_t api_index_nodes(const struct store *store, const char *name)
{
        (void)name;
        return store_table_index(store, STORE_NODES);
}

static uint64_t larger(uint64_t a, uint64_t b)
{
        return a > b ? a : b;
}

uint64_t api_index_services(const struct store *store, const char *name)
{
        (void)name;
        return store_table_index(store, STORE_SERVICES);
}

uint64_t api_index_catalog(const struct store *store, const char *name)
{
        return larger(api_index_nodes(store, name), api_index_services(store, name));
}

uint64_t api_index_checks(const struct store *store, const char *name)
{
        (void)name;
        return store_table_index(store, STORE_CHECKS);
}

uint64_t api_index_health(const struct store *store, const char *name)
{
        return larger(api_index_catalog(store, name), api_index_checks(store, name));
}

void api_watch_nodes(struct api_read *read)
{
        store_watch_table(read->api->agent->store, api_next_watch(read), STORE_NODES);
}

void api_watch_services(struct api_read *read)
{
        store_watch_table(read->api->agent->store, api_next_watch(read), STORE_SERVICES);
}

void api_watch_catalog(struct api_read *read)
{
        api_watch_nodes(read);
        api_watch_services(read);
}

void api_watch_checks(struct api_read *read)
{
        store_watch_table(read->api->agent->store, api_next_watch(read), STORE_CHECKS);
}

void api_watch_health(struct api_read *read)
{
        api_watch_catalog(read);
        api_watch_checks(read);
}

void api_watch_node(struct api_read *read)
{
        store_watch_name(read->api->agent->store, api_next_watch(read), STORE_WATCH_NODE,
                         read->name);
}

void api_watch_service(struct api_read *read)
{
        store_watch_name(read->api->agent->store, api_next_watch(read), STORE_WATCH_SERVICE,
                         read->name);
}

bool api_permits_service(const struct api_read *read)
{
        return api_require(read->request, ACL_SERVICE, ACL_READ, read->name);
}

bool api_permits_destination(const struct api_read *read)
{
        if (acl_allows(api_identity(read->request), ACL_SERVICE, ACL_READ, read->name))
                return true;
        api_reply_refusal(read->request, ACL_DENIED_TEXT);
        return false;
}

const char *api_param(const struct http_request *request, const char *key)
{
        const char *value = http_request_param(request, key);

        return value != NULL ? value : "";
}

bool api_check_datacenter(const struct api *api, struct http_request *request)
{
        if (!api_is_elsewhere(api, api_options(request)->datacenter) ||
            ((api_route_of(request)->rules & COMMANDS) && api_asks_consul(api, request)))
                return true;
        http_reply_text(request, 500, "No path to datacenter");
        return false;
}

// Whether Go's Atoi would read the text as a number.
static bool is_seconds(const char *text, size_t len)
{
        size_t sign = len > 0 && (text[0] == '-' || text[0] == '+') ? 1 : 0;

        // Nineteen digits may be too many for 64 bits.
        return len > sign && len - sign < 19 && strspn(text + sign, "0123456789") >= len - sign;
}

// Whether Consul would accept a Cache-Control header: it reads the numbers of max-age and
// stale-if-error.
static bool is_cache_control(const char *header)
{
        static const char *const timed[] = {"max-age=", "stale-if-error="};

        while (header != NULL && *header != '\0') {
                size_t len;

                header += strspn(header, " \t");
                len = strcspn(header, ",");
                for (size_t i = 0; i < sizeof(timed) / sizeof(timed[0]); i++) {
                        size_t name_len = strlen(timed[i]), value_len = len;

                        if (strncasecmp(header, timed[i], name_len) != 0)
                                continue;
                        while (value_len > name_len && strchr(" \t", header[value_len - 1]))
                                value_len--;
                        if (!is_seconds(header + name_len, value_len - name_len))
                                return false;
                }
                header += len;
                header += *header == ',';
        }
        return true;
}

bool api_check_consistency(struct http_request *request)
{
        const struct query_options *options = api_options(request);

        if (options->bad_max_stale != NULL) {
                http_reply_text(request, 400, "Invalid max_stale value \"%.60s\"",
                                options->bad_max_stale);
                return false;
        }
        if (options->consistent && (options->stale || options->cached)) {
                http_reply_text(request, 400,
                                "Cannot specify ?%s with ?consistent, conflicting semantics.",
                                options->stale ? "stale" : "cached");
                return false;
        }
        if (!is_cache_control(http_request_header(request, "Cache-Control"))) {
                http_reply_text(request, 400, "Invalid Cache-Control header.");
                return false;
        }
        return true;
}

bool api_compile_filter(struct http_request *request, const char *const *selectors,
                        struct filter **out)
{
        const char *text = api_options(request)->filter;
        bool is_barred;
        char error[FILTER_ERROR_MAX];

        *out = NULL;
        if (text[0] == '\0' || selectors == NULL)
                return true;
        is_barred = !acl_sees_any_of_catalog(api_identity(request));
        if ((is_barred ? filter_compile_barred : filter_compile)(text, selectors, out, error) ==
            0) {
                filter_set_clock(*out, uv_hrtime);
                return true;
        }
        http_reply_text(request, 500, "Failed to create boolean expression evaluator: %s", error);
        return false;
}

bool api_check_filtered(struct http_request *request, const struct filter *filter,
                        struct json_writer *w)
{
        size_t len;

        if (filter_failure(filter) == NULL)
                return true;
        free(json_writer_take(w, &len));
        http_reply_text(request, 500, FILTER_FAILED_TEXT "%s", filter_failure(filter));
        return false;
}

bool api_filter_keeps(const struct api *api, const struct filter *filter, api_item_fn write,
                      const void *item)
{
        struct json_writer w;
        json_t *value;
        bool keeps;
        char *text;
        size_t len;

        if (filter == NULL)
                return true;
        if (filter_failure(filter) != NULL)
                return false;
        json_writer_init(&w, false);
        write(api, &w, item);
        text = json_writer_take(&w, &len);
        value = text != NULL ? json_read(text, len, 0, NULL) : NULL;
        keeps = value != NULL && filter_matches(filter, value);
        json_decref(value);
        free(text);
        return keeps;
}

void api_write_item(const struct api_read *read, struct json_writer *w, const char *key,
                    api_item_fn write, const void *item)
{
        if (read->merges)
                item = central_merge(read->api->agent->store, item);
        if (api_filter_keeps(read->api, read->filter, write, item)) {
                if (key != NULL)
                        json_writer_key(w, key);
                write(read->api, w, item);
        }
        if (read->merges)
                record_release(item);
}

bool api_matches_node_meta(const struct http_request *request, const struct catalog_node *node)
{
        const char *wanted;

        for (size_t n = 0; (wanted = http_request_param_at(request, "node-meta", n)) != NULL; n++) {
                const char *colon = strchr(wanted, ':');
                size_t key_len = colon != NULL ? (size_t)(colon - wanted) : strlen(wanted);
                const char *value = colon != NULL ? colon + 1 : "";
                bool found = false;

                for (uint32_t i = 0; i < node->meta.count; i++) {
                        const struct text_pair *pair = &node->meta.pairs[i];

                        found = found || (strlen(pair->key) == key_len &&
                                          memcmp(pair->key, wanted, key_len) == 0 &&
                                          strcmp(pair->value, value) == 0);
                }
                if (!found)
                        return false;
        }
        return true;
}

bool api_node_matches(const struct api_read *read, const char *node_name)
{
        const struct node_record *node;

        if (http_request_param(read->request, "node-meta") == NULL)
                return true;
        node = store_node_get(read->api->agent->store, node_name);
        return node != NULL && api_matches_node_meta(read->request, &node->node);
}

bool api_matches_tags(const struct http_request *request, const struct catalog_service *service)
{
        const char *tag;

        for (size_t n = 0; (tag = http_request_param_at(request, "tag", n)) != NULL; n++) {
                if (!text_list_has(&service->tags, tag))
                        return false;
        }
        return true;
}
