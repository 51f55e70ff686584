#ifndef CONTROL_STATE_SUMMARY_SUMMARY_H
#define CONTROL_STATE_SUMMARY_SUMMARY_H

/**
 * The health of services and nodes, summed up for people (docs/http-api.md). Pure.
 * The writers add members to an open JSON object.
 */

#include "control/base/json/json_writer.h"
#include "control/state/acl/identity.h"
#include "control/state/store/store.h"

enum summary_kind { SUMMARY_SERVICES, SUMMARY_NODES };

/* A store as one reader sees it. */
struct summary_view {
        const struct store *store;
        const struct acl_identity *identity;
        bool is_filtered; /* set when something was hidden */
};

/* A ring of the latest changes that may alter a row of a list. */
struct summary_changes;

#define SUMMARY_CHANGES_MAX 16384u

/** Listen to a store. returns  NULL without a free listener. */
struct summary_changes *summary_changes_create(struct store *store);
/** NULL is allowed. */
void summary_changes_destroy(struct summary_changes *take_changes);
/** How many changes there have been. */
uint64_t summary_changes_position(const struct summary_changes *changes);
/** Whether all changes from a position on are still known. */
bool summary_changes_reach(const struct summary_changes *changes, uint64_t position);

/** Write every row of a list. */
void summary_write_list(struct summary_view *view, enum summary_kind kind, struct json_writer *w);
/** Write the rows that changed or were removed since a position that is in reach. */
void summary_write_changes(struct summary_view *view, enum summary_kind kind,
                           const struct summary_changes *changes, uint64_t position,
                           struct json_writer *w);

/** Write one service or node with all its checks. */
void summary_write_service(struct summary_view *view, const char *name, struct json_writer *w);
void summary_write_node(struct summary_view *view, const char *name, struct json_writer *w);

/** Write a check as an object with the first line of its output. */
void summary_write_brief_check(struct json_writer *w, const struct check_record *record);

#endif
