#include "control/api/request/blocking.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/request/context.h"
#include "control/api/request/request_log.h"
#include "control/base/turns/turn_queue.h"
#include "control/config/query_time.h"
#include "lictor/random.h"

struct blocking_query {
        struct api *api;
        struct blocking_options options;
        uint64_t restores; // of the store, when the wait began
        bool is_over;      // its time
        uv_timer_t timer;
        struct turn_item turn;
        struct watch_set watches;
        char name[];
};

uint64_t api_wait_ms(struct api *api, int64_t asked_ns)
{
        uint64_t wait_ms = query_time_ms(api->agent->config, asked_ns);

        return wait_ms + random_next(&api->random) % (wait_ms / WAIT_JITTER_DIVISOR + 1);
}

void api_seed_waits(struct api *api)
{
        // The generator needs a state other than 0.
        api->random = uv_hrtime();
        store_seed_watches(api->agent->store, random_next(&api->random));
}

static bool is_of_store(const struct blocking_options *options)
{
        return options->has_changed == NULL;
}

bool blocking_query_must_wait(const struct blocking_options *options)
{
        if (!is_of_store(options))
                return !options->has_changed(options->arg);
        return options->min_index > 0 && read_scope_index(&options->scope) <= options->min_index;
}

static void start_watching(struct blocking_query *query)
{
        if (is_of_store(&query->options))
                read_scope_watch(&query->options.scope, &query->watches);
        else
                query->options.watch(query->options.arg, &query->watches);
}

// After a restore indexes may be smaller: the query is answered, so that the client learns its new
// one.
static void on_turn(void *arg)
{
        struct blocking_query *query = arg;

        watch_set_clear(&query->watches);
        if (!query->is_over && blocking_query_must_wait(&query->options) &&
            query->restores == store_restore_count(query->options.scope.store)) {
                start_watching(query);
                return;
        }
        uv_timer_stop(&query->timer);
        query->options.wake(query->options.arg);
}

// One change may concern thousands. While a query waits for its turn, later changes cost nothing.
static void on_touched(struct watch *watch)
{
        struct blocking_query *query = watch->arg;

        turn_queue_add(query->api->agent->turns, &query->turn);
}

void blocking_query_wake(struct blocking_query *query)
{
        query->is_over = true;
        turn_queue_add(query->api->agent->turns, &query->turn);
}

static void on_wait_over(uv_timer_t *timer)
{
        blocking_query_wake(timer->data);
}

struct blocking_query *blocking_query_start(struct api *api, const struct blocking_options *options)
{
        const size_t name_size = strlen(options->scope.name) + 1;
        struct blocking_query *query = malloc(sizeof(*query) + name_size);

        if (query == NULL)
                return NULL;
        *query = (struct blocking_query){
            .api = api,
            .options = *options,
            .restores = store_restore_count(options->scope.store),
            .turn = {.run = on_turn, .arg = query, .caller = options->caller},
            .watches = {.fire = on_touched, .arg = query}};
        query->options.scope.name = memcpy(query->name, options->scope.name, name_size);
        api_query_counts(api)->blocking += is_of_store(options);
        uv_timer_init(&api->agent->loop, &query->timer);
        query->timer.data = query;
        uv_timer_start(&query->timer, on_wait_over, api_wait_ms(api, options->max_wait_ns), 0);
        start_watching(query);
        return query;
}

static void free_query(uv_handle_t *handle)
{
        free(handle->data);
}

void blocking_query_end(struct blocking_query *take_query)
{
        api_query_counts(take_query->api)->blocking -= is_of_store(&take_query->options);
        watch_set_clear(&take_query->watches);
        turn_item_cancel(&take_query->turn);
        uv_close((uv_handle_t *)&take_query->timer, free_query);
}
