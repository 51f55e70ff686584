#ifndef LICTOR_REQUESTS_QUERY_CHANGE_H
#define LICTOR_REQUESTS_QUERY_CHANGE_H

/** Changes of prepared queries, checked as Consul checks them whichever way they are asked for.
 * Pure. */

#include <jansson.h>

#include "control/base/bytes/arena.h"
#include "control/state/fsm/command.h"
#include "control/state/store/store_write.h"

/* Consul says this before errors that it finds only when the change is in its log. */
#define QUERY_APPLY_TEXT "raft apply failed: "

/* A command to be proposed, with what it points to. */
struct query_change {
        struct command command;
        json_t *definition;
        struct arena arena;
};

enum query_op {
        QUERY_CREATE,
        QUERY_REPLACE,
        QUERY_REPLACE_UNSEEN, /* the store is a copy that need not have the query yet */
};

/**
 * Make the command that creates a query or replaces one.
 * @body    the definition, as api_query_schema leaves it.
 * @id      of the new query, or of the one to be replaced.
 * returns  0, or -EINVAL with @error set; @out is to be ended with query_change_fini in any case.
 */
int query_change_set(struct query_change *out, enum query_op op, const struct store *store,
                     const json_t *body, const char *id, struct error *error);

/** Likewise the command that deletes a query; the ID is borrowed. */
int query_change_delete(struct query_change *out, const char *id, struct error *error);

/** Free what the command points to. */
void query_change_fini(struct query_change *change);

/** Whether a text can be a query's ID. returns  0, or -EINVAL with @error set. */
int query_id_check(const char *id, struct error *error);

#endif
