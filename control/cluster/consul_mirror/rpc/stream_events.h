#ifndef LICTOR_CONSUL_MIRROR_RPC_STREAM_EVENTS_H
#define LICTOR_CONSUL_MIRROR_RPC_STREAM_EVENTS_H

/**
 * The subscriber's side of subscribe.StateChangeSubscription; ../subscribe/subscribe_codec.h is the
 * server's. Members that DNS does not need are skipped. Pure; bytes may be hostile.
 */

#include "control/base/bytes/byte_buffer.h"
#include "control/cluster/consul_mirror/source.h"

#define STREAM_SUBSCRIBE_PATH "/subscribe.StateChangeSubscription/Subscribe"

/* What events have brought so far; all zeroes to begin with. */
struct stream_events {
        struct arena arena;
        uint64_t index; /* of the last one */
        bool ends_snapshot;
        struct mirror_instance *instances;
        size_t instance_count, instance_capacity;
        const char **names; /* of services that were registered */
        size_t name_count, name_capacity;
};

/** Append a request for a service's instances, or with NULL for the names of all services. */
void stream_request_put(struct byte_buffer *out, const char *service, const char *datacenter,
                        const char *token);

/** Add an event, or a batch of them. returns  0, or -EBADMSG and @events is only to be cleared. */
int stream_events_add(struct stream_events *events, const uint8_t *bytes, size_t len);

/** Free what they have brought, and begin anew. */
void stream_events_clear(struct stream_events *events);

#endif
