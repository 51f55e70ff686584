// A waiting read looks for changes by a timer instead of a watch. So a commit costs nothing for
// each reader, and the changes of one interval leave as one answer.

#include "control/api/v1/lictor/catalog.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "control/api/request/acl/check_token.h"
#include "control/api/request/dispatch.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/base/bytes/memory.h"
#include "control/cluster/consul_client/client.h"

#define LOOK_INTERVAL_MS 250u
// The pause after an answer is this multiple of the processor time that it took.
#define PAUSE_FACTOR 150u
#define PAUSE_MAX_MS 10000u

uint64_t catalog_cpu_ns(void)
{
        struct timespec used;

        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
        return (uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec;
}

static bool parse_cursor(const char *text, struct catalog_cursor *out)
{
        uint64_t parts[4];

        for (size_t i = 0; i < 4; i++) {
                char *end;

                parts[i] = strtoull(text, &end, 16);
                if (end == text || *end != (i < 3 ? '.' : '\0'))
                        return false;
                text = end + 1;
        }
        *out = (struct catalog_cursor){parts[0], parts[1], parts[2], parts[3] != 0};
        return true;
}

// One answer, with nothing of the request.
struct summing {
        enum summary_kind kind;
        bool is_list, has_cursor;
        const struct summary_changes *changes; // NULL: all rows are wanted
        uint64_t seen_position;
        struct catalog_cursor now;
};

static struct summing summing_of(const struct catalog_read *read, struct catalog_cursor now)
{
        return (struct summing){.kind = read->kind,
                                .is_list = read->name == NULL,
                                .has_cursor = read->has_cursor,
                                .seen_position = read->seen.position,
                                .now = now};
}

// Writes all members but Datacenter and Filtered, into an object that it leaves open.
static void write_summary(struct summing sum, const char *name, struct summary_view *view,
                          uint64_t begun_ns, struct json_writer *w)
{
        char cursor[64];

        json_writer_begin_object(w);
        if (sum.changes != NULL)
                summary_write_changes(view, sum.kind, sum.changes, sum.seen_position, w);
        else if (sum.is_list)
                summary_write_list(view, sum.kind, w);
        else if (sum.kind == SUMMARY_SERVICES)
                summary_write_service(view, name, w);
        else
                summary_write_node(view, name, w);
        if (sum.has_cursor)
                sum.now.pause_ms = (catalog_cpu_ns() - begun_ns) * PAUSE_FACTOR / 1000000;
        snprintf(cursor, sizeof(cursor), "%" PRIx64 ".%" PRIx64 ".%" PRIx64 ".%d", sum.now.epoch,
                 sum.now.position, sum.now.pause_ms, sum.now.has_leader);
        json_writer_put_string(w, "Cursor", cursor);
        json_writer_put_uint(w, "Now", api_lictor_unix_ms());
        json_writer_put_bool(w, "Leader", sum.now.has_leader);
}

static void end_summary(struct json_writer *w, const char *datacenter, bool is_filtered)
{
        json_writer_put_string(w, "Datacenter", datacenter);
        if (is_filtered)
                json_writer_put_bool(w, "Filtered", true);
        json_writer_end_object(w);
}

void catalog_reply(const struct catalog_read *read, struct summary_view *view,
                   struct catalog_cursor now)
{
        struct http_request *request = read->request;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        write_summary(summing_of(read, now), read->name, view, read->begun_ns, &w);
        if (view->is_filtered)
                api_mark_filtered(request);
        end_summary(&w, api_datacenter(read->api, request), api_is_marked_filtered(request));
        http_reply_json(request, 200, &w);
}

static void write_of_store(struct api_writing *writing)
{
        struct summary_view view = {writing->view.store, writing->read.identity, false};
        struct summing sum = *(const struct summing *)writing->given;

        // The ring of changes is the loop's. When they are too many for it, all rows are sent.
        if (!writing->is_on_loop)
                sum.changes = NULL;
        write_summary(sum, writing->read.name, &view, catalog_cpu_ns(), &writing->w);
        writing->found.is_filtered = view.is_filtered;
        end_summary(&writing->w, writing->view.datacenter,
                    view.is_filtered && writing->read.tells_filtered);
}

static void on_closed(uv_handle_t *timer)
{
        free(timer->data);
}

void catalog_read_end(struct catalog_read *take_read)
{
        uv_close((uv_handle_t *)&take_read->timer, on_closed);
}

// Only while the caller is admitted.
static uint64_t epoch_of(const struct catalog_read *read)
{
        const struct acl_identity *identity = api_identity(read->request);
        uint64_t epoch = read->api->lictor->epoch + store_restore_count(read->api->agent->store);

        return identity != NULL ? acl_rights_digest(identity, epoch) : epoch;
}

// Without its epoch.
static struct catalog_cursor present_cursor(const struct catalog_read *read)
{
        const struct summary_changes *changes = api_lictor_changes(read->api->lictor);
        const struct store *store = read->api->agent->store;
        struct catalog_cursor now = {0};
        uint64_t contact_ms;

        api_contact(read->api, read->request, &now.has_leader, &contact_ms);
        if (read->name == NULL)
                now.position = summary_changes_position(changes);
        else if (read->kind == SUMMARY_SERVICES)
                now.position = store_service_index(store, read->name);
        else
                now.position = store_node_index(store, read->name);
        return now;
}

static void on_admitted(void *arg, bool is_admitted)
{
        struct catalog_read *read = arg;

        if (is_admitted) {
                static const struct api_query query = {
                    .write = write_of_store, .release = free, .is_own = true};
                const struct summary_changes *changes = api_lictor_changes(read->api->lictor);
                struct summing *sum = memory_get(sizeof(*sum));

                *sum = summing_of(read, present_cursor(read));
                sum->now.epoch = epoch_of(read);
                if (sum->is_list && sum->now.epoch == read->seen.epoch &&
                    summary_changes_reach(changes, read->seen.position))
                        sum->changes = changes;
                api_read_own(read->api, read->request, &query, sum->is_list ? "" : read->name, sum);
        }
        catalog_read_end(read);
}

static void on_look(uv_timer_t *timer)
{
        struct catalog_read *read = timer->data;
        const struct catalog_cursor now = present_cursor(read);

        if (now.position == read->seen.position && now.has_leader == read->seen.has_leader &&
            read->restore_count == store_restore_count(read->api->agent->store) &&
            uv_now(timer->loop) < read->deadline_ms)
                uv_timer_start(timer, on_look, LOOK_INTERVAL_MS, 0);
        else
                api_readmit(read->request, on_admitted, read);
}

static void on_paused_for_consul(uv_timer_t *timer)
{
        catalog_ask_consul(timer->data);
}

static void on_cancelled(void *arg)
{
        struct catalog_read *read = arg;

        if (read->call != NULL)
                consul_client_cancel(read->call);
        api_readmit_cancel(read->request);
        catalog_read_end(read);
}

// returns  false when the request has been refused.
static bool parse_request(struct catalog_read *read, uint64_t *wait_ms)
{
        static const char *const refused[] = {"consistent", "max_stale", "index", "filter"};
        struct http_request *request = read->request;
        const char *cursor = api_param(request, "cursor");

        for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
                if (http_request_param(request, refused[i]) != NULL) {
                        http_reply_text(request, 400,
                                        "Summaries take ?cursor, ?wait and ?dc, but no ?%s",
                                        refused[i]);
                        return false;
                }
        }
        read->has_cursor = *cursor != '\0';
        if (read->has_cursor && !parse_cursor(cursor, &read->seen)) {
                http_reply_text(request, 400, "Invalid cursor");
                return false;
        }
        if (read->name != NULL && *read->name == '\0') {
                http_reply_text(request, 400, "Missing name");
                return false;
        }
        *wait_ms = api_wait_ms(read->api, api_options(request)->max_wait_ns);
        return api_check_wait(request) && api_check_datacenter(read->api, request);
}

static uint64_t pause_ms(const struct catalog_read *read, uint64_t wait_ms)
{
        uint64_t ms =
            read->seen.pause_ms > LOOK_INTERVAL_MS ? read->seen.pause_ms : LOOK_INTERVAL_MS;

        if (!read->has_cursor)
                return 0;
        if (ms > PAUSE_MAX_MS)
                ms = PAUSE_MAX_MS;
        return ms < wait_ms ? ms : wait_ms;
}

static void begin(struct api *api, struct http_request *request, enum summary_kind kind,
                  const char *name)
{
        struct catalog_read parsed = {.api = api, .request = request, .kind = kind, .name = name},
                            *read;
        const bool asks_consul = api_asks_consul(api, request);
        uint64_t wait_ms;

        if (!parse_request(&parsed, &wait_ms))
                return;
        read =
            asks_consul || api_lictor_changes(api->lictor) != NULL ? malloc(sizeof(*read)) : NULL;
        if (read == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        *read = parsed;
        read->restore_count = store_restore_count(api->agent->store);
        read->deadline_ms = uv_now(&api->agent->loop) + wait_ms;
        uv_timer_init(&api->agent->loop, &read->timer);
        read->timer.data = read;
        if (!asks_consul && !read->has_cursor) {
                on_admitted(read, true);
                return;
        }
        if (!asks_consul && read->seen.epoch != epoch_of(read))
                read->deadline_ms = 0;
        http_request_on_cancel(request, on_cancelled, read);
        uv_timer_start(&read->timer, asks_consul ? on_paused_for_consul : on_look,
                       pause_ms(read, wait_ms), 0);
}

void api_lictor_services(struct http_request *request, void *app)
{
        begin(app, request, SUMMARY_SERVICES, NULL);
}

void api_lictor_nodes(struct http_request *request, void *app)
{
        begin(app, request, SUMMARY_NODES, NULL);
}

void api_lictor_service(struct http_request *request, void *app)
{
        begin(app, request, SUMMARY_SERVICES, http_request_rest(request));
}

void api_lictor_node(struct http_request *request, void *app)
{
        begin(app, request, SUMMARY_NODES, http_request_rest(request));
}
