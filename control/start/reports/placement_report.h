#ifndef LICTOR_REPORTS_PLACEMENT_REPORT_H
#define LICTOR_REPORTS_PLACEMENT_REPORT_H

/** Logs where lcores, queues and buffers are, and warns of whatever costs throughput there. */

#include "control/base/log/log.h"
#include "dataplane/runtime/runtime.h"

/** At the start, and after placement_follow has moved threads. context  control thread. */
void placement_report(const struct runtime *runtime, const struct log *log);

#endif
