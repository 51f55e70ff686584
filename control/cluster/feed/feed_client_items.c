// What a follower's server sends, taken in a little in each turn of the loop.

#include <stdlib.h>
#include <string.h>

#include "control/cluster/feed/feed_client_internal.h"
#include "control/cluster/feed/snapshot_load.h"

/* Changes held while a snapshot is taken in: some seconds of them at a server's highest rate. */
#define HELD_BYTES_MAX (256u << 20)
/* A server that has not heard from its leader for this long may be cut off. */
#define CONTACT_MAX_MS 3000u

// --- Snapshots.

static const char *begin_snapshot(struct feed_client *feed_client, int result)
{
        if (result < 0)
                return "no memory for a snapshot";
        feed_client->snapshot.bytes = NULL;
        feed_client->is_exact = false;
        part_copy_interrupt(&feed_client->part, false);
        return NULL;
}

static const char *take_snapshot(struct feed_client *feed_client, const struct feed_item *item)
{
        if (feed_client->packed.len == 0)
                feed_client->snapshot = *item;
        if (item->kind == FEED_SNAPSHOT)
                return begin_snapshot(feed_client, snapshot_load_begin(feed_client->snapshot_load,
                                                                       item->bytes, item->len));
        if (feed_client->packed.len + item->len > RELAY_ANSWER_MAX)
                return "an oversized snapshot";
        byte_buffer_append(&feed_client->packed, item->bytes, item->len);
        if (!item->is_last)
                return NULL;
        return begin_snapshot(feed_client, snapshot_load_begin_packed(feed_client->snapshot_load,
                                                                      &feed_client->packed));
}

static int append(void *buffer, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(buffer, bytes, len);
        return 0;
}

// Servers that could not send a part, Consul's too, have left the whole catalog in the store.
static const char *clear_store(struct feed_client *feed_client)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        struct store *empty = store_create();
        int ret = store_snapshot_write(empty, append, &nothing);

        if (ret == 0)
                ret = snapshot_load_begin(feed_client->snapshot_load, nothing.bytes, nothing.len);
        byte_buffer_fini(&nothing);
        store_destroy(empty);
        feed_client->snapshot = (struct feed_item){.kind = FEED_PART};
        feed_client->based = COPY_NONE;
        return begin_snapshot(feed_client, ret);
}

// --- Changes.

static const char *take_changes(struct feed_client *feed_client, const struct feed_item *item)
{
        int count = 1;

        if (feed_client->based != COPY_WHOLE)
                return "a change of an unknown state";
        // A server that is behind repeats changes that are known.
        if (item->index <= feed_client->index)
                return NULL;
        if (item->before > feed_client->index)
                return "a change is missing";
        if (item->kind == FEED_BATCH)
                count = feed_batch_apply(feed_client->options.store, item, &feed_client->index);
        else if (feed_rows_apply(feed_client->options.store, item->index, item->bytes, item->len) <
                 0)
                count = -1;
        if (count < 0)
                return "a change that does not fit";
        feed_client->deltas += (unsigned)count;
        feed_client->index = item->index;
        return NULL;
}

static const char *take_part(struct feed_client *feed_client, const struct feed_item *item)
{
        int ret;

        if (feed_client->based != COPY_PART)
                return "a part that was not asked for";
        ret = part_copy_apply(&feed_client->part, item);
        feed_client_note_part(feed_client);
        if (ret < 0)
                return "a part that does not fit";
        feed_client->deltas++;
        feed_client->index = item->index;
        if (feed_client->part.went_back)
                feed_client_doubt(feed_client);
        feed_client->part.went_back = false;
        return NULL;
}

// --- The server's state.

// The copy is current when it goes on from a known state and the server is not behind it.
static void take_beat(struct feed_client *feed_client, const struct feed_item *item)
{
        feed_client->contact_ms = item->contact_ms;
        feed_client->flags = item->known_leader ? FEED_KNOWS_LEADER : 0;
        if (feed_client->based == COPY_WHOLE && item->index >= feed_client->index)
                feed_client_become_current(feed_client);
}

static const char *take_status(struct feed_client *feed_client, const struct feed_item *item,
                               uint64_t heard_ms)
{
        const bool is_part = feed_client->options.extent != FEED_WHOLE;
        struct feed_status status;
        bool is_in_step;

        if (feed_status_decode(item->bytes, item->len, &status) < 0)
                return "bytes that no server sends";
        if (status.acl_index > 0 && feed_client->options.acls_changed != NULL)
                feed_client->options.acls_changed(feed_client->options.arg, status.acl_index);
        if (is_part && status.cluster_id != feed_client->cluster_id) {
                feed_client->cluster_id = status.cluster_id;
                feed_client->index = 0;
        }
        is_in_step = (status.flags & FEED_IN_STEP) && feed_client->based != COPY_NONE &&
                     item->index >= feed_client->index;
        if (is_in_step) {
                feed_client->heard_ms = heard_ms;
                feed_client->contact_ms = item->contact_ms;
                feed_client->flags = status.flags;
                feed_client->is_exact |= (status.flags & FEED_CAUGHT_UP) != 0;
                feed_client_become_current(feed_client);
        }
        if (status.question != 0)
                feed_questions_take_answer(feed_client, status.question,
                                           is_in_step ? NULL : "the server cannot be read");
        feed_client_judge_server(feed_client, (status.flags & FEED_KNOWS_LEADER) &&
                                                  (status.flags & FEED_CAUGHT_UP) &&
                                                  item->contact_ms < CONTACT_MAX_MS &&
                                                  item->index >= feed_client->index);
        return NULL;
}

// --- Items.

// returns  NULL, or why the copy cannot go on.
static const char *apply_item(struct feed_client *feed_client, const struct feed_item *item,
                              uint64_t heard_ms)
{
        if ((item->kind >= FEED_STATUS) != (feed_client->version > 0))
                return "an item of another version";
        if (feed_client->version == 0)
                feed_client->heard_ms = heard_ms;
        switch (item->kind) {
        case FEED_SNAPSHOT:
        case FEED_PACKED:
                return take_snapshot(feed_client, item);
        case FEED_DELTA:
        case FEED_BATCH:
                return take_changes(feed_client, item);
        case FEED_PART:
                return take_part(feed_client, item);
        case FEED_STATUS:
                return take_status(feed_client, item, heard_ms);
        case FEED_BEAT:
                take_beat(feed_client, item);
                break;
        }
        return NULL;
}

static void take_item(struct feed_client *feed_client, const uint8_t *bytes, size_t len,
                      uint64_t heard_ms)
{
        const uint64_t began_ns = uv_hrtime();
        struct feed_item item;
        const char *failure = feed_item_decode(bytes, len, &item) < 0
                                  ? "bytes that no server sends"
                                  : apply_item(feed_client, &item, heard_ms);

        if (failure != NULL)
                feed_client_begin_anew(feed_client, failure);
        feed_questions_review(feed_client);
        feed_client->turn_ns += uv_hrtime() - began_ns;
}

static bool may_take(const struct feed_client *feed_client)
{
        return feed_client->turn_ns < FEED_CLIENT_TURN_NS &&
               !snapshot_load_is_busy(feed_client->snapshot_load);
}

static void on_idle(uv_idle_t *idle)
{
        struct feed_client *feed_client = idle->data;
        struct held_item *item;

        feed_client->turn_ns = 0;
        while ((item = STAILQ_FIRST(&feed_client->held)) != NULL && may_take(feed_client)) {
                STAILQ_REMOVE_HEAD(&feed_client->held, entry);
                feed_client->held_len -= item->len;
                take_item(feed_client, item->bytes, item->len, item->heard_ms);
                free(item);
        }
        if (item == NULL || snapshot_load_is_busy(feed_client->snapshot_load))
                uv_idle_stop(idle);
}

static void hold_item(struct feed_client *feed_client, const uint8_t *bytes, size_t len)
{
        struct held_item *item = NULL;

        if (feed_client->held_len + len <= HELD_BYTES_MAX)
                item = malloc(sizeof(*item) + len);
        if (item == NULL) {
                feed_client_begin_anew(feed_client, "more changes than can be taken in");
                return;
        }
        item->heard_ms = uv_now(feed_client->options.loop);
        item->len = len;
        if (len > 0)
                memcpy(item->bytes, bytes, len);
        STAILQ_INSERT_TAIL(&feed_client->held, item, entry);
        feed_client->held_len += len;
        uv_idle_start(&feed_client->idle, on_idle);
}

void feed_client_drop_items(struct feed_client *feed_client)
{
        struct held_item *item;

        while ((item = STAILQ_FIRST(&feed_client->held)) != NULL) {
                STAILQ_REMOVE_HEAD(&feed_client->held, entry);
                free(item);
        }
        feed_client->held_len = 0;
        byte_buffer_fini(&feed_client->packed);
}

// The first item shows that the server speaks the call's version. returns  as apply_item().
static const char *open_call(struct feed_client *feed_client)
{
        const char *failure = NULL;

        feed_client->has_items = true;
        if (feed_client->version == 0 && feed_client->is_exact) {
                feed_client->is_exact = false;
                feed_client_doubt(feed_client);
        }
        if (feed_client->version > 0 && feed_client->options.extent != FEED_WHOLE) {
                if (feed_client_has_part(feed_client))
                        feed_client->based = COPY_PART;
                else
                        failure = clear_store(feed_client);
                feed_client_want_all(feed_client);
        }
        if (feed_client->version > 0)
                feed_questions_restart(feed_client, NULL);
        return failure;
}

void feed_client_on_item(void *arg, const uint8_t *bytes, size_t len)
{
        struct feed_client *feed_client = arg;
        const uint64_t now_ms = uv_now(feed_client->options.loop);
        const char *failure = feed_client->has_items ? NULL : open_call(feed_client);

        if (feed_client->turn_ms != now_ms)
                feed_client->turn_ns = 0;
        feed_client->turn_ms = now_ms;
        if (failure != NULL)
                feed_client_begin_anew(feed_client, failure);
        else if (STAILQ_EMPTY(&feed_client->held) && may_take(feed_client))
                take_item(feed_client, bytes, len, now_ms);
        else
                hold_item(feed_client, bytes, len);
}

void feed_client_on_taken_in(void *arg, int result)
{
        struct feed_client *feed_client = arg;

        if (result < 0 && feed_client->call != NULL) {
                feed_client_begin_anew(feed_client, "a snapshot that cannot be read");
                return;
        }
        if (result == 0) {
                feed_client->cluster_id = feed_client->snapshot.cluster_id;
                feed_client->index = feed_client->snapshot.index;
                feed_client->based =
                    feed_client->snapshot.kind == FEED_PART ? COPY_PART : COPY_WHOLE;
                if (feed_client->based == COPY_PART)
                        feed_client_note_part(feed_client);
                else
                        feed_client->snapshots++;
        }
        if (feed_client->call == NULL) {
                feed_client_follow(feed_client);
                return;
        }
        if (feed_client->version == 0)
                feed_client_become_current(feed_client);
        uv_idle_start(&feed_client->idle, on_idle);
        feed_questions_review(feed_client);
}
