#ifndef LICTOR_API_CONSUL_RPC_CONSUL_INTERNAL_H
#define LICTOR_API_CONSUL_RPC_CONSUL_INTERNAL_H

#include <sys/queue.h>
#include <uv.h>

#include "control/agent/acl/caller.h"
#include "control/agent/agent.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/grpc/grpc_api.h"
#include "control/api/reads/selection.h"
#include "control/api/request/acl/permission.h"
#include "control/api/request/answer/shared.h"
#include "control/api/request/render.h"
#include "control/base/bytes/byte_chain.h"
#include "control/cluster/server/server.h"
#include "control/state/query/nearest.h"
#include "control/state/store/store_write.h"
#include "control/wire/consul_codec/args.h"
#include "control/wire/consul_rpc/rpc_call.h"

#define CONSUL_UNREADABLE_TEXT "the arguments cannot be read"
#define CONSUL_MEMORY_TEXT     "out of memory"

LIST_HEAD(consul_calls, consul_call);
LIST_HEAD(consul_followings, following);
LIST_HEAD(consul_snapshots, snapshot_link);

struct consul_service {
        struct agent *agent;
        uint64_t random;           // state of the jitter's generator
        struct consul_calls calls; // not ended yet
        size_t kept;               // bytes of long arguments that waiting reads hold
        struct grpc_services grpc_services;
        struct grpc_server *grpc;
        struct consul_rpc *anonymous; // connections of agents without a certificate
        struct subscriptions *subscriptions;
        struct consul_followings followings; // calls of it, not ended yet
        struct consul_snapshots snapshots;   // connections
        unsigned snapshot_count;
        struct consul_call_time *times;
        size_t time_count;
};

// --- call.c: a call, from a client's connection or from another datacenter. It ends when it is
// answered, refused or cancelled.

struct consul_call;

struct consul_method {
        struct rpc_method rpc; // its name, and consul_serve
        void (*serve)(struct consul_call *call);
        const void *what; // for serve: a text, a kind of read, ...
        bool anywhere;    // answered here whatever datacenter it names
        enum api_permission permission;
};

typedef void consul_put_fn(struct byte_buffer *b, const struct fsm_result *result);

struct consul_call {
        struct consul_service *service; // NULL once a held call has ended
        const struct consul_method *method;
        struct pack_slice args; // until serve returns, or kept
        struct arena *arena;    // for what serve reads of them
        uint8_t *kept_args;
        struct acl_identity *identity; // the caller; NULL with ACLs off
        char *secret;                  // likewise
        struct acl_lookup lookup;
        void (*admitted)(struct consul_call *call); // see consul_admit()
        struct rpc_call *rpc;                       // the caller: this, incoming or own_done
        struct relay_incoming *incoming;
        consul_client_done_fn own_done;
        void *own_arg;
        void (*cancelled)(void *arg);
        void *arg;
        uint64_t began_ns;
        struct consul_call_labels labels;
        bool is_held;
        struct shared_waiter waiter;             // for an answer that a thread writes
        void (*go_on)(struct consul_call *call); // see consul_call_when_readable()
        consul_put_fn *put;                      // see consul_propose()
        const char *refusal_prefix;
        struct byte_buffer body;
        LIST_ENTRY(consul_call) entry; // of the service
};

// Serves a call. @take_rpc, @take_incoming  one is NULL.
void consul_call_serve(struct consul_service *service, const struct consul_method *method,
                       struct pack_slice args, struct rpc_call *take_rpc,
                       struct relay_incoming *take_incoming);
// Runs a step of a call with a new arena.
void consul_call_run(struct consul_call *call, void (*serve)(struct consul_call *call));
// Refuses a call because its service ends.
void consul_call_stop(struct consul_call *take_call);
// Answers with one msgpack value; the buffer is emptied.
void consul_call_answer(struct consul_call *take_call, struct byte_buffer *take_body);
// Likewise with a value that begins with shared bytes. @take_rest  may be NULL.
void consul_call_answer_shared(struct consul_call *take_call, struct shared_bytes *beginning,
                               struct byte_buffer *take_rest);
// Likewise with a JSON value; NULL stands for a lack of memory.
void consul_call_answer_json(struct consul_call *take_call, json_t *take_value);
void consul_call_refuse(struct consul_call *take_call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Sets the function that forgets the call when it is cancelled; NULL: none.
void consul_call_on_cancel(struct consul_call *call, void (*cancelled)(void *arg), void *arg);
// Reads the arguments of a method that changes nothing; false when the call has been refused.
bool consul_call_query(struct consul_call *call, struct consul_query *out);

// Before an operation that cannot be cancelled: the call's memory stays until consul_call_resume().
void consul_call_hold(struct consul_call *call);
// When that operation is done. returns  false when the call has ended meanwhile.
bool consul_call_resume(struct consul_call *take_call);
// Keeps the arguments until the call ends, or until somebody takes them to free them before.
void consul_call_keep_args(struct consul_call *call);
uint8_t *consul_call_take_args(struct consul_call *call);
// The bytes that kept arguments add to consul_service.kept: 0 for short ones, and outside of reads.
size_t consul_kept_size(const struct consul_call *call);
// Goes on, with the arguments, when the store is as fresh as asked for; refuses when it cannot be.
void consul_call_when_readable(struct consul_call *call, enum server_consistency consistency,
                               void (*go_on)(struct consul_call *call));

// --- metrics.c: the metric consul.rpc.server.call.

// Sets the labels that a new call's arguments decide.
void consul_times_begin(struct consul_call *call, const char *datacenter);
void consul_times_end(const struct consul_call *call, bool errored);

// --- acl_check.c: ACLs.

// Runs the method of a new call if the caller's token has the method's permission.
void consul_serve_checked(struct consul_call *call);
// Resolves the token, again for a call that has waited, and goes on if it has that permission.
// Before a refusal the call's cancel function runs.
void consul_admit(struct consul_call *call, void (*go_on)(struct consul_call *call));
// Goes on with the token of a prepared query, unless that is "". returns  false when the caller
// must return, because @again is run with that token.
bool consul_assume_token(struct consul_call *call, const char *secret,
                         void (*again)(struct consul_call *call));
// Asks for a right. returns  false when the call has been refused.
bool consul_require(struct consul_call *call, enum acl_resource resource, enum acl_access access,
                    const char *name);

// --- work.c: answers that may be long.

// What has been written.
struct consul_written {
        struct shared_bytes *body;
        const char *failure; // a static text of filter_failure(), instead
        bool is_filtered, is_empty;
        uint64_t index; // of a shared answer's scope
};

struct consul_work {
        // As a read_fn: in any thread, perhaps twice. It leaves written->body alone.
        void (*write)(void *arg, const struct store *store, struct byte_buffer *b,
                      struct consul_written *written);
        // Ends the call. @arg  NULL for a shared answer that the call has waited for.
        void (*send)(struct consul_call *take_call, void *arg,
                     const struct consul_written *written);
        void *(*keep)(void *arg); // for a shared answer: a copy that outlives the call
        void (*release)(void *take_arg);
};

// Who asks, by token or else by address, for fair queueing on the loop and in the reader.
uint64_t consul_caller_hash(const struct consul_call *call);

// A consul_work.send for a body that is the whole answer.
void consul_work_send_whole(struct consul_call *take_call, void *arg,
                            const struct consul_written *written);

// Answer a call, now or later: with an answer of its own, or with one for all who ask the same.
void consul_work_own(struct consul_call *take_call, const struct consul_work *work, void *take_arg);
void consul_work_shared(struct consul_call *take_call, const struct consul_work *work, void *arg,
                        const struct read *read, struct shared_key *key);

// Answer with a value that does not change any more, as @put writes it in any thread. @what static.
typedef void consul_put_value_fn(struct byte_buffer *b, const json_t *value, const void *what);
void consul_work_value(struct consul_call *take_call, json_t *value, consul_put_value_fn *put,
                       const void *what);

// --- read.c: methods that read.

// One reading of the store for a call.
struct consul_read {
        const struct consul_call *call;
        const struct consul_read_kind *kind;
        struct consul_query query;
        struct read base; // writers use only this and what follows, as they may run in a thread
        const char *datacenter;
        struct selection found; // while it is written; ACLs that hide something are noted there
};

// How a method that reads is answered: its consul_method.what.
struct consul_read_kind {
        struct read_kind kind; // the scope and refusals of a method outside the table in api/reads/
        // As read_kind.permits, for those that need the call. May be NULL.
        bool (*permits)(const struct consul_read *read, struct error *error);
        // The pairs beside those of the meta data; NULL: @pair alone, which is always @empty.
        void (*write)(struct consul_read *read, struct byte_buffer *b);
        // Instead of write, for an answer that is made later.
        void (*answer)(struct consul_call *take_call, const struct consul_read *read,
                       const struct consul_meta *meta);
        uint32_t pair_count; // 0: 1
        const char *pair;
        uint8_t empty; // one of the msgpack values below
};

#define CONSUL_NIL         0xc0
#define CONSUL_EMPTY_ARRAY 0x90
#define CONSUL_EMPTY_MAP   0x80

void consul_read_serve(struct consul_call *call);
// consul_call_when_readable() for the freshness that the arguments ask for.
void consul_call_when_fresh(struct consul_call *call, void (*go_on)(struct consul_call *call));
// Meta data of an answer given at this moment.
void consul_meta_now(const struct agent *agent, bool stale, uint64_t index,
                     struct consul_meta *out);

// --- rows.c: the reads in the table of api/reads/, whose entry the method's name finds.

extern const struct consul_read_kind consul_rows;
void consul_write_rows(struct consul_read *read, struct byte_buffer *b);

// --- dumps.c

extern const struct consul_read_kind consul_service_list, consul_node_info, consul_node_dump,
    consul_service_dump;

// --- change.c: methods that change something.

// Proposes a command. When it is applied, the answer is what @put writes; NULL: call->body, which
// the caller has filled, or an empty structure.
void consul_propose(struct consul_call *call, struct command *command, consul_put_fn *put);
// Answers whether the change's condition was met.
void consul_put_applied(struct byte_buffer *b, const struct fsm_result *result);

void consul_register(struct consul_call *call);
void consul_deregister(struct consul_call *call);
void consul_kvs_apply(struct consul_call *call);
void consul_coordinate_update(struct consul_call *call);
void consul_txn_apply(struct consul_call *call);
void consul_txn_read(struct consul_call *call);

void consul_session_apply(struct consul_call *call);
void consul_session_renew(struct consul_call *call);

// --- reports.c

extern const struct consul_read_kind consul_usage, consul_exported_to_peer;
void consul_catalog_overview(struct consul_call *call);

void consul_raft_configuration(struct consul_call *call);

// --- operator.c

void consul_remove_peer(struct consul_call *call);
void consul_server_health(struct consul_call *call);
void consul_autopilot_state(struct consul_call *call);
void consul_autopilot_configuration(struct consul_call *call);
void consul_autopilot_set(struct consul_call *call);
void consul_keyring(struct consul_call *call);
// Has the leader do something. @done  begins with consul_leader_agreed(); its arg is the call.
void consul_ask_leader(struct consul_call *call, enum operator_action action, const char *argument,
                       operator_done_fn done);
// Whether the call goes on; otherwise it has ended, or been refused in the leader's words.
bool consul_leader_agreed(struct consul_call *call, const struct operator_answer *answer);

// --- query.c: prepared queries.

void consul_query_apply(struct consul_call *call);
void consul_query_execute(struct consul_call *call);
void consul_query_execute_remote(struct consul_call *call);
void consul_query_explain(struct consul_call *call);

// --- unsupported.c: what this server does not have.

extern const struct consul_read_kind consul_gateway_dump, consul_gateway_intentions,
    consul_federation_states, consul_federation_state, consul_mesh_gateways;
void consul_federation_apply(struct consul_call *call);
// Refuses with the method's text.
void consul_refuse(struct consul_call *call);

// --- mesh.c: methods whose `what` is a struct mesh_method, which checks the rights.

void consul_mesh_serve(struct consul_call *call);

// --- status.c: methods that need no store.

void consul_ping(struct consul_call *call);
void consul_leader(struct consul_call *call);
void consul_peers(struct consul_call *call);
void consul_datacenters(struct consul_call *call);
void consul_coordinate_datacenters(struct consul_call *call);
void consul_event_fire(struct consul_call *call);

// --- subscribe.c: gRPC.

// returns  0 or a negative errno; to be stopped in any case.
int consul_subscribe_start(struct consul_service *service);
void consul_subscribe_stop(struct consul_service *service);

// --- snapshot.c: snapshots, a connection each.

void consul_snapshot_start(struct consul_service *service);
void consul_snapshot_stop(struct consul_service *service);

// --- methods.c

// Takes a call from the transport. @owner  the service, NULL once it has ended.
void consul_serve(void *owner, struct rpc_call *call);

extern const struct consul_method consul_methods[];
extern const size_t consul_method_count;
// By its name; NULL when there is none.
const struct consul_method *consul_find_method(struct pack_slice name);

// --- relay.c: calls for other datacenters.

// Passes a call on, which ends with the answer from there.
void consul_call_relay(struct consul_call *take_call, const char *datacenter);

// topology.c
extern const struct consul_read_kind consul_service_topology;

#endif
