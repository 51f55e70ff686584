#ifndef LICTOR_API_CONSUL_RPC_SERVICE_H
#define LICTOR_API_CONSUL_RPC_SERVICE_H

/**
 * The methods of Consul's RPC, which client agents call on a server's port. Methods that read wait
 * until the store is as fresh as asked for and, as blocking queries, for a change; no thread waits
 * with them. Methods that change something propose it to the log, wherever its leader is. Calls for
 * another datacenter are passed on to a server there. Over gRPC the same agents subscribe to the
 * health of services, from which they answer blocking queries themselves.
 *
 * context  the control thread.
 */

#include <stddef.h>
#include <stdint.h>

#include "control/cluster/consul_client/client.h"
#include "control/cluster/subscribe/subscriptions.h"
#include "control/wire/grpc/grpc_server.h"
#include "raft/node/quantiles.h"

struct agent;
struct consul_service;
struct relay_incoming;

/**
 * Begin to serve calls on the server's port. The agent has its API and relay by then.
 * returns  0 or -ENOMEM.
 */
int consul_service_create(struct agent *agent, struct consul_service **out);

/** Refuse open calls and free the service, before the API ends. NULL is allowed. */
void consul_service_destroy(struct consul_service *take_service);

/** Answer a call that a server of another datacenter has passed on (RELAY_CALL). */
void consul_service_relayed(struct consul_service *service, struct relay_incoming *take_incoming,
                            const uint8_t *bytes, size_t len);

/**
 * Call a method of this server from within, as a client would. The question's done may be called
 * before return; its time-out and flags do not apply.
 * @out  set first; valid for consul_service_cancel() until done is called.
 */
void consul_service_call(struct agent *agent, const struct consul_client_question *question,
                         void **out);
void consul_service_cancel(void *take_call);

/** Serve a subscription that a server of another datacenter has passed on (RELAY_SUBSCRIBE). */
void consul_service_subscribe(struct consul_service *service, struct relay_incoming *take_incoming,
                              const uint8_t *bytes, size_t len);

struct consul_service_stats {
        struct grpc_server_stats grpc;
        struct subscriptions_stats subscriptions;
};

/** Figures of the gRPC server and its subscriptions since the start. */
void consul_service_stats(const struct consul_service *service, struct consul_service_stats *out);

/** What tells calls apart in the metrics. */
struct consul_call_labels {
        const char *method;  /* static */
        char datacenter[48]; /* "": the call names none */
        bool errored, leader, reads, writes, stale, blocking, forwarded;
};

/** How long the calls with the same labels took. */
struct consul_call_time {
        struct consul_call_labels labels;
        struct summary summary;
};

/** The next kind of call made. @cursor  begins at 0. returns  false after the last. */
bool consul_service_next_time(const struct consul_service *service, size_t *cursor,
                              struct consul_call_time *out);

/** Limit the gRPC connections of one address from now on. */
void consul_service_set_source_max(struct consul_service *service, unsigned per_source_max);

#endif
