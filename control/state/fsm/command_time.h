#ifndef CONTROL_STATE_FSM_COMMAND_TIME_H
#define CONTROL_STATE_FSM_COMMAND_TIME_H

/**
 * The leader's time in a command that sets checks.
 *
 * It takes the place of the first check's service tags, which every release replaces by those of
 * the service when it applies the command. So older servers read such a log, and a rollback stays
 * possible; a key of its own would end that with the first check that changes.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/state/fsm/command.h"

/**
 * Append a copy of an encoded command that has the time.
 * returns  false, with nothing appended, if no check is found or the copy would be too large.
 */
bool command_add_time(const uint8_t *bytes, size_t len, uint64_t unix_ms, struct byte_buffer *out);

/** returns  Unix time; 0 without one. */
uint64_t command_time_ms(const struct command *command);

#endif
