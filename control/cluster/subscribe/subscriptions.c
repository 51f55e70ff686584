#include "control/cluster/subscribe/subscriptions.h"

#include <errno.h>
#include <stdlib.h>

#include "control/cluster/subscribe/subscriptions_internal.h"
#include "control/state/acl/visible.h"
#include "control/state/query/query.h"

// A subscriber with more unread bytes is ended; its snapshot does not count.
#define BACKLOG_MAX ((size_t)4 << 20)
// All messages together; with more than that every subscriber that has unread ones is ended.
#define KEPT_MAX ((size_t)512 << 20)

// --- Subscribers.

void subscriber_remove(struct subscriber *take_subscriber)
{
        struct subscribed *subscribed = take_subscriber->subscribed;

        LIST_REMOVE(take_subscriber, entry);
        subscribed->owner->stats.subscribers--;
        acl_identity_release(take_subscriber->identity);
        free(take_subscriber);
        if (LIST_EMPTY(&subscribed->subscribers))
                subscribed_drop(subscribed);
}

static void abort_subscriber(struct subscriber *take_subscriber, const char *why)
{
        const struct subscriber_sink sink = take_subscriber->sink;
        void *arg = take_subscriber->arg;

        take_subscriber->subscribed->owner->stats.aborted++;
        subscriber_remove(take_subscriber);
        sink.end(arg, GRPC_ABORTED, why);
}

// --- Snapshots.

// The index that a blocking query for the same service has.
static uint64_t index_of(const struct subscribed *subscribed)
{
        static const enum store_table tables[] = {STORE_NODES, STORE_SERVICES, STORE_CHECKS};
        const struct store *store = subscribed->owner->store;
        uint64_t index = 1;

        if (!subscribed->connect) {
                index = store_service_index(store, subscribed->key);
                return index > 0 ? index : 1;
        }
        for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
                if (store_table_index(store, tables[i]) > index)
                        index = store_table_index(store, tables[i]);
        }
        return index;
}

// Each instance is an event of its own, as subscribers limit a message's size.
static struct grpc_message *make_snapshot(const struct subscribed *subscribed,
                                          const struct acl_identity *identity)
{
        struct subscriptions *subscriptions = subscribed->owner;
        struct subscribe_change change = {.op = SUBSCRIBE_REGISTER};
        struct byte_buffer frames = BYTE_BUFFER_INIT;
        const bool is_barred = !acl_sees_any_instance(identity);
        uint64_t index = index_of(subscribed);
        struct store_iter it;
        size_t begun;

        if (subscribed->connect)
                store_mesh_instances(subscriptions->store, subscribed->key, &it);
        else
                store_instances(subscriptions->store, subscribed->key, &it);
        while (!is_barred && (change.record = store_next_service(&it)) != NULL) {
                if (subscribed->connect && !query_is_mesh_of(change.record, subscribed->key))
                        continue;
                if (!acl_sees(identity, &change.record->head))
                        continue;
                begun = grpc_frame_begin(&frames);
                subscribe_event_encode(subscriptions->store, index, &change, 1, &frames);
                grpc_frame_end(&frames, begun);
        }
        begun = grpc_frame_begin(&frames);
        subscribe_end_of_snapshot_encode(index, &frames);
        grpc_frame_end(&frames, begun);
        return grpc_message_create(&frames, &subscriptions->kept);
}

// returns  0 or a negative errno, as its sink.
static int send_snapshot(struct subscriber *subscriber)
{
        struct subscribed *subscribed = subscriber->subscribed;
        size_t len;

        if (!acl_same_rights(subscribed->snapshot_identity, subscriber->identity))
                subscribed_forget_snapshot(subscribed);
        if (subscribed->snapshot == NULL) {
                subscribed->snapshot = make_snapshot(subscribed, subscriber->identity);
                subscribed->snapshot_identity = acl_identity_hold(subscriber->identity);
        }
        grpc_message_bytes(subscribed->snapshot, &len);
        subscriber->allowance = BACKLOG_MAX + len;
        subscribed->owner->stats.snapshots++;
        return subscriber->sink.send(subscriber->arg, subscribed->snapshot);
}

static int send_new_snapshot(struct subscriber *subscriber)
{
        struct subscriptions *subscriptions = subscriber->subscribed->owner;
        struct byte_buffer frame = BYTE_BUFFER_INIT;
        struct grpc_message *message;
        size_t begun = grpc_frame_begin(&frame);
        int ret;

        subscribe_new_snapshot_encode(&frame);
        grpc_frame_end(&frame, begun);
        message = grpc_message_create(&frame, &subscriptions->kept);
        ret = subscriber->sink.send(subscriber->arg, message);
        grpc_message_release(message);
        return ret == 0 ? send_snapshot(subscriber) : ret;
}

// --- Changes.

static void send_event(struct subscriber *subscriber, struct grpc_message *message)
{
        struct subscriptions *subscriptions = subscriber->subscribed->owner;
        size_t len, backlog = subscriber->sink.backlog(subscriber->arg);

        grpc_message_bytes(message, &len);
        if (backlog < BACKLOG_MAX)
                subscriber->allowance = BACKLOG_MAX;
        if (backlog + len > subscriber->allowance ||
            (backlog > 0 && subscriptions->kept > KEPT_MAX) ||
            subscriber->sink.send(subscriber->arg, message) < 0)
                abort_subscriber(subscriber, "the subscriber does not keep up");
        else
                subscriptions->stats.events++;
}

static size_t count_readable(const struct acl_identity *identity, const struct touched touched[],
                             size_t count)
{
        size_t readable = count;

        for (size_t i = 0; identity != NULL && i < count; i++)
                readable -= !acl_sees(identity, &touched[i].change.record->head);
        return readable;
}

static struct grpc_message *make_event(struct subscriptions *subscriptions,
                                       const struct acl_identity *identity, uint64_t index,
                                       const struct touched touched[], size_t count)
{
        struct byte_buffer changes = BYTE_BUFFER_INIT, frame = BYTE_BUFFER_INIT;
        size_t begun = grpc_frame_begin(&frame);

        for (size_t i = 0; i < count; i++) {
                if (acl_sees(identity, &touched[i].change.record->head))
                        byte_buffer_append(&changes, &touched[i].change, sizeof(touched[i].change));
        }
        subscribe_event_encode(subscriptions->store, index, (const void *)changes.bytes,
                               changes.len / sizeof(touched->change), &frame);
        grpc_frame_end(&frame, begun);
        byte_buffer_fini(&changes);
        return grpc_message_create(&frame, &subscriptions->kept);
}

// Sends the changes of one service's instances, encoded once for all who may read them all.
static void publish(struct subscribed *subscribed, uint64_t index, const struct touched touched[],
                    size_t count)
{
        struct subscriptions *subscriptions = subscribed->owner;
        struct grpc_message *whole = make_event(subscriptions, NULL, index, touched, count);
        struct subscriber *next;

        subscribed_forget_snapshot(subscribed);
        for (struct subscriber *s = LIST_FIRST(&subscribed->subscribers); s != NULL; s = next) {
                size_t readable = count_readable(s->identity, touched, count);

                next = LIST_NEXT(s, entry);
                if (readable == count) {
                        send_event(s, whole);
                } else if (readable > 0) {
                        struct grpc_message *part =
                            make_event(subscriptions, s->identity, index, touched, count);

                        send_event(s, part);
                        grpc_message_release(part);
                }
        }
        grpc_message_release(whole);
}

static void forget_connect_snapshots(struct subscriptions *subscriptions)
{
        for (size_t i = subscriptions->count - subscriptions->connect_count;
             i < subscriptions->count; i++)
                subscribed_forget_snapshot(subscriptions->sorted[i]);
}

static void begin_anew(struct subscriptions *subscriptions)
{
        subscriptions->restores = store_restore_count(subscriptions->store);
        subscriptions->floor_index = store_applied_index(subscriptions->store);
        while (subscriptions->count > 0) {
                struct subscribed *last = subscriptions->sorted[subscriptions->count - 1];

                abort_subscriber(LIST_FIRST(&last->subscribers), "the server's state was replaced");
        }
}

static bool is_replaced(const struct subscriptions *subscriptions)
{
        return subscriptions->restores != store_restore_count(subscriptions->store);
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct subscriptions *subscriptions = arg;
        const struct touched *touched;
        size_t end;

        if (is_replaced(subscriptions))
                begin_anew(subscriptions);
        // While the store settles it tells of rows that new snapshots contain already.
        if (subscriptions->count == 0 || store_is_settling(subscriptions->store))
                return;
        if (count > STORE_CHANGES_FEW) {
                begin_anew(subscriptions);
                return;
        }
        // A mesh snapshot has the index of whole tables, so any change makes it old.
        forget_connect_snapshots(subscriptions);
        touched_collect(subscriptions, changes, count);
        touched = subscriptions->touched;
        for (size_t first = 0; first < subscriptions->touched_count; first = end) {
                for (end = first + 1; end < subscriptions->touched_count &&
                                      touched[end].subscribed == touched[first].subscribed;)
                        end++;
                publish(touched[first].subscribed, index, &touched[first], end - first);
        }
}

// --- Beginning and end.

int subscriptions_create(struct store *store, struct subscriptions **out)
{
        struct subscriptions *subscriptions = calloc(1, sizeof(*subscriptions));
        int ret;

        if (subscriptions == NULL)
                return -ENOMEM;
        subscriptions->store = store;
        subscriptions->restores = store_restore_count(store);
        subscriptions->floor_index = store_applied_index(store);
        ret = store_listen(store, on_changes, subscriptions);
        if (ret < 0)
                free(subscriptions);
        else
                *out = subscriptions;
        return ret;
}

void subscriptions_destroy(struct subscriptions *take_subscriptions)
{
        if (take_subscriptions == NULL)
                return;
        store_unlisten(take_subscriptions->store, on_changes, take_subscriptions);
        free(take_subscriptions->touched);
        free(take_subscriptions->sorted);
        free(take_subscriptions);
}

static bool may_resume(const struct subscribed *subscribed, uint64_t index)
{
        const struct subscriptions *subscriptions = subscribed->owner;

        return index >= subscriptions->floor_index &&
               index <= store_applied_index(subscriptions->store) && index >= index_of(subscribed);
}

struct subscriber *subscriptions_add(struct subscriptions *subscriptions,
                                     const struct subscribe_request *request,
                                     const struct subscriber_sink *sink, void *arg)
{
        bool connect = request->topic == SUBSCRIBE_SERVICE_HEALTH_CONNECT;
        // No instance is imported, and none has an empty name.
        const char *name = request->is_imported ? "" : request->key;
        struct subscriber *subscriber;
        int ret = 0;

        if ((!connect && request->topic != SUBSCRIBE_SERVICE_HEALTH) ||
            subscriptions->kept > KEPT_MAX)
                return NULL;
        if (is_replaced(subscriptions))
                begin_anew(subscriptions);
        subscriber = malloc(sizeof(*subscriber));
        if (subscriber == NULL)
                return NULL;
        *subscriber = (struct subscriber){.sink = *sink, .arg = arg, .allowance = BACKLOG_MAX};
        subscriber->subscribed = subscribed_get(subscriptions, connect, name);
        if (subscriber->subscribed == NULL) {
                free(subscriber);
                return NULL;
        }
        subscriber->identity = acl_identity_hold(request->identity);
        LIST_INSERT_HEAD(&subscriber->subscribed->subscribers, subscriber, entry);
        subscriptions->stats.subscribers++;
        // With ACLs a subscriber may have got its state under other rights.
        if (request->index == 0)
                ret = send_snapshot(subscriber);
        else if (request->identity == NULL && may_resume(subscriber->subscribed, request->index))
                subscriptions->stats.resumed++;
        else
                ret = send_new_snapshot(subscriber);
        if (ret == 0)
                return subscriber;
        subscriber_remove(subscriber);
        return NULL;
}

void subscriptions_stats(const struct subscriptions *subscriptions, struct subscriptions_stats *out)
{
        *out = subscriptions->stats;
}
