#ifndef LICTOR_REPORTS_DESCRIPTOR_REPORT_H
#define LICTOR_REPORTS_DESCRIPTOR_REPORT_H

/** Tells the operator that no more files and connections can be opened, and what to raise. */

#include <stdint.h>

struct agent;
struct descriptor_report;

/** returns  NULL without memory; freed with free(). */
struct descriptor_report *descriptor_report_create(void);

/** Look whether descriptors ran out since the last call; write at most one line a minute. */
void descriptor_report_run(struct descriptor_report *report, const struct agent *agent,
                           uint64_t now_ms);

#endif
