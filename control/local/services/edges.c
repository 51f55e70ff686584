#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"

static enum check_health health_of(const char *status)
{
        if (strcmp(status, "passing") == 0)
                return CHECK_PASSING;
        return strcmp(status, "warning") == 0 ? CHECK_WARNING : CHECK_CRITICAL;
}

struct check_edge *edges_get(struct local_check_entry *entry)
{
        if (entry->edge == NULL) {
                entry->edge = memory_get(sizeof(*entry->edge));
                *entry->edge = (struct check_edge){.entry = entry, .reference_count = 1};
        }
        return entry->edge;
}

void edges_release(struct check_edge *edge)
{
        if (--edge->reference_count == 0)
                free(edge);
}

void edges_cancel(struct check_edge *edge)
{
        edge_queue_leave(&edge->pending);
        free(edge->output);
        edge->output = NULL;
}

// --- Delegation.

void local_set_ttl_owner(struct local_state *local, const struct local_ttl_owner *owner)
{
        local->edges.owner = owner != NULL ? *owner : (struct local_ttl_owner){0};
}

int local_delegate_ttl(struct local_state *local, const char *check_id, uint32_t slot,
                       struct local_check_entry **out)
{
        struct local_check_entry *entry = local_find_check(local, check_id);
        struct check_edge *edge;

        if (entry == NULL)
                return -ENOENT;
        if (entry->view.ttl_ns <= 0)
                return -EINVAL;
        edge = edges_get(entry);
        if (edge->is_delegated)
                return -EEXIST;
        edge->is_delegated = true;
        edge->slot = slot;
        timer_heap_clear(&local->deadlines, &entry->ttl);
        // A check that was registered as passing may never see an edge, and without a saved state
        // it would be critical after a restart. One in the configuration gets its status from
        // there.
        if (!entry->has_saved_state && !entry->view.from_config &&
            local_entry_health(entry) != CHECK_CRITICAL) {
                local_files_save_state(local, entry);
                entry->has_saved_state = true;
        }
        *out = entry;
        return 0;
}

void local_reclaim_ttl(struct local_state *local, struct local_check_entry *entry)
{
        edges_get(entry)->is_delegated = false;
        local_report_load(local, entry, 0);
        local->now_ms = uv_now(local->options.loop);
        local_arm_ttl(local, entry);
}

bool local_delegated_slot(const struct local_state *local, const char *check_id, uint32_t *slot)
{
        const struct local_check_entry *entry = local_find_check(local, check_id);

        if (entry == NULL || entry->edge == NULL || !entry->edge->is_delegated)
                return false;
        *slot = entry->edge->slot;
        return true;
}

static void end_delegation(struct local_state *local, struct check_edge *edge)
{
        const struct local_ttl_owner *owner = &local->edges.owner;

        if (edge->is_delegated && owner->removed != NULL)
                owner->removed(owner->arg, edge->slot);
        edge->is_delegated = false;
        edges_cancel(edge);
        local_report_load(local, edge->entry, 0);
}

void edges_note_renewal(struct local_state *local, struct local_check_entry *entry,
                        const char *status)
{
        const struct local_ttl_owner *owner = &local->edges.owner;
        struct check_edge *edge = entry->edge;

        if (edge == NULL)
                return;
        edges_cancel(edge);
        if (strcmp(entry->view.check.status, status) != 0)
                edge->unanswered_stamp_ns = 0;
        if (edge->is_delegated && owner->renewed != NULL)
                owner->renewed(owner->arg, edge->slot, health_of(status));
}

void edges_note_definition(struct local_state *local, struct local_check_entry *entry, bool is_new)
{
        const struct local_ttl_owner *owner = &local->edges.owner;
        struct check_edge *edge = entry->edge;

        if (edge == NULL)
                return;
        if (edge->is_delegated && entry->view.ttl_ns > 0) {
                // A held edge is judged again, as the check may belong to another service now.
                if (is_new && edge->pending.queue != NULL) {
                        edge_queue_add(&local->edges.waiting, &edge->pending, edge);
                        edges_want_turn(local);
                }
                if (owner->redefined != NULL)
                        owner->redefined(owner->arg, edge->slot, entry->view.ttl_ns);
        } else if (is_new) {
                end_delegation(local, edge);
        }
}

void edges_note_removal(struct local_state *local, struct local_check_entry *entry)
{
        struct check_edge *edge = entry->edge;

        if (edge == NULL)
                return;
        end_delegation(local, edge);
        edge_queue_leave(&edge->unpushed);
        edge_queue_leave(&edge->unsaved);
        edge->entry = NULL;
        entry->edge = NULL;
        edges_release(edge);
}

// --- Reports.

const struct local_check *local_entry_check(const struct local_check_entry *entry)
{
        return &entry->view;
}

enum check_health local_entry_health(const struct local_check_entry *entry)
{
        if (entry->edge != NULL && entry->edge->pending.queue != NULL)
                return entry->edge->health;
        return health_of(entry->view.check.status);
}

static void queue_edge(struct local_state *local, struct check_edge *edge, enum check_health health,
                       char *take_output, uint64_t stamp_ns)
{
        free(edge->output);
        edge->output = take_output;
        edge->is_confirmed = false;
        // A repeated report leaves the edge where it is, waiting or held.
        if (edge->pending.queue != NULL && edge->health == health)
                return;
        edge->health = health;
        edge->stamp_ns = stamp_ns;
        edge_queue_add(&local->edges.waiting, &edge->pending, edge);
        edges_want_turn(local);
}

void local_report_edge(struct local_state *local, struct local_check_entry *entry,
                       enum check_health health, const char *output, uint64_t stamp_ns)
{
        size_t size = strlen(output) + 1;

        queue_edge(local, edges_get(entry), health, memcpy(memory_get(size), output, size),
                   stamp_ns);
}

void local_report_expiry(struct local_state *local, struct local_check_entry *entry,
                         uint64_t stamp_ns)
{
        queue_edge(local, edges_get(entry), CHECK_CRITICAL, NULL, stamp_ns);
}

void local_confirm_edge(struct local_state *local, struct local_check_entry *entry)
{
        struct check_edge *edge = entry->edge;

        if (edge == NULL || edge->pending.queue == NULL)
                return;
        edge->is_confirmed = true;
        edge_queue_add(&local->edges.waiting, &edge->pending, edge);
        edges_want_turn(local);
}

void edges_expire(struct local_state *local, struct local_check_entry *entry)
{
        local_report_expiry(local, entry, 0);
        local_confirm_edge(local, entry);
}

void local_edge_metrics(const struct local_state *local, struct local_edge_metrics *out)
{
        *out = local->edges.figures;
        out->backlog = local->edges.waiting.count + local->edges.unpushed.count;
        out->held = edges_held_count(local);
        out->panicking_services = local->edges.panicking.count;
}
