#include "control/cluster/leader/leader.h"
#include "control/base/bytes/memory.h"
#include "control/base/bytes/timer_heap.h"
#include "control/base/log/log.h"
#include "control/base/text/duration.h"
#include "control/cluster/leader/lock_delays.h"
#include "control/state/fsm/propose.h"
#include "control/state/store/store.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lictor/units.h"

// As with Consul a session ends after twice its TTL, as renewals may be late.
#define TTL_MULTIPLIER 2
// A destruction that is not applied, as there is no quorum, is proposed again.
#define RETRY_MS          1000
#define LOCK_DELAY_MAX_MS 60000
// Tombstones live for between TOMBSTONE_SLOTS - 1 and TOMBSTONE_SLOTS intervals: 15 minutes.
#define TOMBSTONE_INTERVAL_MS 30000
#define TOMBSTONE_SLOTS       31

// Timers that are started, stopped or expired in one turn of the loop.
#define TIMERS_STEP 256u

// A session with a TTL.
struct session_timer {
        struct deadline deadline;
        uint64_t ttl_ms;
        uint32_t id_len;
        char id[];
};

struct leader {
        struct leader_options options;
        struct btree *timers; // by id as the session spells it
        struct timer_heap heap;
        uint64_t applied_index[TOMBSTONE_SLOTS]; // at the end of each of the last intervals
        unsigned slot;
        struct lock_delays *delays;
        const struct session_record *ending; // the last that ended, whose locks follow it; or NULL
        uint64_t ending_index;
        const struct session_record *started; // the last whose timer a new leader has started
        bool is_starting;
        uv_timer_t timer, reaping;
        unsigned open_timers;
        bool leads;
};

static uint64_t now_ms(const struct leader *leader)
{
        return uv_now(leader->options.loop);
}

static void on_timer(uv_timer_t *timer);

static void arm(struct leader *leader)
{
        const struct deadline *first = timer_heap_first(&leader->heap);
        uint64_t now = now_ms(leader);

        // Work that is left goes on in a later turn, which a timeout of 0 does not ensure.
        if (leader->is_starting || (!leader->leads && btree_count(leader->timers) > 0))
                uv_timer_start(&leader->timer, on_timer, 1, 0);
        else if (first == NULL)
                uv_timer_stop(&leader->timer);
        else
                uv_timer_start(&leader->timer, on_timer,
                               first->at_ms > now ? first->at_ms - now : 1, 0);
}

static void propose(struct leader *leader, struct command *command)
{
        propose_command(leader->options.proposer, command, NULL, NULL);
}

static void end_session(struct leader *leader, struct session_timer *timer)
{
        struct command command = {.type = COMMAND_SESSION_DESTROY, .session_destroy = timer->id};

        log_debug(leader->options.log, "leader", "Session TTL expired: session=%s", timer->id);
        timer_heap_set(&leader->heap, &timer->deadline, now_ms(leader) + RETRY_MS);
        // A proposal that is applied at once frees the timer.
        propose(leader, &command);
}

// Followers note the indexes too, or frequent elections would keep tombstones for ever.
static void reap_tombstones(uv_timer_t *handle)
{
        struct leader *leader = handle->data;
        struct command command = {.type = COMMAND_TOMBSTONE_REAP};
        uint64_t *oldest = &leader->applied_index[leader->slot];

        command.reap_index = *oldest;
        *oldest = store_applied_index(leader->options.store);
        leader->slot = (leader->slot + 1) % TOMBSTONE_SLOTS;
        if (leader->leads && command.reap_index > 0 &&
            store_oldest_tombstone(leader->options.store) <= command.reap_index)
                propose(leader, &command);
}

static struct session_timer *find(const struct leader *leader, const char *id)
{
        return btree_get(leader->timers, (const uint8_t *)id, strlen(id));
}

static void start_session(struct leader *leader, const struct catalog_session *session)
{
        struct session_timer *timer;
        int64_t ttl_ns = 0;

        if (*session->ttl == 0 || duration_parse(session->ttl, &ttl_ns) < 0 || ttl_ns <= 0)
                return;
        timer = find(leader, session->id);
        if (timer == NULL) {
                size_t len = strlen(session->id);

                timer = memory_get_zeroed(1, sizeof(*timer) + len + 1);
                timer->deadline.owner = timer;
                timer->id_len = (uint32_t)len;
                memcpy(timer->id, session->id, len + 1);
                btree_set(leader->timers, (const uint8_t *)timer->id, len, timer);
        }
        timer->ttl_ms = (uint64_t)(ttl_ns / NS_PER_MS) + (ttl_ns % NS_PER_MS != 0);
        timer_heap_set(&leader->heap, &timer->deadline,
                       now_ms(leader) + TTL_MULTIPLIER * timer->ttl_ms);
}

static void stop_session(struct leader *leader, const char *id)
{
        struct session_timer *timer = find(leader, id);

        if (timer == NULL)
                return;
        btree_remove(leader->timers, (const uint8_t *)timer->id, timer->id_len);
        timer_heap_clear(&leader->heap, &timer->deadline);
        free(timer);
}

// Delays a key that the session which has just ended still held.
static void delay_lock(struct leader *leader, const struct kv_record *before)
{
        const struct catalog_session *session = &leader->ending->session;
        const uint64_t delay_ms = (uint64_t)(session->lock_delay_ns / NS_PER_MS);

        if (session->lock_delay_ns > 0 && before != NULL && before->session_len > 0 &&
            strcmp(kv_record_session(before), session->id) == 0)
                lock_delays_add(leader->delays, kv_record_key(before),
                                now_ms(leader) +
                                    (delay_ms < LOCK_DELAY_MAX_MS ? delay_ms : LOCK_DELAY_MAX_MS));
}

static void hold(const struct session_record **held, const struct session_record *session)
{
        record_take(session != NULL ? &session->head : NULL);
        record_release(*held != NULL ? &(*held)->head : NULL);
        *held = session;
}

static void on_change(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct leader *leader = arg;

        for (const struct store_change *c = changes; c < changes + count; c++) {
                if (c->table == STORE_KV && leader->ending != NULL && leader->ending_index == index)
                        delay_lock(leader, c->before.kv);
                if (c->table != STORE_SESSIONS)
                        continue;
                if (c->after.session == NULL) {
                        hold(&leader->ending, c->before.session);
                        leader->ending_index = index;
                        stop_session(leader, c->before.session->session.id);
                } else if (leader->leads) {
                        start_session(leader, &c->after.session->session);
                }
                arm(leader);
        }
}

// A new leader gives every session its whole TTL.
static void start_timers(struct leader *leader)
{
        const struct session_record *session = NULL;
        struct store_iter it;

        store_sessions_from(leader->options.store, leader->started, &it);
        for (unsigned i = 0; i < TIMERS_STEP && (session = store_next_session(&it)) != NULL; i++)
                start_session(leader, &session->session);
        hold(&leader->started, session);
        leader->is_starting = session != NULL;
}

static void stop_timers(struct leader *leader, size_t limit)
{
        const struct deadline *first;

        for (; limit > 0 && (first = timer_heap_first(&leader->heap)) != NULL; limit--)
                stop_session(leader, ((const struct session_timer *)first->owner)->id);
}

static void end_expired(struct leader *leader)
{
        struct deadline *first;

        for (unsigned i = 0; i < TIMERS_STEP && (first = timer_heap_first(&leader->heap)) != NULL &&
                             first->at_ms <= now_ms(leader);
             i++)
                end_session(leader, first->owner);
}

// Timers of an earlier term may be left, so none expires before all have been started anew.
static void on_timer(uv_timer_t *handle)
{
        struct leader *leader = handle->data;

        if (!leader->leads)
                stop_timers(leader, TIMERS_STEP);
        else if (leader->is_starting)
                start_timers(leader);
        else
                end_expired(leader);
        arm(leader);
}

void leader_set(struct leader *leader, bool leads)
{
        if (leads == leader->leads)
                return;
        leader->leads = leader->is_starting = leads;
        hold(&leader->started, NULL);
        on_timer(&leader->timer);
}

void leader_renew_session(struct leader *leader, const char *id)
{
        const struct session_record *session = store_session_get(leader->options.store, id);

        if (session == NULL || !leader->leads)
                return;
        start_session(leader, &session->session);
        arm(leader);
}

bool leader_delays_lock(const struct leader *leader, const char *key)
{
        return leader != NULL && lock_delays_has(leader->delays, key, now_ms(leader));
}

static void free_leader(uv_handle_t *handle)
{
        struct leader *leader = handle->data;

        if (--leader->open_timers == 0)
                free(leader);
}

int leader_create(struct leader **out, const struct leader_options *options)
{
        struct leader *leader = memory_get_zeroed(1, sizeof(*leader));
        const uint64_t interval_ms =
            options->reap_interval_ms > 0 ? options->reap_interval_ms : TOMBSTONE_INTERVAL_MS;
        int ret;

        leader->options = *options;
        ret = store_listen_in_parts(options->store, on_change, leader);
        if (ret < 0) {
                free(leader);
                return ret;
        }
        leader->timers = btree_create();
        leader->delays = lock_delays_create();
        uv_timer_init(options->loop, &leader->timer);
        uv_timer_init(options->loop, &leader->reaping);
        leader->timer.data = leader->reaping.data = leader;
        leader->open_timers = 2;
        uv_timer_start(&leader->reaping, reap_tombstones, interval_ms, interval_ms);
        uv_unref((uv_handle_t *)&leader->reaping);
        *out = leader;
        return 0;
}

void leader_destroy(struct leader *take_leader)
{
        if (take_leader == NULL)
                return;
        store_unlisten(take_leader->options.store, on_change, take_leader);
        stop_timers(take_leader, SIZE_MAX);
        hold(&take_leader->started, NULL);
        hold(&take_leader->ending, NULL);
        btree_destroy(take_leader->timers);
        lock_delays_destroy(take_leader->delays);
        timer_heap_fini(&take_leader->heap);
        uv_close((uv_handle_t *)&take_leader->timer, free_leader);
        uv_close((uv_handle_t *)&take_leader->reaping, free_leader);
}
