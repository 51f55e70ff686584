#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/api/request/request_log.h"
#include "control/base/filter/filter.h"
#include "control/config/query_time.h"
#include "control/state/acl/visible.h"
#include "control/state/mesh/central.h"
#include "lictor/random.h"

// The part of MaxQueryTime that is added at random: watchers that were woken
// together do not time out together.
#define WAIT_JITTER_DIVISOR 16
// Limits consul_service.kept.
#define ARGS_KEPT_MAX  ((size_t)64 << 20)
#define ARGS_KEPT_TEXT "too many calls with long arguments are waiting"

// A call that waits for a change. Its arguments are decoded again each time, so that one that waits
// for long holds nothing else.
struct consul_waiting {
        struct consul_call *call;
        struct api_query_counts *counts;
        uint64_t restores; // the store's count of them when the wait began
        uv_timer_t timer;
        struct watch_hub *hub;
        struct watch watches[CONSUL_WATCHES_MAX];
        unsigned watch_count;
        bool is_over; // its time
};

static void free_waiting(uv_handle_t *handle)
{
        free(handle->data);
}

static void stop_watching(struct consul_waiting *waiting)
{
        while (waiting->watch_count > 0)
                watch_remove(waiting->hub, &waiting->watches[--waiting->watch_count]);
}

static void end_waiting(void *take_waiting)
{
        struct consul_waiting *waiting = take_waiting;

        waiting->counts->blocking--;
        stop_watching(waiting);
        uv_close((uv_handle_t *)&waiting->timer, free_waiting);
}

struct watch *consul_next_watch(const struct consul_read *read)
{
        struct consul_waiting *waiting = read->waiting;

        assert(waiting->watch_count < CONSUL_WATCHES_MAX);
        return &waiting->watches[waiting->watch_count++];
}

uint64_t consul_tables_index(const struct consul_read *read, unsigned tables)
{
        uint64_t largest = 0;

        for (unsigned table = 0; table < STORE_TABLE_COUNT; table++) {
                uint64_t index = store_table_index(read->store, (enum store_table)table);

                if ((tables & CONSUL_TABLE(table)) != 0 && index > largest)
                        largest = index;
        }
        return largest;
}

void consul_watch_tables(const struct consul_read *read, unsigned tables)
{
        for (unsigned table = 0; table < STORE_TABLE_COUNT; table++) {
                if ((tables & CONSUL_TABLE(table)) != 0)
                        store_watch_table(read->store, consul_next_watch(read),
                                          (enum store_table)table);
        }
}

void consul_meta_now(const struct agent *agent, bool stale, uint64_t index, struct consul_meta *out)
{
        struct server_contact contact;

        server_contact(agent->server, &contact);
        *out = (struct consul_meta){.index = index,
                                    .last_contact_ms = stale ? contact.last_contact_ms : 0,
                                    .known_leader = contact.known_leader};
}

static uint64_t current_index(const struct consul_read *read)
{
        const struct consul_read_kind *kind = read->kind;
        uint64_t index =
            kind->index != NULL ? kind->index(read) : consul_tables_index(read, kind->tables);

        if (read->query.options.merge_central && central_index(read->store) > index)
                index = central_index(read->store);
        // A client that sends zero back would not block.
        return index > 0 ? index : 1;
}

static void answer(struct consul_call *take_call, const struct consul_read *read)
{
        const struct consul_read_kind *kind = read->kind;
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_meta meta;

        consul_meta_now(read->service->agent, read->query.options.stale, current_index(read),
                        &meta);
        if (kind->answer != NULL) {
                consul_call_on_cancel(take_call, NULL, NULL);
                kind->answer(take_call, read, &meta);
                return;
        }
        meta.not_modified = kind->pair != NULL && kind->write != NULL &&
                            read->query.allow_not_modified && read->query.options.min_index > 0 &&
                            read->query.options.min_index == meta.index;
        pack_put_map(&body, (kind->pair_count > 0 ? kind->pair_count : 1) + CONSUL_META_PAIRS);
        if (kind->write != NULL && !meta.not_modified) {
                kind->write(read, &body);
        } else {
                wire_put_name(&body, kind->pair);
                byte_buffer_append(&body, &kind->empty, 1);
        }
        if (filter_failure(read->filter) != NULL) {
                byte_buffer_fini(&body);
                consul_call_refuse(take_call, FILTER_FAILED_TEXT "%s",
                                   filter_failure(read->filter));
                return;
        }
        meta.is_filtered = *read->is_filtered && *read->query.token != '\0';
        consul_put_meta(&body, &meta);
        consul_call_answer(take_call, &body);
}

static void proceed(struct consul_call *call, struct consul_waiting *waiting, bool may_wait);

static void resume(struct consul_call *call)
{
        struct consul_waiting *waiting = call->arg;

        proceed(call, waiting, !waiting->is_over);
}

static void on_time_over(uv_timer_t *timer)
{
        struct consul_waiting *waiting = timer->data;

        waiting->is_over = true;
        stop_watching(waiting);
        consul_admit(waiting->call, resume);
}

static void on_touched(struct watch *watch)
{
        struct consul_waiting *waiting = watch->arg;

        stop_watching(waiting);
        consul_admit(waiting->call, resume);
}

static struct consul_waiting *begin_waiting(struct consul_call *call,
                                            const struct consul_read *read)
{
        struct consul_waiting *waiting = calloc(1, sizeof(*waiting));
        uint64_t wait_ms =
            query_time_ms(read->service->agent->config, read->query.options.max_wait_ns);

        if (waiting == NULL)
                return NULL;
        waiting->call = call;
        waiting->counts = api_query_counts(read->service->agent->api);
        waiting->counts->blocking++;
        waiting->restores = store_restore_count(read->store);
        waiting->hub = store_watches(read->store);
        wait_ms += random_next(&read->service->random) % (wait_ms / WAIT_JITTER_DIVISOR + 1);
        uv_timer_init(&read->service->agent->loop, &waiting->timer);
        waiting->timer.data = waiting;
        uv_timer_start(&waiting->timer, on_time_over, wait_ms, 0);
        consul_call_on_cancel(call, end_waiting, waiting);
        return waiting;
}

static void wait_for_change(struct consul_call *call, struct consul_read *read)
{
        const struct consul_read_kind *kind = read->kind;

        if (read->waiting == NULL)
                read->waiting = begin_waiting(call, read);
        if (read->waiting == NULL) {
                consul_call_refuse(call, CONSUL_MEMORY_TEXT);
                return;
        }
        for (size_t i = 0; i < CONSUL_WATCHES_MAX; i++)
                read->waiting->watches[i] =
                    (struct watch){.fire = on_touched, .arg = read->waiting};
        if (read->query.options.merge_central)
                consul_watch_tables(read, CONSUL_TABLE(STORE_DOCUMENTS));
        if (kind->watch != NULL)
                kind->watch(read);
        else
                consul_watch_tables(read, kind->tables);
}

// Whether the caller has seen the latest state.
static bool is_up_to_date(const struct consul_read *read)
{
        // A restored snapshot may have smaller indexes: callers get an answer and begin anew.
        return read->query.options.min_index > 0 &&
               current_index(read) <= read->query.options.min_index &&
               (read->waiting == NULL ||
                read->waiting->restores == store_restore_count(read->store));
}

// Decodes the arguments. @error  why the read is refused; "" if it is not.
static void begin_read(const struct consul_call *call, struct consul_read *read,
                       struct arena *arena, struct error *error)
{
        const struct consul_read_kind *kind = read->kind;
        char text[FILTER_ERROR_MAX];

        error->text[0] = '\0';
        if (consul_query_get(call->args, arena, &read->query) < 0)
                error_format(error, CONSUL_UNREADABLE_TEXT);
        else if (read->query.options.filter[0] != '\0' && kind->selectors != NULL &&
                 (acl_sees_any_of_catalog(read->identity) ? filter_compile : filter_compile_barred)(
                     read->query.options.filter, kind->selectors, &read->filter, text) < 0)
                error_format(error, "Failed to create boolean expression evaluator: %s", text);
        else if (kind->refuse != NULL)
                kind->refuse(read, error);
        filter_set_clock(read->filter, uv_hrtime);
}

// Answers a read, or blocks it until a change. @waiting  NULL if it has not been blocked yet.
// @may_wait  false when its time is over.
static void proceed(struct consul_call *call, struct consul_waiting *waiting, bool may_wait)
{
        bool is_filtered = false;
        struct consul_read read = {.call = call,
                                   .service = call->service,
                                   .store = call->service->agent->store,
                                   .kind = call->method->what,
                                   .waiting = waiting,
                                   .identity = call->identity,
                                   .is_filtered = &is_filtered};
        struct arena arena = ARENA_INIT;
        struct error error;

        begin_read(call, &read, &arena, &error);
        if (error.text[0] == '\0' && may_wait && is_up_to_date(&read)) {
                wait_for_change(call, &read);
        } else {
                if (waiting != NULL)
                        end_waiting(waiting);
                if (error.text[0] != '\0')
                        consul_call_refuse(call, "%s", error.text);
                else
                        answer(call, &read);
        }
        filter_destroy(read.filter);
        arena_fini(&arena);
}

static void begin_admitted(struct consul_call *call)
{
        api_query_counts(call->service->agent->api)->begun++;
        proceed(call, NULL, true);
}

static void begin(struct consul_call *call)
{
        consul_admit(call, begin_admitted);
}

static void when_fresh(struct consul_call *call, const struct query_options *options,
                       void (*go_on)(struct consul_call *call))
{
        struct server_contact contact;

        server_contact(call->service->agent->server, &contact);
        consul_call_when_readable(call, consistency_of(options, contact.last_contact_ms), go_on);
}

void consul_call_when_fresh(struct consul_call *call, void (*go_on)(struct consul_call *call))
{
        struct consul_query query;

        if (consul_call_query(call, &query))
                when_fresh(call, &query.options, go_on);
}

void consul_read_serve(struct consul_call *call)
{
        const struct consul_read_kind *kind = call->method->what;
        const char *wrong = NULL;
        struct consul_query query;

        if (!consul_call_query(call, &query))
                return;
        if (kind->check != NULL)
                wrong = kind->check(&query);
        if (wrong == NULL && call->service->kept + consul_kept_size(call) > ARGS_KEPT_MAX)
                wrong = ARGS_KEPT_TEXT;
        if (wrong != NULL)
                consul_call_refuse(call, "%s", wrong);
        else
                when_fresh(call, &query.options, begin);
}

bool consul_node_matches(const struct consul_read *read, const char *node_name)
{
        const struct text_map *wanted = &read->query.options.node_meta;
        const struct node_record *node;

        if (wanted->count == 0)
                return true;
        node = store_node_get(read->store, node_name);
        for (uint32_t i = 0; node != NULL && i < wanted->count; i++) {
                const char *value = text_map_get(&node->node.meta, wanted->pairs[i].key);

                if (value == NULL || strcmp(value, wanted->pairs[i].value) != 0)
                        return false;
        }
        return node != NULL;
}

// --- Lists.

// The node from which distances are taken. Only nodes of this datacenter have coordinates here.
static const char *near_of(const struct consul_read *read)
{
        const struct consul_source *source = &read->query.source;

        if (strcasecmp(source->datacenter, read->service->agent->config->datacenter) != 0)
                return "";
        return source->node;
}

bool consul_is_barred(const struct consul_read *read, enum acl_resource resource)
{
        return !acl_allows_any(read->identity, resource, ACL_READ);
}

bool consul_list_is_settled(const struct consul_read *read, bool is_barred)
{
        return is_barred && (*read->is_filtered || *read->query.token == '\0');
}

bool consul_items_want_more(const struct consul_items *items)
{
        // Nothing is imported from a peer.
        return items->read->query.options.peer[0] == '\0' &&
               !consul_list_is_settled(items->read, items->is_barred);
}

void consul_items_begin(struct consul_items *items, const struct consul_read *read,
                        struct byte_buffer *b, const char *name, api_item_fn shape,
                        void (*put)(const struct consul_items *items, const void *record))
{
        *items = (struct consul_items){.read = read,
                                       .b = b,
                                       .shape = shape,
                                       .put = put,
                                       .is_barred = consul_is_barred(read, ACL_NODE)};
        nearest_init(&items->list, read->store, near_of(read));
        items->at = consul_begin_list(b, name);
}

void consul_items_begin_instances(struct consul_items *items, const struct consul_read *read,
                                  struct byte_buffer *b, const char *name, api_item_fn shape,
                                  void (*put)(const struct consul_items *items, const void *record))
{
        consul_items_begin(items, read, b, name, shape, put);
        items->is_barred = !acl_sees_any_instance(read->identity);
}

static void put_item(struct consul_items *items, const void *record)
{
        const struct consul_read *read = items->read;
        bool merges = read->query.options.merge_central &&
                      ((const struct record *)record)->kind == RECORD_SERVICE;

        if (merges)
                record = central_merge(read->store, record);
        if (api_filter_keeps(read->service->agent->api, read->filter, items->shape, record)) {
                items->put(items, record);
                items->count++;
        }
        if (merges)
                record_release(record);
}

void consul_items_add(struct consul_items *items, const char *node, const void *record)
{
        if (items->list.from == NULL)
                put_item(items, record);
        else
                nearest_add(&items->list, node, record);
}

void consul_items_end(struct consul_items *items)
{
        nearest_sort(&items->list);
        for (size_t i = 0; i < items->list.count; i++)
                put_item(items, nearest_at(&items->list, i));
        nearest_fini(&items->list);
        consul_end_list(items->b, items->at, items->count);
}
