#include "control/wire/relay/relay.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "control/state/store/store_write.h"
#include "control/wire/relay/relay_internal.h"
#include "lictor/random.h"

#define PROPOSAL_MS 60000u
#define SHUFFLE_MS  120000u
/* How long the list of a datacenter's servers is used before it is read again. */
#define LOOK_MS 200u

static uint64_t random_below(struct relay *relay, uint64_t bound)
{
        return bound > 0 ? random_next(&relay->random) % bound : 0;
}

void relay_call_move(struct relay_call *call, struct relay_calls *list)
{
        if (call->list != NULL)
                TAILQ_REMOVE(call->list, call, entry);
        if (list != NULL)
                TAILQ_INSERT_TAIL(list, call, entry);
        call->list = list;
}

// One huge call, a snapshot to be restored, must leave room for the others.
static size_t weight_of(const struct relay_call *call)
{
        return sizeof(*call) + (call->len < RELAY_KEPT_MAX / 4 ? call->len : RELAY_KEPT_MAX / 4);
}

static void remove_call(struct relay_call *call)
{
        id_table_remove(&call->relay->calls, &call->node);
        timer_heap_clear(&call->relay->deadlines, &call->deadline);
        relay_call_move(call, NULL);
        call->area->call_count--;
        call->area->ordered_count -= call->is_ordered;
        call->area->kept -= weight_of(call);
}

static void finish(struct relay_call *take_call, enum relay_error error, const uint8_t *bytes,
                   size_t len)
{
        const struct relay_events events = take_call->events;

        remove_call(take_call);
        free(take_call);
        events.done(events.arg, error, bytes, len);
}

static void on_ending(uv_timer_t *timer)
{
        struct relay *relay = timer->data;
        struct relay_call *call;

        while ((call = TAILQ_FIRST(&relay->ending)) != NULL)
                finish(call, call->ending, NULL, 0); // NOLINT(clang-analyzer-unix.Malloc)
}

// The caller may still be in relay_start: done is called at the loop's next turn.
static void end_soon(struct relay_call *call, enum relay_error error)
{
        struct relay *relay = call->relay;

        timer_heap_clear(&relay->deadlines, &call->deadline);
        call->link = NULL;
        call->ending = error;
        relay_call_move(call, &relay->ending);
        if (!relay->closing && !uv_is_active((uv_handle_t *)&relay->ending_timer))
                uv_timer_start(&relay->ending_timer, on_ending, 0, 0);
}

// --- Servers.

struct found {
        const char *addresses[ROTATION_MAX];
        char texts[ROTATION_MAX][ROTATION_ADDRESS_MAX];
        size_t count;
};

static void add_found(void *arg, const char *address)
{
        struct found *found = arg;

        if (found->count == ROTATION_MAX || strlen(address) >= ROTATION_ADDRESS_MAX)
                return;
        memcpy(found->texts[found->count], address, strlen(address) + 1);
        found->addresses[found->count] = found->texts[found->count];
        found->count++;
}

static void look_for_servers(struct relay *relay, struct relay_area *area)
{
        uint64_t now_ms = uv_now(relay->options.loop);
        struct found found = {.count = 0};

        // An empty list is read again at once, or an agent that has just joined would find no
        // server.
        if (area->rotation.count > 0 && now_ms - area->looked_ms < LOOK_MS)
                return;
        area->looked_ms = now_ms;
        relay->options.servers(relay->options.arg, area->datacenter, add_found, &found);
        rotation_set(&area->rotation, found.addresses, found.count);
}

static struct relay_area *find_area(struct relay *relay, const char *datacenter)
{
        size_t size = strlen(datacenter) + 1;
        struct relay_area *area = relay->areas;

        while (area != NULL && strcmp(area->datacenter, datacenter) != 0)
                area = area->next;
        if (area != NULL)
                return area;
        area = calloc(1, sizeof(*area) + size);
        if (area == NULL)
                return NULL;
        memcpy(area->datacenter, datacenter, size);
        rotation_init(&area->rotation, relay->random + ++relay->next_id);
        area->next = relay->areas;
        relay->areas = area;
        return area;
}

// The bytes that an ENVELOPE puts before a question's own; 0 when it needs none.
static size_t envelope_len(const struct relay_question *question)
{
        return question->token != NULL && *question->token != '\0' ? strlen(question->token) + 2
                                                                   : 0;
}

static void put_message(struct relay_call *call, const struct relay_question *question)
{
        size_t head_len = envelope_len(question);

        if (head_len > 0) {
                call->bytes[0] = call->kind;
                memcpy(call->bytes + 1, question->token, head_len - 1);
                call->kind = RELAY_ENVELOPE;
                call->len += (uint32_t)head_len;
        }
        if (question->len > 0)
                memcpy(call->bytes + head_len, question->bytes, question->len);
}

// --- Trying.

// Send a call to the next server it has not tried, or end it. An ordered one follows those under
// way, which it could overtake through another server.
static void try_call(struct relay_call *call)
{
        struct relay *relay = call->relay;
        struct relay_area *area = call->area;
        struct rotation *rotation = &area->rotation;
        const bool follows = call->is_ordered && area->ordered_count > 1;

        look_for_servers(relay, area);
        // Servers that fail go to the end, so that as many attempts reach every one.
        while (call->attempts++ < rotation->count) {
                int at = follows ? rotation_find(rotation, area->ordered_address) : -1;
                char address[ROTATION_ADDRESS_MAX];

                if (at < 0)
                        at = rotation_pick(rotation, uv_now(relay->options.loop));
                memcpy(address, rotation->servers[at].address, sizeof(address));
                if (call->is_ordered)
                        memcpy(area->ordered_address, address, sizeof(address));
                if (relay_link_put(relay, address, call) == 0)
                        return;
                relay_server_failed(relay, address);
        }
        end_soon(call, RELAY_NO_SERVERS);
}

void relay_call_postpone(struct relay_call *call, uint64_t again_ms)
{
        call->link = NULL;
        call->sent = false;
        call->attempts = 0;
        call->again_ms = again_ms;
        relay_call_move(call, &call->relay->waiting);
}

void relay_call_failed(struct relay_call *call, enum relay_error error)
{
        struct relay *relay = call->relay;
        uint64_t now_ms = uv_now(relay->options.loop);

        call->link = NULL;
        if (relay->closing) {
                end_soon(call, RELAY_STOPPED);
                return;
        }
        if (!call->sent) {
                try_call(call);
                return;
        }
        if (!call->repeatable || relay->options.hold_ms == 0) {
                end_soon(call, error);
                return;
        }
        call->repeatable = false;
        relay_call_postpone(
            call, now_ms + random_below(relay, relay->options.hold_ms / RELAY_JITTER_DIVISOR + 1));
}

static void tell_cancelled(const struct relay_call *call)
{
        const struct relay_link *link = call->link;

        if (link != NULL && link->stream != NULL && call->sent)
                call->relay->options.transport->cancel(link->stream, call->node.id);
}

static void end_late_calls(struct relay *relay, uint64_t now_ms)
{
        const struct deadline *first;

        while ((first = timer_heap_first(&relay->deadlines)) != NULL && first->at_ms <= now_ms) {
                struct relay_call *call = first->owner;

                tell_cancelled(call);
                end_soon(call, call->sent ? RELAY_LATE : RELAY_NO_SERVERS);
        }
}

// Unused datacenters are forgotten, so that their number stays bounded.
static void shuffle_servers(struct relay *relay, uint64_t now_ms)
{
        struct relay_area **at = &relay->areas, *area;

        relay->shuffle_ms = now_ms + SHUFFLE_MS + random_below(relay, SHUFFLE_MS);
        while ((area = *at) != NULL) {
                if (area->call_count == 0 && now_ms - area->looked_ms > SHUFFLE_MS) {
                        *at = area->next;
                        free(area);
                } else {
                        rotation_shuffle(&area->rotation);
                        at = &area->next;
                }
        }
}

static void on_tick(uv_timer_t *timer)
{
        struct relay *relay = timer->data;
        uint64_t now_ms = uv_now(relay->options.loop);
        struct relay_call *call = TAILQ_FIRST(&relay->waiting), *next;

        for (; call != NULL; call = next) {
                next = TAILQ_NEXT(call, entry);
                if (call->again_ms <= now_ms)
                        try_call(call);
        }
        relay_link_tick(relay, now_ms);
        end_late_calls(relay, now_ms);
        if (now_ms >= relay->shuffle_ms)
                shuffle_servers(relay, now_ms);
        if (relay->links == NULL && relay->calls.count == 0)
                uv_timer_stop(timer);
}

static struct relay_call *start_call(struct relay *relay, const struct relay_question *question,
                                     const struct relay_events *events)
{
        struct relay_area *area = find_area(relay, question->datacenter);
        struct relay_call *call = malloc(sizeof(*call) + question->len + envelope_len(question));

        if (area == NULL || call == NULL) {
                free(call);
                return NULL;
        }
        *call = (struct relay_call){.relay = relay,
                                    .area = area,
                                    .node.id = ++relay->next_id,
                                    .deadline.owner = call,
                                    .events = *events,
                                    .kind = (uint8_t)question->kind,
                                    .repeatable = question->repeatable,
                                    .is_ordered = question->is_ordered,
                                    .len = (uint32_t)question->len};
        put_message(call, question);
        if (question->timeout_ms > 0)
                timer_heap_set(&relay->deadlines, &call->deadline,
                               uv_now(relay->options.loop) + question->timeout_ms);
        id_table_add(&relay->calls, &call->node);
        area->call_count++;
        area->ordered_count += call->is_ordered;
        area->kept += weight_of(call);
        relay->stats.calls++;
        if (!uv_is_active((uv_handle_t *)&relay->tick))
                uv_timer_start(&relay->tick, on_tick, RELAY_TICK_MS, RELAY_TICK_MS);
        if (relay->closing) {
                end_soon(call, RELAY_STOPPED);
        } else if (area->kept > RELAY_KEPT_MAX ||
                   (!question->unlimited &&
                    !rate_limit_take(&relay->limit, uv_now(relay->options.loop)))) {
                relay->stats.limited++;
                end_soon(call, RELAY_LIMITED);
        } else {
                try_call(call);
        }
        return call;
}

struct relay_call *relay_start(struct relay *relay, const struct relay_question *question,
                               const struct relay_events *events)
{
        struct relay *other = NULL;

        if (relay->options.divert != NULL)
                other = relay->options.divert(relay->options.arg, question);
        return start_call(other != NULL ? other : relay, question, events);
}

void relay_cancel(struct relay_call *take_call)
{
        tell_cancelled(take_call);
        remove_call(take_call);
        free(take_call);
}

bool relay_take_message(struct relay *relay, enum relay_kind kind, uint64_t id,
                        const uint8_t *bytes, size_t len, const char *address)
{
        struct relay_call *call = (struct relay_call *)id_table_find(&relay->calls, id);

        if (kind != RELAY_ANSWER && kind != RELAY_ITEM)
                return kind == RELAY_PONG;
        // The call may have been cancelled while the answer was on its way.
        if (call == NULL || call->link == NULL || !call->sent)
                return true;
        if (kind == RELAY_ANSWER && call->events.is_refusal != NULL &&
            call->events.is_refusal(bytes, len)) {
                if (!relay_call_refused(call, address))
                        finish(call, RELAY_OK, bytes, len);
                return true;
        }
        rotation_succeed(&call->area->rotation, address);
        if (kind == RELAY_ANSWER) {
                finish(call, RELAY_OK, bytes, len);
        } else if (call->events.item != NULL) {
                call->repeatable = false;
                call->events.is_refusal = NULL;
                timer_heap_clear(&relay->deadlines, &call->deadline);
                call->events.item(call->events.arg, bytes, len);
        }
        return true;
}

const struct error *relay_error_of(enum relay_error error, bool own_datacenter)
{
        static const struct error errors[] = {
            [RELAY_NO_SERVERS] = {.text = RELAY_NO_SERVERS_TEXT},
            [RELAY_LOST] = {.text = "rpc error making call: EOF"},
            [RELAY_SHUT_OUT] = {.text = "rpc error making call: " RELAY_SHUT_OUT_TEXT},
            [RELAY_LATE] = {.text = "rpc error making call: i/o deadline reached"},
            [RELAY_STOPPED] = {.text = "agent is shutting down"},
        };

        if (error == RELAY_NO_SERVERS && !own_datacenter)
                return error_of(ERROR_NO_PATH);
        return error == RELAY_LIMITED ? error_of(ERROR_RPC_RATE) : &errors[error];
}

void relay_stats(const struct relay *relay, struct relay_stats *out)
{
        *out = relay->stats;
        out->outstanding = relay->calls.count;
        for (const struct relay_link *link = relay->links; link != NULL; link = link->next)
                out->connections += link->stream != NULL;
}

void relay_server_failed(struct relay *relay, const char *address)
{
        relay->stats.failed++;
        for (struct relay_area *area = relay->areas; area != NULL; area = area->next) {
                rotation_fail(&area->rotation, address, uv_now(relay->options.loop));
                if (strcmp(area->ordered_address, address) == 0)
                        area->ordered_address[0] = '\0';
        }
}

// --- Life.

static void free_relay(struct relay *relay)
{
        while (relay->areas != NULL) {
                struct relay_area *area = relay->areas;

                relay->areas = area->next;
                free(area);
        }
        id_table_fini(&relay->calls);
        timer_heap_fini(&relay->deadlines);
        free(relay);
}

static void on_timer_closed(uv_handle_t *handle)
{
        struct relay *relay = handle->data;

        if (--relay->open_timers > 0)
                return;
        if (relay->closed != NULL)
                relay->closed(relay->closed_arg);
        free_relay(relay);
}

struct relay *relay_create(const struct relay_options *options)
{
        struct relay *relay = calloc(1, sizeof(*relay));

        if (relay == NULL)
                return NULL;
        id_table_init(&relay->calls);
        relay->options = *options;
        relay->timeout_ms = PROPOSAL_MS;
        TAILQ_INIT(&relay->waiting);
        TAILQ_INIT(&relay->ending);
        if (options->transport == NULL)
                relay->options.transport = &relay_own_transport;

        if (getrandom(&relay->random, sizeof(relay->random), 0) < 0)
                relay->random = uv_hrtime();
        rate_limit_init(&relay->limit, options->rate, options->burst, uv_now(options->loop));
        relay->shuffle_ms = uv_now(options->loop) + SHUFFLE_MS;
        uv_timer_init(options->loop, &relay->tick);
        uv_timer_init(options->loop, &relay->ending_timer);
        relay->tick.data = relay->ending_timer.data = relay;
        relay->open_timers = 2;
        return relay;
}

void relay_set_limit(struct relay *relay, double rate, double burst)
{
        if (rate != relay->limit.per_s || burst != relay->limit.burst)
                rate_limit_init(&relay->limit, rate, burst, uv_now(relay->options.loop));
}

void relay_set_timeout(struct relay *relay, uint64_t timeout_ms)
{
        relay->timeout_ms = timeout_ms;
}

uint64_t relay_timeout_ms(const struct relay *relay)
{
        return relay->timeout_ms;
}

void relay_close(struct relay *take_relay, void (*closed)(void *arg), void *arg)
{
        struct relay *relay = take_relay;
        struct relay_call *call;

        relay->closing = true;
        relay->closed = closed;
        relay->closed_arg = arg;
        while (relay->links != NULL)
                relay_link_drop(relay->links, "");
        while ((call = TAILQ_FIRST(&relay->waiting)) != NULL)
                end_soon(call, RELAY_STOPPED);
        on_ending(&relay->ending_timer);
        uv_close((uv_handle_t *)&relay->tick, on_timer_closed);
        uv_close((uv_handle_t *)&relay->ending_timer, on_timer_closed);
}
