#ifndef LICTOR_FEED_PART_COPY_H
#define LICTOR_FEED_PART_COPY_H

/** A client's side of following a part of the catalog: the subjects in its store. Pure. */

#include <sys/queue.h>

#include "control/cluster/feed/part_codec.h"

/* A subject that is wanted. */
struct part_name {
        TAILQ_ENTRY(part_name) entry;
        enum feed_subject subject;
        bool has_rows;    /* the store has it whole, as it was at some time */
        bool is_complete; /* and the present server keeps it up to date */
        bool is_listing;
        bool has_node;      /* of a subject that is one */
        bool has_instances; /* of a service, on the server */
        unsigned flags;     /* enum part_flag */
        uint64_t index;
        const struct service_record *listed; /* the last so far, with a reference */
        unsigned user_count;                 /* the owner's, as used_ms */
        uint64_t used_ms;
        uint32_t key_len;
        uint8_t key[];
};

struct part_copy {
        struct store *store; /* borrowed */
        struct btree *by_key;
        TAILQ_HEAD(part_names, part_name) names; /* in an order of the owner's */
        size_t count, rowless_count;
        bool went_back; /* a service's index has decreased; the owner resets it */
};

/** Begin without names. @store  empty. */
void part_copy_init(struct part_copy *copy, struct store *store);
/** Forget the names, and leave the store as it is. */
void part_copy_fini(struct part_copy *copy);

/** In lower case. */
const char *part_name_text(const struct part_name *name);

/** returns  NULL when it is not wanted. */
struct part_name *part_copy_find(const struct part_copy *copy, enum feed_subject subject,
                                 const char *text);
/** Add one that is not found, as the last. */
struct part_name *part_copy_add(struct part_copy *copy, enum feed_subject subject,
                                const char *text);
/** Remove a name. @with_rows  false when the store is not the copy's at present. */
void part_copy_remove(struct part_copy *copy, struct part_name *take_name, bool with_rows);

/** No name is complete any more. @keeps_rows  false when the store's state has been replaced. */
void part_copy_interrupt(struct part_copy *copy, bool keeps_rows);

/** Apply a PART as one command. returns  0; -EBADMSG, and the entries before the bad one stay. */
int part_copy_apply(struct part_copy *copy, const struct feed_item *item);

#endif
