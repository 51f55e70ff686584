#ifndef CONTROL_WIRE_GRPC_GRPC_SOURCE_H
#define CONTROL_WIRE_GRPC_GRPC_SOURCE_H

/** What one address holds of a gRPC server's connections and calls. */

#include <stdbool.h>
#include <sys/queue.h>
#include <sys/socket.h>

struct grpc_source {
        LIST_ENTRY(grpc_source) entry;
        struct sockaddr_storage address; /* of its first connection */
        unsigned connections, calls;
};

LIST_HEAD(grpc_sources, grpc_source);

/** Count a connection. returns  its source; NULL without memory. */
struct grpc_source *grpc_source_enter(struct grpc_sources *sources,
                                      const struct sockaddr_storage *address);

/** Count a connection no more; the last one frees its source. NULL is allowed. */
void grpc_source_leave(struct grpc_source *take_source);

/**
 * Whether a source that holds some of a pool may have one more: only while it holds less than is
 * free. A load balancer can so use half of the pool, and nobody all of it.
 */
static inline bool grpc_is_fair_share(unsigned held, unsigned taken, unsigned max)
{
        return taken < max && held < max - taken;
}

#endif
