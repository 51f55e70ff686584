#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "control/api/request/acl/admit.h"
#include "control/api/request/cache.h"
#include "control/api/request/context.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/read.h"
#include "control/api/request/request_log.h"
#include "control/api/request/service_counts.h"
#include "control/api/routes.h"
#include "control/base/filter/filter.h"
#include "control/config/query_time.h"
#include "control/local/services/local.h"
#include "control/state/mesh/central.h"
#include "lictor/random.h"

// Up to a sixteenth is added to a wait, so that clients do not ask again all at once.
#define WAIT_JITTER_DIVISOR 16

uint64_t api_wait_ms(struct api *api, int64_t asked_ns)
{
        uint64_t wait_ms = query_time_ms(api->agent->config, asked_ns);

        return wait_ms + random_next(&api->random) % (wait_ms / WAIT_JITTER_DIVISOR + 1);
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

static uint64_t current_index(const struct api_read *read)
{
        uint64_t index = read->query->index(read->api->agent->store, read->name);

        if (read->merges && central_index(read->api->agent->store) > index)
                index = central_index(read->api->agent->store);
        // ?index=0 would not block.
        return index > 0 ? index : 1;
}

void api_reply_index(const struct api_read *read)
{
        struct http_request *request = read->request;

        http_reply_header_uint(request, "X-Consul-Index", current_index(read));
        api_reply_contact(read->api, request);
        http_reply_header(request, "X-Consul-Query-Backend", "blocking-query");
        if (read->query->shows_consistency)
                http_reply_header(request, "X-Consul-Effective-Consistency",
                                  query_consistency_name(api_options(request)));
        if (api_route_of(request)->rules & RENEWED)
                api_reply_cached(read->api, request);
}

// returns  false when the read has been refused instead. @size  of the body.
static bool reply_written(const struct api_read *read, size_t *size)
{
        struct http_request *request = read->request;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        read->query->write(read, &w);
        if (!api_check_filtered(request, read->filter, &w))
                return false;
        api_reply_index(read);
        *size = w.len;
        http_reply_json(request, 200, &w);
        return true;
}

void api_reply_read(const struct api_read *read)
{
        size_t size;

        if (reply_written(read, &size))
                api_cache_keep(read, size, NULL);
}

void api_reply_counted(const struct api_read *read, enum service_endpoint endpoint)
{
        struct service_tally tally;
        size_t size;

        if (!reply_written(read, &size))
                return;
        tally = service_counts_add_http(read, endpoint, size <= sizeof("[]"));
        api_cache_keep(read, size, &tally);
}

static bool is_permitted(const struct api_read *read)
{
        return read->query->permits == NULL || read->query->permits(read);
}

static void answer(const struct api_read *read)
{
        if (read->query->reply != NULL)
                read->query->reply(read);
        else
                api_reply_read(read);
}

static void free_read(uv_handle_t *handle)
{
        free(handle->data);
}

static void stop_watching(struct api_read *read)
{
        while (read->watch_count > 0)
                watch_remove(read->hub, &read->watches[--read->watch_count]);
}

static bool is_of_store(const struct api_read *read)
{
        return read->query->has_changed == NULL;
}

static void end_read(struct api_read *read)
{
        api_query_counts(read->api)->blocking -= is_of_store(read);
        stop_watching(read);
        filter_destroy(read->filter);
        uv_close((uv_handle_t *)&read->timer, free_read);
}

// The token may have gained its first rights while the read was blocked.
static bool renew_filter(struct api_read *read)
{
        if (!filter_is_barred(read->filter))
                return true;
        filter_destroy(read->filter);
        return api_compile_filter(read->request, read->query->selectors, &read->filter);
}

static void on_readmitted(void *arg, bool is_admitted)
{
        if (is_admitted && is_permitted(arg) && renew_filter(arg))
                answer(arg);
        end_read(arg);
}

// The token may have lost rights while the read was blocked.
static void wake(struct api_read *read)
{
        stop_watching(read);
        uv_timer_stop(&read->timer);
        api_readmit(read->request, on_readmitted, read);
}

static void on_wait_over(uv_timer_t *timer)
{
        wake(timer->data);
}

static void on_cancelled(void *arg)
{
        struct api_read *read = arg;

        api_readmit_cancel(read->request);
        end_read(read);
}

// Whether the state has changed since the index or hash that the client sent.
static bool is_behind(const struct api_read *read)
{
        if (read->query->has_changed != NULL)
                return (read->hash[0] == '\0' && read->min_index == 0) ||
                       read->query->has_changed(read);
        return read->min_index == 0 || current_index(read) > read->min_index;
}

static void start_watching(struct api_read *read)
{
        if (read->merges)
                store_watch_table(read->api->agent->store, api_next_watch(read), STORE_DOCUMENTS);
        if (read->query->watch != NULL)
                read->query->watch(read);
        else
                watch_add(read->hub, api_next_watch(read), STORE_WATCH_TABLE, WATCH_PREFIX, "", 0);
}

// After a restore indexes may be smaller: the read is answered, so that the client learns its new
// one.
static void on_touched(struct watch *watch)
{
        struct api_read *read = watch->arg;

        stop_watching(read);
        if (!is_behind(read) && read->restores == store_restore_count(read->api->agent->store)) {
                start_watching(read);
                return;
        }
        wake(read);
}

struct watch *api_next_watch(struct api_read *read)
{
        struct watch *watch = &read->watches[read->watch_count++];

        assert(read->watch_count <= API_WATCHES_MAX);
        *watch =
            (struct watch){.fire = read->touched != NULL ? read->touched : on_touched, .arg = read};
        return watch;
}

// Copies a read to the heap, and answers it after a change or when its time is over.
static int block(const struct api_read *from, uint64_t wait_ms)
{
        struct api_read *read = malloc(sizeof(*read));
        struct api *api = from->api;

        if (read == NULL)
                return -ENOMEM;
        *read = *from;
        api_query_counts(api)->blocking += is_of_store(read);
        uv_timer_init(&api->agent->loop, &read->timer);
        read->timer.data = read;
        uv_timer_start(&read->timer, on_wait_over, wait_ms, 0);
        start_watching(read);
        http_request_on_cancel(read->request, on_cancelled, read);
        return 0;
}

void api_read(struct api *api, struct http_request *request, const struct api_query *query,
              const char *name)
{
        const struct query_options *options = api_options(request);
        struct api_read read = {.api = api,
                                .request = request,
                                .query = query,
                                .name = name,
                                .merges = query->may_merge && options->merge_central,
                                .hash = options->hash,
                                .min_index = options->min_index,
                                .hub = query->has_changed != NULL
                                           ? local_watches(api->agent->local)
                                           : store_watches(api->agent->store),
                                .restores = store_restore_count(api->agent->store)};

        // The agent's own state has no datacenter and is always fresh.
        if ((is_of_store(&read) && !api_check_consistency(request)) || !api_check_wait(request) ||
            (is_of_store(&read) && !api_check_datacenter(api, request)) || !is_permitted(&read) ||
            !api_compile_filter(request, query->selectors, &read.filter))
                return;
        api_query_counts(api)->begun += is_of_store(&read);
        if (!is_behind(&read) && block(&read, api_wait_ms(api, options->max_wait_ns)) == 0)
                return;
        answer(&read);
        filter_destroy(read.filter);
}

void api_read_named(struct api *api, struct http_request *request, const struct api_query *query,
                    const char *missing)
{
        const char *name = http_request_rest(request);

        if (*name == '\0')
                http_reply_text(request, 400, "%s", missing);
        else
                api_read(api, request, query, name);
}

void api_read_start(struct api *api)
{
        // The generator needs a state other than 0.
        api->random = uv_hrtime();
        store_seed_watches(api->agent->store, random_next(&api->random));
}
