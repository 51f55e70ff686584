#include "control/cluster/loads/loads.h"

#include <stdlib.h>

#define EXCHANGE_MS  500u
#define TIMEOUT_MS   5000u
#define ANNOUNCE_MS  30000u
#define RETRY_MAX_MS 16000u

struct loads {
        struct loads_options options;
        struct load_table *table;
        // Not the agent's: a server that does not know the call ends the whole connection.
        struct relay *relay;
        struct relay_call *call;
        uv_timer_t timer;
        uint64_t ask_ms, announce_ms; // when these are due
        uint64_t retry_ms;
        uint64_t awake_until_ms;
};

static void on_timer(uv_timer_t *timer);

// Not 0 ms: libuv would run such a timer again before it looks at any socket.
static void run_soon(struct loads *loads)
{
        if (!uv_is_active((uv_handle_t *)&loads->timer) || uv_timer_get_due_in(&loads->timer) > 1)
                uv_timer_start(&loads->timer, on_timer, 1, EXCHANGE_MS);
}

static void on_answer(void *arg, enum relay_error error, const uint8_t *bytes, size_t len)
{
        struct loads *loads = arg;
        uint64_t now_ms = uv_now(loads->options.loop);
        int ret = error == RELAY_OK ? load_table_take_answer(loads->table, bytes, len, now_ms) : -1;

        loads->call = NULL;
        loads->options.flush(loads->options.arg);
        if (ret < 0) {
                loads->ask_ms = now_ms + loads->retry_ms;
                if (loads->retry_ms < RETRY_MAX_MS)
                        loads->retry_ms *= 2;
                return;
        }
        loads->retry_ms = EXCHANGE_MS;
        if (ret > 0) {
                loads->ask_ms = now_ms;
                run_soon(loads);
        }
}

static void ask(struct loads *loads, uint64_t now_ms)
{
        struct relay_question question = {
            .kind = RELAY_LOADS, .datacenter = "", .timeout_ms = TIMEOUT_MS};
        struct byte_buffer request = BYTE_BUFFER_INIT;
        char room[LOADS_TOKEN_SIZE];

        if (loads->call != NULL || now_ms < loads->ask_ms)
                return;
        loads->ask_ms = now_ms + EXCHANGE_MS;
        load_table_ask(loads->table, &request);
        question.bytes = request.bytes;
        question.len = request.len;
        question.token = loads->options.token(loads->options.arg, room);
        loads->call = relay_start(loads->relay, &question,
                                  &(struct relay_events){.arg = loads, .done = on_answer});
        byte_buffer_fini(&request);
}

static void on_timer(uv_timer_t *timer)
{
        struct loads *loads = timer->data;
        const struct loads_options *options = &loads->options;
        uint64_t now_ms = uv_now(options->loop);
        bool is_empty;

        if (load_table_age(loads->table, now_ms))
                run_soon(loads);
        options->flush(options->arg);
        is_empty = load_table_count(loads->table) == 0;
        if (is_empty && now_ms >= loads->awake_until_ms) {
                uv_timer_stop(timer);
        } else if (!options->leads(options->arg)) {
                ask(loads, now_ms);
        } else if (!is_empty && now_ms >= loads->announce_ms) {
                loads->announce_ms = now_ms + ANNOUNCE_MS;
                options->announce(options->arg);
        }
}

struct loads *loads_create(const struct loads_options *options)
{
        const struct relay_options calls = {.loop = options->loop,
                                            .arg = options->arg,
                                            .servers = options->parents,
                                            .tls = options->tls};
        struct loads *loads = malloc(sizeof(*loads));
        uv_timeval64_t now = {0};

        if (loads == NULL)
                return NULL;
        *loads = (struct loads){
            .options = *options, .relay = relay_create(&calls), .retry_ms = EXCHANGE_MS};
        if (loads->relay == NULL) {
                free(loads);
                return NULL;
        }
        uv_gettimeofday(&now);
        loads->table = load_table_create((uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_usec + 1,
                                         options->changed, options->arg);
        uv_timer_init(options->loop, &loads->timer);
        loads->timer.data = loads;
        return loads;
}

static void on_closed(uv_handle_t *timer)
{
        free(timer->data);
}

void loads_destroy(struct loads *take_loads)
{
        if (take_loads == NULL)
                return;
        if (take_loads->call != NULL)
                relay_cancel(take_loads->call);
        relay_close(take_loads->relay, NULL, NULL);
        load_table_destroy(take_loads->table);
        uv_close((uv_handle_t *)&take_loads->timer, on_closed);
}

void loads_set(struct loads *loads, const char *node, const char *service_id, uint8_t load)
{
        load_table_set(loads->table, node, service_id, load, uv_now(loads->options.loop));
        run_soon(loads);
}

void loads_wake(struct loads *loads)
{
        loads->awake_until_ms = uv_now(loads->options.loop) + ANNOUNCE_MS;
        if (!uv_is_active((uv_handle_t *)&loads->timer))
                run_soon(loads);
}

void loads_serve(struct loads *loads, const uint8_t *bytes, size_t len,
                 const struct load_guard *guard, struct byte_buffer *answer)
{
        load_table_guard(loads->table, guard);
        (void)load_table_serve(loads->table, bytes, len, uv_now(loads->options.loop), answer);
        load_table_guard(loads->table, NULL);
        loads->options.flush(loads->options.arg);
        loads_wake(loads);
}
