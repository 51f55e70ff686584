#ifndef CONTROL_STATE_SUMMARY_SUMMARY_INTERNAL_H
#define CONTROL_STATE_SUMMARY_SUMMARY_INTERNAL_H

#include "control/state/acl/visible.h"
#include "control/state/summary/summary.h"

/** Passing for NULL. An unknown status counts as a warning, as it does in DNS. */
enum store_health summary_health(const struct check_record *check);
const char *summary_status(const struct check_record *check);

/** The check that explains a row better; either may be NULL. */
const struct check_record *summary_worse(enum summary_kind kind, const struct check_record *a,
                                         const struct check_record *b);
/** The worst check of an instance or, with @service_id "", of a node; NULL if all pass. */
const struct check_record *summary_worst(const struct store *store, const char *node,
                                         const char *service_id);

/** Write a row into an open array. returns  false if the reader sees none of this name. */
bool summary_write_row(struct summary_view *view, enum summary_kind kind, const char *name,
                       struct json_writer *w);

/** Write a member unless it is 0 or empty. */
void summary_put_count(struct json_writer *w, const char *key, uint64_t count);
void summary_put_text(struct json_writer *w, const char *key, const char *text);
/** Write a list, even an empty one. */
void summary_put_list(struct json_writer *w, const char *key, struct text_list list);

// For a caller who may see no row, the first hidden one settles the answer.
static inline bool summary_is_settled(const struct summary_view *view, bool is_barred)
{
        return is_barred && view->is_filtered;
}

static inline bool summary_sees(struct summary_view *view, const struct record *record)
{
        if (acl_sees(view->identity, record))
                return true;
        view->is_filtered = true;
        return false;
}

#endif
