#ifndef LICTOR_HEARTBEATS_JOURNAL_H
#define LICTOR_HEARTBEATS_JOURNAL_H

// A file that is appended to, and now and then replaced, by a thread of libuv's pool. Bytes that
// could not be written are kept for the next flush.

#include <uv.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/base/log/log.h"

struct heartbeats_journal;

/** Touches no file yet. The first write replaces the file. Never NULL. */
struct heartbeats_journal *heartbeats_journal_open(uv_loop_t *loop, const struct log *log,
                                                   const char *path);

/** Flush, then free it. NULL is allowed. */
void heartbeats_journal_close(struct heartbeats_journal *take_journal);

/** Read the file, blocking; a missing one is empty. @out  the caller's. returns 0 or -errno. */
int heartbeats_journal_read(const struct heartbeats_journal *journal, struct byte_buffer *out);

/** The buffer to append to; borrowed until the next call. */
struct byte_buffer *heartbeats_journal_tail(struct heartbeats_journal *journal);

/** Let these bytes replace the file and the tail. @take_contents  is empty afterwards. */
void heartbeats_journal_replace(struct heartbeats_journal *journal,
                                struct byte_buffer *take_contents);

/** Begin to write the tail, unless a write is under way. */
void heartbeats_journal_flush(struct heartbeats_journal *journal);

/** Flush, and call done() with 0 or a negative errno when all so far is durable; perhaps at once.
 */
void heartbeats_journal_wait(struct heartbeats_journal *journal, void (*done)(void *arg, int error),
                             void *arg);

#endif
