#include "control/cluster/subscribe/subscriptions.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/cluster/subscribe/subscriptions_internal.h"
#include "control/state/acl/visible.h"
#include "control/state/query/query.h"
#include "control/state/reader/reader.h"

// A subscriber with more unread bytes is ended; its snapshot does not count.
#define BACKLOG_MAX ((size_t)4 << 20)
// All messages together; with more than that every subscriber that has unread ones is ended.
#define KEPT_MAX ((size_t)512 << 20)

// A snapshot that is being made, for all with the same rights who come before the next change.
struct making {
        struct read_job job;
        LIST_HEAD(subscriber_head, subscriber) subscribers;
        struct acl_identity *identity;
        uint64_t index;
        struct byte_buffer frames;
        bool connect;
        char key[SUBSCRIBE_KEY_MAX];
};

// --- Subscribers.

static void stop_awaiting(struct subscriber *subscriber)
{
        struct making *making = subscriber->awaited;

        if (making == NULL)
                return;
        subscriber->awaited = NULL;
        LIST_REMOVE(subscriber, of_making);
        if (!LIST_EMPTY(&making->subscribers))
                return;
        if (subscriber->subscribed->making == making)
                subscriber->subscribed->making = NULL;
        read_job_cancel(&making->job);
}

// Sends the events that were held back unless @ret is an error, and forgets them. returns  as a
// sink.
static int end_holding(struct subscriber *subscriber, int ret)
{
        struct grpc_message **messages = (void *)subscriber->held.bytes;

        for (size_t i = 0; i < subscriber->held.len / sizeof(void *); i++) {
                ret = ret == 0 ? subscriber->sink.send(subscriber->arg, messages[i]) : ret;
                grpc_message_release(messages[i]);
        }
        byte_buffer_fini(&subscriber->held);
        subscriber->held_len = 0;
        return ret;
}

void subscriber_remove(struct subscriber *take_subscriber)
{
        struct subscribed *subscribed = take_subscriber->subscribed;

        stop_awaiting(take_subscriber);
        end_holding(take_subscriber, -ECANCELED);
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
static void write_snapshot(void *arg, const struct store *store)
{
        struct making *m = arg;
        struct subscribe_change change = {.op = SUBSCRIBE_REGISTER};
        const bool is_barred = !acl_sees_any_instance(m->identity);
        struct store_iter it;
        size_t begun;

        m->frames.len = 0;
        (m->connect ? store_mesh_instances : store_instances)(store, m->key, &it);
        while (!is_barred && (change.record = store_next_service(&it)) != NULL) {
                if (m->connect && !query_is_mesh_of(change.record, m->key))
                        continue;
                if (!acl_sees(m->identity, &change.record->head))
                        continue;
                begun = grpc_frame_begin(&m->frames);
                subscribe_event_encode(store, m->index, &change, 1, &m->frames);
                grpc_frame_end(&m->frames, begun);
        }
        begun = grpc_frame_begin(&m->frames);
        subscribe_end_of_snapshot_encode(m->index, &m->frames);
        grpc_frame_end(&m->frames, begun);
}

static void free_making(struct making *take_making)
{
        acl_identity_release(take_making->identity);
        byte_buffer_fini(&take_making->frames);
        free(take_making);
}

// returns  a reference. The service keeps one too if nothing has changed meanwhile.
static struct grpc_message *take_snapshot(struct subscribed *subscribed, struct making *making)
{
        struct grpc_message *message =
            grpc_message_create(&making->frames, &subscribed->owner->kept);

        if (subscribed->making == making) {
                subscribed_forget_snapshot(subscribed);
                subscribed->snapshot = grpc_message_share(message);
                subscribed->snapshot_identity = acl_identity_hold(making->identity);
        }
        return message;
}

static int send_made(struct subscriber *subscriber, struct grpc_message *snapshot)
{
        size_t len;

        grpc_message_bytes(snapshot, &len);
        subscriber->allowance = BACKLOG_MAX + len;
        subscriber->subscribed->owner->stats.snapshots++;
        return end_holding(subscriber, subscriber->sink.send(subscriber->arg, snapshot));
}

static void on_made(void *arg)
{
        struct making *making = arg;
        struct subscriber *subscriber = LIST_FIRST(&making->subscribers);
        struct grpc_message *message =
            subscriber != NULL ? take_snapshot(subscriber->subscribed, making) : NULL;

        while ((subscriber = LIST_FIRST(&making->subscribers)) != NULL) {
                LIST_REMOVE(subscriber, of_making); // NOLINT(*.Malloc): unlinked before it is freed
                subscriber->awaited = NULL;
                if (send_made(subscriber, message) < 0)
                        abort_subscriber(subscriber, "the subscriber does not keep up");
        }
        if (message != NULL)
                grpc_message_release(message);
        free_making(making);
}

// Afterwards the service has a snapshot for these rights, or one in the making.
static void begin_snapshot(struct subscribed *subscribed, const struct acl_identity *identity)
{
        struct reader *reader = subscribed->owner->reader;
        struct making *making = memory_get(sizeof(*making));

        *making = (struct making){.job = {.run = write_snapshot, .done = on_made, .arg = making},
                                  .identity = acl_identity_hold(identity),
                                  .index = index_of(subscribed),
                                  .connect = subscribed->connect};
        memcpy(making->key, subscribed->key, strlen(subscribed->key) + 1);
        subscribed_forget_snapshot(subscribed);
        subscribed->making = making;
        if (reader == NULL) {
                write_snapshot(making, subscribed->owner->store);
        } else if (!reader_try(reader, write_snapshot, making)) {
                reader_start(reader, &making->job, acl_rights_hash(identity));
                return;
        }
        grpc_message_release(take_snapshot(subscribed, making));
        free_making(making);
}

// returns  0 or a negative errno, as its sink.
static int send_snapshot(struct subscriber *subscriber)
{
        struct subscribed *subscribed = subscriber->subscribed;
        const struct acl_identity *made_for = subscribed->making != NULL
                                                  ? subscribed->making->identity
                                                  : subscribed->snapshot_identity;

        if ((subscribed->making == NULL && subscribed->snapshot == NULL) ||
            !acl_same_rights(made_for, subscriber->identity))
                begin_snapshot(subscribed, subscriber->identity);
        if (subscribed->making == NULL)
                return send_made(subscriber, subscribed->snapshot);
        subscriber->awaited = subscribed->making;
        LIST_INSERT_HEAD(&subscriber->awaited->subscribers, subscriber, of_making);
        return 0;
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
        if (subscriber->awaited != NULL && subscriber->held_len + len <= BACKLOG_MAX) {
                message = grpc_message_share(message);
                byte_buffer_append(&subscriber->held, &message, sizeof(void *));
                subscriber->held_len += len;
                subscriptions->stats.events++;
                return;
        }
        if (backlog < BACKLOG_MAX)
                subscriber->allowance = BACKLOG_MAX;
        if (subscriber->awaited != NULL || backlog + len > subscriber->allowance ||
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

void subscriptions_set_reader(struct subscriptions *subscriptions, struct reader *reader)
{
        subscriptions->reader = reader;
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
