#ifndef CONTROL_BASE_LOG_LOG_DESTINATION_H
#define CONTROL_BASE_LOG_LOG_DESTINATION_H

/** A place that lines of the log are written to. */

#include "control/base/log/log_entry.h"
#include "control/base/log/log_file.h"

struct log_destination {
        bool json;
        FILE *stream;          /* borrowed, or NULL */
        struct log_file *file; /* borrowed, or NULL */
        bool syslog;           /* opened by log_syslog_open() */
};

/**
 * Write an entry, waiting as long as it takes. What cannot be written is lost: the log must not
 * stop the agent.
 * @destination  a struct log_destination, to fit log_queue_write_fn.
 */
void log_destination_write(void *destination, const struct log_entry *entry);

#endif
