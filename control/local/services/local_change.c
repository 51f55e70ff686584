#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/utf8.h"
#include "control/local/services/definition/sidecar.h"
#include "control/local/services/local_internal.h"

static void set_record(struct local_state *local, struct local_check_entry *entry,
                       struct check_record *record)
{
        const char *service_id = record->check.service_id;
        bool moves =
            entry->link_of_service == NULL || strcmp(entry->view.check.service_id, service_id) != 0;

        record_release(entry->record != NULL ? &entry->record->head : NULL);
        entry->record = record;
        entry->view.check = record->check;
        entry->generation = ++local->generation;
        if (moves)
                local_link_check(local, entry);
        edges_count_instance(local, entry->service);
        local_touch_aliases(local, service_id);
}

// Makes output valid UTF-8, which the files it is saved in need, and cuts that of TTL checks. The
// output of other checks has been cut when it was read.
static char *bounded_output(const struct local_check_entry *entry, const char *output)
{
        size_t len = strlen(output), max = entry->view.ttl_ns > 0 ? entry->output_max : len;
        char *kept = utf8_repair(output, len <= max ? len : max);
        char *text = NULL;

        if (kept == NULL || len <= max)
                return kept;
        if (asprintf(&text, "%s ... (captured %zu of %zu bytes)", kept, max, len) < 0)
                text = NULL;
        free(kept);
        return text;
}

int local_set_check_state(struct local_state *local, struct local_check_entry *entry,
                          const char *status, const char *output)
{
        struct catalog_check check = entry->record->check;
        char *bounded = bounded_output(entry, local->discard_output ? "" : output);
        struct check_record *record;

        if (bounded == NULL)
                return -ENOMEM;
        check.status = status;
        check.output = bounded;
        record = check_record_create(&check, 0, 0);
        free(bounded);
        entry->has_saved_state = entry->view.ttl_ns > 0;
        set_record(local, entry, record);
        local_arm_reap(local, entry);
        return 0;
}

// Replaces an entry's content; on failure it is unchanged.
static int fill_check(struct local_state *local, const char *id, const json_t *definition,
                      bool from_config, struct check_record *record)
{
        struct local_check_entry *entry = local_find_check(local, id);
        bool is_new;

        if (entry == NULL)
                entry = local_add_check_entry(local, id);
        if (entry == NULL) {
                record_release(&record->head);
                return -ENOMEM;
        }
        // A runner borrows from the definition and goes on if it is the same.
        is_new = entry->definition == NULL || !json_equal(entry->definition, definition);
        if (is_new) {
                local_stop_check(local, entry);
                json_decref(entry->definition);
                entry->definition = json_incref((json_t *)(uintptr_t)definition);
        }
        entry->view.from_config = from_config;
        entry->view.ttl_ns = definition_ttl_ns(definition);
        entry->reap_after_ms =
            json_schema_int(definition, "DeregisterCriticalServiceAfter") / 1000000;
        entry->marked = true;
        timer_heap_clear(&local->deadlines, &entry->push);
        set_record(local, entry, record);
        edges_note_definition(local, entry, is_new);
        local_arm_ttl(local, entry);
        local_arm_reap(local, entry);
        if (is_new)
                local_start_check(local, entry);
        else
                probes_repeat(entry->probe);
        if (from_config)
                local_files_remove_check_definition(local, id);
        else
                local_files_save_check(local, entry);
        entry->saved = local_disk_added(local);
        return 0;
}

json_t *local_check_states(const struct local_state *local)
{
        json_t *states = json_object();

        for (size_t i = 0; i < local->check_count; i++) {
                const struct catalog_check *check = &local->checks[i]->record->check;

                // An output that is not UTF-8 is left out.
                json_object_set_new(states, check->id,
                                    json_pack("{s:s, s:o*}", "Status", check->status, "Output",
                                              json_string(check->output)));
        }
        return states;
}

static int put_check(struct local_state *local, const json_t *definition, bool from_config,
                     bool untyped)
{
        const char *id = definition_check_id(definition);
        const char *service_id = json_text(definition, "ServiceID");
        const struct local_check_entry *old = local_find_check(local, id);
        struct definition_check_context context = {
            .node = local->node->node.name,
            .service = local_service(local, service_id),
            .status = "",
            .output = "",
            .untyped = untyped,
        };
        const json_t *inherited =
            local->configured ? NULL : json_object_get(local->options.inherited, id);
        char *status = NULL, *output = NULL;
        int ret;

        // A check that is registered again keeps its state.
        if (old != NULL) {
                context.status = old->record->check.status;
                context.output = old->record->check.output;
        } else if (inherited != NULL) {
                context.status = json_text(inherited, "Status");
                context.output = json_text(inherited, "Output");
        } else if (!local->configured && local_files_load_state(local, id, &status, &output)) {
                context.status = status;
                context.output = output;
        } else if (local->loading) {
                // The state of a saved check without one is unknown.
                context.status = "critical";
        }
        ret = fill_check(local, id, definition, from_config,
                         definition_check_record(definition, &context));
        if (ret == 0 && status != NULL)
                local_find_check(local, id)->has_saved_state = true;
        free(status);
        free(output);
        return ret;
}

int local_put_check(struct local_state *local, const json_t *definition, bool from_config)
{
        return put_check(local, definition, from_config, from_config);
}

int local_put_maintenance(struct local_state *local, const char *check_id, const char *service_id,
                          const char *reason, const char *token)
{
        bool is_service = service_id[0] != '\0';
        struct definition_check_context context = {.node = local->node->node.name,
                                                   .service = local_service(local, service_id),
                                                   .status = "critical",
                                                   .output = ""};
        char *notes = utf8_repair(reason, strlen(reason));
        json_t *definition = NULL;
        int ret = -ENOMEM;

        if (notes != NULL)
                definition = json_pack(
                    "{s:s, s:s, s:s, s:s}", "CheckID", check_id, "Name",
                    is_service ? "Service Maintenance Mode" : "Node Maintenance Mode", "Notes",
                    notes[0] != '\0' ? notes
                    : is_service ? "Maintenance mode is enabled for this service, but no reason "
                                   "was provided. This is a default message."
                                 : "Maintenance mode is enabled for this node, but no reason "
                                   "was provided. This is a default message.",
                    "ServiceID", service_id);
        if (*token != '\0')
                json_object_set_new(definition, "Token", json_string(token));
        if (definition != NULL)
                ret = fill_check(local, check_id, definition, false,
                                 definition_check_record(definition, &context));
        json_decref(definition);
        free(notes);
        return ret;
}

// Removes a service's checks that are not in its new definition, also that of maintenance.
static void drop_other_checks(struct local_state *local, const char *service_id,
                              const json_t *wanted)
{
        const struct local_service_entry *service = local_find_service(local, service_id);
        struct local_check_entry *next;
        const json_t *check;
        size_t i;

        for (struct local_check_entry *entry = service->checks; entry != NULL;
             entry = entry->next_of_service)
                entry->marked = false;
        json_array_foreach(wanted, i, check)
        {
                struct local_check_entry *entry =
                    local_find_check(local, definition_check_id(check));

                if (entry != NULL)
                        entry->marked = true;
        }
        for (struct local_check_entry *entry = service->checks; entry != NULL; entry = next) {
                const char *id = entry->record->check.id;

                next = entry->next_of_service;
                if (!entry->marked) {
                        local_push_removal(local, "", id, NULL, NULL);
                        local_forget_check(local, entry);
                }
        }
}

static json_t *checks_of_definition(const json_t *definition)
{
        json_t *checks = json_array();

        for (size_t i = 0; checks != NULL && i < definition_check_count(definition); i++) {
                json_t *check = definition_service_check(definition, i);

                if (check == NULL || json_array_append_new(checks, check) < 0) {
                        json_decref(checks);
                        return NULL;
                }
        }
        return checks;
}

void local_refresh_checks(struct local_state *local)
{
        for (size_t i = 0; i < local->check_count; i++) {
                struct local_check_entry *entry = local->checks[i];
                struct catalog_check check = entry->record->check;
                const struct catalog_service *service = local_service(local, check.service_id);

                if (service == NULL)
                        continue;
                check.service_name = service->name;
                check.service_tags = service->tags;
                if (catalog_check_equal(&check, &entry->record->check))
                        continue;
                set_record(local, entry, check_record_create(&check, 0, 0));
        }
}

void local_take_tags(struct local_state *local, struct local_service_entry *entry,
                     const struct text_list *tags)
{
        struct catalog_service service = entry->record->service;
        const struct service_record *old = entry->record;

        service.tags = *tags;
        if (catalog_service_equal(&service, &old->service))
                return;
        entry->record = service_record_create(&service, 0, 0);
        record_release(&old->head);
        watch_notify(local->watches, LOCAL_WATCH_SERVICE, entry->record->service.id,
                     strlen(entry->record->service.id));
}

static int fill_service(struct local_state *local, const json_t *definition, bool from_config)
{
        const char *id = definition_service_id(definition);
        struct service_record *record =
            definition_service_record(definition, local->node->node.name);
        struct local_service_entry *entry = local_find_service(local, id);

        if (record == NULL)
                return -ENOMEM;
        if (entry == NULL)
                entry = local_add_service_entry(local, id);
        if (entry == NULL) {
                record_release(&record->head);
                return -ENOMEM;
        }
        record_release(entry->record != NULL ? &entry->record->head : NULL);
        json_decref(entry->definition);
        entry->record = record;
        entry->definition = json_incref((json_t *)(uintptr_t)definition);
        entry->from_config = from_config;
        if (strstr(record->service.kind, "-gateway") != NULL)
                log_warn(local->options.log, "agent", GATEWAY_WARNING ": service=%s", id);
        entry->marked = true;
        entry->generation = ++local->generation;
        edges_count_instance(local, entry);
        if (from_config)
                local_files_remove_service(local, id);
        else
                local_files_save_service(local, entry);
        entry->saved = local_disk_added(local);
        watch_notify(local->watches, LOCAL_WATCH_SERVICE, id, strlen(id));
        local_report_proxy(local, entry);
        local_touch_aliases(local, id);
        return 0;
}

int local_put_service(struct local_state *local, const json_t *definition, bool from_config,
                      bool replace_checks)
{
        json_t *checks = checks_of_definition(definition);
        const json_t *check;
        size_t i;
        int ret;

        if (checks == NULL)
                return -ENOMEM;
        ret = fill_service(local, definition, from_config);
        if (ret == 0 && replace_checks)
                drop_other_checks(local, definition_service_id(definition), checks);
        json_array_foreach(checks, i, check)
        {
                if (ret == 0)
                        ret = put_check(local, check, from_config, false);
        }
        json_decref(checks);
        return ret;
}

void local_forget_check(struct local_state *local, struct local_check_entry *entry)
{
        const struct check_record *record = entry->record;

        local_files_remove_check(local, record->check.id);
        record_take(&record->head);
        local_drop_check_entry(local, entry);
        local_touch_aliases(local, record->check.service_id);
        record_release(&record->head);
}

static void forget_service(struct local_state *local, struct local_service_entry *entry)
{
        const struct service_record *record = entry->record;

        while (entry->checks != NULL)
                local_forget_check(local, entry->checks);
        local_files_remove_service(local, entry->record->service.id);
        // Keeps the record, and with it the id, until its watches have fired.
        record_take(&record->head);
        local_drop_service_entry(local, entry);
        watch_notify(local->watches, LOCAL_WATCH_SERVICE, record->service.id,
                     strlen(record->service.id));
        local_touch_aliases(local, record->service.id);
        record_release(&record->head);
}

void local_forget_service(struct local_state *local, struct local_service_entry *entry)
{
        struct local_service_entry *sidecar = NULL;
        char *id;

        if (asprintf(&id, "%s" SIDECAR_SUFFIX, entry->record->service.id) >= 0) {
                sidecar = local_find_service(local, id);
                free(id);
        }
        if (sidecar != NULL && json_schema_bool(sidecar->definition, SIDECAR_MARK)) {
                local_push_removal(local, sidecar->record->service.id, "", NULL, NULL);
                forget_service(local, sidecar);
        }
        forget_service(local, entry);
}
