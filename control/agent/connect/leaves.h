#ifndef CONTROL_AGENT_CONNECT_LEAVES_H
#define CONTROL_AGENT_CONNECT_LEAVES_H

/**
 * Roots and leaf certificates on any agent. A leaf's key is generated here and never sent to a
 * server. Leaves are renewed after 60 to 90 % of their life, and soon after a rotation.
 *
 * context  the control thread.
 */

#include "control/agent/connect/cache.h"

/** Wait for the answer of ConnectCA.Roots in a datacenter, from its mirror. */
void roots_read(struct task *task, const char *datacenter, uint64_t min_index, uint64_t wait_ms,
                task_step_fn next);

/* Key: Datacenter, Service, Token. Value: leaf_create(). */
extern const struct connect_cache_kind leaves;

/** Work that generates the variable Key, and returns a request for the variable Names. */
json_t *leaf_request(json_t *vars, struct error *error);

/**
 * Complete an IssuedCert with PrivateKeyPEM, Index and what decides its renewal.
 * returns  a new reference; NULL if it has no readable certificate.
 */
json_t *leaf_create(const json_t *issued, json_t *key, const json_t *roots);

/** Whether a leaf has expired. */
bool leaf_has_expired(const json_t *leaf);

/**
 * A task that ends when the leaf Previous of Datacenter is to be renewed (true) or the roots have
 * another index than RootsIndex (false).
 */
void leaf_await_renewal(struct task *task);

#endif
