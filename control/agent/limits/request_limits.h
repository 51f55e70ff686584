#ifndef CONTROL_AGENT_LIMITS_REQUEST_LIMITS_H
#define CONTROL_AGENT_LIMITS_REQUEST_LIMITS_H

/**
 * limits.request_limits on a server: asked by HTTP, Consul's RPC, gRPC and the relay.
 *
 * context  the loop's thread.
 */

#include "control/agent/agent.h"
#include "control/agent/limits/limiter.h"
#include "control/base/bytes/error.h"
#include "control/state/fsm/command.h"

enum request_class { REQUEST_READ, REQUEST_WRITE, REQUEST_EXEMPT };

/** Whether ACLs are on, and a secret is no valid token. */
typedef bool (*lacks_token_fn)(const struct agent *agent, const char *secret);

/* agent->limiter; freed with free(). */
struct request_limiter {
        struct limiter classes[REQUEST_EXEMPT];
        /* With ACLs, of writes without a valid token: they get what the others leave. */
        struct limiter anonymous;
        lacks_token_fn lacks_token;
        struct {
                const char *name;
                uint64_t exceeded;
        } limits[2 * REQUEST_EXEMPT]; /* the global ones, then those by source */
        struct log_limit complaints;
};

/** Take up the configuration, at the start and after a reload. returns  0 or -ENOMEM. */
int request_limits_configure(struct agent *agent, lacks_token_fn lacks_token, char *error,
                             size_t error_size);

/**
 * Count a request.
 * @name    for the log.
 * @source  "ip:port".
 * @secret  of the caller's token; "" for none.
 * returns  NULL, or its refusal, which is static.
 */
const struct error *request_limits_take(const struct agent *agent, enum request_class kind,
                                        const char *name, const char *source, const char *secret);

/** The same, as a text for the wire, for a method of Consul's RPC or a path of gRPC, whose name
 * tells the class. */
const char *request_limits_take_call(void *agent, const char *method, const char *source,
                                     const char *secret);

/** The same at the leader, for a change that another server has counted and forwarded. */
const char *request_limits_take_forwarded(void *agent, const char *source);

/** The proposer for users' changes; agent->proposer, which no rate refuses, is for its own work. */
struct log_proposer *request_limits_proposer(const struct agent *agent);

/** Likewise for one command: operators' settings are never counted. */
struct log_proposer *request_limits_proposer_of(const struct agent *agent,
                                                const struct command *command);

/** The class of a method of RPC or gRPC, by its name. */
enum request_class request_class_of(const char *method);

#endif
