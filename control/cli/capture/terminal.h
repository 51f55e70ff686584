#ifndef LICTOR_CLI_CAPTURE_TERMINAL_H
#define LICTOR_CLI_CAPTURE_TERMINAL_H

/** The terminal of a command that runs until its user ends it. */

#include <stdbool.h>
#include <stddef.h>

#include "control/cli/common/http_multi.h"

/** Let SIGINT, SIGTERM and SIGHUP set terminal_wants_end() instead of ending the process. */
void terminal_catch_signals(void);
bool terminal_wants_end(void);

/** Use the alternate screen and single keys, if this is a terminal. returns  whether it is. */
bool terminal_take(void);
void terminal_release(void);

/** Let requests go on for up to 100 ms. On a terminal that was taken, "q" asks for the end. */
void terminal_poll(struct http_multi *calls);

/** Copy a text, with '?' for all but printable ASCII. NULL is "". returns  out. */
const char *terminal_safe(const char *text, char *out, size_t size);

#endif
