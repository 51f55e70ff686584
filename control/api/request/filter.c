#include <stdlib.h>

#include "control/api/request/read.h"
#include "control/base/json/json_read.h"
#include "control/state/acl/visible.h"
#include "control/wire/http/http.h"

const struct api_row_format api_row_formats[ROWS_COUNT] = {
    [ROWS_NODES] = {api_write_node, api_node_selectors},
    [ROWS_CHECKS] = {api_write_check, api_check_selectors},
    [ROWS_SERVICE_NODES] = {api_write_service_node, api_service_node_selectors},
    [ROWS_INSTANCES] = {api_write_instance, api_health_selectors},
    [ROWS_NODE_SERVICE_MAP] = {api_write_service, api_service_selectors},
    [ROWS_NODE_SERVICE_LIST] = {api_write_service, api_service_selectors},
    // The filter tests the instances whose tags are gathered.
    [ROWS_SERVICE_TAGS] = {api_write_service_node, api_service_node_selectors},
    [ROWS_SESSIONS] = {api_write_session, NULL},
};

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

static bool row_passes(const struct read *read, const void *row)
{
        return api_filter_keeps(read->passes_arg, read->filter,
                                api_row_formats[read->kind->rows].write, row);
}

static bool compile(const char *text, const char *const *selectors,
                    const struct acl_identity *identity, struct filter **out, struct error *error)
{
        char why[FILTER_ERROR_MAX];

        *out = NULL;
        if (*text == '\0' || selectors == NULL)
                return true;
        if ((acl_sees_any_of_catalog(identity) ? filter_compile : filter_compile_barred)(
                text, selectors, out, why) < 0) {
                error_format(error, "Failed to create boolean expression evaluator: %s", why);
                return false;
        }
        filter_set_clock(*out, uv_hrtime);
        return true;
}

bool api_compile_read_filter(const struct api *api, struct read *read, const char *const *selectors,
                             struct error *error)
{
        if (selectors == NULL)
                selectors = api_row_formats[read->kind->rows].selectors;
        read->passes = row_passes;
        read->passes_arg = api;
        return compile(read->options.filter, selectors, read->identity, &read->filter, error);
}

bool api_compile_filter(struct http_request *request, const char *const *selectors,
                        struct filter **out)
{
        struct error error;

        if (compile(api_options(request)->filter, selectors, api_identity(request), out, &error))
                return true;
        http_reply_text(request, 500, "%s", error.text);
        return false;
}

bool api_check_filtered(struct http_request *request, const struct filter *filter,
                        struct json_writer *w)
{
        if (filter_failure(filter) == NULL)
                return true;
        if (w != NULL)
                json_writer_fini(w);
        http_reply_text(request, 500, FILTER_FAILED_TEXT "%s", filter_failure(filter));
        return false;
}
