#include "control/local/services/local.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/local/services/definition/sidecar.h"
#include "control/local/services/local_internal.h"

static void on_closed(uv_handle_t *handle)
{
        local_release(handle->data);
}

static void close_timers(struct local_state *local)
{
        local->closing = true;
        edges_close(local);
        local_stop_repairs(local);
        uv_close((uv_handle_t *)&local->drift.timer, on_closed);
        uv_close((uv_handle_t *)&local->step_timer, on_closed);
        uv_close((uv_handle_t *)&local->timer, on_closed);
        uv_close((uv_handle_t *)&local->retry_timer, on_closed);
        uv_close((uv_handle_t *)&local->sync_timer, on_closed);
}

int local_create(struct local_state **out, const struct local_options *options)
{
        struct local_state *local = calloc(1, sizeof(*local));
        int ret;

        if (local == NULL)
                return -ENOMEM;
        local->options = *options;
        if (options->files == NULL)
                local->options.files = &raft_posix_files;
        local->node_id = strdup(options->node_id);
        local->data_dir = strdup("");
        if (local->node_id == NULL || local->data_dir == NULL) {
                ret = -ENOMEM;
                goto free_local;
        }
        ret = local_disk_create(local);
        if (ret < 0)
                goto free_local;
        ret = uv_timer_init(options->loop, &local->timer);
        if (ret == 0)
                ret = uv_timer_init(options->loop, &local->retry_timer);
        if (ret == 0)
                ret = uv_timer_init(options->loop, &local->sync_timer);
        if (ret == 0)
                ret = uv_timer_init(options->loop, &local->step_timer);
        if (ret < 0)
                goto free_local;
        local->reference_count = 4;
        edges_open(local);
        local_drift_open(local);
        local->step_timer.data = local;
        local->timer.data = local->retry_timer.data = local->sync_timer.data = local;
        local->retry_ms = LOCAL_RETRY_MS;
        local->random = uv_hrtime();
        local->cluster_size = 1;
        local->watches = watch_hub_create(uv_hrtime());
        local->output_max = LOCAL_OUTPUT_MAX;
        ret = local_checks_open(local);
        if (ret < 0)
                goto close_timers;
        local->now_ms = uv_now(options->loop);
        if (options->catalog != NULL && options->catalog->listen != NULL)
                options->catalog->listen(options->catalog, local_on_catalog_change, local);
        *out = local;
        return 0;
close_timers:
        // The timers are in the loop already and have to be closed.
        close_timers(local);
        return ret;
free_local:
        local_disk_destroy(local);
        free(local->node_id);
        free(local->data_dir);
        free(local);
        return ret;
}

void local_release(struct local_state *local)
{
        if (--local->reference_count > 0)
                return;
        local_free_tables(local);
        local_disk_destroy(local);
        json_decref(local->expiries);
        free(local->comparison.last_id);
        watch_hub_destroy(local->watches);
        record_release(local->node != NULL ? &local->node->head : NULL);
        free(local->node_id);
        free(local->data_dir);
        free(local);
}

struct watch_hub *local_watches(const struct local_state *local)
{
        return local->watches;
}

void local_destroy(struct local_state *take_local)
{
        struct local_state *local = take_local;

        if (local == NULL)
                return;
        local->closing = true;
        local->now_ms = uv_now(local->options.loop);
        if (local->options.catalog != NULL && local->options.catalog->listen != NULL)
                local->options.catalog->listen(local->options.catalog, NULL, NULL);
        local_checks_close(local);
        local_files_save_expiries(local);
        close_timers(local);
}

static void fail(local_done_fn done, void *arg, unsigned status, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

static void fail(local_done_fn done, void *arg, unsigned status, const char *format, ...)
{
        struct local_result result = {.status = status};
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(result.text, sizeof(result.text), format, arguments);
        va_end(arguments);
        if (done != NULL)
                done(arg, &result);
}

static void succeed(local_done_fn done, void *arg)
{
        const struct local_result result = {.status = 200};

        if (done != NULL)
                done(arg, &result);
}

static void touch_clock(struct local_state *local)
{
        local->now_ms = uv_now(local->options.loop);
}

void local_register_service(struct local_state *local, const json_t *definition,
                            bool replace_checks, local_done_fn done, void *arg)
{
        local_register_with_sidecar(local, definition, NULL, replace_checks, done, arg);
}

void local_register_with_sidecar(struct local_state *local, const json_t *definition,
                                 const json_t *sidecar, bool replace_checks, local_done_fn done,
                                 void *arg)
{
        const struct definition_rules rules = {DEFINITION_REMOTE, local->scripts_remote,
                                               local->options.probes};
        const char *id = definition_service_id(definition);
        struct local_result refusal = {0};
        struct local_ack *receipt;

        touch_clock(local);
        if (definition_check_service(definition, &rules, &refusal) < 0 ||
            (sidecar != NULL && definition_check_sidecar(sidecar, &rules, &refusal) < 0)) {
                fail(done, arg, refusal.status, "%s", refusal.text);
                return;
        }
        receipt = local_ack_begin(local, done, arg);
        if (local_find_service(local, id) == NULL)
                local_ack_add(receipt, id, "");
        if (local_put_service(local, definition, false, replace_checks) < 0 ||
            (sidecar != NULL && local_put_service(local, sidecar, false, replace_checks) < 0)) {
                local_ack_refuse(receipt);
                return;
        }
        local_ack_save(receipt);
        if (sidecar != NULL)
                local_push_service(local, local_find_service(local, definition_service_id(sidecar)),
                                   NULL, NULL);
        local_push_service(local, local_find_service(local, id), local_ack_pushed, receipt);
}

void local_register_check(struct local_state *local, const json_t *definition, local_done_fn done,
                          void *arg)
{
        const struct definition_rules rules = {DEFINITION_REMOTE, local->scripts_remote,
                                               local->options.probes};
        const char *service_id = json_text(definition, "ServiceID");
        const char *id = definition_check_id(definition);
        struct local_result refusal = {0};
        struct local_ack *receipt;

        touch_clock(local);
        if (definition_check_check(definition, &rules, &refusal) < 0) {
                fail(done, arg, refusal.status, "%s", refusal.text);
                return;
        }
        if (service_id[0] != '\0' && local_find_service(local, service_id) == NULL) {
                fail(done, arg, 404, "ServiceID \"%.120s\" does not exist", service_id);
                return;
        }
        receipt = local_ack_begin(local, done, arg);
        if (local_find_check(local, id) == NULL)
                local_ack_add(receipt, "", id);
        if (local_put_check(local, definition, false) < 0) {
                local_ack_refuse(receipt);
                return;
        }
        local_ack_save(receipt);
        local_push_check(local, local_find_check(local, id), local_ack_pushed, receipt);
}

static void fail_unknown(local_done_fn done, void *arg, const char *kind, const char *id)
{
        fail(done, arg, 404,
             "Unknown %s ID \"%.120s\". Ensure that the %s ID is passed, not the %s name.", kind,
             id, kind, kind);
}

void local_deregister_service(struct local_state *local, const char *id, local_done_fn done,
                              void *arg)
{
        struct local_service_entry *entry = local_find_service(local, id);
        struct local_ack *receipt;

        touch_clock(local);
        if (id[0] == '\0') {
                fail_unknown(done, arg, "service", id);
        } else if (entry == NULL) {
                log_warn(local->options.log, "agent", "Failed to deregister service: service=%s",
                         id);
                succeed(done, arg);
        } else {
                receipt = local_ack_begin(local, done, arg);
                local_forget_service(local, entry);
                local_ack_save(receipt);
                local_push_removal(local, id, "", local_ack_pushed, receipt);
        }
}

static void remove_check(struct local_state *local, struct local_check_entry *entry,
                         local_done_fn done, void *arg)
{
        struct local_ack *receipt = local_ack_begin(local, done, arg);
        struct check_record *record = entry->record;

        record_take(&record->head);
        local_forget_check(local, entry);
        local_ack_save(receipt);
        local_push_removal(local, "", record->check.id, local_ack_pushed, receipt);
        record_release(&record->head);
}

void local_deregister_check(struct local_state *local, const char *id, local_done_fn done,
                            void *arg)
{
        struct local_check_entry *entry = local_find_check(local, id);

        touch_clock(local);
        if (id[0] == '\0') {
                fail_unknown(done, arg, "check", id);
        } else if (entry == NULL) {
                succeed(done, arg);
        } else {
                remove_check(local, entry, done, arg);
        }
}

// Whether a change may be pushed later: when only the output of a check differs.
static bool may_wait(const struct local_state *local, const struct local_check_entry *entry,
                     const char *status)
{
        return local->output_interval_ms > 0 && strcmp(entry->record->check.status, status) == 0 &&
               entry->pushed == entry->generation;
}

// A check is registered as critical, so its first failure changes only the output. That output is
// the only word on why a new service never came up.
static bool is_first_failure(const struct local_check_entry *entry, const char *status,
                             const char *output)
{
        return entry->changes == 0 && entry->record->check.output[0] == '\0' && output[0] != '\0' &&
               strcmp(status, "critical") == 0;
}

void local_update_ttl(struct local_state *local, const char *check_id, const char *status,
                      const char *output, local_done_fn done, void *arg)
{
        struct local_check_entry *entry = local_find_check(local, check_id);

        // Programs register anew when they are told this.
        if (entry == NULL) {
                fail_unknown(done, arg, "check", check_id);
                return;
        }
        if (entry->view.ttl_ns <= 0) {
                fail(done, arg, 500, "CheckID \"%.120s\" does not have associated TTL", check_id);
                return;
        }
        touch_clock(local);
        local_arm_ttl(local, entry);
        edges_note_renewal(local, entry, status);
        local_note_state(local, entry, status, output, done, arg);
}

void local_note_state(struct local_state *local, struct local_check_entry *entry,
                      const char *status, const char *output, local_done_fn done, void *arg)
{
        bool same, wait;

        if (local->discard_output)
                output = "";
        log_debug(local->options.log, "agent", "Check status updated: check=%s status=%s",
                  entry->record->check.id, status);
        same = strcmp(entry->record->check.status, status) == 0 &&
               strcmp(entry->record->check.output, output) == 0;
        wait = entry->push.slot != 0 ? strcmp(entry->record->check.status, status) == 0
                                     : may_wait(local, entry, status);
        // Without a saved state a check is critical after a restart, however it was registered.
        if (entry->view.ttl_ns > 0 && !entry->has_saved_state)
                same = false;
        if (same && (wait || entry->pushed == entry->generation)) {
                succeed(done, arg);
                return;
        }
        if (strcmp(entry->record->check.status, status) != 0 ||
            is_first_failure(entry, status, output)) {
                local_report_change(local, entry, "is", status, output);
                wait = false;
        }
        if (local_set_check_state(local, entry, status, output) < 0) {
                fail(done, arg, 500, "out of memory");
                return;
        }
        if (done != NULL) {
                struct local_ack *receipt = local_ack_begin(local, done, arg);

                local_files_save_state(local, entry);
                local_ack_save(receipt);
                done = local_ack_pushed;
                arg = receipt;
        } else {
                local_files_save_state(local, entry);
        }
        if (!wait) {
                timer_heap_clear(&local->deadlines, &entry->push);
                local_push_check(local, entry, done, arg);
                return;
        }
        if (entry->push.slot == 0) {
                timer_heap_set(&local->deadlines, &entry->push,
                               local->now_ms + local_output_delay_ms(local));
                local_rearm_timer(local);
        }
        succeed(done, arg);
}

static void end_maintenance(struct local_state *local, const char *check_id, local_done_fn done,
                            void *arg)
{
        struct local_check_entry *entry = local_find_check(local, check_id);

        if (entry == NULL) {
                succeed(done, arg);
                return;
        }
        remove_check(local, entry, done, arg);
}

static void begin_maintenance(struct local_state *local, const char *check_id,
                              const char *service_id, const char *reason, const char *token,
                              local_done_fn done, void *arg)
{
        struct local_ack *receipt = local_ack_begin(local, done, arg);

        local_ack_add(receipt, "", check_id);
        if (local_put_maintenance(local, check_id, service_id, reason, token) < 0) {
                local_ack_refuse(receipt);
                return;
        }
        local_ack_save(receipt);
        local_push_check(local, local_find_check(local, check_id), local_ack_pushed, receipt);
}

static void change_maintenance(struct local_state *local, const char *check_id,
                               const char *service_id, bool enable, const char *reason,
                               const char *token, local_done_fn done, void *arg)
{
        if (!enable)
                end_maintenance(local, check_id, done, arg);
        else if (local_find_check(local, check_id) != NULL)
                succeed(done, arg);
        else
                begin_maintenance(local, check_id, service_id, reason, token, done, arg);
}

void local_set_maintenance(struct local_state *local, const char *service_id, bool enable,
                           const char *reason, const char *token, local_done_fn done, void *arg)
{
        char *check_id;

        touch_clock(local);
        if (service_id[0] == '\0') {
                change_maintenance(local, "_node_maintenance", "", enable, reason, token, done,
                                   arg);
        } else if (local_find_service(local, service_id) == NULL) {
                fail_unknown(done, arg, "service", service_id);
        } else if (asprintf(&check_id, "_service_maintenance:%s", service_id) < 0) {
                fail(done, arg, 500, "out of memory");
        } else {
                change_maintenance(local, check_id, service_id, enable, reason, token, done, arg);
                free(check_id);
        }
}
