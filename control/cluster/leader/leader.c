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

        if (first == NULL)
                uv_timer_stop(&leader->timer);
        else
                uv_timer_start(&leader->timer, on_timer,
                               first->at_ms > now ? first->at_ms - now : 0, 0);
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

static void on_timer(uv_timer_t *handle)
{
        struct leader *leader = handle->data;
        struct deadline *first;

        while ((first = timer_heap_first(&leader->heap)) != NULL && first->at_ms <= now_ms(leader))
                end_session(leader, first->owner);
        arm(leader);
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

// Delay the keys that the session still held.
static void delay_locks(struct leader *leader, const struct catalog_session *session,
                        const struct store_change changes[], size_t count)
{
        uint64_t delay_ms = (uint64_t)(session->lock_delay_ns / NS_PER_MS);

        if (session->lock_delay_ns <= 0)
                return;
        if (delay_ms > LOCK_DELAY_MAX_MS)
                delay_ms = LOCK_DELAY_MAX_MS;
        for (size_t i = 0; i < count; i++) {
                const struct kv_record *before = changes[i].before.kv;

                if (changes[i].table == STORE_KV && before != NULL && before->session_len > 0 &&
                    strcmp(kv_record_session(before), session->id) == 0)
                        lock_delays_add(leader->delays, kv_record_key(before),
                                        now_ms(leader) + delay_ms);
        }
}

static void on_change(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct leader *leader = arg;

        (void)index;
        for (size_t i = 0; i < count; i++) {
                if (changes[i].table != STORE_SESSIONS)
                        continue;
                if (changes[i].after.session == NULL) {
                        const struct catalog_session *gone = &changes[i].before.session->session;

                        delay_locks(leader, gone, changes, count);
                        stop_session(leader, gone->id);
                } else if (leader->leads) {
                        start_session(leader, &changes[i].after.session->session);
                }
                arm(leader);
        }
}

static void start_leading(struct leader *leader)
{
        const struct session_record *session;
        struct store_iter it;

        store_sessions(leader->options.store, &it);
        while ((session = store_next_session(&it)) != NULL)
                start_session(leader, &session->session);
}

static void stop_leading(struct leader *leader)
{
        struct session_timer *timer;
        struct btree_cursor c;

        for (;;) {
                btree_seek(leader->timers, NULL, 0, &c);
                timer = btree_cursor_next(&c, NULL, NULL);
                if (timer == NULL)
                        break;
                stop_session(leader, timer->id);
        }
}

void leader_set(struct leader *leader, bool leads)
{
        if (leads == leader->leads)
                return;
        leader->leads = leads;
        if (leads)
                start_leading(leader);
        else
                stop_leading(leader);
        arm(leader);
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
        ret = store_listen(options->store, on_change, leader);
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
        stop_leading(take_leader);
        btree_destroy(take_leader->timers);
        lock_delays_destroy(take_leader->delays);
        timer_heap_fini(&take_leader->heap);
        uv_close((uv_handle_t *)&take_leader->timer, free_leader);
        uv_close((uv_handle_t *)&take_leader->reaping, free_leader);
}
