#ifndef LICTOR_CONSUL_MIRROR_RPC_SOURCE_INTERNAL_H
#define LICTOR_CONSUL_MIRROR_RPC_SOURCE_INTERNAL_H

/* source.c keeps a connection for streams to the leader; calls.c is the mirror's source.
 */

#include "control/cluster/consul_mirror/mirror.h"
#include "control/cluster/consul_mirror/rpc/source.h"
#include "control/cluster/consul_mirror/rpc/stream_events.h"
#include "control/cluster/consul_mirror/rpc/stream_link.h"

#define RPC_SOURCE_ADDRESS_MAX 64u

struct rpc_source {
        struct rpc_source_options options;
        struct mirror *mirror;
        size_t watches_left;
        char *token; // that the calls under way were made with

        struct consul_client_call *leader_call;
        char leader[RPC_SOURCE_ADDRESS_MAX]; // that the link leads to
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
struct grpc_stream *rpc_source_subscribe(struct rpc_source *rpc_source, const char *service,
                                         const struct grpc_stream_events *events);

/** The source for its mirror. */
struct mirror_source rpc_source_ops(struct rpc_source *rpc_source);

#endif
