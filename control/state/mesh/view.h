#ifndef CONTROL_STATE_MESH_VIEW_H
#define CONTROL_STATE_MESH_VIEW_H

/**
 * A view of the store's documents as JSON, with changes laid over them. It records what has been
 * read: that is what a blocking query watches, and what a change makes its conditions. Pure; valid
 * until the store changes.
 */

#include "control/state/fsm/documents.h"
#include "control/state/mesh/value.h"

/* Zeroed but for the store. */
struct mesh_view {
        const struct store *store;
        json_t *read;       /* by kind and lower-cased name: the value or null */
        json_t *scanned;    /* by kind that was read whole: its index then */
        json_t *changed;    /* as read; null deletes */
        bool hides_changes; /* for a while, to compare with the stored state */
};

/** Free what it holds. */
void mesh_view_fini(struct mesh_view *view);

/** A stored document with Hash, CreateIndex and ModifyIndex; a new reference. */
json_t *mesh_document_load(const struct document_record *record);

/** One document, or NULL. Borrowed from the view, and not to be changed. */
json_t *mesh_view_get(struct mesh_view *view, const char *kind, const char *name);
/**
 * The stored documents of a kind, with their changes, as a new list.
 * @mention  unless NULL, only those in which this is a whole key or text; others are not parsed.
 */
json_t *mesh_view_list(struct mesh_view *view, const char *kind, const char *mention);
/** Change a document. @value  shared; NULL deletes. */
void mesh_view_set(struct mesh_view *view, const char *kind, const char *name, json_t *value);
/** Whether that has been done. */
bool mesh_view_is_set(const struct mesh_view *view, const char *kind, const char *name);

/** Make the command: a check for all that was read, then the changes. Its memory is the arena's. */
struct command_documents mesh_view_command(const struct mesh_view *view, struct arena *arena);

/** The last index that changed a config entry or a virtual address; at least 1. */
uint64_t mesh_index(const struct store *store);

#endif
