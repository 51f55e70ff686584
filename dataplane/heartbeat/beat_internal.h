#ifndef LICTOR_HEARTBEAT_BEAT_INTERNAL_H
#define LICTOR_HEARTBEAT_BEAT_INTERNAL_H

#include <assert.h>
#include <stdalign.h>

#include "dataplane/heartbeat/beat.h"
#include "dataplane/heartbeat/dirty_set.h"
#include "dataplane/heartbeat/wheel.h"
#include "lictor/bytes.h"

/*
 * A slot's state is one word, so that a renewal and an expiry on two threads cannot both win. From
 * the top: 40 bits for the run time of the last renewal, then the fields below.
 */
#define STATE_SEEN_SHIFT  24
#define STATE_VERSION     UINT64_C(0xffe000) /* tells renewals within a millisecond apart */
#define STATE_VERSION_ONE UINT64_C(0x2000)
#define STATE_HEARD       UINT64_C(0x1000) /* the slot's sequence was accepted in this process */
#define STATE_GRACED      UINT64_C(0x800)  /* a pause has restarted the TTL since the renewal */
#define STATE_EXPIRED     UINT64_C(0x400)
#define STATE_LOAD        UINT64_C(0x3fc)
#define STATE_LOAD_SHIFT  2
#define STATE_STATUS      UINT64_C(0x3)

#define TTL_CLASSES 32u

struct beat_host {
        uint32_t member_count;
        _Atomic uint64_t members[]; /* generation above slot */
};

/* `generation` publishes `key` and `host`, which change only while the slot is quiet. */
struct beat_slot {
        _Atomic uint32_t generation; /* 0: empty */
        _Atomic uint32_t ttl_ms;
        uint8_t key[LICTOR_BEAT_KEY_SIZE];
        _Atomic uint64_t sequence;
        _Atomic uint64_t ahead; /* the last sequence refused as ahead, since one was accepted */
        _Atomic uint64_t state;
        _Atomic uint64_t edge_ns;
        struct beat_host *host; /* NULL for a check */
};

static_assert(sizeof(struct beat_slot) == LICTOR_CACHE_LINE, "a heartbeat touches one cache line");
// NOLINTNEXTLINE(misc-redundant-expression): two limits that happen to be equal
static_assert(BEAT_SLOT_LIMIT <= DIRTY_SET_SIZE, "every slot fits a dirty set");

struct beat_lane {
        alignas(LICTOR_CACHE_LINE) _Atomic uint64_t epoch; /* the table's, at the last turn */
        _Atomic uint64_t turn_ms;                          /* the run time of that turn */
        alignas(LICTOR_CACHE_LINE) struct beat_table *table;
        struct beat_time now;
        uint64_t run_ms;
        struct beat_counters counters;
        struct wheel wheel;
        struct dirty_set orders; /* slots whose deadline the control thread has changed */
};

struct beat_table {
        struct beat_slot *slots;
        struct wheel_link *links;
        struct beat_lane *lanes;
        unsigned lane_count, wheel_count;
        _Atomic uint32_t slot_end; /* above every slot ever filled */
        _Atomic uint64_t epoch;    /* counts removals */
        void (*wake)(void *arg);
        void *arg;
        struct page_source pages;
        size_t host_bytes;
        int64_t unix_offset_us; /* the least that Unix time was ahead of monotonic at a grant */
        /* Run time is monotonic time without the pauses of the process. */
        alignas(LICTOR_CACHE_LINE) _Atomic uint64_t run_ms;
        _Atomic uint64_t monotonic_ms; /* when it was last advanced */
        /* By log2 of a TTL: the run time at the end of the last outage that matters to it. */
        _Atomic uint64_t resumed_ms[TTL_CLASSES];
        alignas(LICTOR_CACHE_LINE) struct dirty_set edges;
        struct dirty_set loads;
};

static inline uint64_t state_seen_ms(uint64_t state)
{
        return state >> STATE_SEEN_SHIFT;
}

static inline uint64_t state_silence_ms(uint64_t state, uint64_t run_ms)
{
        return run_ms > state_seen_ms(state) ? run_ms - state_seen_ms(state) : 0;
}

/** The state that follows a renewal. @fields  all those below the version. */
static inline uint64_t state_renewed(uint64_t state, uint64_t run_ms, uint64_t fields)
{
        const uint64_t seen_ms = state_seen_ms(state) + state_silence_ms(state, run_ms);

        return seen_ms << STATE_SEEN_SHIFT | ((state + STATE_VERSION_ONE) & STATE_VERSION) | fields;
}

/** Add one to a lane's own counter, which the control thread reads. */
static inline void beat_count(uint64_t *counter)
{
        __atomic_store_n(counter, *counter + 1, __ATOMIC_RELAXED);
}

/** Stamp a slot's edge and tell the control thread. */
void beat_lane_report(struct beat_lane *lane, uint32_t index);

#endif
