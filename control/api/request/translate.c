#include <stdlib.h>
#include <string.h>

#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/routes.h"
#include "control/state/query/wan_json.h"

bool api_may_translate(const struct api *api, const struct http_request *request)
{
        unsigned rules = api_route_of(request)->rules;

        // The agent that the client asked translates; a relayed request is passed on as it is.
        if (!api->agent->config->translate_wan_addresses || http_request_origin(request) != NULL)
                return false;
        return (rules & WAN_ALWAYS) ||
               ((rules & WAN) && api_is_elsewhere(api, api_options(request)->datacenter));
}

void api_translate(const struct api *api, json_t *answer)
{
        const json_t *own = json_object_get(answer, "Datacenter");

        // The answer to a query names the datacenter of its instances.
        if (own == NULL || api_is_elsewhere(api, json_string_value(own)))
                wan_json_translate(answer);
}

void api_write_value(struct json_writer *w, json_t *take_value)
{
        char *text = json_dumps(take_value, w->pretty ? JSON_INDENT(4) : JSON_COMPACT);

        json_decref(take_value);
        if (text == NULL)
                w->failed = true;
        else
                json_writer_raw(w, text, strlen(text));
        free(text);
}

void api_reply_value(struct http_request *request, json_t *take_value)
{
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        api_write_value(&w, take_value);
        http_reply_json(request, 200, &w);
}
