#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"

// Watches the node's rows in the store, and starts anti-entropy when one has drifted from the local
// state. A row that differs may only be the echo of an earlier report, so it is looked at once more
// after a while.

#define LOOK_AGAIN_MS 1000u
// Rows that wait for that; more of them start anti-entropy in any case.
#define SUSPECTS_MAX 1024u
// Back-off against another writer who keeps changing the rows.
#define REPAIRS_PER_S 0.2
#define REPAIR_BURST  20

enum drift { DRIFT_NONE, DRIFT_FOUND, DRIFT_UNANSWERED /* while a report is on its way */ };

static enum drift verdict(bool is_same, uint32_t pushed, uint32_t generation)
{
        return is_same ? DRIFT_NONE : pushed == generation ? DRIFT_FOUND : DRIFT_UNANSWERED;
}

// @known  the catalog's row, or NULL; here and below.
static enum drift drift_of_service(const struct local_state *local, const char *id,
                                   const struct catalog_service *known)
{
        const struct local_service_entry *entry =
            local_find_service(local, known != NULL ? known->id : id);

        if (entry == NULL)
                return known != NULL && !local_is_cluster_own(id, "") ? DRIFT_FOUND : DRIFT_NONE;
        return verdict(known != NULL && local_same_service(entry, known), entry->pushed,
                       entry->generation);
}

static enum drift drift_of_check(const struct local_state *local, const char *id,
                                 const struct catalog_check *known)
{
        const struct local_check_entry *entry =
            local_find_check(local, known != NULL ? known->id : id);

        if (entry == NULL)
                return known != NULL && !local_is_cluster_own("", id) ? DRIFT_FOUND : DRIFT_NONE;
        // A delayed output is no report on its way.
        return verdict(known != NULL && local_same_check(entry, known),
                       entry->push.slot != 0 ? entry->generation : entry->pushed,
                       entry->generation);
}

static const struct catalog_service *service_in(const struct service_record *row)
{
        return row != NULL ? &row->service : NULL;
}

static const struct catalog_check *check_in(const struct check_record *row)
{
        return row != NULL ? &row->check : NULL;
}

// Compares the store's present version of a row, which may have been deleted since.
static enum drift drift_of(const struct local_state *local, union store_row row)
{
        const struct store *store = local->options.store;
        const char *name = local->node->node.name;
        const struct node_record *node;

        if (row.record->kind == RECORD_SERVICE)
                return drift_of_service(
                    local, row.service->service.id,
                    service_in(store_service_get(store, name, row.service->service.id)));
        if (row.record->kind == RECORD_CHECK)
                return drift_of_check(local, row.check->check.id,
                                      check_in(store_check_get(store, name, row.check->check.id)));
        node = store_node_get(store, name);
        return verdict(node != NULL && catalog_node_equal(&local->node->node, &node->node),
                       local->node_pushed, true);
}

// Whether the change itself leaves the row as the agent has it, which saves a look-up.
static bool agrees(const struct local_state *local, const struct store_change *change)
{
        const union store_row after = change->after, before = change->before;

        if (change->table == STORE_SERVICES)
                return drift_of_service(local,
                                        (after.record != NULL ? after : before).service->service.id,
                                        service_in(after.service)) == DRIFT_NONE;
        if (change->table == STORE_CHECKS)
                return drift_of_check(local,
                                      (after.record != NULL ? after : before).check->check.id,
                                      check_in(after.check)) == DRIFT_NONE;
        return after.node != NULL && catalog_node_equal(&local->node->node, &after.node->node);
}

static void drop_suspects(struct local_drift *drift)
{
        while (drift->suspect_count > 0)
                record_release(drift->suspects[--drift->suspect_count].record);
}

static void on_timer(uv_timer_t *timer)
{
        struct local_state *local = timer->data;
        struct local_drift *drift = &local->drift;
        size_t kept = 0;

        if (local->is_held)
                return;
        for (size_t i = 0; i < drift->suspect_count; i++) {
                const enum drift found = drift_of(local, drift->suspects[i]);

                drift->is_found |= found == DRIFT_FOUND;
                if (found == DRIFT_UNANSWERED)
                        drift->suspects[kept++] = drift->suspects[i];
                else
                        record_release(drift->suspects[i].record);
        }
        drift->suspect_count = kept;
        if (!drift->is_found && kept == 0)
                uv_timer_stop(timer);
        if (drift->is_found && rate_limit_take(&drift->repairs, uv_now(local->options.loop))) {
                drift->is_found = false;
                drop_suspects(drift);
                uv_timer_stop(timer);
                local_sync(local);
        }
}

static void arm(struct local_state *local)
{
        if (!uv_is_active((uv_handle_t *)&local->drift.timer))
                uv_timer_start(&local->drift.timer, on_timer, LOOK_AGAIN_MS, LOOK_AGAIN_MS);
}

static void suspect(struct local_state *local, union store_row row)
{
        struct local_drift *drift = &local->drift;

        arm(local);
        if (drift->suspect_count == SUSPECTS_MAX) {
                drift->is_found = true;
                return;
        }
        ARRAY_RESERVE(drift->suspects, drift->suspect_count, drift->suspect_capacity);
        record_take(row.record);
        drift->suspects[drift->suspect_count++] = row;
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct local_state *local = arg;

        (void)index;
        // The rows of another node of this name are not compared; retries go on meanwhile.
        if (local->node == NULL || local->row_is_anothers)
                return;
        for (const struct store_change *c = changes; c < changes + count; c++)
                if (c->table <= STORE_CHECKS && !local->drift.is_found &&
                    strcasecmp(c->node, local->node->node.name) == 0 && !agrees(local, c))
                        suspect(local, c->after.record != NULL ? c->after : c->before);
}

// A row is missed once: if the last review had it, or if it is new and nothing is hidden. Others
// may be refused by ACLs, or be hidden from the reader for good.
static bool is_missed(uint32_t *listed_in, uint32_t review, bool is_expected)
{
        if (*listed_in == 0 ? !is_expected : *listed_in != review - 1)
                return false;
        *listed_in = UINT32_MAX;
        return true;
}

static bool misses_rows(struct local_state *local, uint32_t review, bool is_whole)
{
        bool misses = is_missed(&local->drift.node_listed_in, review, false);

        for (size_t i = 0; i < local->service_count; i++) {
                struct local_service_entry *entry = local->services[i];

                misses |= is_missed(&entry->listed_in, review,
                                    is_whole && entry->pushed == entry->generation);
        }
        for (size_t i = 0; i < local->check_count; i++) {
                struct local_check_entry *entry = local->checks[i];

                misses |= is_missed(&entry->listed_in, review,
                                    is_whole && entry->pushed == entry->generation);
        }
        return misses;
}

void local_review(struct local_state *local, const struct local_catalog_view *view,
                  bool is_filtered)
{
        struct local_drift *drift = &local->drift;
        const uint32_t review = ++drift->review_count;
        bool is_found = false;

        if (!drift->listens || local->node == NULL || local->row_is_anothers)
                return;
        if (view->node != NULL) {
                drift->node_listed_in = review;
                is_found =
                    local->node_pushed && !catalog_node_equal(&local->node->node, view->node);
        }
        for (size_t i = 0; i < view->service_count; i++) {
                const struct catalog_service *known = view->services[i];
                struct local_service_entry *entry = local_find_service(local, known->id);

                is_found |= drift_of_service(local, known->id, known) == DRIFT_FOUND;
                if (entry != NULL)
                        entry->listed_in = review;
        }
        for (size_t i = 0; i < view->check_count; i++) {
                const struct catalog_check *known = view->checks[i];
                struct local_check_entry *entry = local_find_check(local, known->id);

                is_found |= drift_of_check(local, known->id, known) == DRIFT_FOUND;
                if (entry != NULL)
                        entry->listed_in = review;
        }
        if (misses_rows(local, review, view->node != NULL && !is_filtered) || is_found) {
                drift->is_found = true;
                arm(local);
        }
}

void local_drift_open(struct local_state *local)
{
        struct local_drift *drift = &local->drift;

        uv_timer_init(local->options.loop, &drift->timer);
        drift->timer.data = local;
        local->reference_count++;
        rate_limit_init(&drift->repairs, REPAIRS_PER_S, REPAIR_BURST, uv_now(local->options.loop));
        drift->listens = local->options.catalog != NULL && local->options.store != NULL &&
                         store_listen_in_parts(local->options.store, on_changes, local) == 0;
}

void local_stop_repairs(struct local_state *local)
{
        struct local_drift *drift = &local->drift;

        if (drift->listens)
                store_unlisten(local->options.store, on_changes, local);
        drift->listens = false;
        uv_timer_stop(&drift->timer);
        drop_suspects(drift);
        free(drift->suspects);
        drift->suspects = NULL;
}
