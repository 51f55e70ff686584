#ifndef LICTOR_OPERATOR_KEYRING_H
#define LICTOR_OPERATOR_KEYRING_H

/**
 * The keys that encrypt gossip, in all pools at once: the members of this datacenter's pool and of
 * the servers' pool are asked, and servers of each other datacenter ask the pool there.
 *
 * context  the control thread.
 */

#include <jansson.h>

#include "control/gossip/member/members.h"

struct agent;

struct keyring_wish {
        enum key_action action;
        const char *key;   /* base64; "" for a list */
        const char *token; /* the secret of the caller, for other datacenters; may be NULL */
        int64_t relay_factor;
        bool local_only; /* ask this datacenter's pool alone */
};

struct keyring_outcome {
        bool is_list;           /* a list was asked for */
        const char *error;      /* Consul's text for what failed; NULL for success */
        bool is_denied;         /* by the ACLs of the servers */
        const json_t *pools;    /* array: each pool's keys, as the HTTP API shows them */
        const json_t *failures; /* array of texts; NULL when nobody was asked */
};

/** An action's name in Consul's RPC. */
const char *keyring_operation(enum key_action action);

/** Check a wish. returns  the HTTP API's error text, or NULL. */
const char *keyring_check(const struct keyring_wish *wish);

/** @outcome  borrowed until return. */
typedef void keyring_done_fn(void *arg, const struct keyring_outcome *outcome);

/** Carry out a wish. @done  called exactly once, perhaps before return. */
void keyring_ask(const struct agent *agent, const struct keyring_wish *wish, keyring_done_fn *done,
                 void *arg);

#endif
