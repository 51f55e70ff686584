#ifndef LICTOR_LICTOR_HISTORY_H
#define LICTOR_LICTOR_HISTORY_H

/** The workers' counters over the last two minutes. Pure. */

#include "control/base/json/json_writer.h"
#include "dataplane/runtime/runtime.h"

#define HISTORY_SECONDS 120u
#define HISTORY_SAMPLES (HISTORY_SECONDS + 1)

/* All zero: empty. */
struct history {
        uint64_t sample_count; /* since the start; sample n is in slot n % HISTORY_SAMPLES */
        uint64_t at_ms[HISTORY_SAMPLES];
        struct history_worker *workers[RUNTIME_WORKER_MAX];
        unsigned worker_count;
};

/** Add a sample. Workers are known by name; a new one has been idle so far. @now_ms  monotonic. */
void history_add(struct history *history, const struct runtime_worker_info workers[],
                 unsigned count, uint64_t now_ms);
void history_fini(struct history *history);

/** Write an array of the workers, with rates for the last @seconds, HISTORY_SECONDS at most. */
void history_write(const struct history *history, unsigned seconds, struct json_writer *w);

#endif
