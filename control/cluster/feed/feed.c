// Followers: their calls, and what they ask.

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "control/cluster/feed/feed_internal.h"

#define BEAT_MS 1000u

// A read of the store for an ASK; it may outlast the follower.
struct question {
        struct subscriber *subscriber; // NULL: gone
        uint64_t number;
};

void feed_contact_of(const struct feed *feed, struct feed_contact *out)
{
        *out = (struct feed_contact){0};
        feed->options.contact(feed->options.arg, out);
}

void subscriber_queue(struct subscriber *subscriber, struct subscribers *queue)
{
        if (subscriber->queue != NULL)
                TAILQ_REMOVE(subscriber->queue, subscriber, queue_entry);
        if (queue != NULL)
                TAILQ_INSERT_TAIL(queue, subscriber, queue_entry);
        subscriber->queue = queue;
}

// --- The end of a call.

static void remove_subscriber(void *take_subscriber)
{
        struct subscriber *s = take_subscriber;

        TAILQ_REMOVE(&s->feed->all, s, entry);
        subscriber_queue(s, NULL);
        subscriber_end_snapshot(s);
        part_reader_destroy(s->part);
        if (s->is_version_0)
                id_table_remove(&s->feed->by_connection, &s->by_connection);
        if (s->question != NULL)
                s->question->subscriber = NULL;
        s->feed->stats.followers--;
        if (s->reader != NULL)
                s->reader->ended(s->reader->arg);
        free(s);
}

void subscriber_drop(struct subscriber *take_subscriber)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        struct relay_incoming *incoming = take_subscriber->incoming;

        take_subscriber->feed->stats.dropped++;
        remove_subscriber(take_subscriber);
        relay_incoming_on_cancel(incoming, NULL, NULL);
        relay_incoming_answer(incoming, &nothing);
}

void feed_drop_all(struct feed *feed)
{
        while (!TAILQ_EMPTY(&feed->all))
                subscriber_drop(TAILQ_FIRST(&feed->all)); // NOLINT(clang-analyzer-unix.Malloc)
}

void feed_drop_reader(const struct feed_reader *reader)
{
        subscriber_drop(reader->subscriber);
}

void feed_refuse(struct relay_incoming *take_incoming)
{
        struct byte_buffer refusal = BYTE_BUFFER_INIT;

        byte_buffer_append(&refusal, "", 1);
        relay_incoming_answer(take_incoming, &refusal);
}

static bool has_place(const struct subscriber *s)
{
        return s->queue == NULL || s->queue == &s->feed->due;
}

// Listeners hear of a restored state only later, and not at all if no row differs.
void feed_notice_restore(struct feed *feed)
{
        if (feed->restores == store_restore_count(feed->options.store))
                return;
        feed->restores = store_restore_count(feed->options.store);
        feed_start_over(feed);
}

void feed_start_over(struct feed *feed)
{
        // The next command, if this is its listener, is part of the snapshots that follow.
        kept_changes_restart(&feed->kept, store_applied_index(feed->options.store));
        for (struct subscriber *s = TAILQ_FIRST(&feed->all), *next; s != NULL; s = next) {
                next = TAILQ_NEXT(s, entry);
                if (s->part != NULL || s->encoding != NULL)
                        subscriber_drop(s);
                else
                        subscriber_await_snapshot(s);
        }
}

// --- Questions and notes.

static void read_for(struct subscriber *s);

static void on_read(void *arg, const char *error)
{
        struct question question = *(struct question *)arg;
        struct subscriber *s = question.subscriber;
        struct feed_status failure = {.question = question.number};
        struct feed_contact contact;

        free(arg);
        if (s == NULL)
                return;
        s->question = NULL;
        feed_contact_of(s->feed, &contact);
        if (error != NULL) {
                snprintf(failure.error, sizeof(failure.error), "%s", error);
                subscriber_send_status(s, &contact, &failure);
        } else {
                s->answered = question.number;
                s->has_answer = true;
                s->until = s->feed->kept.end;
                if (has_place(s) &&
                    s->feed->restores == store_restore_count(s->feed->options.store))
                        subscriber_serve(s, &contact);
                else
                        subscriber_make_due(s);
        }
        if (s->asked != question.number)
                read_for(s);
}

// One read at a time, however often a follower asks; the next answers its last question.
static void read_for(struct subscriber *s)
{
        const struct feed_options *options = &s->feed->options;

        if (s->question != NULL || options->read == NULL)
                return;
        s->question = malloc(sizeof(*s->question));
        if (s->question == NULL)
                return;
        *s->question = (struct question){s, s->asked};
        s->feed->stats.questions++;
        options->read(options->arg, on_read, s->question);
}

static void on_note(void *arg, const uint8_t *bytes, size_t len)
{
        struct subscriber *s = arg;
        struct feed_note note;

        if (feed_note_decode(bytes, len, &note) < 0 || (note.kind != FEED_ASK && s->part == NULL)) {
                subscriber_drop(s);
        } else if (note.kind == FEED_ASK) {
                s->asked = note.question;
                read_for(s);
        } else if (note.kind == FEED_DROP) {
                part_reader_drop(s->part, note.subject, note.name);
        } else if (part_reader_want(s->part, note.subject, note.name)) {
                subscriber_make_due(s);
        } else {
                subscriber_drop(s);
        }
}

void feed_hurry(struct feed *feed, const struct relay_incoming *incoming)
{
        struct subscriber *s = (struct subscriber *)id_table_find(
            &feed->by_connection, relay_incoming_connection(incoming));

        feed->stats.questions++;
        if (s == NULL || s->next >= feed->kept.end)
                return;
        s->until = feed->kept.end;
        subscriber_make_due(s);
}

// --- Life.

static void begin_subscriber(struct subscriber *s, const struct feed_request *request)
{
        struct feed *feed = s->feed;
        struct feed_contact contact;

        feed_contact_of(feed, &contact);
        if (contact.cluster_id != 0 &&
            request->cluster_id == feed_filter_cluster_id(identity_of(s), contact.cluster_id))
                s->index = request->index;
        if (request->is_part)
                s->part = part_reader_create(feed->parts, identity_of(s));
        subscriber_send_status(s, &contact, &(struct feed_status){0});
        if (s->part == NULL && (s->index == 0 || s->index < feed->kept.base_index)) {
                subscriber_await_snapshot(s);
                return;
        }
        s->next = kept_changes_after(&feed->kept, s->index);
        s->until = feed->kept.end;
        s->wants_status = !s->is_version_0;
        subscriber_make_due(s);
}

void feed_serve(struct feed *feed, struct relay_incoming *take_incoming, const uint8_t *bytes,
                size_t len, struct feed_reader *reader)
{
        const struct acl_identity *identity = reader != NULL ? reader->identity : NULL;
        struct subscriber *s = malloc(sizeof(*s));
        struct feed_request request;

        if (s == NULL || feed_request_decode(bytes, len, &request) < 0 ||
            (request.rights != 0 && request.rights != feed_filter_rights(identity))) {
                free(s);
                feed_refuse(take_incoming);
                if (reader != NULL)
                        reader->ended(reader->arg);
                return;
        }
        feed_notice_restore(feed);
        *s = (struct subscriber){.by_connection.id = relay_incoming_connection(take_incoming),
                                 .feed = feed,
                                 .incoming = take_incoming,
                                 .reader = reader,
                                 .is_version_0 = request.version == 0,
                                 .sees_all = feed_filter_sees_all(identity)};
        TAILQ_INSERT_TAIL(&feed->all, s, entry);
        feed->stats.followers++;
        if (reader != NULL)
                reader->subscriber = s;
        if (s->is_version_0)
                id_table_add(&feed->by_connection, &s->by_connection);
        else
                relay_incoming_on_note(take_incoming, on_note, s);
        relay_incoming_on_cancel(take_incoming, remove_subscriber, s);
        begin_subscriber(s, &request);
}

int feed_create(struct feed **out, const struct feed_options *options)
{
        struct feed *feed = calloc(1, sizeof(*feed));
        int ret = -ENOMEM;

        if (feed == NULL || kept_changes_init(&feed->kept, store_applied_index(options->store)) < 0)
                goto free_feed;
        ret = getentropy(&feed->view_key, sizeof(feed->view_key)) < 0
                  ? -errno
                  : store_listen(options->store, feed_on_changes, feed);
        if (ret < 0)
                goto free_kept;
        feed->options = *options;
        feed->restores = store_restore_count(options->store);
        feed->parts = part_source_create(options->store);
        TAILQ_INIT(&feed->all);
        TAILQ_INIT(&feed->due);
        TAILQ_INIT(&feed->waiting);
        TAILQ_INIT(&feed->receiving);
        id_table_init(&feed->by_connection);
        uv_timer_init(options->loop, &feed->beat);
        uv_timer_init(options->loop, &feed->round);
        uv_timer_init(options->loop, &feed->transfer);
        uv_idle_init(options->loop, &feed->idle);
        feed->beat.data = feed->round.data = feed->transfer.data = feed->idle.data = feed;
        feed->handles_open = 4;
        uv_timer_start(&feed->beat, feed_on_beat, BEAT_MS, BEAT_MS);
        *out = feed;
        return 0;
free_kept:
        kept_changes_fini(&feed->kept);
free_feed:
        free(feed);
        return ret;
}

static void on_closed(uv_handle_t *handle)
{
        struct feed *feed = handle->data;

        if (--feed->handles_open == 0)
                free(feed);
}

void feed_destroy(struct feed *take_feed)
{
        if (take_feed == NULL)
                return;
        store_unlisten(take_feed->options.store, feed_on_changes, take_feed);
        feed_drop_all(take_feed);
        feed_forget_snapshots(take_feed);
        kept_changes_fini(&take_feed->kept);
        part_source_destroy(take_feed->parts);
        id_table_fini(&take_feed->by_connection);
        uv_close((uv_handle_t *)&take_feed->beat, on_closed);
        uv_close((uv_handle_t *)&take_feed->round, on_closed);
        uv_close((uv_handle_t *)&take_feed->transfer, on_closed);
        uv_close((uv_handle_t *)&take_feed->idle, on_closed);
}

void feed_stats(const struct feed *feed, struct feed_stats *out)
{
        *out = feed->stats;
}
