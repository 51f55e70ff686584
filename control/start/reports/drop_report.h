#ifndef LICTOR_REPORTS_DROP_REPORT_H
#define LICTOR_REPORTS_DROP_REPORT_H

/** Tells the operator of packets that workers dropped, by reason, and what became of ports. */

#include <stdint.h>

#include "control/base/log/log.h"
#include "dataplane/runtime/runtime.h"

struct drop_report;

/** returns  NULL without memory; freed with free(). */
struct drop_report *drop_report_create(void);

/**
 * Compare the workers' counters with those last told and write at most one line a minute, and what
 * port_report.h says of ports.
 */
void drop_report_run(struct drop_report *report, struct runtime *runtime, const struct log *log,
                     uint64_t now_ms);

#endif
