#include "dataplane/probe/probe_lane.h"

#include <string.h>

#include "dataplane/worker/worker_counters.h"
#include "lictor/random.h"
#include "lictor/units.h"

// The bounds of the first look for a reply; the pause doubles from look to look.
#define LOOK_MS     2u
#define LOOK_MAX_MS 32u
// A new check waits this long for its next hop and its link, as the kernel's resolution would.
#define FIRST_PATIENCE_MS 3000u
#define LINK_LOOK_MS      100u
// A critical check's interval doubles after each so many failures, so many times at most.
#define BACKOFF_FAILURES  4u
#define BACKOFF_DOUBLINGS 3u
// Another reason for the same health is reported once it has been repeated so often.
#define REASON_REPEATS 2u
// The layout of probe.edge.
#define EDGE_FIELD_BITS 3
#define EDGE_FIELD_MASK 7u

enum phase {
        PHASE_NEW,
        PHASE_RESTING,
        PHASE_TARGET_PACE, // waits for the time booked with its target
        PHASE_SHARED_PACE, // waits for the time booked with the limit for all
        PHASE_UNRESOLVED,  // has no next hop
        PHASE_BLOCKED,     // the port takes no frames
        PHASE_AWAITING,
        PHASE_REPORTING, // has an edge for which there was no room
};

static uint64_t least(uint64_t a, uint64_t b)
{
        return a < b ? a : b;
}

void probe_lane_init(struct probe_lane *lane, struct probe_shared *shared, uint64_t seed)
{
        memset(lane, 0, sizeof(*lane));
        spsc_ring_init(&lane->news, lane->news_slots, PROBE_NEWS_MAX);
        lane->shared = shared;
        lane->random = seed;
}

void probe_lane_add(struct probe_lane *lane, struct probe *probe)
{
        struct probe *first = atomic_load(&lane->arrivals);

        do
                probe->next = first;
        while (!atomic_compare_exchange_weak(&lane->arrivals, &first, probe));
}

void probe_retire(struct probe *probe)
{
        atomic_store_explicit(&probe->is_retired, true, memory_order_relaxed);
}

static struct probe_news latest_edge(struct probe *p)
{
        const uint64_t edge = atomic_load_explicit(&p->edge, memory_order_relaxed);

        return (struct probe_news){
            .probe = p,
            .outcome = (enum probe_outcome)(edge & EDGE_FIELD_MASK),
            .health = (enum probe_health)(edge >> EDGE_FIELD_BITS & EDGE_FIELD_MASK),
            .stamp_ns = (edge >> 2 * EDGE_FIELD_BITS) * NS_PER_US,
        };
}

// A return goes through the ring behind the probe's edges, marked in the pointer's lowest bit.
static bool tell(struct probe_lane *lane, struct probe *p, bool is_returned)
{
        lane->has_news = true;
        return spsc_ring_push(&lane->news, (char *)p + is_returned);
}

bool probe_lane_news(struct probe_lane *lane, struct probe_news *out)
{
        char *item = spsc_ring_pop(&lane->news);
        const bool is_returned = ((uintptr_t)item & 1) != 0;

        if (item == NULL)
                return false;
        *out = latest_edge((void *)(item - is_returned));
        out->is_returned = is_returned;
        return true;
}

static void share_overload(struct probe_lane *lane)
{
        unsigned overloads;

        if (lane->is_saturated)
                atomic_fetch_add_explicit(&lane->shared->overloads, 1, memory_order_relaxed);
        lane->is_saturated = false;
        overloads = atomic_load_explicit(&lane->shared->overloads, memory_order_relaxed);
        if (overloads != lane->overloads)
                lane->overload_ms = lane->now_ms;
        lane->overloads = overloads;
}

// A pause of the process must not time out the probes whose replies wait in the port.
void probe_lane_advance(struct probe_lane *lane, uint64_t now_ns)
{
        const uint64_t step_ms =
            least(now_ns / NS_PER_MS - lane->now_ns / NS_PER_MS, PROBE_STEP_MS);

        lane->now_ms += step_ms;
        lane->now_ns = now_ns;
        if (step_ms > 0)
                share_overload(lane);
}

static void schedule(struct probe_lane *lane, struct probe *p, uint64_t due_ms)
{
        struct probe **strand;

        p->due_ms = due_ms > lane->now_ms ? due_ms : lane->now_ms + 1;
        strand = &lane->wheel[p->due_ms % PROBE_WHEEL_MS].strands[p->slot % PROBE_STRANDS];
        p->next = *strand;
        *strand = p;
}

static void enter(const struct probe_lane *lane, struct probe *p, enum phase phase)
{
        p->phase = (uint8_t)phase;
        p->phase_ms = lane->now_ms;
}

// returns  false, with the probe not scheduled, once its phase has lasted limit_ms.
static bool look_again(struct probe_lane *lane, struct probe *p, uint64_t limit_ms)
{
        const uint64_t waited_ms = lane->now_ms - p->phase_ms;

        if (waited_ms >= limit_ms)
                return false;
        schedule(lane, p, p->phase_ms + least(2 * waited_ms + LOOK_MS, limit_ms));
        return true;
}

// The next round begins an interval after this one did, give or take a tenth.
static void rest(struct probe_lane *lane, struct probe *p)
{
        uint64_t pause_ms = p->interval_ms, jitter_ms;

        if (p->outcome != PROBE_PASSED && p->streak > p->thresholds.critical &&
            pause_ms < lane->shared->max_backoff_ms) {
                pause_ms <<= least((p->streak - p->thresholds.critical) / BACKOFF_FAILURES,
                                   BACKOFF_DOUBLINGS);
                pause_ms = least(pause_ms, lane->shared->max_backoff_ms);
        }
        jitter_ms = pause_ms / 10;
        enter(lane, p, PHASE_RESTING);
        schedule(lane, p,
                 p->round_ms + pause_ms - jitter_ms +
                     random_next(&lane->random) % (2 * jitter_ms + 1));
}

static void report(struct probe_lane *lane, struct probe *p)
{
        if (tell(lane, p, false)) {
                counter_add(&lane->counters.edges, 1);
                rest(lane, p);
        } else {
                enter(lane, p, PHASE_REPORTING);
                schedule(lane, p, lane->now_ms + PROBE_STEP_MS);
        }
}

// As with the control thread's checks, the very first result counts at once, if a request left.
// returns  PROBE_UNKNOWN while too few results agree.
static enum probe_health apply_thresholds(struct probe *p, enum probe_outcome outcome)
{
        const bool passed = outcome == PROBE_PASSED;

        if (p->outcome == PROBE_PENDING && p->attempts > 0)
                p->streak = passed ? p->thresholds.passing : p->thresholds.critical;
        else if (passed != (p->outcome == PROBE_PASSED))
                p->streak = 1;
        else if (p->streak < UINT32_MAX)
                p->streak++;
        p->repeats = outcome == p->outcome ? (uint8_t)least(p->repeats + 1u, REASON_REPEATS) : 0;
        p->outcome = (uint8_t)outcome;
        if (passed)
                return p->streak >= p->thresholds.passing ? PROBE_PASSING : PROBE_UNKNOWN;
        if (p->streak >= p->thresholds.critical)
                return PROBE_CRITICAL;
        // A warning would put a target that has never answered into service.
        if (latest_edge(p).health == PROBE_UNKNOWN)
                return PROBE_UNKNOWN;
        return p->streak >= p->thresholds.warning ? PROBE_WARNING : PROBE_UNKNOWN;
}

static void finish(struct probe_lane *lane, struct probe *p, enum probe_outcome outcome)
{
        const enum probe_health health = apply_thresholds(p, outcome);
        const struct probe_news known = latest_edge(p);
        const bool has_new_reason = outcome != known.outcome && p->repeats == REASON_REPEATS;

        p->excuses = 0;
        counter_add(&lane->counters.results[outcome], 1);
        if (health == PROBE_UNKNOWN || (health == known.health && !has_new_reason)) {
                rest(lane, p);
                return;
        }
        atomic_store_explicit(
            &p->edge,
            ((lane->now_ns / NS_PER_US) << EDGE_FIELD_BITS | health) << EDGE_FIELD_BITS | outcome,
            memory_order_relaxed);
        report(lane, p);
}

// A request that cannot leave says nothing about its target, unless that lasts a whole timeout.
static void block(struct probe_lane *lane, struct probe *p, enum probe_outcome reason)
{
        const bool is_patient = p->outcome == PROBE_PENDING && p->timeout_ms < FIRST_PATIENCE_MS;
        const enum phase phase = reason == PROBE_UNRESOLVED ? PHASE_UNRESOLVED : PHASE_BLOCKED;
        const bool awaits_link =
            p->outcome == PROBE_PENDING &&
            atomic_load_explicit(&lane->shared->awaits_links, memory_order_relaxed);

        if (p->phase != phase || awaits_link)
                enter(lane, p, phase);
        if (awaits_link)
                schedule(lane, p, lane->now_ms + LINK_LOOK_MS);
        else if (!look_again(lane, p, is_patient ? FIRST_PATIENCE_MS : p->timeout_ms))
                finish(lane, p, reason);
}

// returns  whether the time booked is now; otherwise the probe waits for it in the given phase.
static bool book(struct probe_lane *lane, struct probe *p, struct probe_pace *pace,
                 enum phase phase)
{
        uint64_t at_ns = atomic_load_explicit(&pace->free_ns, memory_order_relaxed);

        // Unused time is forfeited. If this fails, another lane has just done the same.
        if (at_ns < lane->now_ns)
                atomic_compare_exchange_strong(&pace->free_ns, &at_ns, lane->now_ns);
        at_ns = atomic_fetch_add_explicit(&pace->free_ns, pace->gap_ns, memory_order_relaxed);
        if (at_ns < lane->now_ns + NS_PER_MS)
                return true;
        counter_add(&lane->counters.delayed, 1);
        enter(lane, p, phase);
        schedule(lane, p, lane->now_ms + (at_ns - lane->now_ns) / NS_PER_MS);
        return false;
}

static uint64_t next_hop_of(const struct probe *p)
{
        return atomic_load_explicit(p->target->next_hop, memory_order_relaxed);
}

// The steps before a request, last first. Each returns whether to send it now, and has scheduled
// the probe if not.
static bool pass_next_hop(struct probe_lane *lane, struct probe *p)
{
        // A reply proves an old MAC right. UDP passes on silence, so it needs the kernel's word.
        if (p->flow.kind == PROBE_UDP ? probe_hop_is_resolved(next_hop_of(p)) : next_hop_of(p) != 0)
                return true;
        block(lane, p, PROBE_UNRESOLVED);
        return false;
}

static bool pass_shared_pace(struct probe_lane *lane, struct probe *p)
{
        return book(lane, p, &lane->shared->pace, PHASE_SHARED_PACE) && pass_next_hop(lane, p);
}

static bool begin_attempt(struct probe_lane *lane, struct probe *p)
{
        return book(lane, p, &p->target->pace, PHASE_TARGET_PACE) && pass_shared_pace(lane, p);
}

static bool begin_round(struct probe_lane *lane, struct probe *p)
{
        p->round_ms = p->due_ms;
        p->attempts = 0;
        p->cookie = probe_slot_arm(&lane->shared->slots, p->slot, lane->now_ms);
        return begin_attempt(lane, p);
}

static void judge_silence(struct probe_lane *lane, struct probe *p)
{
        if (lane->overload_ms >= p->round_ms && p->excuses < PROBE_EXCUSES) {
                // The reply may have been dropped at our own port.
                p->excuses++;
                counter_add(&lane->counters.inconclusive, 1);
                rest(lane, p);
        } else if (p->flow.kind == PROBE_UDP) {
                finish(lane, p, PROBE_PASSED); // a UDP service need not answer
        } else {
                finish(lane, p,
                       probe_hop_is_resolved(next_hop_of(p)) ? PROBE_TIMED_OUT : PROBE_UNRESOLVED);
        }
}

static bool await_reply(struct probe_lane *lane, struct probe *p)
{
        const unsigned attempts = p->flow.kind == PROBE_UDP ? 1 : PROBE_ATTEMPTS;

        if (look_again(lane, p, p->timeout_ms / attempts))
                return false;
        if (p->attempts < attempts)
                return begin_attempt(lane, p);
        judge_silence(lane, p);
        return false;
}

// Look for the next reply at 7/8 of this round-trip time, so that one look usually suffices.
static void note_reply_time(const struct probe_lane *lane, struct probe *p)
{
        const uint64_t limit_ms =
            least(least(p->interval_ms, p->timeout_ms) / PROBE_ATTEMPTS, LOOK_MAX_MS);

        p->reply_ms = (uint8_t)least((lane->now_ms - p->phase_ms) * 7 / 8, limit_ms);
}

static bool continue_round(struct probe_lane *lane, struct probe *p)
{
        const enum probe_outcome outcome = probe_slot_outcome(&lane->shared->slots, p->slot);

        if (outcome != PROBE_PENDING) {
                note_reply_time(lane, p);
                finish(lane, p, outcome);
                return false;
        }
        if (p->phase == PHASE_AWAITING)
                return await_reply(lane, p);
        // The times booked have passed, and all probes behind a next hop resume together.
        if (p->phase == PHASE_UNRESOLVED)
                return pass_next_hop(lane, p) && begin_attempt(lane, p);
        return p->phase == PHASE_TARGET_PACE ? pass_shared_pace(lane, p) : pass_next_hop(lane, p);
}

static bool visit(struct probe_lane *lane, struct probe *p)
{
        if (atomic_load_explicit(&p->is_retired, memory_order_relaxed)) {
                if (!tell(lane, p, true))
                        schedule(lane, p, lane->now_ms + PROBE_STEP_MS);
        } else if (p->due_ms > lane->now_ms) {
                schedule(lane, p, p->due_ms); // in a later revolution
        } else if (p->phase == PHASE_NEW) {
                enter(lane, p, PHASE_RESTING);
                schedule(lane, p, lane->now_ms + random_next(&lane->random) % p->interval_ms);
        } else if (p->phase == PHASE_REPORTING) {
                report(lane, p);
        } else {
                return p->phase == PHASE_RESTING ? begin_round(lane, p) : continue_round(lane, p);
        }
        return false;
}

static void prefetch_probe(const struct probe *p)
{
        __builtin_prefetch(p);
        __builtin_prefetch(&p->slot);
        __builtin_prefetch(&p->flow.local_port);
}

static void take_next_bucket(struct probe_lane *lane)
{
        if (atomic_load_explicit(&lane->arrivals, memory_order_relaxed) != NULL) {
                lane->visiting.strands[0] = atomic_exchange(&lane->arrivals, NULL);
        } else {
                lane->wheel_ms++;
                lane->visiting = lane->wheel[lane->wheel_ms % PROBE_WHEEL_MS];
                lane->wheel[lane->wheel_ms % PROBE_WHEEL_MS] = (struct probe_bucket){0};
        }
        for (unsigned i = 0; i < PROBE_STRANDS; i++)
                if (lane->visiting.strands[i] != NULL)
                        lane->strands_left |= 1u << i;
}

// Prefetches what the probe's visit will need, and its successor.
static struct probe *pop_strand(struct probe_lane *lane, unsigned strand)
{
        struct probe *p = lane->visiting.strands[strand];

        lane->visiting.strands[strand] = p->next;
        if (p->next != NULL)
                prefetch_probe(p->next);
        else
                lane->strands_left &= ~(1u << strand);
        if (p->phase == PHASE_RESTING)
                __builtin_prefetch(p->target);
        __builtin_prefetch((const void *)&lane->shared->slots.words[p->slot]);
        return p;
}

unsigned probe_lane_collect(struct probe_lane *lane, struct probe *out[PROBE_VISITS_MAX])
{
        struct probe *due[PROBE_VISITS_MAX];
        unsigned due_count = 0, count = 0;

        for (unsigned pass = 0;
             pass < PROBE_VISITS_MAX / PROBE_STRANDS && probe_lane_is_behind(lane); pass++) {
                if (lane->strands_left == 0)
                        take_next_bucket(lane);
                for (unsigned left = lane->strands_left; left != 0; left &= left - 1)
                        due[due_count++] = pop_strand(lane, (unsigned)__builtin_ctz(left));
        }
        for (unsigned i = 0; i < due_count; i++)
                if (visit(lane, due[i]))
                        out[count++] = due[i];
        return count;
}

void probe_lane_sent(struct probe_lane *lane, struct probe *probe, bool went)
{
        if (!went) {
                block(lane, probe, PROBE_UNSENT);
                return;
        }
        counter_add(&lane->counters.sent, 1);
        probe->attempts++;
        enter(lane, probe, PHASE_AWAITING);
        schedule(lane, probe,
                 lane->now_ms + (probe->reply_ms > LOOK_MS ? probe->reply_ms : LOOK_MS));
}
