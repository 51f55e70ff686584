#ifndef LICTOR_AGENT_CONNECT_CA_H
#define LICTOR_AGENT_CONNECT_CA_H

/**
 * The certificate authority on a server. Any server signs and configures, since the key is in the
 * replicated state; the leader also prunes roots and keeps a secondary datacenter's intermediate
 * current. Functions that take a task are first steps.
 *
 * context  the control thread.
 */

#include "control/agent/task/task.h"
#include "control/cluster/ca/ca_state.h"

struct acl_identity;

/** Begin the leader's periodic work; does nothing on a client. */
void agent_ca_start(struct agent *agent);

/** The stored state, with CreateIndex and ModifyIndex. returns  a new reference, or NULL. */
json_t *agent_ca_load(const struct store *store);

/** The public part of a state: ActiveRootID, TrustDomain and Roots. returns  a new reference. */
json_t *agent_ca_roots(const json_t *state);

/** Write the trust domain. returns  false while there is no authority. */
bool agent_ca_trust_domain(const struct store *store, char out[SPIFFE_PART_SIZE]);

/** Whether this datacenter has the roots' keys. */
bool agent_ca_is_primary(const struct agent *agent);

/** Result: the current state, which is made if there is none. */
void agent_ca_open(struct task *task);

/** Take the variable Configuration, if any, and do what is due. Result: the new state. */
void agent_ca_update(struct task *task);

/** Sign the variable CSR. Result: an IssuedCert. The variable Node admits only that agent's. */
void agent_ca_sign(struct task *task);
/** Limit an agent_ca_sign() that has not begun to the rights of a token. */
void agent_ca_sign_as(struct task *task, const struct acl_identity *identity);

/** Sign the variable CSR of a secondary datacenter. Result: the certificate. */
void agent_ca_sign_intermediate(struct task *task);

#endif
