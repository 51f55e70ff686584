#ifndef LICTOR_CONSUL_MIRROR_RPC_SOURCE_INTERNAL_H
#define LICTOR_CONSUL_MIRROR_RPC_SOURCE_INTERNAL_H

/* replica.c keeps a connection for streams to the leader; replica_calls.c is the mirror's source.
 */

#include "control/cluster/consul_mirror/mirror.h"
#include "control/cluster/consul_mirror/rpc/source.h"
#include "control/cluster/consul_mirror/rpc/stream_events.h"
#include "control/cluster/consul_mirror/rpc/stream_link.h"

#define REPLICA_ADDRESS_MAX 64u

struct replica {
        struct replica_options options;
        struct mirror *mirror;
        size_t watches_left;
        char *token; // that the calls under way were made with

        struct upstream_call *leader_call;
        char leader[REPLICA_ADDRESS_MAX]; // that the link leads to
        struct stream_link *link;
        uint64_t link_again_ms; // before it, the same leader is not connected to again
        bool lacks_streams;     // the server has refused the method
        unsigned opening_count; // streams before the end of their snapshots
        uint64_t opening_ms;    // when one of them last made progress

        struct grpc_stream *names;
        uint64_t names_again_ms;
        uv_timer_t timer;
};

/** Open a stream as stream_request_put names it. returns  NULL when that is not possible now. */
struct grpc_stream *replica_subscribe(struct replica *replica, const char *service,
                                      const struct grpc_stream_events *events);

/** The source for its mirror. */
struct mirror_source replica_source(struct replica *replica);

#endif
