#ifndef CONTROL_START_UPGRADE_UPGRADE_INTERNAL_H
#define CONTROL_START_UPGRADE_UPGRADE_INTERNAL_H

#include <sys/queue.h>

#include "control/base/process/reaper.h"
#include "control/dns/resolver.h"
#include "control/start/upgrade/channel.h"
#include "control/start/upgrade/upgrade.h"

// What the old process waits for.
enum upgrade_phase {
        PHASE_IDLE,        // a request
        PHASE_CHECKING,    // a read that shows that a successor could catch up
        PHASE_LAUNCHING,   // the program's start
        PHASE_PREPARING,   // UPGRADE_PREPARED
        PHASE_RETIRING,    // the end of its own control plane
        PHASE_STARTING,    // UPGRADE_CAUGHT_UP
        PHASE_FLUSHING,    // answers to the questions it has held, and to its BFD Polls
        PHASE_SWITCHING,   // UPGRADE_CLAIM or UPGRADE_SERVING
        PHASE_WITHDRAWING, // the routers, which move their traffic before a port is closed
        PHASE_LEAVING,     // its socket workers; from here on the successor is the agent
        PHASE_LINGERING,   // the last answers of its slow path
        PHASE_KILLING,     // the death of a successor that has failed
        PHASE_RECOVERING,  // the time to start its own program in that one's place
};

// The end of the control plane. It cannot be undone.
struct retirement {
        enum { RETIRE_NOT, RETIRE_DRAINING, RETIRE_TRANSFERRING, RETIRE_CLOSING, RETIRE_DONE } step;
        uint64_t deadline_ms;
        bool is_transferring;
        bool was_quiet;
        json_t *state; // for successors
        int *sockets;  // duplicates, which keep the listeners open
        size_t socket_count;
};

// Questions that need servers, held for the successor.
struct held_queries {
        TAILQ_HEAD(held_questions, held_question) questions; // those sent come first
        uint32_t last_id;
        int channel; // -1 while nobody can answer
};

struct upgrade_requests {
        int listener, client;
        uv_poll_t *listener_watch, *client_watch;
        bool has_asked; // the client waits for its result
        uv_signal_t signal;
};

struct upgrade_launch {
        uv_work_t work;
        bool is_rollback;
        int channel; // the successor's end
        pid_t pid;
        int result;
};

struct upgrade {
        struct agent *agent;
        enum upgrade_phase phase;
        uv_timer_t tick;
        uint64_t entered_ms, limit_ms; // of the phase
        uint64_t timeout_ms;
        struct upgrade_launch launch;
        struct reaper *reaper; // NULL: the child is not waited for
        struct reaped child;   // forks the successor and ends
        pid_t successor;       // 0: unknown or dead
        int channel;
        uv_poll_t *watch;
        int send_error;
        // A rollback repeats the start and the last reload, since their mixture may not be valid.
        json_t *first_settings;
        json_t *reloaded; // the settings of the last reload, or NULL
        unsigned rollback_count;
        bool must_reload, is_stopped;
        char version[64];                   // the successor's
        char failure[1024];                 // of the requested upgrade
        char claimed[UPGRADE_NAME_MAX + 1]; // a device, or "" for all
        struct retirement retirement;
        struct held_queries held_queries;
        struct upgrade_requests requests;
};

// predecessor.c
// The outcome goes to requests_answer(), perhaps before return.
void upgrade_begin(struct upgrade *upgrade, uint64_t timeout_ms);

// successor.c: in a rollback the settings of the predecessor's last reload, borrowed; or NULL.
json_t *successor_reloaded(void);
/** The merged settings that this process has started with, before that reload; borrowed. */
const json_t *successor_first_settings(const struct config *config);

// requests.c
void requests_open(struct upgrade *upgrade);
void requests_close(struct upgrade *upgrade);
// Logs the outcome, and tells it to whoever has asked.
void requests_answer(struct upgrade *upgrade, enum upgrade_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// launch.c
// @offer  the predecessor's, or NULL.
void launch_remember(const json_t *offer, char *const argv[]);
// A successor starts on the control plane's CPUs, to leave the old lcores alone. It is told all
// CPUs of the agent, and takes them just before it places its own lcores.
json_t *launch_cpus(void);
void launch_take_all_cpus(void);
const char *launch_program(void);
// returns  why the service would not outlive this process, or NULL.
const char *launch_obstacle(void);
// For libuv's pool. @work  of a struct upgrade_launch.
void launch_in_pool(uv_work_t *work);

// retire.c
// Whether DNS answers from a complete table with the rights of its token.
bool upgrade_dns_is_ready(const struct agent *agent);
// A bit for each gossip pool in which another member is alive.
int upgrade_joined_pools(const struct agent *agent);
// Goes on as far as it can without waiting. returns  whether the data directory is free.
bool retire_step(struct upgrade *upgrade);
void retire_fini(struct retirement *retirement);

// held_queries.c
void held_queries_start(struct held_queries *held_queries, struct dns_resolver *resolver);
// Sends all held questions, again if need be. @channel  -1: holds them.
void held_queries_connect(struct held_queries *held_queries, int channel);
void held_queries_take_answer(struct held_queries *held_queries,
                              const struct upgrade_message *message);
// The successor's side. @channel  read when the answer is due.
void held_queries_answer(struct dns_resolver *resolver, const int *channel,
                         const struct upgrade_message *question);

#endif
