// Time and expiry. A renewal only stores its time: the wheel finds that out when the old deadline
// fires, and sets the timer again.

#include "dataplane/heartbeat/beat_internal.h"

#define TICK_MS 4u
// The most that a gap between two readings of the clock adds to the run time.
#define STEP_MAX_MS 30u
// A gap in which datagrams may have been lost, so that senders get a whole TTL after it.
#define PAUSE_MS 200u
// A TTL of more than so many times the pause has time left for its next heartbeat.
#define PAUSES_PER_TTL 4u
// How long expiry waits for a lane that takes no turns and may hold unread datagrams.
#define LAG_MAX_MS 1000u

// Lets TTLs up to @ttl_max_ms, rounded up to a power of two, start again at @run_ms.
static void give_grace(struct beat_table *table, uint64_t ttl_max_ms, uint64_t run_ms)
{
        for (unsigned i = 0; i < TTL_CLASSES && ttl_max_ms >> i != 0; i++)
                atomic_store(&table->resumed_ms[i], run_ms);
}

static unsigned ttl_class(uint32_t ttl_ms)
{
        return TTL_CLASSES - 1 - (unsigned)__builtin_clz(ttl_ms | 1);
}

void beat_lane_note_overflow(struct beat_lane *lane, uint32_t lost)
{
        uint64_t *counter = &lane->counters.datagrams[BEAT_OVERFLOW];

        __atomic_store_n(counter, *counter + lost, __ATOMIC_RELAXED);
        give_grace(lane->table, UINT32_MAX, lane->run_ms);
}

void beat_lane_set_time(struct beat_lane *lane, struct beat_time now)
{
        struct beat_table *table = lane->table;
        const uint64_t now_ms = now.monotonic_ns / 1000000;
        uint64_t last_ms = atomic_load(&table->monotonic_ms);

        if (now_ms > last_ms &&
            atomic_compare_exchange_strong(&table->monotonic_ms, &last_ms, now_ms) &&
            last_ms != 0) {
                const uint64_t gap_ms = now_ms - last_ms;

                if (gap_ms >= PAUSE_MS) {
                        give_grace(table, gap_ms * PAUSES_PER_TTL,
                                   atomic_load(&table->run_ms) + STEP_MAX_MS);
                        beat_count(&lane->counters.pauses);
                }
                atomic_fetch_add(&table->run_ms, gap_ms < STEP_MAX_MS ? gap_ms : STEP_MAX_MS);
        }
        lane->now = now;
        lane->run_ms = atomic_load(&table->run_ms);
}

// The run time up to which all lanes have absorbed their datagrams.
static uint64_t find_horizon_ms(const struct beat_lane *lane)
{
        const struct beat_table *table = lane->table;
        uint64_t horizon_ms = lane->run_ms;

        for (unsigned i = 0; i < table->lane_count; i++) {
                const uint64_t turn_ms = atomic_load(&table->lanes[i].turn_ms);

                if (turn_ms < horizon_ms && turn_ms + LAG_MAX_MS > lane->run_ms)
                        horizon_ms = turn_ms;
        }
        return horizon_ms;
}

// Expires a check if it is due. returns  the run time of its next visit.
static uint64_t visit(struct beat_lane *lane, uint32_t index, uint64_t horizon_ms)
{
        struct beat_slot *slot = &lane->table->slots[index];
        const uint32_t exact_ttl_ms = atomic_load(&slot->ttl_ms);
        const uint64_t resumed_ms = atomic_load(&lane->table->resumed_ms[ttl_class(exact_ttl_ms)]);
        // A renewal's time may be a tick old when it is stored.
        const uint64_t ttl_ms = (uint64_t)exact_ttl_ms + TICK_MS;
        uint64_t state = atomic_load(&slot->state);

        // An expired check stays on the wheel, so that any lane can revive it without a message.
        if ((state & STATE_EXPIRED) != 0)
                return horizon_ms + ttl_ms;
        if (state_seen_ms(state) + ttl_ms > horizon_ms)
                return state_seen_ms(state) + ttl_ms;
        // Once only, or frequent pauses would keep a dead sender's check alive.
        if (resumed_ms > state_seen_ms(state) && (state & STATE_GRACED) == 0) {
                const uint64_t fields = (state & (STATE_STATUS | STATE_LOAD)) | STATE_GRACED;

                atomic_compare_exchange_strong(&slot->state, &state,
                                               state_renewed(state, resumed_ms, fields));
                return resumed_ms + ttl_ms;
        }
        if (atomic_compare_exchange_strong(&slot->state, &state, state | STATE_EXPIRED)) {
                beat_count(&lane->counters.expired);
                beat_lane_report(lane, index);
        }
        return horizon_ms + ttl_ms;
}

bool beat_lane_turn(struct beat_lane *lane)
{
        const struct beat_table *table = lane->table;
        uint32_t due[BEAT_VISITS_MAX];
        uint64_t horizon_ms;
        unsigned n;

        atomic_store_explicit(&lane->epoch, atomic_load(&table->epoch), memory_order_release);
        atomic_store_explicit(&lane->turn_ms, lane->run_ms, memory_order_release);
        horizon_ms = find_horizon_ms(lane);
        n = dirty_set_take(&lane->orders, due, BEAT_VISITS_MAX);
        n += wheel_take(&lane->wheel, horizon_ms / TICK_MS, due + n, BEAT_VISITS_MAX - n);
        for (unsigned i = 0; i < n; i++)
                __builtin_prefetch(&table->slots[due[i]]);
        for (unsigned i = 0; i < n; i++) {
                const struct beat_slot *slot = &table->slots[due[i]];

                if (atomic_load(&slot->generation) != 0 && slot->host == NULL)
                        wheel_set(&lane->wheel, due[i],
                                  (visit(lane, due[i], horizon_ms) + TICK_MS - 1) / TICK_MS);
        }
        return n == BEAT_VISITS_MAX;
}
