#ifndef LICTOR_LOG_QUEUE_H
#define LICTOR_LOG_QUEUE_H

/**
 * A queue of log entries, and the thread that writes them where nobody may be reading: a full pipe,
 * a stopped terminal, a syslog daemon or a disk that hangs stop the thread alone.
 *
 * The queue is bounded in bytes. Once it is full, entries are dropped and counted until half of it
 * has been written; a line in their place then says how many they were.
 */

#include <stdbool.h>
#include <stdint.h>

#include "control/base/log/log_entry.h"

struct log_queue;

/** Writes one entry on the queue's thread; may take as long as it likes. */
typedef void (*log_queue_write_fn)(void *arg, const struct log_entry *entry);

/**
 * Begin a queue.
 * @arg        for @write; must outlive the queue.
 * @bytes_max  of entries that wait.
 * returns     0 or a negative errno.
 */
int log_queue_create(log_queue_write_fn write, void *arg, size_t bytes_max, struct log_queue **out);

/** Add an entry, which is copied. Never waits for the writing. */
void log_queue_put(struct log_queue *queue, const struct log_entry *entry);

/** Wait until all was written, at most until a time of CLOCK_MONOTONIC. */
void log_queue_flush(struct log_queue *queue, const struct timespec *deadline);

/** The entries dropped so far. */
uint64_t log_queue_dropped(struct log_queue *queue);

/**
 * Write what can be written until a time of CLOCK_MONOTONIC, and end.
 * returns  whether the thread has ended. If not, it hangs in a write: the queue and @arg are its
 *          own until the process ends.
 */
bool log_queue_end(struct log_queue *take_queue, const struct timespec *deadline);

#endif
