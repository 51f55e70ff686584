// The changes that a feed keeps, and how a follower is sent those it lacks.

#include <errno.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/msgpack/msgpack.h"
#include "control/cluster/feed/feed_internal.h"

/* A few seconds of a busy registry. */
#define KEPT_COUNT_MAX 16384u
#define KEPT_BYTES_MAX ((size_t)16 << 20)
/* Sent to a follower at a time, counted before any rows are hidden. A client applies it in a turn.
 */
#define BATCH_BYTES ((size_t)64 << 10)

// One command's changes.
struct delta {
        uint64_t before, index;
        struct byte_buffer item;      // a DELTA
        struct store_change *changes; // with references, if the feed filters
        size_t change_count;
        bool has_queries;
};

static struct delta *delta_at(const struct kept_changes *kept, uint64_t number)
{
        return &kept->ring[number % KEPT_COUNT_MAX];
}

static void forget_oldest(struct kept_changes *kept)
{
        struct delta *oldest = delta_at(kept, kept->first++);

        kept->base_index = oldest->index;
        kept->bytes -= oldest->item.len;
        byte_buffer_fini(&oldest->item);
        for (size_t i = 0; i < oldest->change_count; i++) {
                record_release(oldest->changes[i].before.record);
                record_release(oldest->changes[i].after.record);
        }
        free(oldest->changes);
}

void kept_changes_restart(struct kept_changes *kept, uint64_t index)
{
        while (kept->first < kept->end)
                forget_oldest(kept);
        kept->first = ++kept->end;
        kept->base_index = index;
}

int kept_changes_init(struct kept_changes *kept, uint64_t index)
{
        *kept = (struct kept_changes){.ring = calloc(KEPT_COUNT_MAX, sizeof(*kept->ring)),
                                      .base_index = index};
        return kept->ring != NULL ? 0 : -ENOMEM;
}

void kept_changes_fini(struct kept_changes *kept)
{
        kept_changes_restart(kept, 0);
        byte_buffer_fini(&kept->batch.item);
        free(kept->ring);
}

static void keep_records(struct delta *delta, const struct store_change changes[], size_t count)
{
        delta->changes = memory_get(count * sizeof(*changes));
        for (size_t i = 0; i < count; i++) {
                if (changes[i].table > STORE_QUERIES)
                        continue;
                record_take(changes[i].before.record);
                record_take(changes[i].after.record);
                delta->has_queries |= changes[i].table == STORE_QUERIES;
                delta->changes[delta->change_count++] = changes[i];
        }
}

bool kept_changes_add(struct kept_changes *kept, uint64_t index,
                      const struct store_change changes[], size_t count, bool with_records)
{
        struct delta delta = {.before = kept->first < kept->end
                                            ? delta_at(kept, kept->end - 1)->index
                                            : kept->base_index,
                              .index = index};
        const struct feed_item head = {.kind = FEED_DELTA, .before = delta.before, .index = index};

        feed_item_encode(&head, &delta.item);
        if (feed_rows_encode(changes, count, &delta.item) == 0) {
                byte_buffer_fini(&delta.item);
                return false;
        }
        while (kept->first < kept->end && (kept->end - kept->first == KEPT_COUNT_MAX ||
                                           kept->bytes + delta.item.len > KEPT_BYTES_MAX))
                forget_oldest(kept);
        // Most are a fraction of the smallest buffer.
        delta.item.bytes = memory_resize(delta.item.bytes, delta.item.len);
        delta.item.capacity = delta.item.len;
        if (with_records)
                keep_records(&delta, changes, count);
        kept->bytes += delta.item.len;
        *delta_at(kept, kept->end++) = delta;
        return true;
}

uint64_t kept_changes_after(const struct kept_changes *kept, uint64_t index)
{
        uint64_t low = kept->first, high = kept->end;

        while (low < high) {
                const uint64_t middle = low + (high - low) / 2;

                if (delta_at(kept, middle)->index <= index)
                        low = middle + 1;
                else
                        high = middle;
        }
        return low;
}

// --- Sending.

// The DELTA that a follower may see: the kept one, or one in @own. NULL when it needs a snapshot.
static const struct byte_buffer *view_of(struct subscriber *s, const struct delta *delta,
                                         struct byte_buffer *own)
{
        if (s->sees_all && !delta->has_queries)
                return &delta->item;
        own->len = 0;
        byte_buffer_append(own, delta->item.bytes, FEED_ITEM_HEAD);
        if (feed_filter_rows(identity_of(s), s->feed->options.store, delta->changes,
                             delta->change_count, own))
                return own;
        s->index = delta->index;
        return NULL;
}

// A DELTA is sent even if all its rows are hidden, because followers wait for its index.
static bool send_deltas(struct subscriber *s, uint64_t until)
{
        struct byte_buffer own = BYTE_BUFFER_INIT;
        const struct byte_buffer *item = &own;

        for (size_t bytes = 0; s->next < until && bytes < BATCH_BYTES; s->next++) {
                const struct delta *delta = delta_at(&s->feed->kept, s->next);

                item = view_of(s, delta, &own);
                if (item == NULL)
                        break;
                relay_incoming_item(s->incoming, item->bytes, item->len);
                bytes += delta->item.len;
        }
        byte_buffer_fini(&own);
        return item != NULL;
}

// returns  false when the follower needs a snapshot.
static bool make_batch(struct subscriber *s, uint64_t until, struct shared_batch *out,
                       bool *is_shared)
{
        struct byte_buffer own = BYTE_BUFFER_INIT, changes = BYTE_BUFFER_INIT;
        const struct kept_changes *kept = &s->feed->kept;
        const struct byte_buffer *item = &own;

        *out = (struct shared_batch){.from = s->next, .to = s->next};
        for (size_t bytes = 0; out->to < until && bytes < BATCH_BYTES; out->to++) {
                const struct delta *delta = delta_at(kept, out->to);

                item = view_of(s, delta, &own);
                if (item == NULL)
                        break;
                *is_shared &= item != &own;
                bytes += delta->item.len;
                if (item->len == FEED_ITEM_HEAD)
                        continue;
                msgpack_put_uint(&changes, delta->index);
                msgpack_put_bytes(&changes, item->bytes + FEED_ITEM_HEAD,
                                  (uint32_t)(item->len - FEED_ITEM_HEAD));
        }
        if (item != NULL)
                feed_batch_encode(delta_at(kept, out->from)->before,
                                  delta_at(kept, out->to - 1)->index, &changes, &out->item);
        byte_buffer_fini(&own);
        byte_buffer_fini(&changes);
        return item != NULL;
}

static bool send_batch(struct subscriber *s, uint64_t until)
{
        struct shared_batch *shared = &s->feed->kept.batch, made;
        bool is_shared = true;

        if (!s->sees_all || shared->from != s->next || shared->to == shared->from) {
                if (!make_batch(s, until, &made, &is_shared))
                        return false;
                if (!is_shared) {
                        s->next = made.to;
                        relay_incoming_item_buffer(s->incoming, &made.item);
                        return true;
                }
                byte_buffer_fini(&shared->item);
                *shared = made;
        }
        s->next = shared->to;
        relay_incoming_item(s->incoming, shared->item.bytes, shared->item.len);
        return true;
}

// A connection that breaks meanwhile cancels the call.
bool subscriber_send_changes(struct subscriber *subscriber, uint64_t until)
{
        struct feed *feed = subscriber->feed;
        const uint64_t from = subscriber->next;
        bool is_sent;

        if (from < feed->kept.first) {
                feed->stats.dropped++;
                return false;
        }
        if (from >= until)
                return true;
        is_sent = (subscriber->is_version_0 ? send_deltas : send_batch)(subscriber, until);
        feed->stats.deltas += subscriber->next - from;
        return is_sent;
}
