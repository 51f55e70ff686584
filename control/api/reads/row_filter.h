#ifndef LICTOR_API_READS_ROW_FILTER_H
#define LICTOR_API_READS_ROW_FILTER_H

/** Filters on the catalog's records, with the results that they would have on their JSON. Pure. */

#include "control/api/reads/reads.h"

/* The parts of a row. Those that its shape has and that are NULL are looked up when needed. */
struct filter_row {
        const struct catalog_node *node;
        const struct catalog_service *service;
        const struct catalog_check *check;
};

/** Find the fields that a filter's selectors name in rows of a shape. NULL is allowed. */
void row_filter_bind(struct filter *filter, enum read_rows rows);

/** Whether a row passes the read's filter, which has been bound. */
bool row_filter_passes(const struct read *read, struct filter_row row);
/** Likewise for the record of a node, service or check. */
bool row_filter_passes_record(const struct read *read, const struct record *record);

#endif
