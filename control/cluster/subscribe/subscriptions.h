#ifndef CONTROL_CLUSTER_SUBSCRIBE_SUBSCRIPTIONS_H
#define CONTROL_CLUSTER_SUBSCRIBE_SUBSCRIPTIONS_H

/**
 * Subscriptions to the health of services. A subscriber is sent a snapshot of a service's
 * instances, then each command's changes; one that comes back with an index after which nothing has
 * changed goes on from there. Messages are encoded once for all that are sent them.
 *
 * A subscriber that does not keep up, and all of them when the store's state is replaced, are ended
 * with ABORTED: they begin anew then.
 *
 * context  the store's thread.
 */

#include "control/cluster/subscribe/subscribe_codec.h"
#include "control/wire/grpc/grpc_call.h"

struct reader;
struct subscriptions;
struct subscriber;

/* The connection that a subscriber's messages go to. */
struct subscriber_sink {
        /* Takes a reference of its own. returns  0; a negative errno ends the subscription. */
        int (*send)(void *arg, struct grpc_message *message);
        size_t (*backlog)(void *arg); /* bytes sent and not taken yet */
        /* The subscription has ended; not called after subscriber_remove. */
        void (*end)(void *arg, enum grpc_code code, const char *text);
};

/** @store  borrowed; is listened to. returns  0 or a negative errno. */
int subscriptions_create(struct store *store, struct subscriptions **out);

/** Have long snapshots made in threads. Without a reader all are made at once. */
void subscriptions_set_reader(struct subscriptions *subscriptions, struct reader *reader);

/** Subscribers must have been removed. NULL is allowed and does nothing. */
void subscriptions_destroy(struct subscriptions *take_subscriptions);

/**
 * Begin to send, perhaps before return. The request's datacenter is ignored.
 * returns  NULL for an unknown topic or without memory; the sink is not told then.
 */
struct subscriber *subscriptions_add(struct subscriptions *subscriptions,
                                     const struct subscribe_request *request,
                                     const struct subscriber_sink *sink, void *arg);

/** End a subscription. */
void subscriber_remove(struct subscriber *take_subscriber);

struct subscriptions_stats {
        unsigned subscribers;
        uint64_t snapshots; /* sent, since the start; so are all below */
        uint64_t resumed;
        uint64_t events;
        uint64_t aborted;
};

/** Counters since the start. */
void subscriptions_stats(const struct subscriptions *subscriptions,
                         struct subscriptions_stats *out);

#endif
