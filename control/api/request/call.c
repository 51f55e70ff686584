#include "control/api/request/call.h"

#include <stdlib.h>

#include "control/api/request/context.h"
#include "control/api/request/read.h"
#include "control/base/bytes/memory.h"
#include "control/config/query_time.h"
#include "control/wire/http/http.h"
#include "lictor/units.h"

bool api_call_add_options(const struct api *api, struct http_request *request, json_t *args)
{
        const struct query_options *options = api_options(request);
        const uint64_t index = options->min_index;
        const uint64_t wait_ms = query_time_ms(api->agent->config, options->max_wait_ns);

        if (!api_check_consistency(request) || !api_check_wait(request))
                return false;
        // The server that blocks adds the jitter. To it, a wait of 0 would mean its default.
        json_object_update_new(args, json_pack("{sIsIsbsbsI}", "MinQueryIndex",
                                               (json_int_t)(index < INT64_MAX ? index : INT64_MAX),
                                               "MaxQueryTime", (json_int_t)wait_ms * NS_PER_MS + 1,
                                               "AllowStale", options->stale, "RequireConsistent",
                                               options->consistent, "MaxStaleDuration",
                                               (json_int_t)options->max_stale_ns));
        return true;
}

void api_call_reply_meta(struct http_request *request, const json_t *reply)
{
        const json_int_t index = json_integer_value(json_object_get(reply, "Index")),
                         contact_ns = json_integer_value(json_object_get(reply, "LastContact"));

        http_reply_header_uint(request, "X-Consul-Index", index > 0 ? (uint64_t)index : 1);
        http_reply_header(request, "X-Consul-KnownLeader",
                          json_is_true(json_object_get(reply, "KnownLeader")) ? "true" : "false");
        http_reply_header_uint(request, "X-Consul-LastContact", (uint64_t)contact_ns / NS_PER_MS);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
}

struct replying {
        struct reader *reader;
        api_call_write_fn *write;
        json_t *reply, *names;
        const void *what;
};

static void write_reply(struct api_writing *writing)
{
        const struct replying *replying = writing->given;

        if (reader_takes_value(writing->view.store, replying->reply))
                replying->write(&writing->w, replying->reply, replying->names, replying->what);
}

static void release_replying(void *take_replying)
{
        struct replying *replying = take_replying;

        reader_discard(replying->reader, replying->reply);
        json_decref(replying->names);
        free(replying);
}

void api_call_reply(struct api *api, struct http_request *request, api_call_write_fn *write,
                    json_t *reply, json_t *take_names, const void *what)
{
        static const struct api_query query = {
            .write = write_reply, .release = release_replying, .is_own = true};
        struct replying *replying = memory_get(sizeof(*replying));

        *replying =
            (struct replying){api->agent->reader, write, json_incref(reply), take_names, what};
        api_read_own(api, request, &query, "", replying);
}
