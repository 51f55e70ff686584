#include <string.h>
#include <strings.h>

#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"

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

bool api_check_wait(struct http_request *request)
{
        const struct query_options *options = api_options(request);

        if (options->bad_wait || options->bad_index)
                http_reply_text(request, 400, "Invalid %s",
                                options->bad_wait ? "wait time" : "index");
        return !options->bad_wait && !options->bad_index;
}

bool api_check_read(struct api *api, struct http_request *request)
{
        return api_check_consistency(request) && api_check_wait(request) &&
               api_check_datacenter(api, request);
}
