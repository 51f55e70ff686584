#ifndef LICTOR_PLACEMENT_REPORT_H
#define LICTOR_PLACEMENT_REPORT_H

/** Logs where lcores, queues and buffers are, and warns of whatever costs throughput there. */

#include "control/base/log/log.h"
#include "dataplane/runtime/runtime.h"

void placement_report(const struct runtime *runtime, const struct log *log);

#endif
