#ifndef LICTOR_LICTOR_HISTORY_H
#define LICTOR_LICTOR_HISTORY_H

/** The workers' counters over the last two minutes. Pure. */

#include "control/base/json/json_writer.h"
#include "control/dns/slow_path.h"
#include "dataplane/runtime/runtime.h"

#define HISTORY_SECONDS 120u
#define HISTORY_SAMPLES (HISTORY_SECONDS + 1)

/* All zero: empty. */
struct history {
        uint64_t sample_count; /* since the start; sample n is in slot n % HISTORY_SAMPLES */
        uint64_t at_ms[HISTORY_SAMPLES];
        struct history_worker *workers[RUNTIME_WORKER_MAX];
        unsigned worker_count;
        uint64_t slow[HISTORY_SAMPLES][DNS_SLOW_REASON_COUNT];
};

/** Add a sample. Workers are known by name; a new one has been idle so far. @now_ms  monotonic. */
void history_add(struct history *history, const struct runtime_worker_info workers[],
                 unsigned count, uint64_t now_ms);
/** Complete the last sample with the slow path's counts. */
void history_add_slow(struct history *history, const uint64_t counts[DNS_SLOW_REASON_COUNT]);
void history_fini(struct history *history);

/** Write an array of the workers, with rates for the last @seconds, HISTORY_SECONDS at most. */
void history_write(const struct history *history, unsigned seconds, struct json_writer *w);
/** Likewise an object of the reasons for which the slow path was asked. */
void history_write_slow(const struct history *history, unsigned seconds, struct json_writer *w);

#endif
