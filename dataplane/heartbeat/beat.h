#ifndef LICTOR_HEARTBEAT_BEAT_H
#define LICTOR_HEARTBEAT_BEAT_H

/**
 * The table of heartbeat slots. The control thread fills it and takes its edges. Lanes, one for
 * each thread that receives, absorb datagrams for any slot and expire their own share of slots.
 * Pure and lock-free; docs/internals/protocols.md has the rules for sequences and pauses.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/table/page_source.h"
#include "lictor/beat.h"

#define BEAT_SLOT_LIMIT (1u << 21) /* slots are numbered from 1 to below this */
#define BEAT_VISITS_MAX 64u        /* slots that a lane looks at in one turn */

enum beat_verdict {
        BEAT_ACCEPTED,
        BEAT_BAD_LENGTH,
        BEAT_MALFORMED,
        BEAT_WRONG_SLOT,
        BEAT_DEREGISTERED,
        BEAT_WRONG_GENERATION,
        BEAT_FORGED,
        BEAT_REPLAYED,
        BEAT_CLOCK_AHEAD,
        BEAT_OVERFLOW, /* lost before a lane could read it */
        BEAT_VERDICT_COUNT
};

/** Text for metrics, e.g. "wrong_slot". */
const char *beat_verdict_name(enum beat_verdict verdict);

struct beat_counters {
        uint64_t datagrams[BEAT_VERDICT_COUNT];
        uint64_t stale_members; /* statuses in hosts' bitmaps for checks that are gone */
        uint64_t expired;
        uint64_t pauses;
};

/* What a slot is filled with. */
struct beat_spec {
        uint32_t generation; /* not 0 */
        uint8_t key[LICTOR_BEAT_KEY_SIZE];
        uint64_t sequence;     /* the highest one accepted */
        uint32_t ttl_ms;       /* of a host: the shortest of its checks' */
        uint32_t member_count; /* of a host, at most LICTOR_BEAT_HOST_CHECKS; 0 for a check */
        enum lictor_beat_status status;
};

/* A check at one position of a host's bitmap. */
struct beat_member {
        uint32_t slot, generation;
};

/* A slot as it is now. */
struct beat_view {
        struct beat_spec spec;
        bool is_expired;
        uint8_t load;
        uint64_t edge_ns; /* the monotonic time of its last edge */
};

struct beat_time {
        uint64_t monotonic_ns;
        uint64_t unix_us;
};

struct beat_table;
struct beat_lane;

/* ---- For the control thread. ---- */

/**
 * @wake    called by a lane when beat_table_take_edges() has something new.
 * returns  NULL without memory.
 */
struct beat_table *beat_table_create(struct page_source pages, void (*wake)(void *arg), void *arg);

/** No lane may run any more. NULL is allowed. */
void beat_table_destroy(struct beat_table *take_table);

/**
 * Make the lanes, once. No time passes for the slots before a lane's first turn.
 * @wheel_count  so many lanes, the first ones and at least one, share the slots' deadlines.
 * returns       0 or -ENOMEM.
 */
int beat_table_start(struct beat_table *table, unsigned lane_count, unsigned wheel_count);

/** A lane, to be handed to its thread. */
struct beat_lane *beat_table_lane(struct beat_table *table, unsigned index);

/** Fill a slot that is new, or removed and quiet, and start its TTL. returns  0 or -ENOMEM. */
int beat_table_put(struct beat_table *table, uint32_t slot, const struct beat_spec *spec);

/** Empty a slot. returns  the epoch that has to be quiet before it is filled again. */
uint64_t beat_table_remove(struct beat_table *table, uint32_t slot);

/** Whether every lane has begun a turn since that removal. */
bool beat_table_is_quiet(const struct beat_table *table, uint64_t epoch);

/** Set or read a position of a host's bitmap. The member's slot is below BEAT_SLOT_LIMIT. */
void beat_table_set_member(struct beat_table *table, uint32_t host, uint32_t position,
                           struct beat_member member);
struct beat_member beat_table_member(const struct beat_table *table, uint32_t host,
                                     uint32_t position);

/** Restart a check's TTL with this status, without an edge. */
void beat_table_renew(struct beat_table *table, uint32_t slot, enum lictor_beat_status status);

/** Change a slot's TTL, and restart it unless it has expired. */
void beat_table_set_ttl(struct beat_table *table, uint32_t slot, uint32_t ttl_ms);

/** Read a slot that is filled. */
void beat_table_read(const struct beat_table *table, uint32_t slot, struct beat_view *out);

/** The sequence for a new sender to count on from, in step with one that is still sending. */
uint64_t beat_table_next_sequence(struct beat_table *table, uint32_t slot, struct beat_time now);

/**
 * Take up to n slots that have expired, revived or changed their status; or their load, which wakes
 * nobody. They may have been removed since. returns  how many; after n there may be more.
 */
unsigned beat_table_take_edges(struct beat_table *table, uint32_t out[], unsigned n);
unsigned beat_table_take_loads(struct beat_table *table, uint32_t out[], unsigned n);

/** Sum the lanes' counters. */
void beat_table_counters(const struct beat_table *table, struct beat_counters *out);

/** Bytes in use, the table's fixed parts included. */
size_t beat_table_bytes(const struct beat_table *table);

/* ---- For a lane's thread. ---- */

struct beat_datagram {
        const uint8_t *data;
        size_t length;
};

/** Set the time for the calls below. A gap in all lanes' calls counts as a pause of the process. */
void beat_lane_set_time(struct beat_lane *lane, struct beat_time now);

/** Verify, count and apply a burst of datagrams, which may hold anything. */
void beat_lane_absorb(struct beat_lane *lane, const struct beat_datagram datagrams[], unsigned n);

/** Start fetching the slot of a datagram that will be absorbed a little later. */
void beat_lane_prefetch(const struct beat_lane *lane, const struct beat_datagram *datagram);

/** Count datagrams that a full queue has lost. Checks get a whole TTL, as after a long pause. */
void beat_lane_note_overflow(struct beat_lane *lane, uint32_t lost);

/**
 * Expire what is due, a bounded piece. Every lane takes a turn every few milliseconds, after it has
 * absorbed what had arrived. returns  true if there is more to do now.
 */
bool beat_lane_turn(struct beat_lane *lane);

#endif
