#ifndef CONTROL_LOCAL_CHECKS_CHECKS_H
#define CONTROL_LOCAL_CHECKS_CHECKS_H

// Runs checks (requests, connections, scripts) at their intervals on one libuv loop, with one heap
// of deadlines and no threads. Results pass the thresholds of control/local/checks/status.h.
// Control thread only.

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "control/base/log/log.h"
#include "control/local/checks/status.h"

enum check_kind {
        CHECK_HTTP,
        CHECK_TCP,
        CHECK_UDP,
        CHECK_GRPC,
        CHECK_SCRIPT,
        CHECK_DOCKER,
        CHECK_H2PING,
        CHECK_OS_SERVICE,
        CHECK_ICMP,
        CHECK_KIND_COUNT
};

#define CHECK_INTERVAL_MIN_MS   1000
#define CHECK_TIMEOUT_MS        10000
#define CHECK_SCRIPT_TIMEOUT_MS 30000
#define CHECK_OUTPUT_MAX        4096

// A check to run. Everything is borrowed for the runner's life; missing texts are "".
struct check_spec {
        enum check_kind kind;
        const char *id;       // for log lines
        const char *target;   // URL, HOST, HOST:PORT, HOST:PORT/SERVICE, container or unit
        uint64_t interval_ms; // from the end of a run to the next
        uint64_t timeout_ms;  // 0: the kind's default
        size_t output_max;    // bytes kept of the output
        struct check_thresholds thresholds;
        bool by_dataplane; // see control/local/probes; the engine does not read it
        bool use_tls;
        bool tls_skip_verify;
        bool disable_redirects;
        const char *tls_server_name;
        const char *method; // of HTTP; "" is GET
        const char *body;
        const json_t *headers; // object of lists of strings, or NULL
        const json_t *args;    // list of strings, or NULL
};

struct check_engine;
struct check_runner;
struct hosts;

/**
 * The status after a run, with thresholds applied.
 * @owner   as given to check_start().
 * @output  borrowed until return; any bytes but NUL.
 * The runner may be stopped from inside.
 */
typedef void (*check_result_fn)(void *arg, void *owner, enum check_health health,
                                const char *output);

struct check_engine_options {
        uv_loop_t *loop;
        struct hosts *hosts;
        const struct log *log; // borrowed for the engine's life, like the loop and the names
        check_result_fn on_result;
        void *arg;
        uint64_t seed;                 // spreads the first runs
        const struct tls_context *tls; // the agent's, if checks are to use it
        const char *tls_server_name;   // then for those that name none; borrowed
};

/**
 * Create an engine without checks.
 * returns  0 or a negative errno.
 */
int check_engine_create(struct check_engine **out, const struct check_engine_options *options);

/** Free it after its runners were stopped; done in the loop's next turns. */
void check_engine_destroy(struct check_engine *take_engine);

/**
 * Run a check, first at a random time within its interval, then an interval after each run.
 * @owner   passed to the callback with each result.
 * returns  0 or a negative errno.
 */
int check_start(struct check_engine *engine, const struct check_spec *spec, void *owner,
                struct check_runner **out);

/** Stop a check; a running probe is cancelled without a result. NULL is allowed. */
void check_stop(struct check_runner *take_runner);

/**
 * Whether checks of a kind can run on this host.
 * returns  NULL, or an error that says what is missing.
 */
const char *check_kind_missing(enum check_kind kind);

#endif
