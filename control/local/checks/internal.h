#ifndef CONTROL_LOCAL_CHECKS_INTERNAL_H
#define CONTROL_LOCAL_CHECKS_INTERNAL_H

#include <sys/socket.h>

#include "control/base/bytes/timer_heap.h"
#include "control/local/checks/checks.h"
#include "control/wire/http_client/tail.h"

// Runs started in one turn of the loop; others wait for the next.
#define CHECK_BURST     64
#define CHECK_ERROR_MAX 512

struct transfers;

struct check_engine {
        struct check_engine_options options;
        struct timer_heap
            deadlines; // of runners: their next run, or the timeout of the present one
        uv_timer_t timer;
        struct transfers *transfers;
        uint64_t random;
};

// The functions of a kind of check. Each run has a probe, made by begin().
struct check_ops {
        const char *name; // the Type in catalog records
        uint64_t timeout_ms;
        bool is_transfer; // runs by the engine's transfers
        /** Prepare what all runs share, before the first; may be NULL. returns 0 or a negative
         * errno. */
        int (*prepare)(struct check_runner *runner);
        /** Undo prepare; may be NULL. */
        void (*forget)(struct check_runner *runner);
        /** Begin a run; check_finish() ends it, perhaps before begin returns. */
        void (*begin)(struct check_runner *runner);
        /** Cancel the probe, which must not call back any more. */
        void (*cancel)(struct check_runner *runner);
        /** Called after the timeout: cancel, then call check_finish(). */
        void (*expire)(struct check_runner *runner);
};

struct check_runner {
        struct check_engine *engine;
        struct check_spec spec;
        const struct check_ops *ops;
        void *owner;
        void *plan;  // made by prepare
        void *probe; // of the run under way
        bool is_running;
        struct check_status status;
        struct deadline deadline;
};

extern const struct check_ops check_http_ops, check_tcp_ops, check_udp_ops, check_grpc_ops,
    check_script_ops, check_docker_ops, check_h2ping_ops, check_os_service_ops, check_icmp_ops;

/** An error if this host cannot check system services, or NULL. */
const char *check_os_service_missing(void);
/** An error if this process may not send echo requests, or NULL. */
const char *check_icmp_missing(void);
/** A ping socket, or else a raw one. returns  as socket(2). */
int check_icmp_socket(int family);

/** End a run with its result and schedule the next one. May free the runner. */
void check_finish(struct check_runner *runner, enum check_health health, const char *output);
/** check_finish() as critical with a formatted text. */
void check_fail(struct check_runner *runner, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/** Report a result while the run goes on. May free the runner. */
void check_report(struct check_runner *runner, enum check_health health, const char *output);
/** End a run whose result was reported before. */
void check_rest(struct check_runner *runner);

// An errno in Go's words, such as "connection refused".
const char *check_errno_text(int error, char *out, size_t size);

#endif
