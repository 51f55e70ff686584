#include <stdlib.h>

#include "control/cluster/feed/part_copy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// Twice, so that entries also meet rows that are there.
static void take_part(struct store *store, const struct feed_item *item)
{
        struct part_copy copy;

        part_copy_init(&copy, store);
        for (enum feed_subject subject = 0; subject < FEED_SUBJECT_COUNT; subject++)
                part_copy_add(&copy, subject, "a");
        (void)part_copy_apply(&copy, item);
        (void)part_copy_apply(&copy, item);
        while (!TAILQ_EMPTY(&copy.names))
                part_copy_remove(&copy, TAILQ_FIRST(&copy.names), true);
        part_copy_fini(&copy);
}

static void take_version_1(struct store *store, const struct feed_item *item)
{
        struct feed_status status;
        uint64_t index = 0;

        if (item->kind == FEED_STATUS)
                (void)feed_status_decode(item->bytes, item->len, &status);
        else if (item->kind == FEED_BATCH)
                (void)feed_batch_apply(store, item, &index);
        else if (item->kind == FEED_PART)
                take_part(store, item);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct store *store = store_create();
        struct feed_request request;
        struct feed_note note;
        struct feed_item item;

        (void)feed_note_decode(data, size, &note);
        if (feed_item_decode(data, size, &item) == 0)
                take_version_1(store, &item);
        (void)feed_request_decode(data, size, &request);
        if (feed_item_decode(data, size, &item) == 0 && item.kind == FEED_DELTA && item.index > 0 &&
            feed_rows_apply(store, item.index, item.bytes, item.len) < 0 &&
            store_count(store, STORE_NODES) + store_count(store, STORE_SERVICES) > 0)
                abort();
        store_destroy(store);
        return 0;
}
