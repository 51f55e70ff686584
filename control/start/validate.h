#ifndef LICTOR_START_VALIDATE_H
#define LICTOR_START_VALIDATE_H

#include <stddef.h>

struct config;

/**
 * Check what Consul's validate does not, but an agent needs: watches, the gossip key's size, ACLs.
 * @error   on failure one line for the operator.
 * returns  0 or -EINVAL.
 */
int start_validate(const struct config *config, char *error, size_t error_size);

#endif
