#include <stdlib.h>

#include "control/cluster/feed/feed_codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct store *store = store_create();
        struct feed_request request;
        struct feed_item item;

        (void)feed_request_decode(data, size, &request);
        if (feed_item_decode(data, size, &item) == 0 && item.kind == FEED_DELTA && item.index > 0 &&
            feed_rows_apply(store, item.index, item.bytes, item.len) < 0 &&
            store_count(store, STORE_NODES) + store_count(store, STORE_SERVICES) > 0)
                abort();
        store_destroy(store);
        return 0;
}
