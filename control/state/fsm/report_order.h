#ifndef CONTROL_STATE_FSM_REPORT_ORDER_H
#define CONTROL_STATE_FSM_REPORT_ORDER_H

/**
 * Keeps an agent's reports about its own node in order. A report can wait in a paused server for
 * any time, while the agent sends newer ones through another.
 *
 * The leader hands out epochs, which work as fencing tokens, and the agent numbers its reports. The
 * leader takes a report only if the epoch is of its own term and nothing later of that node has
 * passed. Otherwise the result is `refused`, with a new epoch as its index, and the agent reports
 * its present state again. So the order holds across elections and restarts of the agent.
 *
 * A stamped command has REPORT_MARK in place of its version, and the stamp behind its body. The
 * leader removes both, so the log's format stays. Older servers refuse such a command as unknown.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/state/fsm/command.h"

#define REPORT_MARK      0x81
#define REPORT_STAMP_LEN 24 /* the hash of the node's name, the epoch and the number */

static inline bool report_is_stamped(const uint8_t *bytes, size_t len)
{
        return len >= 2 + REPORT_STAMP_LEN && bytes[0] == REPORT_MARK &&
               (bytes[1] == COMMAND_REGISTER || bytes[1] == COMMAND_DEREGISTER);
}

/** Whether a server takes these bytes for the leader. */
static inline bool command_may_be_proposed(const uint8_t *bytes, size_t len)
{
        return command_is_known(bytes, len) || report_is_stamped(bytes, len);
}

/** Add a command's stamp to its encoding, which begins at @start of @out. */
void report_stamp_encode(const struct command *command, struct byte_buffer *out, size_t start);

/** Read the stamp of a decoded command. returns  0, or -EBADMSG if it names another node. */
int report_stamp_decode(const uint8_t stamp[REPORT_STAMP_LEN], struct command *command);

/** Append a stamped command as it goes into the log. */
void report_strip(const uint8_t *bytes, size_t len, struct byte_buffer *out);

/* What a leader has let pass. It takes 1.6 MiB at most, whatever the number of nodes. */
struct report_fence;

/** Make an empty fence. */
struct report_fence *report_fence_create(void);
/** NULL is allowed. */
void report_fence_destroy(struct report_fence *take_fence);

/**
 * Judge a stamped command.
 * @term    in which this server leads.
 * returns  0 if it may go into the log; else the epoch for the agent's next reports.
 */
uint64_t report_fence_pass(struct report_fence *fence, uint64_t term, const uint8_t *bytes,
                           size_t len);

#endif
