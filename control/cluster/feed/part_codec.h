#ifndef LICTOR_FEED_PART_CODEC_H
#define LICTOR_FEED_PART_CODEC_H

/**
 * The entries of a PART (feed_codec.h), which part_source.h writes and part_copy.h reads. They give
 * the present state of what has changed, with the server's indexes, so they may be repeated. Each
 * is a number and what is listed below, in msgpack. A row is its CreateIndex, its ModifyIndex and
 * its value; checks are true and a row for each, then false.
 */

#include "control/base/bytes/ascii.h"
#include "control/cluster/feed/feed_codec.h"
#include "control/state/records/record_key.h"
#include "control/state/store/store_copy.h"

/* Subjects of one follower. */
#define PART_SUBJECTS_MAX 4096u

enum part_entry {
        PART_SUBJECT,  /* a feed_subject and a name, which the next entries are of */
        PART_BEGIN,    /* its instances will be listed, in order, and others are gone */
        PART_LISTED,   /* as INSTANCE: the next of that list */
        PART_END,      /* of the list */
        PART_NODE,     /* a row and its own checks; it comes before each of its instances */
        PART_NO_NODE,  /* the node that is the subject does not exist, or is hidden */
        PART_INSTANCE, /* a row and its checks */
        PART_GONE,     /* a node's name and a service's ID */
        PART_INDEX,    /* the service's index, 0 without any instance, and part_flags */
};

enum part_flag {
        PART_HIDES_INSTANCES = 1 << 0,
        /* The checks under the service's name may be others than those of the instances sent. */
        PART_OTHER_CHECKS = 1 << 1,
};

static inline enum store_instance_order part_order(enum feed_subject subject)
{
        return subject == FEED_SERVICE ? STORE_BY_SERVICE : STORE_BY_NODE;
}

/** Whether an instance, or NULL, belongs to a subject. */
static inline bool part_covers(enum feed_subject subject, const char *name,
                               const struct service_record *row)
{
        return row != NULL && subject != FEED_HOST &&
               text_equal_fold(subject == FEED_SERVICE ? row->service.name : row->service.node,
                               name);
}

/** The key of a subject in a table, the same in any letter case. */
static inline void part_key_make(struct record_key *key, enum feed_subject subject,
                                 const char *name)
{
        const char kind[] = {(char)('0' + subject), '\0'};

        record_key_make(key, (const char *const[]){kind, name}, 2, RECORD_KEY_OPEN);
}

#endif
