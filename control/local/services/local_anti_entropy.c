#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/local/services/local_internal.h"
#include "control/state/fsm/virtual_ip.h"
#include "lictor/random.h"

// Anti-entropy: at intervals, and when local_drift.c asks, the catalog's records of this node are
// compared with the local state. Differences are pushed, and records that only the catalog has are
// removed. The agent is right about its node, except for the tags of services with
// EnableTagOverride.

// Clusters up to this size use the base interval, which is added once more for each doubling.
#define SCALE_FREE 128
// A removal counts as so many rows of LOCAL_SYNC_STEP.
#define REMOVAL_ROWS             8
#define READ_FAILURE_INTERVAL_MS 10000u

bool local_is_cluster_own(const char *service_id, const char *check_id)
{
        return strcmp(service_id, "consul") == 0 || strcmp(check_id, "serfHealth") == 0;
}

unsigned local_sync_scale(size_t node_count)
{
        unsigned scale = 1;

        for (size_t size = SCALE_FREE; size < node_count && scale < 64; size *= 2)
                scale++;
        return scale;
}

static uint64_t random_below(struct local_state *local, uint64_t bound)
{
        // Need not be secret: it only spreads the load of many agents.
        return random_next(&local->random) % bound;
}

uint64_t local_retry_delay_ms(struct local_state *local)
{
        uint64_t delay_ms = local->retry_ms;

        local->retry_ms = 2 * delay_ms < LOCAL_RETRY_MAX_MS ? 2 * delay_ms : LOCAL_RETRY_MAX_MS;
        return delay_ms + random_below(local, delay_ms);
}

uint64_t local_outage_delay_ms(struct local_state *local)
{
        return LOCAL_RETRY_MS + random_below(local, LOCAL_RETRY_MS);
}

uint64_t local_output_delay_ms(struct local_state *local)
{
        uint64_t interval_ms = local->output_interval_ms;

        return interval_ms / 2 + random_below(local, interval_ms);
}

static void on_sync_timer(uv_timer_t *timer)
{
        local_sync(timer->data);
}

void local_sync_soon(struct local_state *local)
{
        if (!local->closing)
                uv_timer_start(&local->sync_timer, on_sync_timer, local_retry_delay_ms(local), 0);
}

static void schedule(struct local_state *local)
{
        uint64_t spread_ms = (uint64_t)local_sync_scale(local->cluster_size) * LOCAL_SYNC_MS;

        uv_timer_start(&local->sync_timer, on_sync_timer,
                       LOCAL_SYNC_MS + random_below(local, spread_ms), 0);
}

bool local_same_service(const struct local_service_entry *entry,
                        const struct catalog_service *known)
{
        struct catalog_service own = entry->record->service;

        own.node = known->node;
        if (own.enable_tag_override)
                own.tags = known->tags;
        return virtual_ip_same_service(&own, known);
}

bool local_same_check(const struct local_check_entry *entry, const struct catalog_check *known)
{
        struct catalog_check own = entry->record->check;

        own.node = known->node;
        // The catalog fills these from the service.
        own.service_name = known->service_name;
        own.service_tags = known->service_tags;
        // A delayed change may differ until it is pushed.
        if (entry->push.slot != 0)
                own.output = known->output;
        return catalog_check_equal(&own, known);
}

// Compares a row of the catalog. returns  the work, in rows.
static unsigned compare_service(struct local_state *local, const struct catalog_service *known)
{
        struct local_service_entry *entry = local_find_service(local, known->id);

        if (entry == NULL && !local_is_cluster_own(known->id, "")) {
                local_push_removal(local, known->id, "", NULL, NULL);
                return REMOVAL_ROWS;
        }
        if (entry != NULL && entry->record->service.enable_tag_override)
                local_take_tags(local, entry, &known->tags);
        if (entry != NULL)
                entry->pushed = local_same_service(entry, known) ? entry->generation : 0;
        return 1;
}

static unsigned compare_check(struct local_state *local, const struct catalog_check *known)
{
        struct local_check_entry *entry = local_find_check(local, known->id);

        if (entry != NULL)
                entry->pushed = local_same_check(entry, known) ? entry->generation : 0;
        // Checks of a removed service are removed with it.
        if (entry != NULL || local_is_cluster_own("", known->id) ||
            (known->service_id[0] != '\0' && local_find_service(local, known->service_id) == NULL))
                return 1;
        local_push_removal(local, "", known->id, NULL, NULL);
        return REMOVAL_ROWS;
}

// --- A store is compared in steps, as a node may have any number of rows.

// Marks the entry at a position of the walk as unpushed, unless @store has a row of exactly its id.
static void mark_if_missing(struct local_state *local, const struct store *store, size_t position)
{
        const char *node = local->node->node.name, *id;
        union store_row row = {NULL};

        if (position < local->service_count) {
                id = local->services[position]->record->service.id;
                row.service = store != NULL ? store_service_get(store, node, id) : NULL;
                if (row.service == NULL || strcmp(row.service->service.id, id) != 0)
                        local->services[position]->pushed = 0;
                return;
        }
        position -= local->service_count;
        id = local->checks[position]->record->check.id;
        row.check = store != NULL ? store_check_get(store, node, id) : NULL;
        if (row.check == NULL || strcmp(row.check->check.id, id) != 0)
                local->checks[position]->pushed = 0;
}

// A removal may be applied at once and end a walk of the store, so each row is sought by its id.
static unsigned compare_next_row(struct local_state *local)
{
        struct local_comparison *c = &local->comparison;
        const bool is_service = c->phase == COMPARING_SERVICES;
        const union store_row row =
            store_row_after(c->store, is_service ? STORE_SERVICES : STORE_CHECKS,
                            local->node->node.name, c->last_id != NULL ? c->last_id : "");
        unsigned work;

        free(c->last_id);
        c->last_id = row.record == NULL
                         ? NULL
                         : strdup(is_service ? row.service->service.id : row.check->check.id);
        if (c->last_id == NULL) {
                c->phase = is_service ? COMPARING_CHECKS : COMPARING_NOTHING;
                return 1;
        }
        record_take(row.record);
        work = is_service ? compare_service(local, &row.service->service)
                          : compare_check(local, &row.check->check);
        record_release(row.record);
        return work;
}

static void compare_some(struct local_state *local)
{
        struct local_comparison *c = &local->comparison;

        for (unsigned work = 0; work < LOCAL_SYNC_STEP && c->phase != COMPARING_NOTHING; work++) {
                if (c->phase != COMPARING_OWN)
                        work += compare_next_row(local);
                else if (c->next < local->service_count + local->check_count)
                        mark_if_missing(local, c->store, c->next++);
                else
                        c->phase = COMPARING_SERVICES;
        }
        if (c->phase != COMPARING_NOTHING) {
                local_sync_step_soon(local);
                return;
        }
        local_push_all(local);
        if (c->is_due_again) {
                c->is_due_again = false;
                local_sync(local);
        }
}

static void on_step(uv_timer_t *timer)
{
        struct local_state *local = timer->data;

        if (local->comparison.phase != COMPARING_NOTHING)
                compare_some(local);
        else
                local_push_walk(local);
}

void local_sync_step_soon(struct local_state *local)
{
        if (!local->closing)
                uv_timer_start(&local->step_timer, on_step, 1, 0);
}

// --- A round.

static void compare_view(struct local_state *local, const struct local_catalog_view *view)
{
        for (size_t i = 0; i < local->service_count + local->check_count; i++)
                mark_if_missing(local, NULL, i);
        for (size_t i = 0; !local->row_is_anothers && i < view->service_count; i++)
                compare_service(local, view->services[i]);
        for (size_t i = 0; !local->row_is_anothers && i < view->check_count; i++)
                compare_check(local, view->checks[i]);
        local_push_all(local);
}

// A server holds a read while it has no leader, so that asking again soon costs it little.
static void retry_read(struct local_state *local, int error)
{
        uint64_t others;

        local->reads_told.interval_ms = READ_FAILURE_INTERVAL_MS;
        if (log_limit_allow(&local->reads_told, uv_now(local->options.loop), &others))
                log_warn(local->options.log, "agent", "Reading the catalog failed: error=\"%s\"",
                         error == -EAGAIN ? "no server answers for it yet" : strerror(-error));
        if (error == -EAGAIN)
                uv_timer_start(&local->sync_timer, on_sync_timer, local_outage_delay_ms(local), 0);
        else
                local_sync_soon(local);
}

static void on_catalog_read(void *arg, int error, const struct local_catalog_view *view)
{
        struct local_state *local = arg;
        struct local_comparison *c = &local->comparison;

        if (local->closing)
                goto release;
        if (error < 0) {
                retry_read(local, error);
                goto release;
        }
        if (view->node == NULL || !catalog_node_equal(&local->node->node, view->node))
                local->node_pushed = false;
        // While the catalog's node row has another node ID, compare nothing.
        local->row_is_anothers =
            view->node != NULL && strcmp(view->node->id, local->node->node.id) != 0;
        schedule(local);
        if (view->store == NULL || local->row_is_anothers) {
                c->phase = COMPARING_NOTHING;
                compare_view(local, view);
        } else if (c->phase != COMPARING_NOTHING) {
                c->is_due_again = true;
        } else {
                free(c->last_id);
                *c = (struct local_comparison){.store = view->store, .phase = COMPARING_OWN};
                compare_some(local);
        }
release:
        local_release(local);
}

void local_sync(struct local_state *local)
{
        struct local_catalog *catalog = local->options.catalog;

        if (local->closing)
                return;
        if (catalog == NULL) {
                local_push_all(local);
                return;
        }
        local->reference_count++;
        catalog->read_node(catalog, local->node->node.name, on_catalog_read, local);
}

void local_set_cluster_size(struct local_state *local, size_t node_count)
{
        local->cluster_size = node_count;
}
