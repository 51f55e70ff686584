#ifndef LICTOR_API_V1_TAG_SET_H
#define LICTOR_API_V1_TAG_SET_H

/** The tags of all instances of a service, as lists of services show them. */

#include "control/state/records/records.h"

/* All zero: empty. The texts are the store's; free(tags) ends it. */
struct tag_set {
        const char **tags;
        size_t count, capacity;
};

/** Add the tags of an instance. */
void tag_set_add(struct tag_set *set, const struct text_list *tags);

/** Sort the tags and remove duplicates. */
void tag_set_order(struct tag_set *set);

#endif
