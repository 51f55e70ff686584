#ifndef LICTOR_EAL_LOG_H
#define LICTOR_EAL_LOG_H

/** Takes over DPDK's log; eal.h hands out its lines. For eal.c. */

#include <stdbool.h>

/** @is_verbose  copy every line to the standard error. */
void eal_log_open(bool is_verbose);

/** Where the standard error is while descriptor 2 leads elsewhere. */
void eal_log_set_error_fd(int fd);

#endif
