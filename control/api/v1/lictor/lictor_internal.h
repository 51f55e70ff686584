#ifndef LICTOR_LICTOR_INTERNAL_H
#define LICTOR_LICTOR_INTERNAL_H

#include "control/api/request/context.h"
#include "control/api/v1/lictor/history.h"
#include "control/api/v1/lictor/lictor.h"
#include "control/state/summary/summary.h"

struct api_lictor {
        struct agent *agent;
        uv_timer_t timer;
        struct history history;
        struct runtime_worker_info workers[RUNTIME_WORKER_MAX]; // the latest sample
        struct summary_changes *changes;                        // NULL while nobody reads lists
        uint64_t changes_used_ms;
        uint64_t epoch;                  // tells this ring of changes from any other
        struct examination *examination; // the doctor's, while one is under way
};

/** The ring of changes, which the first call starts. returns  NULL without a free listener. */
const struct summary_changes *api_lictor_changes(struct api_lictor *lictor);

/** Let an examination that is under way end by itself. */
void api_lictor_abandon_examination(struct api_lictor *lictor);

/** Write where a DPDK port answers DNS, as elements of an open array. */
void api_lictor_write_port_listeners(const struct runtime_config *dataplane, size_t port,
                                     struct json_writer *w);

/** Write the member "Device" of a port. @index  of the configuration. */
void api_lictor_put_device(struct runtime *runtime, size_t index,
                           const struct runtime_port_status *port, bool with_statistics,
                           struct json_writer *w);

#endif
