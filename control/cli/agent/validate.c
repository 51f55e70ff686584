#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/mesh/mesh.h"
#include "control/cli/cli.h"
#include "control/config/config.h"
#include "control/dns/zones/zones.h"
#include "control/local/services/definition/definition.h"
#include "control/wire/tls/files.h"
#include "lictor/bytes.h"

struct options {
        bool quiet;
        const char *format;
};

static const struct flag flags[] = {
    {"config-format", FLAG_STRING, "<format>",
     "Read all files as this format, whatever their names: json or hcl.", FLAG_OPTION(format)},
    {"quiet", FLAG_BOOL, "", "Print nothing; the exit status alone tells the result.",
     FLAG_OPTION(quiet)},
};

const struct flag_set validate_flag_set = {
    "Usage: lictor validate [options] FILE_OR_DIRECTORY...",
    "  Reads configuration files and directories as the agent would, without starting it. The "
    "exit\n"
    "  status is 0 when they are valid, and 1 when they are not.\n"
    "\n"
    "      $ lictor validate /etc/lictor.d",
    flags,
    ARRAY_LEN(flags),
};

static struct config_source *make_sources(int argc, char *const argv[])
{
        struct config_source *sources = calloc((size_t)argc + 1, sizeof(*sources));

        for (int i = 0; sources != NULL && i < argc; i++)
                sources[i].path = argv[i];
        return sources;
}

// No error, as in Consul: the files may be on another host, or for the agent's user alone.
static void warn_of_tls(const struct config *config)
{
        struct tls_files *files = NULL;
        char why[1024];

        if (tls_files_read(&config->tls, &files, why, sizeof(why)) < 0)
                fprintf(stderr, "An agent would not start here with these TLS settings: %s\n", why);
        tls_files_free(files);
}

static int validate(const struct config_input *input, bool quiet)
{
        struct config_report report;
        char why[ERROR_TEXT_MAX];
        struct zone_set *zones = NULL;
        struct config *config;
        int ret = config_build(input, &config, &report);

        if (ret == 0 &&
            (mesh_check_config(config, why, sizeof(why)) < 0 ||
             zone_set_load(config, &zones, why, sizeof(why)) < 0 ||
             definition_check_files(config->services, config->checks, why, sizeof(why)) < 0)) {
                report.error = strdup(why);
                ret = -EINVAL;
        }
        for (size_t i = 0; i < report.warning_count && !quiet; i++)
                fprintf(stderr, "%s\n", report.warnings[i]);
        if (ret == 0 && !quiet)
                warn_of_tls(config);
        if (ret < 0)
                fprintf(stderr, "Config validation failed: %s\n",
                        report.error != NULL ? report.error : strerror(-ret));
        else if (!quiet)
                puts("Configuration is valid!");
        config_report_fini(&report);
        zone_set_destroy(zones);
        config_destroy(config);
        return ret < 0 ? 1 : 0;
}

int command_validate(int argc, char *const argv[])
{
        struct options options = {0};
        struct config_input input = {0};
        struct config_source *sources;
        int rest = 0, status;
        enum flags_outcome outcome = flags_parse(&validate_flag_set, argc, argv, &options, &rest);

        if (outcome != FLAGS_OK)
                return outcome == FLAGS_HELP ? 0 : 1;
        if (config_format_parse(options.format, &input.format) < 0) {
                fputs("-config-format must be either 'hcl' or 'json\n", stderr);
                return 1;
        }
        if (rest == argc) {
                fputs("Must specify at least one config file or directory\n", stderr);
                return 1;
        }
        sources = make_sources(argc - rest, argv + rest);
        if (sources == NULL)
                return 1;
        input.sources = sources;
        input.source_count = (size_t)(argc - rest);
        status = validate(&input, options.quiet);
        free(sources);
        return status;
}
