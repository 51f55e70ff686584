#ifndef CONTROL_START_START_H
#define CONTROL_START_START_H

/** An agent's life: every part built in order, stopped in reverse. */

#include "control/agent/agent.h"

/* The sources of the settings, read again by a reload. */
struct agent_options {
        struct config_input input; /* borrowed for the agent's life */
        struct config *config;     /* the first build's result; ownership passes to the agent */
        struct log *log;           /* borrowed for the agent's life */
};

/** Start the threads that wait for disks; to be called before any other thread is started. */
void agent_start_pool(void);

/**
 * Take the first configuration, open the data directory and settle the node's ID.
 * @options  its configuration changes hands in any case.
 * @error    on failure one line for the operator.
 * returns   0 or a negative errno, and then there is nothing to stop.
 */
int agent_prepare(struct agent *agent, const struct agent_options *options, char *error,
                  size_t error_size);

/**
 * Start every part. agent_stop is due afterwards, also on failure.
 * @settled  called once auto_config has completed the settings; may be NULL.
 * @error    on failure one line for the operator.
 * returns   0 or a negative errno.
 */
int agent_start(struct agent *agent, void (*settled)(const struct agent *agent), char *error,
                size_t error_size);

/** Run until a signal or agent_shutdown. returns  the process's exit status. */
int agent_run(struct agent *agent);

/**
 * Stop what was started, in reverse order, and free everything, the configuration included.
 * returns  false if threads wait for a disk that hangs: what they use was not freed, and the
 *          process can only end by _exit().
 */
bool agent_stop(struct agent *agent);

/** End agent_run from inside the loop with this exit status. */
void agent_shutdown(struct agent *agent, int exit_status);

/**
 * Stop all parts that DNS can do without, and stay a member of the cluster. agent->server turns
 * NULL once it has closed. agent_stop is still due.
 */
void agent_retire(struct agent *agent);

#endif
