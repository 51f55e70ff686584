#ifndef CONTROL_STATE_FSM_RESULT_CODEC_H
#define CONTROL_STATE_FSM_RESULT_CODEC_H

/**
 * The result of a command as msgpack, which the leader returns to a server that forwarded the
 * command. Rows are sent whole, and the receiver makes records of its own.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/state/fsm/command.h"

/** Append a result's encoding. */
void fsm_result_encode(const struct fsm_result *result, struct byte_buffer *out);

/**
 * Read one result.
 * @out     initialised by this call; the caller ends it with fsm_result_fini, also on failure.
 * returns  0 or -EBADMSG.
 */
int fsm_result_decode(const uint8_t *bytes, size_t len, struct fsm_result *out);

#endif
