#ifndef CONTROL_CLUSTER_SERVER_SERVER_INTERNAL_H
#define CONTROL_CLUSTER_SERVER_SERVER_INTERNAL_H

#include "control/cluster/server/bootstrap/bootstrap.h"
#include "control/cluster/server/bootstrap/hello.h"
#include "control/cluster/server/server.h"
#include "control/wire/consul_rpc/server.h"
#include "control/wire/server_port/demux.h"
#include "raft/transport/streams.h"

struct leader_loop;

struct server {
        struct server_options options;
        struct raft_log *log;
        struct forward *forward;
        char leader_address[RAFT_ADDRESS_MAX]; /* the last one known; "" before */
        struct leader_calls *calls;
        struct demux *demux;
        struct consul_rpc *rpc;
        struct hello_exchange *hello_exchange;
        struct discovery *discovery;
        struct leader_loop *leader_loop;
        struct server_info own;
        struct raft_node_status status; /* refreshed by server_leader_address */
        uint64_t configuration_index;
        bool leading;
        bool closing;
        bool caught_up; /* a default read has succeeded since the start */
        unsigned parts_open;
        void (*closed)(void *arg);
        void *closed_arg;

        uv_timer_t leave_timer;
        bool leaving;
        bool alone;      /* it is the only voter */
        bool leave_told; /* the others know or are being told that it leaves */
        uint64_t leave_until_ms;
        void (*left)(void *arg);
        void *left_arg;
};

/** Make the server port and listen on it. @error  as server_create's. */
int server_listen(struct server *server, char *error, size_t error_size);

/** The TLS of the server port, for Raft's connections. */
struct raft_streams server_raft_streams(const struct server *server);

/** Serve Consul's "Status" calls. returns  0 or -ENOMEM. */
int server_add_status_calls(struct server *server);

/** Bootstrap a cluster with these voters, this server among them. */
void server_bootstrap(struct server *server, const struct founder founders[], unsigned count);

/**
 * Get the first configuration while nothing else is in the log. @arg  the server. returns  its
 * size.
 */
unsigned server_founders(void *arg, struct founder out[FOUNDER_MAX]);

/** Take another server's first configuration if this server is in it. @arg  the server. */
void server_take_offer(void *arg, const struct founder founders[], unsigned count);

/** Announce what has changed of this server, and bootstrap a cluster when that is due. */
void server_refresh(struct server *server);

/** The leader's periodic work, on a timer of their own; nothing is done unless the server leads. */
struct leader_loop *leader_loop_create(struct server *server);
void leader_loop_close(struct leader_loop *take_leader_loop, void (*closed)(void *arg), void *arg);

/** Leadership, members or the configuration changed: run the leader's loop at the loop's next turn.
 */
void leader_loop_wake(struct leader_loop *leader_loop);

/** Carry out an operator's request; this server (arg) leads. */
void leader_loop_operate(void *arg, const struct operator_request *request, operator_done_fn done,
                         void *done_arg);

/** Answer an operator with a line of text. */
void operator_answer_text(operator_done_fn done, void *arg, uint16_t status, const char *format,
                          ...) __attribute__((format(printf, 4, 5)));

#endif
