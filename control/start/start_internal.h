#ifndef CONTROL_START_START_INTERNAL_H
#define CONTROL_START_START_INTERNAL_H

#include "control/start/start.h"

struct event;

/** Functions of struct agent_control, which has their contracts. */
int agent_leave(struct agent *agent, void (*left)(void *arg), void *arg);
void agent_reload(struct agent *agent, void (*done)(void *arg, const char *error), void *arg);

/** End without leaving the cluster, once routers have moved; at once if it is ending already. */
void agent_end(struct agent *agent, int exit_status);

/** Have connections to servers come from bind_addr. */
void agent_set_source(const struct agent *agent);
/** Begin to gossip. returns 0, or a negative errno with @error for the operator. */
int agent_start_members(struct agent *agent, char *error, size_t error_size);
/** Send an event to all agents. @arg  the agent. */
void agent_carry_event(void *arg, const struct event *event);
/** Start watches and remote commands. returns 0, or a negative errno with @error. */
int agent_start_own(struct agent *agent, char *error, size_t error_size);
/** Stop them, if they were started. */
void agent_stop_own(struct agent *agent);
/** Run the watches of the configuration now. returns 0, or a negative errno with @error. */
int agent_watch(struct agent *agent, char *error, size_t error_size);
/**
 * Begin to handle signals, to run periodic jobs, and to report to the operator and the service
 * manager.
 * @error  on failure one line for the operator.
 * returns  0 or a negative errno.
 */
int agent_start_handles(struct agent *agent, char *error, size_t error_size);
/** End that, if it was begun. */
void agent_stop_handles(struct agent *agent);
/** Tell the service manager that the agent serves, once it has started and joined. */
void agent_tell_ready(struct agent *agent);
/** A part cannot go on: end the process with a line for the operator. @arg  the agent. */
void agent_on_failed(void *arg, const char *text);

/**
 * Parts of agent_start: create the empty store; create its publisher; wait until the store is
 * filled; publish its rows.
 * @error  on failure one line for the operator.
 * returns  0 or a negative errno.
 */
int agent_start_registry(struct agent *agent, char *error, size_t error_size);
int agent_start_publisher(struct agent *agent, char *error, size_t error_size);
int agent_start_zones(struct agent *agent, char *error, size_t error_size);
int agent_await_registry(struct agent *agent, char *error, size_t error_size);
int agent_publish(struct agent *agent, char *error, size_t error_size);

/** Take over the checks that have heartbeat keys; receive for them once the data plane runs. */
int agent_restore_heartbeats(struct agent *agent, char *error, size_t error_size);
int agent_start_heartbeats(struct agent *agent, char *error, size_t error_size);

/** Start what answers the questions that workers cannot; then the listeners and the workers. */
int agent_start_resolver(struct agent *agent, char *error, size_t error_size);
int agent_start_dns(struct agent *agent, char *error, size_t error_size);

/** Log a line for each address of a service. */
void agent_log_addresses(const struct agent *agent, const struct config_listen *listen,
                         const char *message, const char *network);

/** Write pid_file, if it is set. */
int agent_write_pid_file(struct agent *agent, char *error, size_t error_size);

/** Make agent->tls of the files that agent_prepare() has read. */
int agent_start_tls(struct agent *agent, char *error, size_t error_size);
/** Warn of own certificates that peers will refuse. */
void agent_judge_certificates(const struct agent *agent);
/** With auto_encrypt or auto_config: get a certificate. agent->config may be replaced. */
int agent_auto_config(struct agent *agent, char *error, size_t error_size);

/** Apply the block `limits` to the parts that run: at the start and after a reload. */
int agent_set_limits(struct agent *agent, char *error, size_t error_size);

#endif
