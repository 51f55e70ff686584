// Work that does not fit into the turn of the change that causes it. Entries are always compiled
// from the store's present state, so later changes may overtake what waits here.

#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher_internal.h"
#include "control/dns/publisher/publisher_repeated.h"
#include <stdlib.h>
#include <string.h>

// Rows noted in one step. Each may have a whole small service compiled.
#define ROWS_STEP 48u
// Rows that a step passes over without noting them.
#define SKIPPED_STEP 2048u

struct backlog_item {
        STAILQ_ENTRY(backlog_item) link;
        enum backlog_walk walk;
        struct store_change
            change;           // a reference to each row; of a walk, after is the last one seen
        bool compares_rights; // only rows that these and the present rights see differently
        struct acl_identity *former; // held
        char name[];
};

static struct backlog_item *add_item(struct publisher *p, enum backlog_walk walk, const char *name)
{
        const size_t size = strlen(name) + 1;
        struct backlog_item *item = memory_get_zeroed(1, sizeof(*item) + size);

        // Names of templates do not wait for steps: the slow path compiles the present state.
        repeated_withdraw_all(p);
        item->walk = walk;
        memcpy(item->name, name, size);
        STAILQ_INSERT_TAIL(walk == WALK_NONE ? &p->backlog.changes : &p->backlog.walks, item, link);
        if (!p->backlog.is_awake)
                p->backlog.wake(p->backlog.arg);
        p->backlog.is_awake = true;
        return item;
}

static void drop_first(struct backlog_items *items)
{
        struct backlog_item *item = STAILQ_FIRST(items);

        STAILQ_REMOVE_HEAD(items, link);
        record_release(item->change.before.record);
        record_release(item->change.after.record);
        acl_identity_release(item->former);
        free(item);
}

void backlog_add_change(struct publisher *p, const struct store_change *change)
{
        add_item(p, WALK_NONE, "")->change = *change;
        record_take(change->before.record);
        record_take(change->after.record);
}

void backlog_add_walk(struct publisher *p, enum backlog_walk walk, const char *name)
{
        const struct backlog_item *item;

        // One that has not begun will see the same rows.
        STAILQ_FOREACH(item, &p->backlog.walks, link)
        {
                if (item->walk == walk && item->change.after.record == NULL &&
                    !item->compares_rights && strcmp(item->name, name) == 0)
                        return;
        }
        add_item(p, walk, name);
}

void backlog_add_rights(struct publisher *p, const struct acl_identity *former)
{
        for (enum backlog_walk walk = WALK_NODES; walk <= WALK_SERVICES; walk++) {
                struct backlog_item *item = add_item(p, walk, "");

                item->compares_rights = true;
                item->former = acl_identity_hold(former);
        }
}

static void resume(const struct store *s, const struct backlog_item *item, struct store_iter *it)
{
        const union store_row last = item->change.after;

        switch (item->walk) {
        case WALK_NODES:
                store_nodes(s, it);
                break;
        case WALK_SERVICES:
                store_services(s, it);
                break;
        case WALK_QUERIES:
                store_queries(s, it);
                break;
        case WALK_SERVICES_OF_NODE:
                store_services_of_node(s, item->name, it);
                break;
        case WALK_INSTANCES:
                store_instances(s, item->name, it);
                break;
        default:
                store_queries_of_service(s, item->name, it);
        }
        if (last.record != NULL)
                store_iter_resume(s, it, last);
}

static void note_row(struct publisher *p, union store_row row)
{
        if (row.record->kind == RECORD_NODE)
                dirty_note_node(&p->dirty, row.node);
        else if (row.record->kind == RECORD_SERVICE)
                dirty_note_service(&p->dirty, row.service);
        else
                dirty_note(&p->dirty, p->store,
                           &(struct store_change){.table = STORE_QUERIES, .after = row});
}

// Walks take turns, so that a long one does not hold up the others.
static void step_walk(struct publisher *p)
{
        struct backlog_item *item = STAILQ_FIRST(&p->backlog.walks);
        union store_row row = {NULL};
        struct store_iter it;

        resume(p->store, item, &it);
        for (unsigned seen = 0; seen < SKIPPED_STEP && dirty_size(&p->dirty) < ROWS_STEP; seen++) {
                row.record = btree_cursor_next(&it.cursor, NULL, NULL);
                if (row.record == NULL) {
                        drop_first(&p->backlog.walks);
                        return;
                }
                if (!item->compares_rights ||
                    acl_sees(item->former, row.record) != acl_sees(p->rights.identity, row.record))
                        note_row(p, row);
        }
        record_take(row.record);
        record_release(item->change.after.record);
        item->change.after = row;
        STAILQ_REMOVE_HEAD(&p->backlog.walks, link);
        STAILQ_INSERT_TAIL(&p->backlog.walks, item, link);
}

// The changes are dropped last, as the noted texts are theirs.
static void step_changes(struct publisher *p)
{
        const struct backlog_item *item = STAILQ_FIRST(&p->backlog.changes);
        unsigned count = 0;

        for (; item != NULL && count < ROWS_STEP && dirty_size(&p->dirty) < ROWS_STEP; count++) {
                publisher_note_change(p, &item->change);
                item = STAILQ_NEXT(item, link);
        }
        publisher_publish_dirty(p);
        while (count-- > 0)
                drop_first(&p->backlog.changes);
}

static void end_filling(struct publisher *p)
{
        p->backlog.fills_table = false;
        if (publisher_set_zone(p, &p->config.zone) == 0)
                return;
        // The end of the next steps tries again.
        p->backlog.fills_table = true;
        p->stats.entries_failed++;
}

// Changes go first, as a walk may take seconds.
bool publisher_step(struct publisher *p)
{
        publisher_flush(p);
        if (!STAILQ_EMPTY(&p->backlog.changes)) {
                step_changes(p);
        } else if (!STAILQ_EMPTY(&p->backlog.walks)) {
                step_walk(p);
                publisher_flush(p);
        }
        p->backlog.is_awake =
            !STAILQ_EMPTY(&p->backlog.changes) || !STAILQ_EMPTY(&p->backlog.walks);
        if (!p->backlog.is_awake && p->backlog.fills_table)
                end_filling(p);
        return p->backlog.is_awake;
}

void publisher_work_in_steps(struct publisher *p, void (*wake)(void *arg), void *arg)
{
        p->backlog.wake = wake;
        p->backlog.arg = arg;
        p->dirty.defers = true;
}

void backlog_init(struct backlog *backlog)
{
        STAILQ_INIT(&backlog->changes);
        STAILQ_INIT(&backlog->walks);
}

void backlog_fini(struct backlog *backlog)
{
        while (!STAILQ_EMPTY(&backlog->changes))
                drop_first(&backlog->changes);
        while (!STAILQ_EMPTY(&backlog->walks))
                drop_first(&backlog->walks);
}
