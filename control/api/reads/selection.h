#ifndef LICTOR_API_READS_SELECTION_H
#define LICTOR_API_READS_SELECTION_H

/** The rows that a read answers with, before they are written as JSON or msgpack. Pure. */

#include "control/api/reads/row_filter.h"
#include "control/base/bytes/arena.h"

struct selection {
        const struct read *read;
        const void **rows; /* as read_kind.rows says; borrowed until the store's next write */
        size_t count, capacity;
        const struct node_record *node; /* whose services they are; NULL if unknown or hidden */
        bool is_missing;                /* what the read names does not exist: 404 by HTTP */
        bool is_filtered;               /* ACLs hid a row */
        bool is_barred;                 /* ACLs hide all rows */
        struct arena arena;             /* of rows that are not records */
};

/** Select a permitted read's rows. Ask filter_failure() before they are written. */
void read_select(const struct read *read, struct selection *out);
void selection_fini(struct selection *selection);

/*
 * For read_kind.select. ACLs are asked before tags, metadata, status or the filter are: otherwise
 * X-Consul-Results-Filtered-By-ACLs, or a filter's failure, would tell what hidden rows contain.
 */

/** Whether more rows could change the answer. For a barred caller one hidden row settles it. */
static inline bool selection_wants_more(const struct selection *selection)
{
        return !selection->is_barred ||
               (selection->read->tells_filtered && !selection->is_filtered);
}

/** Whether the caller may read a record, or a name; if not, the selection counts as filtered. */
bool selection_sees(struct selection *selection, const struct record *record);
bool selection_may_list(struct selection *selection, enum acl_resource resource, const char *name);
/** The next record of a walk that the caller may read; NULL when no more are wanted or there. */
const void *selection_next(struct selection *selection, struct store_iter *it);

/** Whether a node has all pairs of ?node-meta. */
bool read_node_matches(const struct read *read, const char *node_name);

/** Whether a row passes the read's filter. */
static inline bool read_row_passes(const struct read *read, const void *row)
{
        return read->filter == NULL || row_filter_passes_record(read, row);
}

/** Add a row, unless the filter leaves it out; add one in any case; add all that a walk gives. */
void selection_add(struct selection *selection, const void *row);
void selection_append(struct selection *selection, const void *row);
void selection_add_all(struct selection *selection, struct store_iter *it);

/** Add the instances of a walk that the options ask for. @only_passing  and that are healthy. */
void selection_add_instances(struct selection *selection, struct store_iter *it, bool only_passing);
/** Begin a walk over a service's instances, or with options.connect over those of its mesh. */
void read_walk_service(const struct read *read, struct store_iter *it);

#endif
