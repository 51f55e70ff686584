// When and what followers are sent, once they have a place in the changes.

#include "control/cluster/feed/feed_internal.h"

/* A write to a connection takes some 10 us, so rounds for ten followers a millisecond take a tenth
   of a core. Fewer than these are served within the change's turn. */
#define FOLLOWERS_PER_MS 10u
#define FOLLOWERS_FEW    20u
#define ROUND_MAX_MS     1000u
/* When a follower that could not be served is tried again, at the earliest. */
#define RETRY_MS 10u
/* Of a turn, in which the writes that follow are not counted. */
#define TURN_FOLLOWERS 128u
#define TURN_NS        2000000u
/* A follower of a part for whom this many changes are kept is dropped, and begins anew. */
#define PART_LAG_MAX 65536u

static uint64_t flags_of(const struct subscriber *s, const struct feed_contact *contact)
{
        return (contact->known_leader ? FEED_KNOWS_LEADER : 0) |
               (contact->is_catching_up ? 0 : FEED_CAUGHT_UP) | (s->sees_all ? FEED_SEES_ALL : 0) |
               (s->reader != NULL ? FEED_HAS_ACLS : 0) |
               (acl_allows_by_default(identity_of(s)) ? FEED_DEFAULT_ALLOWS : 0);
}

void subscriber_send_status(struct subscriber *s, const struct feed_contact *contact,
                            struct feed_status *status)
{
        const struct feed_item head = {.kind = s->is_version_0 ? FEED_BEAT : FEED_STATUS,
                                       .index = store_applied_index(s->feed->options.store),
                                       .contact_ms = contact->contact_ms,
                                       .known_leader = contact->known_leader};
        struct byte_buffer item = BYTE_BUFFER_INIT;

        status->flags |= flags_of(s, contact);
        if (s->part != NULL)
                status->cluster_id = feed_filter_cluster_id(identity_of(s), contact->cluster_id);
        s->acl_index = status->acl_index = contact->acl_index;
        feed_item_encode(&head, &item);
        if (!s->is_version_0)
                feed_status_encode(status, &item);
        relay_incoming_item_buffer(s->incoming, &item);
}

static enum part_progress send_news(struct subscriber *s)
{
        const uint64_t until = s->until > s->feed->round_end ? s->until : s->feed->round_end;
        struct byte_buffer item = BYTE_BUFFER_INIT;
        enum part_progress progress;

        if (s->part == NULL) {
                if (subscriber_send_changes(s, until))
                        return s->next >= until ? PART_DONE : PART_BEHIND;
                subscriber_await_snapshot(s);
                return PART_BEHIND;
        }
        progress = part_reader_take(s->part, &item);
        if (item.len > 0)
                relay_incoming_item_buffer(s->incoming, &item);
        byte_buffer_fini(&item);
        return progress;
}

static void plan_round(struct feed *feed, uint64_t earliest_ms);

// A large command shows in the store a turn before its listeners hear of it.
static bool is_untold(const struct feed *feed)
{
        return store_is_telling_parts(feed->options.store) &&
               feed->told_index != store_applied_index(feed->options.store);
}

// Nothing is queued for a follower that does not read: it keeps its place until it does.
void subscriber_serve(struct subscriber *s, const struct feed_contact *contact)
{
        // A part is sent as the store has it now, which must not be older than the follower's.
        const bool is_behind =
            s->part != NULL &&
            (contact->is_catching_up || store_applied_index(s->feed->options.store) < s->index);
        enum part_progress progress;

        subscriber_queue(s, NULL);
        if (is_behind || is_untold(s->feed) || relay_incoming_is_queued(s->incoming)) {
                if (is_behind && s->wants_status)
                        subscriber_send_status(s, contact, &(struct feed_status){0});
                s->wants_status &= !is_behind;
                plan_round(s->feed, RETRY_MS);
                return;
        }
        // The follower must know that a token may have ended before it shows what came after.
        if (!s->is_version_0 && s->acl_index != contact->acl_index)
                subscriber_send_status(s, contact, &(struct feed_status){0});
        progress = send_news(s);
        if (progress != PART_DONE)
                subscriber_make_due(s);
        if (progress == PART_BEHIND || !(s->wants_status || s->has_answer))
                return;
        subscriber_send_status(s, contact,
                               &(struct feed_status){.flags = FEED_IN_STEP,
                                                     .question = s->has_answer ? s->answered : 0});
        s->wants_status = s->has_answer = false;
}

// --- Rounds.

// returns  whether followers are still due.
static bool serve_some(struct feed *feed)
{
        const uint64_t until_ns = uv_hrtime() + TURN_NS;
        struct feed_contact contact;

        feed_contact_of(feed, &contact);
        for (unsigned i = 0; i < TURN_FOLLOWERS && !TAILQ_EMPTY(&feed->due); i++) {
                subscriber_serve(TAILQ_FIRST(&feed->due), &contact);
                if (uv_hrtime() > until_ns)
                        break;
        }
        return !TAILQ_EMPTY(&feed->due);
}

static void on_idle(uv_idle_t *idle)
{
        feed_notice_restore(idle->data);
        if (!serve_some(idle->data))
                uv_idle_stop(idle);
}

void subscriber_make_due(struct subscriber *subscriber)
{
        if (subscriber->queue != NULL)
                return;
        subscriber_queue(subscriber, &subscriber->feed->due);
        uv_idle_start(&subscriber->feed->idle, on_idle);
}

static void begin_round(struct feed *feed)
{
        struct subscriber *s;

        uv_timer_stop(&feed->round);
        feed->round_ms = uv_now(feed->options.loop);
        feed->round_end = feed->kept.end;
        TAILQ_FOREACH(s, &feed->all, entry)
        subscriber_make_due(s);
}

static void on_round(uv_timer_t *timer)
{
        begin_round(timer->data);
}

// The first change after a calm goes out at once; only those that follow it closely are gathered.
static void plan_round(struct feed *feed, uint64_t earliest_ms)
{
        const uint64_t passed_ms = uv_now(feed->options.loop) - feed->round_ms;
        uint64_t period_ms = feed->stats.followers / FOLLOWERS_PER_MS;

        if (uv_is_active((uv_handle_t *)&feed->round))
                return;
        period_ms = period_ms < ROUND_MAX_MS ? period_ms : ROUND_MAX_MS;
        uv_timer_start(&feed->round, on_round,
                       period_ms > passed_ms + earliest_ms ? period_ms - passed_ms : earliest_ms,
                       0);
}

void feed_on_beat(uv_timer_t *timer)
{
        struct feed *feed = timer->data;

        for (struct subscriber *s = TAILQ_FIRST(&feed->all), *next; s != NULL; s = next) {
                next = TAILQ_NEXT(s, entry);
                s->wants_status = true;
                if (s->part != NULL && relay_incoming_is_queued(s->incoming) &&
                    part_reader_lag(s->part) > PART_LAG_MAX)
                        subscriber_drop(s);
        }
        feed_notice_restore(feed);
        plan_round(feed, 0);
        feed_trim_snapshots(feed);
}

void feed_on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct feed *feed = arg;

        feed->told_index = index;
        feed_notice_restore(feed);
        if (count > STORE_CHANGES_FEW)
                feed_start_over(feed);
        // Followers get a restored state whole.
        if (store_is_settling(feed->options.store) || index <= feed->kept.base_index)
                return;
        if (!kept_changes_add(&feed->kept, index, changes, count, feed->options.filters) ||
            feed->stats.followers == 0)
                return;
        part_source_note(feed->parts, changes, count);
        if (feed->stats.followers >= FOLLOWERS_FEW) {
                plan_round(feed, 0);
                return;
        }
        begin_round(feed);
        if (!serve_some(feed))
                uv_idle_stop(&feed->idle);
}
