#ifndef CONTROL_CLUSTER_SERVER_SERVER_H
#define CONTROL_CLUSTER_SERVER_SERVER_H

/**
 * A server agent's parts: the replicated log, the server port, the other servers, and the leader's
 * periodic work.
 *
 * context  the control thread.
 */

#include "control/base/log/log.h"
#include "control/cluster/server/autopilot/autopilot.h"
#include "control/cluster/server/discovery.h"
#include "control/cluster/server/forward/forward_codec.h"
#include "control/cluster/server/forward/leader_call.h"
#include "control/config/config.h"
#include "control/gossip/member/members.h"
#include "control/state/fsm/propose.h"
#include "control/state/query/options.h"
#include "raft/node/node.h"

struct consul_rpc;
struct demux;
struct server;

struct server_options {
        uv_loop_t *loop; /* borrowed for the server's life, as all below */
        const struct log *log;
        const struct config *config;
        struct store *store;
        struct fsm *fsm;
        struct members *members; /* whose changes server_members_changed is told */
        const char *node_id;
        void *arg;
        /* This server became leader and has applied the whole log, or is leader no more. May be
           NULL. */
        void (*leadership)(void *arg, bool leading);
        /* Renew a session; this server leads. May be NULL. */
        void (*renew_session)(void *arg, const char *id);
        /* The process must end: a disk failed. May be NULL. */
        void (*failed)(void *arg, const char *text);
        struct tls_context *tls; /* NULL: plain text */
        /* As leader_calls_options has it; called with arg. */
        const char *(*limit)(void *arg, const char *source);
};

/**
 * Open the log and listen.
 * @error  on failure one line for the operator.
 * returns 0 or a negative errno.
 */
int server_create(struct server **out, const struct server_options *options, char *error,
                  size_t error_size);

/** Stop. @closed  called last, when the memory is freed; may be NULL. */
void server_close(struct server *take_server, void (*closed)(void *arg), void *arg);

/**
 * Leave the cluster: hand over leadership, tell the other members, be removed from the
 * configuration. Bounded in time.
 * @done  server_close may follow.
 */
void server_leave(struct server *server, void (*done)(void *arg), void *arg);

/** Members of the datacenter came, changed or went. returns  how many are alive now. */
size_t server_members_changed(struct server *server);

/** The proposer for all changes, whichever server leads. */
struct log_proposer *server_proposer(struct server *server);

/** Likewise for changes that users ask for: the leader counts those forwarded to it. */
struct log_proposer *server_counted_proposer(struct server *server, enum leader_counting counting);

/**
 * Wait until the store may be read.
 * @done  called exactly once, perhaps before return; with an error when there is no leader.
 */
void server_read(struct server *server, enum server_consistency consistency, leader_read_fn done,
                 void *arg);

/**
 * Whether a default read has succeeded since the start. Until then the store may be empty or old,
 * and stale reads wait as default ones do.
 */
bool server_has_caught_up(const struct server *server);

/**
 * Whether a default read needs no waiting: this server leads, holds the lease and has applied all.
 */
bool server_reads_at_once(const struct server *server);

/** Have the leader carry out an operator's request. @done  called exactly once. */
void server_operate(struct server *server, const struct operator_request *request,
                    operator_done_fn done, void *arg);

/** Likewise for autopilot's health or state, but without a leader this server's view will do. */
void server_report_stale(struct server *server, const struct operator_request *request,
                         operator_done_fn done, void *arg);

/** Have the leader take a server out of the Raft configuration. @name  its node id or address. */
void server_remove_peer(struct server *server, bool by_address, const char *name,
                        operator_done_fn done, void *arg);

struct server_contact {
        bool known_leader;
        uint64_t last_contact_ms; /* 0 on the leader */
};

/** The values of X-Consul-KnownLeader and X-Consul-LastContact. */
void server_contact(const struct server *server, struct server_contact *out);

/** The leader's address, "" when there is none. Borrowed until the loop turns. */
const char *server_leader_address(const struct server *server);

/** Whether this server leads. */
bool server_leads(const struct server *server);

/** Whether the catalog has this server's node: a single server is ready then. */
bool server_is_registered(const struct server *server);

/**
 * Autopilot's settings: those in the log, or in this server's configuration while the log has none.
 */
void server_autopilot_config(const struct server *server, struct autopilot_config *out);

/** The log index of the latest Raft configuration; 0 when it is from before the start. */
uint64_t server_configuration_index(const struct server *server);

/** The server port, to register further protocols; borrowed. */
struct demux *server_demux(const struct server *server);

/** Consul's RPC, to register further methods; borrowed. */
struct consul_rpc *server_rpc(const struct server *server);

/** The Raft node, for its metrics; borrowed. */
struct raft_node *server_raft_node(const struct server *server);

/** How long the commands of a type took (raft_log.h). */
const struct command_times *server_command_times(const struct server *server,
                                                 enum command_type type);

/**
 * Autopilot's judgement of the servers; a follower's is by gossip alone.
 * @failure_tolerance  how many may fail.
 * returns  false while no servers are known.
 */
bool server_health(const struct server *server, bool *healthy, unsigned *failure_tolerance);

/** The servers known, this one first. Borrowed until the loop turns. */
const struct server_member *server_members(const struct server *server, size_t *count);

/** A server's node name by its node id, or NULL. Borrowed until the loop turns. */
const char *server_name_of(const struct server *server, const char *node_id);

#endif
