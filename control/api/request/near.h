#ifndef LICTOR_REQUEST_NEAR_H
#define LICTOR_REQUEST_NEAR_H

// A list of items in the order that a read asks for with ?near.

#include "control/api/request/read.h"
#include "control/state/query/nearest.h"

struct api_near {
        const struct api_read *read;
        struct json_writer *w;
        api_item_fn write;
        bool is_barred;      // from all items
        struct nearest list; // without ?near it stays empty, as items are written at once
};

// Items are records that have passed api_sees(). Ask that before selecting by tag, metadata or
// status, or the header about filtered results would tell what hidden records contain.
// Begin the list, put items with the node each is on, borrowed until the end, and end it.
void api_near_begin(struct api_near *near, const struct api_read *read, struct json_writer *w,
                    api_item_fn write);
void api_near_begin_instances(struct api_near *near, const struct api_read *read,
                              struct json_writer *w, api_item_fn write);
void api_near_put(struct api_near *near, const char *node, const void *item);
// Whether more items could change the answer.
bool api_near_wants_more(const struct api_near *near);
void api_near_end(struct api_near *near);

#endif
