#ifndef LICTOR_PROBE_LANE_H
#define LICTOR_PROBE_LANE_H

/**
 * The probes that one lcore sends: when each is due, and what its results amount to. Pure.
 *
 * Probes wait in a timing wheel of milliseconds. The control thread lends them to a lane and hears
 * of them again only at an edge, and when one that it has retired comes back.
 */

#include "dataplane/probe/probe_slots.h"
#include "dataplane/worker/spsc_ring.h"

#define PROBE_WHEEL_MS   4096u
#define PROBE_VISITS_MAX 32u /* in one probe_lane_collect */
#define PROBE_STRANDS    8u
#define PROBE_NEWS_MAX   4096u
#define PROBE_ATTEMPTS   3u  /* requests within one timeout; UDP has one */
#define PROBE_STEP_MS    20u /* the most by which a lane's clock advances at once */
#define PROBE_EXCUSES    3u  /* silent rounds in a row that an overload makes inconclusive */

/* In a next hop's word, beyond the MAC: the kernel's entry has failed or was flushed. */
#define PROBE_HOP_FAILED (UINT64_C(1) << (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 63 : 0))

/** Whether a next hop has a MAC that the kernel still holds valid. */
static inline bool probe_hop_is_resolved(uint64_t next_hop)
{
        return next_hop != 0 && (next_hop & PROBE_HOP_FAILED) == 0;
}

enum probe_health { PROBE_UNKNOWN, PROBE_PASSING, PROBE_WARNING, PROBE_CRITICAL };

struct worker_unit;

/* A rate limit by virtual scheduling: each request books the next free time. */
struct probe_pace {
        _Atomic uint64_t free_ns;
        uint64_t gap_ns;
};

/* An address that is probed; shared by its probes. */
struct probe_target {
        struct probe_pace pace;
        /* The last known MAC in the first six bytes, and PROBE_HOP_FAILED. Never returns to 0. */
        const _Atomic uint64_t *next_hop;
        const struct worker_unit *unit; /* by which its lcore sends */
        uint16_t vlan;
};

/* Results in a row that change the health; each at least 1. */
struct probe_thresholds {
        uint32_t passing, warning, critical;
};

struct probe {
        /* The lane's; zero when the probe is added. */
        struct probe *next;
        uint64_t due_ms;
        uint64_t round_ms; /* when the present round began */
        uint64_t phase_ms; /* when the present phase began */
        uint32_t cookie;
        uint32_t streak; /* successes in a row, or failures */
        uint8_t phase;
        uint8_t attempts;
        uint8_t outcome;  /* of the last round */
        uint8_t repeats;  /* of that outcome */
        uint8_t reply_ms; /* how long replies have lately taken */
        uint8_t excuses;  /* inconclusive rounds since the last result */
        /* Shared. */
        atomic_bool is_retired;
        _Atomic uint64_t edge; /* the latest: microseconds, health and outcome */
        /* Set before it is added, then constant. */
        struct probe_target *target;
        uint32_t slot;
        uint32_t interval_ms; /* at least 1 */
        uint32_t timeout_ms;
        struct probe_thresholds thresholds;
        struct probe_flow flow;
};

/* What all lanes have in common. */
struct probe_shared {
        struct probe_pace pace;
        uint32_t max_backoff_ms;
        atomic_uint overloads;    /* raised by any saturated lcore: replies may come to each */
        atomic_bool awaits_links; /* first rounds do not lose patience */
        struct probe_slots slots;
};

struct probe_counters {
        uint64_t sent;
        uint64_t delayed; /* by a rate limit */
        uint64_t edges;
        uint64_t inconclusive;
        uint64_t results[PROBE_OUTCOME_COUNT];
        uint64_t replies[PROBE_MATCH_COUNT];
};

/* The probes of one millisecond, in several lists: walking a single one would miss the cache
 * serially. */
struct probe_bucket {
        struct probe *strands[PROBE_STRANDS];
};

struct probe_lane {
        struct spsc_ring news;
        struct probe *_Atomic arrivals;
        struct probe_shared *shared;
        unsigned strands_left;        /* a bit for each strand of visiting that is not empty */
        struct probe_bucket visiting; /* what is left of the last bucket, or of the arrivals */
        uint64_t now_ns;
        uint64_t now_ms;   /* the lane's clock, which stands while its lcore does */
        uint64_t wheel_ms; /* of the last bucket */
        uint64_t random;
        uint64_t overload_ms; /* when shared->overloads last changed */
        unsigned overloads;   /* its value then */
        unsigned full_turns;  /* in a row */
        bool is_saturated;    /* since the clock last advanced */
        bool has_news;        /* cleared by whoever wakes the control thread */
        struct probe_counters counters;
        struct probe_bucket wheel[PROBE_WHEEL_MS];
        void *news_slots[PROBE_NEWS_MAX];
};

struct probe_news {
        struct probe *probe;
        bool is_returned; /* the lane is done with a retired probe; otherwise this is an edge */
        enum probe_health health;
        enum probe_outcome outcome;
        uint64_t stamp_ns;
};

/** Begin without probes. @shared  borrowed for the lane's life. */
void probe_lane_init(struct probe_lane *lane, struct probe_shared *shared, uint64_t seed);

/** Lend a probe; it begins at a random time within its interval. context  control thread. */
void probe_lane_add(struct probe_lane *lane, struct probe *probe);

/** Stop a probe. It is returned within PROBE_WHEEL_MS. context  control thread. */
void probe_retire(struct probe *probe);

/** returns  false if there is no news. context  control thread. */
bool probe_lane_news(struct probe_lane *lane, struct probe_news *out);

/** Set the time. context  the lane's lcore, as for all below. */
void probe_lane_advance(struct probe_lane *lane, uint64_t now_ns);

/* So many full bursts in a row are a backlog as long as a small receive ring. */
#define PROBE_SATURATED_TURNS 8u

/** Note whether the worker has received a full burst in this turn. */
static inline void probe_lane_note_load(struct probe_lane *lane, bool is_full)
{
        lane->full_turns = is_full ? lane->full_turns + 1 : 0;
        lane->is_saturated |= lane->full_turns >= PROBE_SATURATED_TURNS;
}

/** Whether probe_lane_collect has work at the present time. */
static inline bool probe_lane_is_behind(const struct probe_lane *lane)
{
        return lane->strands_left != 0 || lane->wheel_ms < lane->now_ms;
}

/**
 * Visit some of the probes that are due.
 * @out     those whose request is to be sent now; each must be passed to probe_lane_sent.
 * returns  how many.
 */
unsigned probe_lane_collect(struct probe_lane *lane, struct probe *out[PROBE_VISITS_MAX]);

/** Take a collected probe back. @went  false if the port did not take its frame. */
void probe_lane_sent(struct probe_lane *lane, struct probe *probe, bool went);

#endif
