#ifndef CONTROL_START_UPGRADE_UPGRADE_H
#define CONTROL_START_UPGRADE_UPGRADE_H

/**
 * Replaces the agent's process without a gap in DNS. Calls that take @error return 0,
 * or a negative errno with one line for the operator.
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"

#define UPGRADE_TIMEOUT_MS 60000u /* for each step of the new process, unless a request sets it */

/* ---- The old process ---- */

/** Take requests and SIGUSR2 from now on. */
int upgrade_listen(struct agent *agent, char *error, size_t error_size);
/** returns  whether an upgrade under way has dealt with the signal. NULL is allowed, as below. */
bool upgrade_takes_signal(struct upgrade *upgrade, int number);
/** A reload has applied these merged settings, which a rollback has to apply again. */
void upgrade_note_reload(struct upgrade *upgrade, json_t *settings);
/** End, and kill a successor that has not taken over yet. */
void upgrade_stop(struct upgrade *upgrade);
/** After the loop has ended. */
void upgrade_free(struct upgrade *take_upgrade);

/* ---- The new process, in the order of calls. Without a predecessor they do nothing. ---- */

/**
 * Note how this process was started, and greet a predecessor. No thread may exist yet.
 * @argv    the arguments behind "agent", ending with NULL; borrowed for the process's life.
 * returns  0 or a negative errno.
 */
int successor_begin(char *const argv[]);
/** As config_build(), but a rollback takes the predecessor's settings in place of the files. */
int successor_build_config(const struct config_input *input, struct config **out,
                           struct config_report *report);
/** Check what can be checked beforehand, then wait until the data directory is free. */
int successor_prepare(const struct config *config, char *error, size_t error_size);
/** The zones that successor_prepare() has read, now the caller's; or NULL. */
struct zone_set *successor_take_zones(void);
/** A member of the predecessor's state, borrowed until successor_serve(); or NULL. */
json_t *successor_state(const char *name);
/** Run the loop until DNS would answer as the predecessor's does. */
int successor_catch_up(struct agent *agent, char *error, size_t error_size);
/** Every part runs: wait until the predecessor receives no more questions. */
int successor_serve(struct agent *agent, char *error, size_t error_size);
/** The start has failed: have the workers answer what they have received, and take no more. */
void successor_withdraw(const struct agent *agent);
/** Tell the predecessor why the start has failed; it kills this process. */
void successor_fail(const char *error);
/** Hang up and free everything, before the loop closes. May be called again. */
void successor_end(void);

#endif
