#ifndef LICTOR_CONSUL_CLIENT_CLIENT_H
#define LICTOR_CONSUL_CLIENT_CLIENT_H

/**
 * Calls to Consul's own servers, by Consul's RPC over a relay, which has the
 * connections, limits and retries.
 *
 * context  the loop's thread.
 */

#include "control/wire/consul_codec/args.h"
#include "control/wire/relay/relay.h"

struct consul_client;
struct consul_client_call;

/* The time-out of calls that do not wait for a change. */
#define CONSUL_CLIENT_ANSWER_MS 60000u

/**
 * @options     as the relay's, but for the transport.
 * @datacenter  this agent's; copied.
 * returns      NULL without memory.
 */
struct consul_client *consul_client_create(const struct relay_options *options,
                                           const char *datacenter);

/**
 * End all calls; their done is called. The memory is freed in the loop's next turns. NULL is
 * allowed.
 */
void consul_client_close(struct consul_client *take_client);

/** The relay, for its limit and counters. */
struct relay *consul_client_relay(struct consul_client *client);

/** This agent's datacenter. */
const char *consul_client_datacenter(const struct consul_client *client);

/**
 * How a call ended; called exactly once unless it is cancelled, never before consul_client_start
 * returns.
 * @error  NULL, or why it failed; borrowed until return, as @body.
 * @body   one complete msgpack value, otherwise unchecked.
 */
typedef void (*consul_client_done_fn)(void *arg, const struct error *error, struct pack_slice body);

struct consul_client_question {
        const char *method;     /* "Catalog.Register" */
        struct pack_slice args; /* one msgpack value; copied */
        bool repeatable;        /* it only reads: repeated when its connection breaks */
        bool unlimited;         /* limits.rpc_rate does not count it */
        uint64_t timeout_ms;    /* 0: as long as the server is there */
        consul_client_done_fn done;
        void *arg;
        bool is_ordered; /* as in relay_question */
};

/**
 * Start a call.
 * returns  valid until done or cancelled; NULL without memory, and done is not called.
 */
struct consul_client_call *consul_client_start(struct consul_client *client,
                                               const struct consul_client_question *question);

/** Likewise by any relay. @datacenter  whose servers are asked; "": this agent's. */
struct consul_client_call *consul_client_start_by(struct relay *relay, const char *datacenter,
                                                  const struct consul_client_question *question);

/** Cancel a call; done is not called. */
void consul_client_cancel(struct consul_client_call *take_call);

/** Start a call whose arguments are a query. */
struct consul_client_call *consul_client_query(struct consul_client *client,
                                               const struct consul_query *query,
                                               const struct consul_client_question *question);

/** A proposer that turns commands into calls (commands.h); others give -ENOTSUP. */
struct log_proposer *consul_client_proposer(struct consul_client *client);

/* A proposer like it for any datacenter and token. All is borrowed while a command is proposed. */
struct consul_client_route {
        struct log_proposer proposer;
        struct relay *relay;
        const char *via;        /* the datacenter whose servers are called; "": this agent's */
        const char *datacenter; /* where commands are applied */
        const char *secret;
        bool is_ordered; /* as in relay_question */
};

/** The proposer of a route whose other members are set. */
struct log_proposer *consul_client_route_proposer(struct consul_client_route *route);

#endif
