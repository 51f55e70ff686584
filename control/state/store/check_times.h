#ifndef CONTROL_STATE_STORE_CHECK_TIMES_H
#define CONTROL_STATE_STORE_CHECK_TIMES_H

/**
 * The times since when checks have their status (check_record.since_ms).
 *
 * Older releases refuse a check with an unknown field, but keep settings that they do not know. So
 * a snapshot has the times in further rows of the settings, "~since/N": hexadecimal numbers for the
 * Nth block of checks. These rows carry the index of the checks' table, and are ignored when an
 * older release has changed a check since.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/state/store/store.h"

#define CHECK_TIME_MAX_MS ((UINT64_C(1) << 48) - 1)

/** Set the time of the following commands. @unix_ms  0: not known. */
void store_set_time(struct store *s, uint64_t unix_ms);

/** Whether a setting's name is reserved, so that these rows are the last of their table. */
static inline bool check_times_reserve(const char *name)
{
        return (unsigned char)name[0] >= '~';
}

/** Append the rows, but none for blocks without a known time. returns  how many. */
size_t check_times_encode(const struct btree *checks, uint64_t checks_index,
                          struct byte_buffer *out);

/** Give the times of a row to checks that are being read. @checks  all, in order. */
void check_times_decode(const struct setting_record *row, uint64_t checks_index,
                        const struct btree_entry checks[], size_t count);

#endif
