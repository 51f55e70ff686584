#ifndef LICTOR_CONSUL_MIRROR_MIRROR_INTERNAL_H
#define LICTOR_CONSUL_MIRROR_MIRROR_INTERNAL_H

/* part.c decides when a part is asked for, part_answer.c takes its answers, sweep.c looks for
   changes that no watch reports, mirror.c has the timer and the heartbeat. */

#include <sys/queue.h>

#include "control/base/bytes/timer_heap.h"
#include "control/cluster/consul_mirror/mirror.h"
#include "control/cluster/consul_mirror/rows.h"

#define MIRROR_ANSWER_MS 30000u /* the time-out of a read */

enum part_need { NEED_NOTHING, NEED_PROBE, NEED_READ };

TAILQ_HEAD(part_queue, part);

// A list or a service. A read may run beside its watch, as Consul goes on counting the connection
// of a blocking query that was cancelled.
struct part {
        struct mirror *mirror;
        enum mirror_kind kind;
        uint64_t index; // of the answer in the store; 0: none

        enum part_need need;      // what the next read is to be
        struct part_queue *queue; // where it waits for a reader; NULL: it does not
        TAILQ_ENTRY(part) entry;
        struct deadline rest; // no call begins before it
        unsigned failures;    // in a row

        void *read;
        uint64_t read_begin_ms;
        bool read_is_probe, read_is_stale;
        bool read_is_owed;      // it began during the sweep that waits for it
        bool read_is_overtaken; // the watch has answered since it began

        void *watch;
        uint64_t watch_index, watch_begin_ms;
        bool is_streamed; // the watch is a stream
        bool has_slot;    // it counts against watches_left

        bool is_owed;             // the sweep waits for it
        bool is_missing;          // never read, or its last call failed
        uint64_t behind_since_ms; // since when a change may be missing; 0: none is
        uint64_t unwatched_ms;    // of a list: since when no watch vouches for it; 0: one does
        uint64_t read_ms;         // when it was last read whole
        bool is_listed;           // among the names of services
        uint64_t listed_index;    // at which a stream reported its name
        char name[];              // of a service, in lower case
};

enum sweep_scope {
        SWEEP_UNWATCHED = 1, // probe the services without a watch
        SWEEP_IF_MOVED = 2,  // read the lists; probe all services if those have moved
        SWEEP_ALL = 4,       // read the lists, probe all services
        SWEEP_DEEP = 8,      // read everything that is not streamed
};

struct sweep_waiter;

struct sweep {
        enum { SWEEP_IDLE, SWEEP_LISTS, SWEEP_SERVICES } phase;
        unsigned wanted, scope;       // of the next and of this one
        uint64_t wanted_ms, scope_ms; // since when
        uint64_t rest_until_ms;
        uint64_t probing_ms; // the durations of its probes and lists, summed up
        size_t owed_count;
        bool has_failed;
        uint64_t stamp; // the sum of the lists' indexes when all services were last probed
        struct sweep_waiter *waiting, *served; // by the next and by this one
};

struct mirror {
        struct mirror_options options;
        struct mirror_rows rows;
        struct part *lists[MIRROR_LIST_COUNT];
        struct btree *services; // parts by name
        struct part_queue reads, probes;
        struct timer_heap rests;
        struct sweep sweep;
        unsigned reader_count;
        uint64_t readers_hold_ms; // after a failure no read begins before this
        size_t slot_count;        // services that have one
        size_t slots_wanted;      // by services that changed and found none
        size_t missing_count;
        bool names_are_streamed;

        void *beat;
        uint64_t beat_ms;    // when the next one is due
        uint64_t reached_ms; // when the last one was answered
        uint64_t beat_index; // of that answer
        unsigned beat_failures;
        uint64_t heard_ms;   // when the copy was last known to be current; 0: never
        uint64_t contact_ms; // how far the server was behind its leader
        bool is_reachable, known_leader, is_following;

        uint64_t index, snapshots, deltas;
        char error[256];
        struct log_limit complaints;
        uv_timer_t timer;
};

static inline uint64_t mirror_now_ms(const struct mirror *mirror)
{
        return uv_now(mirror->options.loop);
}

static inline size_t mirror_unwatched_count(const struct mirror *mirror)
{
        return btree_count(mirror->services) - mirror->slot_count;
}

/** The earlier of two times. @time_ms  0: never. */
static inline uint64_t earlier(uint64_t than_ms, uint64_t time_ms)
{
        return time_ms != 0 && time_ms < than_ms ? time_ms : than_ms;
}

/** Begin the calls that are due. Every entry from the loop ends with it. */
void mirror_run(struct mirror *mirror);
/** Do so in the loop's next turn, for callers that expect no callbacks. */
void mirror_run_soon(struct mirror *mirror);
/** A random delay that doubles with each failure, so that agents do not retry in step. */
uint64_t mirror_retry_ms(unsigned failures);
/** Keep and log a part's error. */
void mirror_complain(struct mirror *mirror, const struct part *part, const char *error);

/** Make a part that is to be read; free one. */
struct part *part_create(struct mirror *mirror, enum mirror_kind kind, const char *name);
void part_destroy(struct part *take_part);
/** Find a service in any letter case; part_ensure makes it if it is new. */
struct part *part_find(const struct mirror *mirror, const char *name);
struct part *part_ensure(struct mirror *mirror, const char *name);
/** Walk the services. */
void parts_begin(const struct mirror *mirror, struct btree_cursor *cursor);
struct part *parts_next(struct btree_cursor *cursor);
/** Have a part read soon. Begins no call and frees nothing. */
void part_demand(struct part *part, enum part_need need);
/** Look at a part again after a delay. */
void part_rest(struct part *part, uint64_t delay_ms);
/** Begin its watch, for changes after an index. */
void part_watch(struct part *part, uint64_t index);
/** Cancel its watch, if it has one. */
void part_unwatch(struct part *part);
/** Take a slot for a watch if one is left, or give it back. */
void part_set_slot(struct part *part, bool wanted);
/** Begin the parts' calls. returns  when to do so again. */
uint64_t parts_run(struct mirror *mirror);

/** Count a part as missing from the copy, or no longer. */
void part_set_missing(struct part *part, bool is_missing);
/** A call of a part has failed. */
void part_fail(struct part *part, const char *error);
/** The done of a part's calls. */
void part_on_probe(void *arg, const char *error, const struct mirror_answer *answer);
void part_on_read(void *arg, const char *error, const struct mirror_answer *answer);
void part_on_watch(void *arg, const char *error, const struct mirror_answer *answer);

/** Ask for a sweep that begins after this call. */
void sweep_want(struct mirror *mirror, enum sweep_scope scope);
/** The sweep need not wait for a part any longer. */
void sweep_release(struct part *part);
/** Begin, continue or end a sweep. returns  when to do so again. */
uint64_t sweep_run(struct mirror *mirror);
/** Fail the callers of mirror_wait whose time is up at @by_ms. */
void sweep_refuse_waiters(struct mirror *mirror, uint64_t by_ms, const char *error);

#endif
