#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/ascii.h"
#include "control/config/settings.h"
#include "control/local/services/definition/sidecar.h"
#include "control/local/services/local_internal.h"
#include "lictor/version.h"

// The definitions of a configuration, in canonical form and checked.
struct definitions {
        json_t *services;
        json_t *checks;
};

static void free_definitions(struct definitions *definitions)
{
        json_decref(definitions->services);
        json_decref(definitions->checks);
}

// Consul's errors differ for a service and for its checks.
static int check_service(const json_t *definition, const struct definition_rules *rules,
                         char *error, size_t error_size)
{
        const char *name = json_text(definition, "Name");
        json_t *bare = json_copy((json_t *)(uintptr_t)definition);
        struct local_result refusal = {0};
        int ret;

        if (bare == NULL)
                return -ENOMEM;
        json_object_del(bare, "Check");
        json_object_del(bare, "Checks");
        ret = definition_check_service(bare, rules, &refusal);
        json_decref(bare);
        if (ret < 0) {
                snprintf(error, error_size, "Failed to register service \"%.80s\": %s", name,
                         *name == '\0' ? "Service name missing" : refusal.text);
                return ret;
        }
        ret = definition_check_service(definition, rules, &refusal);
        if (ret < 0)
                snprintf(error, error_size, "Failed to validate checks for service \"%.80s\": %s",
                         name, refusal.text);
        return ret;
}

static int check_check(const json_t *definition, const struct definition_rules *rules, char *error,
                       size_t error_size)
{
        struct local_result refusal = {0};
        int ret = definition_check_check(definition, rules, &refusal);

        if (ret < 0)
                snprintf(error, error_size, "Failed to register check \"%.80s\": %s",
                         json_text(definition, "Name"), refusal.text);
        return ret;
}

static int read_list(const json_t *list, const struct schema_field *schema,
                     const struct definition_rules *rules,
                     int (*check)(const json_t *definition, const struct definition_rules *rules,
                                  char *error, size_t error_size),
                     const char *what, json_t **out, char *error, size_t error_size)
{
        char problem[SCHEMA_ERROR_MAX];
        const json_t *item;
        size_t i;

        *out = json_array();
        json_array_foreach(list, i, item)
        {
                json_t *definition;
                int ret = schema_apply(schema, SCHEMA_SNAKE_CASE, item, &definition, problem);

                if (ret < 0) {
                        snprintf(error, error_size, "%ss[%zu]: %s", what, i, problem);
                        return ret;
                }
                if (json_array_append_new(*out, definition) < 0) {
                        snprintf(error, error_size, "out of memory");
                        return -ENOMEM;
                }
                ret = check(definition, rules, error, error_size);
                if (ret < 0)
                        return ret;
        }
        return 0;
}

// Checks in files may belong to services in files or to those registered over HTTP.
static int check_owners(const struct local_state *local, const struct definitions *definitions,
                        char *error, size_t error_size)
{
        json_t *in_files = json_object();
        const json_t *check, *service;
        int ret = 0;
        size_t i;

        json_array_foreach(definitions->services, i, service)
        {
                if (json_object_set_nocheck(in_files, definition_service_id(service), json_true()) <
                    0)
                        ret = -ENOMEM;
        }
        for (i = 0; ret == 0 && (check = json_array_get(definitions->checks, i)) != NULL; i++) {
                const char *id = json_text(check, "ServiceID");

                if (id[0] != '\0' && local_find_service(local, id) == NULL &&
                    json_object_get(in_files, id) == NULL) {
                        snprintf(error, error_size,
                                 "Failed to register check \"%.80s\": ServiceID \"%.80s\" does "
                                 "not exist",
                                 json_text(check, "Name"), id);
                        ret = -EINVAL;
                }
        }
        json_decref(in_files);
        return ret;
}

// Appends the sidecars that services ask for, as services of their own. An invalid one is only
// logged, because versions without sidecars started with it.
static int add_sidecars(const struct local_state *local, const struct config *config,
                        const struct definition_rules *rules, json_t *services)
{
        const struct sidecar_context context = {local, services, config, DEFINITION_FILE};
        size_t count = json_array_size(services);

        for (size_t i = 0; i < count; i++) {
                json_t *parent = json_array_get(services, i), *sidecar;
                struct local_result refusal;

                if (sidecar_split(parent, &context, &sidecar, &refusal) < 0 ||
                    (sidecar != NULL && definition_check_sidecar(sidecar, rules, &refusal) < 0)) {
                        log_error(local->options.log, "agent",
                                  "Failed to validate sidecar, registering the service without it: "
                                  "service=%s error=\"%s\"",
                                  definition_service_id(parent), refusal.text);
                        json_object_del(json_object_get(parent, "Connect"), "SidecarService");
                        json_decref(sidecar);
                } else if (sidecar != NULL && json_array_append_new(services, sidecar) < 0) {
                        return -ENOMEM;
                }
        }
        return 0;
}

static int read_definitions(const struct config *config, const struct local_state *local,
                            struct definitions *out, char *error, size_t error_size)
{
        const struct definition_rules rules = {DEFINITION_FILE, config->enable_local_script_checks,
                                               local->options.probes};
        int ret;

        *out = (struct definitions){0};
        ret = read_list(config->services, service_definition_schema, &rules, check_service,
                        "service", &out->services, error, error_size);
        if (ret == 0)
                ret = add_sidecars(local, config, &rules, out->services);
        if (ret == 0)
                ret = read_list(config->checks, check_definition_schema, &rules, check_check,
                                "check", &out->checks, error, error_size);
        return ret;
}

static struct text_map map_of(const struct config_meta *meta, size_t count, struct arena *arena)
{
        struct text_pair *pairs = arena_get(arena, count * sizeof(*pairs));

        for (size_t i = 0; i < count; i++)
                pairs[i] = (struct text_pair){meta[i].key, meta[i].value};
        qsort(pairs, count, sizeof(*pairs), text_order);
        return (struct text_map){pairs, (uint32_t)count};
}

// The configured metadata, and the pairs that every agent of Consul adds.
static struct text_map node_meta_of(const struct config *config, struct arena *arena)
{
        size_t count = config->node_meta_count;
        struct text_pair *pairs = arena_get(arena, (count + 2) * sizeof(*pairs));

        for (size_t i = 0; i < count; i++)
                pairs[i] = (struct text_pair){config->node_meta[i].key, config->node_meta[i].value};
        pairs[count++] = (struct text_pair){"consul-network-segment", ""};
        pairs[count++] = (struct text_pair){"consul-version", LICTOR_CONSUL_API_VERSION};
        qsort(pairs, count, sizeof(*pairs), text_order);
        return (struct text_map){pairs, (uint32_t)count};
}

static void set_node(struct local_state *local, const struct config *config)
{
        struct catalog_node node = CATALOG_NODE_INIT;
        struct arena arena = ARENA_INIT;
        struct node_record *record;

        node.id = local->node_id;
        node.name = config->node_name;
        node.address = config->advertise_address;
        node.datacenter = config->datacenter;
        node.locality = (struct locality){setting_string(config->merged, "locality.region", ""),
                                          setting_string(config->merged, "locality.zone", "")};
        node.tagged_addresses =
            map_of(config->tagged_addresses, config->tagged_address_count, &arena);
        node.meta = node_meta_of(config, &arena);
        record = node_record_create(&node, 0, 0);
        arena_fini(&arena);
        if (local->node == NULL || !catalog_node_equal(&local->node->node, &record->node))
                local->node_pushed = false;
        record_release(local->node != NULL ? &local->node->head : NULL);
        local->node = record;
}

static void unmark_all(struct local_state *local)
{
        for (size_t i = 0; i < local->service_count; i++)
                local->services[i]->marked = false;
        for (size_t i = 0; i < local->check_count; i++)
                local->checks[i]->marked = false;
}

// Deregisters services and checks of the previous configuration that are not in this one.
static void drop_unmarked(struct local_state *local)
{
        for (size_t i = local->check_count; i > 0; i--) {
                struct local_check_entry *entry = local->checks[i - 1];

                if (entry->view.from_config && !entry->marked) {
                        local_push_removal(local, "", entry->record->check.id, NULL, NULL);
                        local_forget_check(local, entry);
                }
        }
        for (size_t i = local->service_count; i > 0; i--) {
                // A parent takes its sidecar along.
                struct local_service_entry *entry =
                    i <= local->service_count ? local->services[i - 1] : NULL;

                if (entry != NULL && entry->from_config && !entry->marked) {
                        local_push_removal(local, entry->record->service.id, "", NULL, NULL);
                        local_forget_service(local, entry);
                }
        }
}

static int apply_services(struct local_state *local, const struct definitions *definitions)
{
        const json_t *definition;
        size_t i;
        int ret = 0;

        unmark_all(local);
        json_array_foreach(definitions->services, i, definition)
        {
                if (ret == 0)
                        ret = local_put_service(local, definition, true, false);
        }
        return ret;
}

static int apply_checks(struct local_state *local, const struct definitions *definitions)
{
        const json_t *definition;
        size_t i;
        int ret = 0;

        json_array_foreach(definitions->checks, i, definition)
        {
                if (ret == 0)
                        ret = local_put_check(local, definition, true);
        }
        // Consul registers everything again, also what was saved.
        if (ret == 0)
                local_refresh_checks(local);
        return ret;
}

static int configure_first(struct local_state *local, const struct config *config, char *error,
                           size_t error_size)
{
        char *data_dir = strdup(config->data_dir);

        if (data_dir == NULL)
                return -ENOMEM;
        free(local->data_dir);
        local->data_dir = data_dir;
        return local_files_open(local, error, error_size);
}

static void set_output(struct local_state *local, const json_t *settings)
{
        json_int_t max = json_schema_int(settings, "check_output_max_size");

        local->output_max = max > 0 ? (size_t)max : LOCAL_OUTPUT_MAX;
        local->discard_output = json_schema_bool(settings, "discard_check_output");
}

int local_configure(struct local_state *local, const struct config *config, char *error,
                    size_t error_size)
{
        struct definitions definitions;
        int ret;

        snprintf(error, error_size, "out of memory");
        local->now_ms = uv_now(local->options.loop);
        ret = read_definitions(config, local, &definitions, error, error_size);
        if (ret == 0 && local->configured)
                ret = check_owners(local, &definitions, error, error_size);
        if (ret == 0 && !local->configured)
                ret = configure_first(local, config, error, error_size);
        if (ret < 0)
                goto free_definitions;
        set_node(local, config);
        local->scripts_local = config->enable_local_script_checks;
        local->scripts_remote = config->enable_remote_script_checks;
        local->output_interval_ms = config->check_update_interval_ms;
        set_output(local, config->merged);
        edges_set_panic_share(local, config->panic_share);
        ret = apply_services(local, &definitions);
        if (ret == 0 && !local->configured) {
                // After the configuration, as saved checks may belong to services in files.
                ret = local_files_load(local, error, error_size);
                if (ret == 0)
                        ret = check_owners(local, &definitions, error, error_size);
        }
        if (ret == 0)
                ret = apply_checks(local, &definitions);
        if (ret < 0)
                goto free_definitions;
        if (local->configured) {
                drop_unmarked(local);
                local_push_all(local);
        } else {
                local_files_drop_expiries(local);
                local_sync(local);
        }
        local->configured = true;
        error[0] = '\0';
free_definitions:
        free_definitions(&definitions);
        return ret;
}
