#ifndef LICTOR_COMMON_ENVIRONMENT_H
#define LICTOR_COMMON_ENVIRONMENT_H

/** Environment variables about the agent to ask. */

#include <stdbool.h>

/** LICTOR_NAME, or else CONSUL_NAME. returns  NULL when neither is set to something. */
const char *environment_get(const char *name);

/** The same as a boolean in any of Go's spellings; any other value counts as not set. */
bool environment_flag(const char *name, bool fallback);

#endif
