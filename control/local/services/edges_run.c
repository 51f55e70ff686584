#include <stdlib.h>
#include <string.h>

#include "control/local/services/local_internal.h"

// Edges in a second that get a line of the log each; one more line counts the rest.
#define TOLD_MAX         10u
#define TOLD_INTERVAL_MS 1000u

static bool has_untold(const struct local_edges *edges)
{
        return edges->untold[CHECK_PASSING] > 0 || edges->untold[CHECK_WARNING] > 0 ||
               edges->untold[CHECK_CRITICAL] > 0;
}

static void tell_untold(struct local_state *local)
{
        const unsigned *untold = local->edges.untold;

        if (!has_untold(&local->edges))
                return;
        log_write(local->options.log, untold[CHECK_CRITICAL] > 0 ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
                  "agent", "More checks have changed: passing=%u warning=%u critical=%u",
                  untold[CHECK_PASSING], untold[CHECK_WARNING], untold[CHECK_CRITICAL]);
        memset(local->edges.untold, 0, sizeof(local->edges.untold));
}

static void tell(struct local_state *local, const struct check_edge *edge)
{
        struct local_edges *edges = &local->edges;
        const char *status = check_health_text(edge->health);
        struct local_check_entry *entry = edge->entry;

        if (local->now_ms >= edges->told_until_ms) {
                tell_untold(local);
                edges->told_until_ms = local->now_ms + TOLD_INTERVAL_MS;
                edges->told = 0;
        }
        // A flapping check takes no line from the others.
        if (entry->settle.slot != 0 || edges->told++ >= TOLD_MAX) {
                edges->untold[edge->health] += local_count_change(local, entry);
        } else if (edge->output == NULL) {
                local_report_change(local, entry, "missed TTL, is", status,
                                    entry->view.check.output);
        } else {
                local_report_change(local, entry, "is", status,
                                    local->discard_output ? "" : edge->output);
        }
}

static bool has_same_output(const struct local_state *local, const struct check_edge *edge)
{
        const char *output = edge->entry->view.check.output;

        if (local->discard_output)
                return true;
        if (edge->output == NULL)
                return strncmp(output, LOCAL_EXPIRED_TEXT, strlen(LOCAL_EXPIRED_TEXT)) == 0;
        return strcmp(output, edge->output) == 0;
}

static void apply(struct local_state *local, struct check_edge *edge)
{
        struct local_check_entry *entry = edge->entry;
        const char *status = check_health_text(edge->health);
        bool changes = strcmp(entry->view.check.status, status) != 0;

        if (changes && edges_hold(local, edge))
                return;
        if (!changes && has_same_output(local, edge)) {
                edges_cancel(edge);
                return;
        }
        if (changes) {
                tell(local, edge);
                edge->unanswered_stamp_ns = edge->stamp_ns;
                local->edges.figures.applied++;
        }
        if (edge->output == NULL)
                edge->output = local_expiry_output(entry);
        // The data plane will not report this edge again: without memory it has to wait.
        if (edge->output == NULL || local_set_check_state(local, entry, status, edge->output) < 0) {
                edge_queue_add(&local->edges.waiting, &edge->pending, edge);
                return;
        }
        edges_cancel(edge);
        edges_queue_push(local, edge);
        if (entry->view.ttl_ns > 0 && local->data_dir[0] != '\0')
                edge_queue_add(&local->edges.unsaved, &edge->unsaved, edge);
}

static void apply_waiting(struct local_state *local, size_t max)
{
        for (size_t i = 0; i < max && local->edges.waiting.count > 0; i++)
                apply(local, edge_queue_take(&local->edges.waiting));
}

static void save_states(struct local_state *local, size_t max)
{
        for (size_t i = 0; i < max && local->edges.unsaved.count > 0; i++) {
                const struct check_edge *edge = edge_queue_take(&local->edges.unsaved);

                local_files_save_state(local, edge->entry);
        }
}

void edges_turn(struct local_state *local, uint64_t now_ms)
{
        local->now_ms = now_ms;
        apply_waiting(local, EDGE_BATCH);
        if (edges_can_push(local))
                edges_push(local);
        if (local->edges.waiting.count == 0 && !edges_can_push(local))
                uv_idle_stop(&local->edges.idle);
        edges_want_tick(local);
}

static void on_turn(uv_idle_t *idle)
{
        edges_turn(idle->data, uv_now(idle->loop));
}

void edges_want_turn(struct local_state *local)
{
        if (!local->closing)
                uv_idle_start(&local->edges.idle, on_turn);
}

void edges_tick(struct local_state *local, uint64_t now_ms)
{
        struct local_edges *edges = &local->edges;
        bool is_behind = edges->waiting.count + edges->unpushed.count > EDGE_BATCH;

        local->now_ms = now_ms;
        // A file costs more than all the rest of an edge, so the catalog comes first.
        if (!local_disk_is_busy(local))
                save_states(local, is_behind ? 1 : EDGE_TICK_BURST);
        edges_step_loads(local);
        edges_review_held(local);
        if (now_ms >= edges->told_until_ms)
                tell_untold(local);
        if (edges->unsaved.count + edges->moving.count + edges->panicking.count == 0 &&
            !has_untold(edges))
                uv_timer_stop(&edges->tick);
}

static void on_tick(uv_timer_t *timer)
{
        edges_tick(timer->data, uv_now(timer->loop));
}

void edges_want_tick(struct local_state *local)
{
        if (!local->closing && !uv_is_active((uv_handle_t *)&local->edges.tick))
                uv_timer_start(&local->edges.tick, on_tick, EDGE_TICK_MS, EDGE_TICK_MS);
}

void edges_open(struct local_state *local)
{
        struct local_edges *edges = &local->edges;

        edge_queue_init(&edges->waiting);
        edge_queue_init(&edges->unpushed);
        edge_queue_init(&edges->unsaved);
        edge_queue_init(&edges->moving);
        edge_queue_init(&edges->panicking);
        uv_idle_init(local->options.loop, &edges->idle);
        uv_timer_init(local->options.loop, &edges->tick);
        uv_timer_init(local->options.loop, &edges->period_timer);
        edges->idle.data = edges->period_timer.data = edges->tick.data = local;
        local->reference_count += 3;
}

static void on_closed(uv_handle_t *handle)
{
        local_release(handle->data);
}

void edges_close(struct local_state *local)
{
        apply_waiting(local, local->edges.waiting.count);
        save_states(local, SIZE_MAX);
        tell_untold(local);
        local_set_ttl_owner(local, NULL);
        edges_set_panic_share(local, 0);
        edges_stop_listening(local);
        uv_close((uv_handle_t *)&local->edges.idle, on_closed);
        uv_close((uv_handle_t *)&local->edges.tick, on_closed);
        uv_close((uv_handle_t *)&local->edges.period_timer, on_closed);
}
