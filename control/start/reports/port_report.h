#ifndef LICTOR_REPORTS_PORT_REPORT_H
#define LICTOR_REPORTS_PORT_REPORT_H

/** Tells the operator what happens to ports: links, peers, devices, and who claims addresses. */

#include <stdint.h>

#include "control/base/log/log.h"
#include "dataplane/runtime/runtime.h"

/* The state of one port that the log has told last. All zero at first. */
struct port_told {
        struct runtime_port_status status;
        uint64_t minute_ms; /* when the lines were first counted */
        unsigned lines;
};

/**
 * Write what has changed since the last call, a few times a minute at most; a link that comes and
 * goes all the time is summed up.
 */
void port_report(struct port_told *told, const struct runtime_port_status *now,
                 const struct log *log, uint64_t now_ms);

/* What has been passed on of DPDK's log. All zero at first. */
struct dpdk_told {
        uint64_t minute_ms;
        unsigned lines, left_out;
        char last[256];
};

/** Pass on DPDK's warnings and errors: none twice in a row, and a limited number a minute. */
void port_report_dpdk(struct dpdk_told *told, const struct log *log, uint64_t now_ms);

/** Have the words of a panic of DPDK's written to @log before the process ends. NULL: no more. */
void port_report_last_words(struct log *log);

/** Write a line for each choice of the driver "auto": AF_XDP, or sockets and why. */
void port_report_choices(const struct runtime *runtime, const struct log *log);

#endif
