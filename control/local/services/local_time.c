#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/local/services/local_internal.h"

static void arm(struct local_state *local, struct deadline *deadline, uint64_t at_ms)
{
        timer_heap_set(&local->deadlines, deadline, at_ms);
        local_rearm_timer(local);
}

void local_arm_ttl(struct local_state *local, struct local_check_entry *entry)
{
        int64_t ttl_ms = entry->view.ttl_ns / 1000000;

        if (entry->view.ttl_ns <= 0 || (entry->edge != NULL && entry->edge->is_delegated))
                timer_heap_clear(&local->deadlines, &entry->ttl);
        else
                arm(local, &entry->ttl, local->now_ms + (uint64_t)(ttl_ms > 0 ? ttl_ms : 1));
}

void local_arm_reap(struct local_state *local, struct local_check_entry *entry)
{
        bool is_critical = strcmp(entry->record->check.status, "critical") == 0;
        int64_t after_ms = entry->reap_after_ms;

        if (after_ms <= 0 || !is_critical || entry->record->check.service_id[0] == '\0') {
                timer_heap_clear(&local->deadlines, &entry->reap);
                return;
        }
        // The time counts from when the check became critical.
        if (entry->reap.slot != 0)
                return;
        if (after_ms < LOCAL_REAP_MIN_MS)
                after_ms = LOCAL_REAP_MIN_MS;
        arm(local, &entry->reap, local->now_ms + (uint64_t)after_ms);
}

char *local_expiry_output(const struct local_check_entry *entry)
{
        const char *last = entry->record->check.output;
        char *output;

        if (last[0] == '\0')
                return strdup(LOCAL_EXPIRED_TEXT);
        if (asprintf(&output, LOCAL_EXPIRED_TEXT " (last output before timeout follows): %s",
                     last) < 0)
                return NULL;
        return output;
}

static void expire(struct local_state *local, struct local_check_entry *entry)
{
        char *output;

        // Expiries beyond one burst go the way of edges, in batches.
        if (local->is_behind) {
                edges_expire(local, entry);
                return;
        }
        local_report_change(local, entry, "missed TTL, is", "critical",
                            entry->record->check.output);
        output = local_expiry_output(entry);
        if (output != NULL && local_set_check_state(local, entry, "critical", output) == 0) {
                local_files_save_state(local, entry);
                local_push_check(local, entry, NULL, NULL);
        }
        free(output);
}

static void reap(struct local_state *local, struct local_check_entry *entry)
{
        struct local_service_entry *service =
            local_find_service(local, entry->record->check.service_id);

        if (service == NULL)
                return;
        log_info(local->options.log, "agent",
                 "check for service has been critical for too long; deregistered service: "
                 "service=%s check=%s",
                 service->record->service.id, entry->record->check.id);
        local_push_removal(local, service->record->service.id, "", NULL, NULL);
        local_forget_service(local, service);
}

static void run_one(struct local_state *local, const struct deadline *due)
{
        struct local_check_entry *entry = due->owner;

        if (local->is_held &&
            (due->kind == LOCAL_DEADLINE_TTL || due->kind == LOCAL_DEADLINE_ALIAS))
                return;
        switch ((enum local_deadline)due->kind) {
        case LOCAL_DEADLINE_TTL:
                expire(local, entry);
                break;
        case LOCAL_DEADLINE_REAP:
                reap(local, entry);
                break;
        case LOCAL_DEADLINE_PUSH:
                local_push_check(local, entry, NULL, NULL);
                break;
        case LOCAL_DEADLINE_SETTLE:
                local_report_settled(local, entry);
                break;
        case LOCAL_DEADLINE_ALIAS:
                local_run_alias(local, entry);
                break;
        case LOCAL_DEADLINE_ANSWER:
                local_push_answer(due->owner);
                break;
        case LOCAL_DEADLINE_DISK:
                local_ack_lose_patience(due->owner);
                break;
        }
}

void local_run_deadlines(struct local_state *local, uint64_t now_ms)
{
        const struct deadline *next;

        local->now_ms = now_ms;
        for (unsigned i = 0; i < LOCAL_DEADLINE_BURST; i++) {
                struct deadline *due = timer_heap_first(&local->deadlines);

                if (due == NULL || due->at_ms > now_ms) {
                        local->is_behind = false;
                        return;
                }
                timer_heap_clear(&local->deadlines, due);
                run_one(local, due);
        }
        next = timer_heap_first(&local->deadlines);
        local->is_behind = next != NULL && next->at_ms <= now_ms;
}

static void on_timer(uv_timer_t *timer)
{
        struct local_state *local = timer->data;

        uv_update_time(local->options.loop);
        local_run_deadlines(local, uv_now(local->options.loop));
        local_rearm_timer(local);
}

void local_rearm_timer(struct local_state *local)
{
        const struct deadline *first = timer_heap_first(&local->deadlines);
        uint64_t now_ms = uv_now(local->options.loop);

        if (local->closing || first == NULL)
                uv_timer_stop(&local->timer);
        else
                uv_timer_start(&local->timer, on_timer,
                               first->at_ms > now_ms ? first->at_ms - now_ms : 0, 0);
}

void local_hold_deadlines(struct local_state *local, bool is_held)
{
        local->is_held = is_held;
        if (is_held)
                return;
        uv_update_time(local->options.loop);
        local->now_ms = uv_now(local->options.loop);
        for (size_t i = 0; i < local->check_count; i++) {
                const char *output = local->checks[i]->record->check.output;

                if (strncmp(output, LOCAL_EXPIRED_TEXT, strlen(LOCAL_EXPIRED_TEXT)) != 0)
                        local_arm_ttl(local, local->checks[i]);
        }
        for (struct local_check_entry *entry = local->aliases; entry != NULL;
             entry = entry->next_alias)
                arm(local, &entry->alias, local->now_ms);
}
