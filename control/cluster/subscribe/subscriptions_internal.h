#ifndef CONTROL_CLUSTER_SUBSCRIBE_SUBSCRIPTIONS_INTERNAL_H
#define CONTROL_CLUSTER_SUBSCRIBE_SUBSCRIPTIONS_INTERNAL_H

#include <sys/queue.h>

#include "control/cluster/subscribe/subscriptions.h"

struct subscriber {
        LIST_ENTRY(subscriber) entry;
        struct subscribed *subscribed;
        struct subscriber_sink sink;
        void *arg;
        struct acl_identity *identity;
        size_t allowance;       // how much may be unread: a snapshot's bytes beside BACKLOG_MAX
        struct making *awaited; // its snapshot, while a thread makes that
        LIST_ENTRY(subscriber) of_making;
        struct byte_buffer held; // pointers to the events that come after that snapshot
        size_t held_len;         // their bytes
};

// A change of an instance, for one of the services it counts for.
struct touched {
        struct subscribed *subscribed;
        struct subscribe_change change;
};

// A service that has subscribers; freed with the last one.
struct subscribed {
        struct subscriptions *owner;
        LIST_HEAD(subscriber_list, subscriber) subscribers;
        struct grpc_message *snapshot;          // the latest one, while it is fresh; NULL: none
        struct acl_identity *snapshot_identity; // whose view that is
        struct making *making;                  // of a snapshot that is still fresh; or NULL
        bool connect;
        char key[]; // in lower case
};

struct subscriptions {
        struct store *store;
        struct reader *reader;      // may be NULL
        struct subscribed **sorted; // by connect and key
        size_t count, capacity;
        size_t connect_count;
        uint64_t restores;       // of the store
        uint64_t floor_index;    // subscribers with an older index begin anew
        size_t kept;             // bytes of messages
        struct touched *touched; // by one command; kept for the next
        size_t touched_count, touched_capacity;
        struct subscriptions_stats stats;
};

// --- subscribed.c: the services with subscribers, by name in any letter case.

// NULL when nobody subscribes to it.
struct subscribed *subscribed_find(const struct subscriptions *subscriptions, bool connect,
                                   const char *name);
// Adds it if need be; NULL without memory.
struct subscribed *subscribed_get(struct subscriptions *subscriptions, bool connect,
                                  const char *name);
void subscribed_forget_snapshot(struct subscribed *subscribed);
// Frees one that nobody subscribes to.
void subscribed_drop(struct subscribed *take_subscribed);

// --- touched.c: changes of instances whose services have subscribers.

// Collects them: each once for a service, those of a service in a row.
void touched_collect(struct subscriptions *subscriptions, const struct store_change changes[],
                     size_t count);

#endif
