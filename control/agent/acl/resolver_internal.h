#ifndef LICTOR_AGENT_ACL_RESOLVER_INTERNAL_H
#define LICTOR_AGENT_ACL_RESOLVER_INTERNAL_H

#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/call.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/call.h"
#include "control/base/json/json_text.h"
#include "control/cluster/server/server.h"
#include "control/state/acl/methods/grant.h"
#include "control/state/acl/methods/request.h"
#include "raft/node/quantiles.h"

TAILQ_HEAD(cached_tokens, cached_token);
LIST_HEAD(acl_resolver_listeners, acl_resolver_listener);
LIST_HEAD(logins, login);

#define TIMED_METHOD_COUNT 13

// Tokens that servers elsewhere have resolved.
struct token_cache {
        struct id_table table;       // by the secret's keyed hash
        struct cached_tokens by_use; // least recently used first
        size_t fetch_count;
        uint64_t hits, misses;
        uv_timer_t tick;
        struct task *watch;       // for changes
        uint64_t watched_index;   // up to which that has told them
        uint64_t announced_index; // see acl_resolver_announce()
};

// The replication of one kind from the primary datacenter.
struct replica_stream {
        enum acl_kind kind;
        struct task *watch;
        uint64_t index;  // of the last list that was copied whole
        bool has_failed; // in the last round
};

struct acl_resolver {
        struct agent *agent;
        const struct config_acl *config;
        struct acl_model *model; // NULL on a client, and with ACLs off
        struct acl_compiler compiler;
        struct acl_identity *unrestricted, *recovery, *anonymous, *while_down;
        bool in_primary, is_stopped;

        struct acl_resolver_listeners listeners;
        uv_timer_t notice;

        const char *own[OWN_TOKEN_COUNT]; // in `given` or the configuration
        json_t *given;                    // by request, as in the file
        struct token_saving *saving;      // the first is under way

        struct token_cache cache;

        struct http_client *http_client; // for logins; made when first needed
        json_t *key_sets;
        struct logins logins;
        unsigned login_count;

        bool leads, is_initialized;
        uint64_t initialized_restores; // the store's count at that time
        uv_timer_t duty_timer;
        struct task *duty;
        uint64_t expired_until_ms; // listeners know of expiries until then
        struct replica_stream streams[ACL_ROLES + 1];
        uint64_t replicated_restores; // the store's count when they began
        uint64_t awaited_until_ms;    // loop time; 0 until a secret has waited for the first copy
        struct timespec replicated_at, failed_at;
        struct error replication_error;

        struct summary resolve_times, method_times[TIMED_METHOD_COUNT];
};

struct acl_call {
        struct call call;
        struct acl_resolver *resolver;
        const struct acl_method *method;
        json_t *input, *input_for;
        json_t *answer;     // of the change being proposed; NULL for a part of one
        uint64_t served_ns; // when this server began to serve it, or 0
};

// --- resolver.c
void acl_resolver_notify(struct acl_resolver *resolver);
uint64_t acl_resolver_unix_ms(void);
// Whether this agent's store has all tokens that are valid here.
bool tokens_are_stored(const struct acl_resolver *resolver);
// Whether local tokens can be made here.
bool tokens_may_be_local(const struct acl_resolver *resolver);
// The error for an unknown secret.
const struct error *acl_resolver_not_found(const struct acl_resolver *resolver);

// --- agent_tokens.c. returns  0, or a negative errno and a line in @error.
int acl_agent_tokens_load(struct acl_resolver *resolver, char *error, size_t error_size);

// --- cache.c
void token_cache_init(struct acl_resolver *resolver);
void token_cache_stop(struct acl_resolver *resolver);
// As acl_resolve().
const struct acl_identity *token_cache_get(struct acl_resolver *resolver, const char *secret,
                                           const struct error **error);

// --- fetch.c: a task that asks servers for the grant of the variable Secret, which is its result.
void grant_fetch(struct task *task);

// --- call.c: sends a call to the servers of a datacenter, or to the leader.
void acl_call_forward(struct task *task, const char *datacenter);
void acl_call_forward_to_leader(struct task *task);

// --- serve.c: runs a call's method on this server.
void acl_call_run(struct task *task);

// --- leader.c: looks what is due, after a change.
void acl_leader_wake(struct acl_resolver *resolver);
// Whether a secret is of the initial management token, which this server is about to create.
bool token_is_due(const struct acl_resolver *resolver, const char *secret);

// --- metrics.c
void token_times_add(struct summary *times, uint64_t start_ns);
// Records the time of a call that ends.
void acl_call_record(const struct acl_call *call);

// --- replication.c
// Stops replication, and starts it again if this server is to replicate.
void replication_restart(struct acl_resolver *resolver);
// Whether a secret should wait for the first copy, so that a token which works here can be read
// here. True for a few seconds from the first call, as replication may never succeed.
bool replication_is_awaited(struct acl_resolver *resolver);
json_t *replication_status(const struct acl_resolver *resolver);

#endif
