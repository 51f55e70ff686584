// Calls to Consul's servers that are no commands and whose answers carry nothing.

#include <stdlib.h>
#include <string.h>

#include "control/agent/rpc_client.h"
#include "control/api/request/acl/require.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/bytes/memory.h"

struct order {
        struct http_request *request;
        struct consul_client_call *call;
        bool is_terse;             // a denial does not name the missing right
        struct json_writer answer; // empty for a reply without a body
};

static void on_cancel(void *arg)
{
        struct order *order = arg;

        consul_client_cancel(order->call);
        json_writer_fini(&order->answer);
        free(order);
}

static void on_done(void *arg, const struct error *error, struct pack_slice body)
{
        struct order *order = arg;

        (void)body;
        http_request_on_cancel(order->request, NULL, NULL);
        if (error != NULL) {
                json_writer_fini(&order->answer);
                api_reply_error(order->request, order->is_terse && error->code == ERROR_ACL_DENIED
                                                    ? error_of(ERROR_ACL_DENIED)
                                                    : error);
        } else if (order->answer.len > 0) {
                http_reply_json(order->request, 200, &order->answer);
        } else {
                http_reply_empty(order->request, 200);
        }
        free(order);
}

void api_write_via_consul(const struct api *api, struct http_request *request, const char *method,
                          json_t *take_args, struct json_writer *take_answer)
{
        struct order *order = memory_get_zeroed(1, sizeof(*order));
        const struct consul_client_question question = {
            .method = method, .timeout_ms = CONSUL_CLIENT_ANSWER_MS, .done = on_done, .arg = order};

        order->request = request;
        order->is_terse = strcmp(method, "Internal.EventFire") == 0;
        if (take_answer != NULL)
                order->answer = *take_answer;
        order->call = rpc_client_call_json(api->agent, api_datacenter(api, request),
                                           api_secret(api, request), take_args, &question);
        if (order->call != NULL)
                http_request_on_cancel(request, on_cancel, order);
        else
                on_done(order, error_of(ERROR_OTHER), (struct pack_slice){NULL, 0});
}
