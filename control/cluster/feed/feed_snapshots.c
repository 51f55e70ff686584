// First copies. A snapshot is encoded once, off the loop, for all followers that are sent the same
// records. They take it from that one buffer, a few at a time and as fast as each reads.

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "control/cluster/feed/feed_internal.h"

#define RECEIVERS_MAX 32u
#define PIECE_LEN     ((size_t)16 << 10)
/* Bytes for all receivers in a turn; such a turn comes every millisecond. */
#define TURN_BYTES ((size_t)1 << 20)
/* A receiver that takes nothing for so long leaves its place to the next. */
#define STALLED_MS 500u
/* And after this long it is dropped if others wait for the memory of its snapshot. */
#define STUCK_MS 5000u
/* A snapshot serves followers that come within this time. */
#define REUSE_MS 10000u

struct encoding {
        uv_work_t work;
        struct feed *feed;               // NULL: gone
        struct store_snapshot *snapshot; // NULL once it is encoded
        struct acl_identity *identity;   // of one of those it is for; likewise
        uint64_t view;
        bool is_version_0, has_failed;
        uint64_t index, next; // of the state, and the number of the change after it
        uint64_t made_ms;
        unsigned receiver_count;

        struct byte_buffer bytes; // the other thread's until it is done, as those below
        size_t plain_len;
        ZSTD_CCtx *packer;
        int error;
};

// --- Encoding, in another thread.

static int pack(struct encoding *encoding, const uint8_t *bytes, size_t len, ZSTD_EndDirective end)
{
        struct byte_buffer *out = &encoding->bytes;
        ZSTD_inBuffer in = {bytes, len, 0};
        size_t left;

        do {
                ZSTD_outBuffer room;

                byte_buffer_reserve(out, PIECE_LEN);
                room = (ZSTD_outBuffer){out->bytes, out->capacity, out->len};
                left = ZSTD_compressStream2(encoding->packer, &room, &in, end);
                if (ZSTD_isError(left))
                        return -ENOMEM;
                out->len = room.pos;
        } while (end == ZSTD_e_end ? left > 0 : in.pos < in.size);
        return 0;
}

static int append_bytes(void *arg, const uint8_t *bytes, size_t len)
{
        struct encoding *encoding = arg;

        encoding->plain_len += len;
        if (FEED_ITEM_HEAD + encoding->plain_len > RELAY_ANSWER_MAX)
                return -E2BIG;
        if (encoding->packer != NULL)
                return pack(encoding, bytes, len, ZSTD_e_continue);
        byte_buffer_append(&encoding->bytes, bytes, len);
        return 0;
}

static void encode(uv_work_t *work)
{
        struct encoding *encoding = (struct encoding *)work;

        if (!encoding->is_version_0) {
                encoding->packer = ZSTD_createCCtx();
                if (encoding->packer == NULL) {
                        encoding->error = -ENOMEM;
                        return;
                }
                ZSTD_CCtx_setParameter(encoding->packer, ZSTD_c_compressionLevel, 1);
        }
        encoding->error =
            feed_filter_snapshot(encoding->identity, encoding->snapshot, append_bytes, encoding);
        if (encoding->error == 0 && encoding->packer != NULL)
                encoding->error = pack(encoding, NULL, 0, ZSTD_e_end);
        ZSTD_freeCCtx(encoding->packer);
}

// --- The snapshots in memory.

static void free_encoding(uv_work_t *work, int status)
{
        (void)status;
        free(work);
}

static void free_bytes(uv_work_t *work)
{
        byte_buffer_fini(&((struct encoding *)work)->bytes);
}

// Giving much memory back takes the system a while.
static void discard(uv_loop_t *loop, struct encoding *take_encoding)
{
        if (take_encoding->bytes.len > TURN_BYTES &&
            uv_queue_work(loop, &take_encoding->work, free_bytes, free_encoding) == 0)
                return;
        free_bytes(&take_encoding->work);
        free(take_encoding);
}

static bool is_unused(const struct encoding *encoding)
{
        return encoding != NULL && encoding->snapshot == NULL && encoding->receiver_count == 0;
}

static bool serves(const struct encoding *encoding, const struct subscriber *s)
{
        return encoding != NULL && !encoding->has_failed && encoding->view == s->view &&
               encoding->is_version_0 == s->is_version_0 && encoding->index >= s->index &&
               encoding->next >= s->feed->kept.first && s->moved_ms <= encoding->made_ms + REUSE_MS;
}

static void on_transfer(uv_timer_t *timer);

static void look_again(struct feed *feed)
{
        feed->may_admit = true;
        if (!TAILQ_EMPTY(&feed->waiting))
                uv_timer_start(&feed->transfer, on_transfer, 0, 0);
}

static void drop_waiting(struct feed *feed, const struct encoding *failed)
{
        for (struct subscriber *s = TAILQ_FIRST(&feed->waiting), *next; s != NULL; s = next) {
                next = TAILQ_NEXT(s, queue_entry);
                if (serves(failed, s))
                        subscriber_drop(s);
        }
}

static void on_encoded(uv_work_t *work, int status)
{
        struct encoding *encoding = (struct encoding *)work;
        struct feed *feed = encoding->feed;

        (void)status;
        store_snapshot_release(encoding->snapshot);
        acl_identity_release(encoding->identity);
        encoding->snapshot = NULL;
        if (feed == NULL) {
                discard(work->loop, encoding);
                return;
        }
        encoding->made_ms = uv_now(work->loop);
        if (encoding->error < 0) {
                drop_waiting(feed, encoding);
                encoding->has_failed = true;
        }
        look_again(feed);
}

static void start_encoding(struct subscriber *s, struct encoding **place)
{
        struct feed *feed = s->feed;
        struct encoding *encoding = malloc(sizeof(*encoding));

        if (encoding == NULL)
                return;
        if (*place != NULL)
                discard(feed->options.loop, *place);
        *encoding = (struct encoding){.feed = feed,
                                      .snapshot = store_snapshot_gather(feed->options.store),
                                      .identity = acl_identity_hold(identity_of(s)),
                                      .view = s->view,
                                      .is_version_0 = s->is_version_0,
                                      .index = store_applied_index(feed->options.store),
                                      .next = feed->kept.end,
                                      .made_ms = uv_now(feed->options.loop)};
        *place = encoding;
        feed->stats.encodings++;
        // It fails only without a function to run.
        (void)uv_queue_work(feed->options.loop, &encoding->work, encode, on_encoded);
}

void feed_trim_snapshots(struct feed *feed)
{
        for (size_t i = 0; TAILQ_EMPTY(&feed->waiting) && i < FEED_ENCODINGS_MAX; i++) {
                struct encoding *encoding = feed->encodings[i];

                if (is_unused(encoding) &&
                    uv_now(feed->options.loop) > encoding->made_ms + REUSE_MS) {
                        feed->encodings[i] = NULL;
                        discard(feed->options.loop, encoding);
                }
        }
        look_again(feed);
}

void feed_forget_snapshots(struct feed *feed)
{
        for (size_t i = 0; i < FEED_ENCODINGS_MAX; i++) {
                if (is_unused(feed->encodings[i]))
                        discard(feed->options.loop, feed->encodings[i]);
                else if (feed->encodings[i] != NULL)
                        feed->encodings[i]->feed = NULL;
        }
}

// --- Followers that wait.

void subscriber_await_snapshot(struct subscriber *subscriber)
{
        struct feed *feed = subscriber->feed;

        // A server that is behind its follower can give no more than it has.
        if (subscriber->index > store_applied_index(feed->options.store))
                subscriber->index = store_applied_index(feed->options.store);
        subscriber->view = feed_filter_view(identity_of(subscriber), feed->view_key);
        subscriber->moved_ms = uv_now(feed->options.loop);
        subscriber_queue(subscriber, &feed->waiting);
        look_again(feed);
}

void subscriber_end_snapshot(struct subscriber *subscriber)
{
        if (subscriber->encoding == NULL)
                return;
        subscriber->encoding->receiver_count--;
        subscriber->encoding = NULL;
        look_again(subscriber->feed);
}

static struct encoding *find_encoding(const struct subscriber *s)
{
        for (size_t i = 0; i < FEED_ENCODINGS_MAX; i++) {
                if (serves(s->feed->encodings[i], s))
                        return s->feed->encodings[i];
        }
        return NULL;
}

static void drop_stuck(struct feed *feed)
{
        for (struct subscriber *s = TAILQ_FIRST(&feed->receiving), *next; s != NULL; s = next) {
                next = TAILQ_NEXT(s, queue_entry);
                if (uv_now(feed->options.loop) - s->moved_ms > STUCK_MS)
                        subscriber_drop(s);
        }
}

// An empty place, or else that of a snapshot which nobody receives or waits for.
static struct encoding **find_place(struct feed *feed, const bool is_awaited[])
{
        struct encoding **place = NULL;

        for (size_t i = 0; i < FEED_ENCODINGS_MAX; i++) {
                if (feed->encodings[i] == NULL)
                        return &feed->encodings[i];
                if (is_unused(feed->encodings[i]) && !is_awaited[i] &&
                    (place == NULL || feed->encodings[i]->bytes.len < (*place)->bytes.len))
                        place = &feed->encodings[i];
        }
        return place;
}

// Lets up to @room waiting followers receive, and encodes for the first that no snapshot serves.
static void admit(struct feed *feed, unsigned room)
{
        bool is_awaited[FEED_ENCODINGS_MAX] = {false};
        struct subscriber *unserved = NULL;
        struct encoding **place;

        for (struct subscriber *s = TAILQ_FIRST(&feed->waiting), *next; s != NULL; s = next) {
                struct encoding *encoding = find_encoding(s);

                next = TAILQ_NEXT(s, queue_entry);
                for (size_t i = 0; encoding != NULL && i < FEED_ENCODINGS_MAX; i++)
                        is_awaited[i] |= feed->encodings[i] == encoding;
                if (encoding == NULL && unserved == NULL)
                        unserved = s;
                if (encoding == NULL || encoding->snapshot != NULL || room == 0)
                        continue;
                room--;
                encoding->receiver_count++;
                s->encoding = encoding;
                s->sent = 0;
                s->moved_ms = uv_now(feed->options.loop);
                subscriber_queue(s, &feed->receiving);
        }
        feed->may_admit = room == 0;
        place = unserved != NULL ? find_place(feed, is_awaited) : NULL;
        if (place != NULL)
                start_encoding(unserved, place);
        else if (unserved != NULL)
                drop_stuck(feed);
}

// --- Followers that receive.

// In version 0 all pieces are one item. returns  whether it was the last.
static bool send_piece(struct subscriber *s, uint64_t cluster_id)
{
        const struct encoding *encoding = s->encoding;
        const size_t left = encoding->bytes.len - s->sent,
                     len = left < PIECE_LEN ? left : PIECE_LEN;
        struct feed_item head = {.kind = s->is_version_0 ? FEED_SNAPSHOT : FEED_PACKED,
                                 .index = encoding->index,
                                 .is_last = len == left};
        struct byte_buffer piece = BYTE_BUFFER_INIT;

        if (s->sent == 0)
                head.cluster_id = feed_filter_cluster_id(identity_of(s), cluster_id);
        if (s->sent == 0 || !s->is_version_0)
                feed_item_encode(&head, &piece);
        byte_buffer_append(&piece, encoding->bytes.bytes + s->sent, len);
        relay_incoming_item_piece(s->incoming, piece.bytes, piece.len,
                                  head.is_last || !s->is_version_0);
        byte_buffer_fini(&piece);
        s->sent += len;
        s->moved_ms = uv_now(s->feed->options.loop);
        return head.is_last;
}

// returns  the bytes sent, about.
static size_t send_pieces(struct subscriber *s, uint64_t cluster_id)
{
        size_t bytes = 0;

        while (bytes < TURN_BYTES / 4 && relay_incoming_has_room(s->incoming)) {
                bytes += PIECE_LEN;
                if (!send_piece(s, cluster_id))
                        continue;
                s->feed->stats.snapshots++;
                s->next = s->encoding->next;
                s->until = s->feed->kept.end;
                s->wants_status = true;
                subscriber_end_snapshot(s);
                subscriber_queue(s, NULL);
                subscriber_make_due(s);
                break;
        }
        return bytes;
}

static unsigned count_moving(const struct feed *feed, unsigned *all)
{
        const struct subscriber *s;
        unsigned moving = 0;

        *all = 0;
        TAILQ_FOREACH(s, &feed->receiving, queue_entry)
        {
                ++*all;
                moving += uv_now(feed->options.loop) - s->moved_ms < STALLED_MS;
        }
        return moving;
}

static void on_transfer(uv_timer_t *timer)
{
        struct feed *feed = timer->data;
        struct feed_contact contact;
        unsigned moving, count;
        size_t bytes = 0;

        feed_notice_restore(feed);
        feed_contact_of(feed, &contact);
        moving = count_moving(feed, &count);
        if (feed->may_admit && moving < RECEIVERS_MAX) {
                admit(feed, RECEIVERS_MAX - moving);
                moving = count_moving(feed, &count);
        }
        for (; count > 0 && bytes < TURN_BYTES; count--) {
                struct subscriber *s = TAILQ_FIRST(&feed->receiving);

                subscriber_queue(s, &feed->receiving);
                bytes += send_pieces(s, contact.cluster_id);
        }
        if (!TAILQ_EMPTY(&feed->receiving) || uv_is_active((uv_handle_t *)timer))
                uv_timer_start(timer, on_transfer, moving > 0 ? 1 : 10, 0);
}
