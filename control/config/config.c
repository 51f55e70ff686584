#include "control/config/config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "control/config/internal.h"

// Moves a file's "service" or "check" into the list of its "services" or "checks".
static int gather_definition(json_t *settings, const char *one, const char *many)
{
        json_t *single = json_object_get(settings, one);
        json_t *list = json_object_get(settings, many);

        if (single == NULL)
                return 0;
        if (list == NULL) {
                list = json_array();
                if (json_object_set_new(settings, many, list) < 0)
                        return -ENOMEM;
        }
        if (json_array_append(list, single) < 0)
                return -ENOMEM;
        return json_object_del(settings, one) < 0 ? -ENOMEM : 0;
}

// Settings as they were written, and where.
struct written {
        const char *name;
        const char *text; // NULL: they come from none
        const json_t *settings;
        bool is_hcl;
};

// Consul's words come first and unchanged, since scripts look for them.
static char *describe_faults(const struct written *written, const char *problem,
                             const json_t *mistyped)
{
        char *text = NULL;
        size_t size;
        FILE *out = open_memstream(&text, &size);

        if (out == NULL)
                return NULL;
        fprintf(out, "failed to parse %s: %s", written->name, problem);
        if (json_array_size(mistyped) > 0 && problem[strlen(problem) - 1] != '\n')
                fputs("\n\n", out);
        mistyped_print(mistyped, written->name, written->text, out);
        fclose(out);
        return text;
}

static int add_settings(json_t *merged, const struct written *written, struct lines *later,
                        char **error)
{
        char *problem = NULL;
        json_t *mistyped = json_array();
        json_t *settings =
            settings_check(written->settings, written->is_hcl, later, mistyped, &problem);
        int ret = problem != NULL ? -EINVAL : -ENOMEM;

        if (problem != NULL)
                *error = describe_faults(written, problem, mistyped);
        free(problem);
        json_decref(mistyped);
        if (settings == NULL)
                return ret;
        deprecated_supersede(merged, settings);
        ret = gather_definition(settings, "service", "services");
        if (ret == 0)
                ret = gather_definition(settings, "check", "checks");
        if (ret == 0)
                ret = settings_merge(merged, settings);
        json_decref(settings);
        return ret;
}

static int add_file(const struct config_input *input, json_t *merged, const char *path,
                    struct lines *later, char **error)
{
        enum config_format format = source_format(path, input->format);
        json_t *raw = NULL;
        char *text = NULL;
        int ret = source_read_file(path, format, &raw, &text, error);

        if (ret < 0)
                return ret;
        ret = add_settings(merged, &(struct written){path, text, raw, format == CONFIG_FORMAT_HCL},
                           later, error);
        free(text);
        json_decref(raw);
        return ret;
}

static int add_source(const struct config_input *input, json_t *merged, const char *path,
                      struct lines *later, struct lines *warnings, char **error)
{
        struct lines files = {0};
        int ret = source_list(path, input->format, &files, warnings, error);

        for (size_t i = 0; ret == 0 && i < files.count; i++)
                ret = add_file(input, merged, files.items[i], later, error);
        lines_fini(&files);
        return ret;
}

int config_read_services(const char *path, json_t **services, struct config_report *report)
{
        const struct config_input input = {.format = CONFIG_FORMAT_BY_NAME};
        struct config config = {0};
        struct build build = {.config = &config};
        json_t *merged = json_pack("{s[]}", "services");
        struct lines later = {0};
        int ret = merged != NULL ? 0 : -ENOMEM;

        *report = (struct config_report){0};
        if (ret == 0)
                ret = add_source(&input, merged, path, &later, &build.warnings, &report->error);
        config.services = json_object_get(merged, "services");
        if (ret == 0)
                ret = build_definitions(&build);
        if (ret == 0 && build.errors.count > 0) {
                report->error = lines_join(&build.errors, true);
                ret = -EINVAL;
        }
        *services = ret == 0 ? json_incref(config.services) : NULL;
        report->warnings = build.warnings.items;
        report->warning_count = build.warnings.count;
        lines_fini(&build.errors);
        lines_fini(&later);
        json_decref(merged);
        return ret;
}

static int add_fragment(json_t *merged, const char *text, size_t number, struct lines *later,
                        char **error)
{
        char name[40], *copy = strdup(text), *problem = NULL;
        json_t *raw;
        int ret;

        snprintf(name, sizeof(name), "flags-%zu.hcl", number);
        if (copy == NULL)
                return -ENOMEM;
        raw = source_parse(copy, strlen(copy), CONFIG_FORMAT_HCL, NULL, &problem);
        free(copy);
        if (raw == NULL) {
                if (problem == NULL || asprintf(error, "failed to parse %s: %s", name, problem) < 0)
                        *error = NULL;
                free(problem);
                return -EINVAL;
        }
        ret = add_settings(merged, &(struct written){name, text, raw, true}, later, error);
        json_decref(raw);
        return ret;
}

static int add_all(const struct config_input *input, json_t *merged, struct lines *later,
                   struct lines *warnings, char **error)
{
        int ret = 0;

        if (input->merged != NULL)
                return json_object_update_new(merged, json_deep_copy(input->merged)) < 0 ? -ENOMEM
                                                                                         : 0;
        if (input->automatic != NULL) {
                json_t *settings = automatic_settings(input->automatic);

                ret = settings != NULL ? add_settings(merged,
                                                      &(struct written){.name = "auto_config",
                                                                        .settings = settings},
                                                      later, error)
                                       : -ENOMEM;
                json_decref(settings);
        }
        for (size_t i = 0; ret == 0 && i < input->source_count; i++)
                ret = add_source(input, merged, input->sources[i].path, later, warnings, error);
        if (ret == 0 && input->flags != NULL)
                ret = add_settings(
                    merged, &(struct written){.name = "command line", .settings = input->flags},
                    later, error);
        for (size_t i = 0; ret == 0 && i < input->fragment_count; i++)
                ret = add_fragment(merged, input->fragments[i], i, later, error);
        return ret;
}

// Runs the steps until one finds mistakes, as later ones rely on what earlier ones have checked.
static int build_all(struct build *build)
{
        static const struct {
                int (*run)(struct build *);
                bool listed;
        } steps[] = {{build_templates, true},   {build_members, true},    {build_general, true},
                     {build_definitions, true}, {build_process, false},   {build_dns, false},
                     {build_dns_policy, false}, {build_follow, false},    {build_tls, false},
                     {build_acl, false},        {build_addresses, false}, {build_check, false},
                     {build_limits, false},     {build_cluster, false},   {build_gossip, false},
                     {build_dataplane, false},  {build_features, false},  {build_reflect, false},
                     {build_probes, false},     {build_connect, false},   {build_guard, false},
                     {build_automatic, false},  {build_bfd, false}};
        int ret = settings_check_durations(build->merged, &build->errors);

        build->listed = true;
        for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
                if (ret < 0 || (build->errors.count > 0 && !steps[i].listed))
                        break;
                ret = steps[i].run(build);
                build->listed = steps[i].listed;
        }
        if (ret == 0 && build->errors.count > 0)
                ret = -EINVAL;
        return ret;
}

static int warn_later(struct lines *warnings, const struct lines *later)
{
        for (size_t i = 0; i < later->count; i++) {
                size_t k = 0;

                while (k < i && strcmp(later->items[k], later->items[i]) != 0)
                        k++;
                if (k == i && lines_add(warnings, "%s: accepted, but has no effect in this version",
                                        later->items[i]) < 0)
                        return -ENOMEM;
        }
        return 0;
}

// A file that was named but has an unknown extension is skipped with a warning, as earlier releases
// did. When the rest is not a valid configuration, that file is the first thing to report.
static void blame_skipped(const struct config_input *input, struct lines *errors)
{
        for (size_t i = 0; i < input->source_count; i++) {
                const char *path = input->sources[i].path;
                struct stat info;

                if (source_format(path, input->format) != CONFIG_FORMAT_BY_NAME ||
                    stat(path, &info) < 0 || S_ISDIR(info.st_mode))
                        continue;
                lines_fini(errors);
                *errors = (struct lines){0};
                (void)lines_add(errors,
                                "file %s has unknown extension; must be .hcl or .json, or config "
                                "format must be set",
                                path);
                return;
        }
}

int config_build(const struct config_input *input, struct config **out,
                 struct config_report *report)
{
        struct build build = {.input = input};
        struct lines later = {0};
        json_t *merged = json_object();
        int ret = -ENOMEM;

        *report = (struct config_report){0};
        *out = NULL;
        build.merged = merged;
        build.config = calloc(1, sizeof(*build.config));
        if (merged == NULL || build.config == NULL)
                goto out;
        build.config->dev_mode = input->dev_mode;
        build.config->salvage_log = input->salvage_log;
        ret = add_all(input, merged, &later, &build.warnings, &report->error);
        if (ret == 0)
                ret = build_all(&build);
        if (ret == 0)
                ret = warn_later(&build.warnings, &later);
        if (ret == 0) {
                *out = build.config;
                build.config = NULL;
        } else if (report->error == NULL) {
                blame_skipped(input, &build.errors);
                report->error = build.errors.count > 0
                                    ? lines_join(&build.errors, build.listed || build.gathered)
                                    : strdup("out of memory");
        }
        report->warnings = build.warnings.items;
        report->warning_count = build.warnings.count;
out:
        config_destroy(build.config);
        json_decref(merged);
        free(build.interfaces);
        lines_fini(&build.errors);
        lines_fini(&later);
        return ret;
}

static void free_meta(struct config_meta *meta, size_t count)
{
        for (size_t i = 0; i < count; i++) {
                free(meta[i].key);
                free(meta[i].value);
        }
        free(meta);
}

void config_destroy(struct config *config)
{
        if (config == NULL)
                return;
        char *const strings[] = {
            config->node_name,
            config->node_id,
            config->datacenter,
            config->primary_datacenter,
            config->domain,
            config->alt_domain,
            config->bind_address,
            config->advertise_address,
            config->advertise_address_wan,
            config->client_text,
            config->ui_path,
            config->data_dir,
            config->pid_file,
            config->log_level_text,
            config->log_file,
            config->syslog_facility,
        };

        for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++)
                free(strings[i]);
        config_gossip_fini(&config->gossip);
        free_meta(config->node_meta, config->node_meta_count);
        free_meta(config->tagged_addresses, config->tagged_address_count);
        for (size_t i = 0; i < config->dns.service_ttl_count; i++)
                free(config->dns.service_ttls[i].name);
        free(config->dns.service_ttls);
        free(config->dns.policy.views);
        free(config->dns.policy.subnets);
        free(config->dns.policy.resolvers);
        free(config->recursors);
        free(config->dataplane.guard.prefixes);
        free(config->recursor_hosts);
        json_decref(config->http_response_headers);
        json_decref(config->http_block_endpoints);
        json_decref(config->http_allow_write_from);
        json_decref(config->acl.tokens);
        json_decref(config->services);
        json_decref(config->checks);
        json_decref(config->bfd.sessions);
        json_decref(config->reflect.entries);
        free(config->reflect.bindings);
        json_decref(config->follow.settings);
        json_decref(config->merged);
        config_dataplane_fini(&config->dataplane);
        free(config);
}

void config_report_fini(struct config_report *report)
{
        for (size_t i = 0; i < report->warning_count; i++)
                free(report->warnings[i]);
        free(report->warnings);
        free(report->error);
        *report = (struct config_report){0};
}
