#ifndef CONTROL_LOCAL_PROBES_PROBES_H
#define CONTROL_LOCAL_PROBES_PROBES_H

// Checks with "Prober": "dataplane": hands them to the lcores (dataplane/probe) and reports their
// edges. Until the first such check it opens nothing, and the lcores have no handler.
// Control thread only.

#include "control/local/checks/checks.h"

struct config;
struct probe_counters;
struct probed_check;
struct probes;
struct runtime;

// Who hears of a check's edges.
struct probe_listener {
        /** @output  borrowed. @stamp_ns  CLOCK_MONOTONIC at the lcore. Must stop no check. */
        void (*on_edge)(void *arg, void *owner, enum check_health health, const char *output,
                        uint64_t stamp_ns);
        void *arg;
        void *owner;
};

/** Never NULL. All arguments are borrowed for its life. */
struct probes *probes_create(uv_loop_t *loop, const struct log *log, const struct config *config);

/** The data plane runs: begin the checks that were started so far. */
void probes_attach(struct probes *probes, struct runtime *runtime);

/** Free it, after the runtime and all checks were stopped. NULL is allowed. */
void probes_destroy(struct probes *take_probes);

/**
 * Whether a check is for probes_start() rather than check_start(). Without lcores ICMP is not:
 * ping sockets stand in. @probes  may be NULL; none is then.
 */
bool probes_wanted(const struct probes *probes, const struct check_spec *spec);

/** Whether a wanted check's target can be probed. returns  0, or -EINVAL with @error. */
int probes_admit(const struct probes *probes, const struct check_spec *spec, char *error,
                 size_t error_size);

/**
 * Start a wanted check. One that cannot be probed, as after a restart with another configuration,
 * is reported critical with the reason, perhaps before this returns.
 * @spec    copied; its texts are borrowed until probes_stop().
 * returns  never NULL.
 */
struct probed_check *probes_start(struct probes *probes, const struct check_spec *spec,
                                  const struct probe_listener *listener);

/** Report a check's last edge again, to an owner that has reset its status. NULL is allowed. */
void probes_repeat(const struct probed_check *check);

/** Stop a check; no edge follows. NULL is allowed. */
void probes_stop(struct probed_check *take_check);

/** Sum up the lcores' counters. returns  false if nothing was ever probed. */
bool probes_count(const struct probes *probes, struct probe_counters *out, size_t *check_count);

/** After a reload has changed the ports' networks: move the checks whose way is another now. */
void probes_reroute(struct probes *probes);

#endif
