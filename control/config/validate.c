#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "control/base/text/base64.h"
#include "control/base/text/service_rules.h"
#include "control/config/internal.h"
#include "lictor/bytes.h"

static int check_datacenter(struct build *build)
{
        const char *name = build->config->datacenter;

        if (*name == '\0')
                return lines_add(&build->errors, "datacenter cannot be empty");
        for (const char *c = name; *c != '\0'; c++) {
                if (!isalnum((unsigned char)*c) && *c != '-' && *c != '_')
                        return lines_add(&build->errors,
                                         "datacenter can only contain lowercase alphanumeric, - "
                                         "or _ characters. received: \"%s\"",
                                         name);
        }
        return 0;
}

static int check_data_dir(struct build *build)
{
        const char *path = build->config->data_dir;
        struct stat info;

        if (*path == '\0')
                return build->config->dev_mode || build->config->follow.url != NULL
                           ? 0
                           : lines_add(&build->errors, "data_dir cannot be empty");
        if (stat(path, &info) == 0 && !S_ISDIR(info.st_mode))
                return lines_add(&build->errors, "data_dir \"%s\" is not a directory", path);
        return 0;
}

static int check_node_name(struct build *build)
{
        const char *name = build->config->node_name;

        if (*name == '\0')
                return lines_add(&build->errors, "node_name cannot be empty");
        if (strlen(name) > 63)
                return lines_add(&build->warnings,
                                 "Node name \"%s\" will not be discoverable via DNS due to it "
                                 "being too long. Valid lengths are between 1 and 63 bytes.",
                                 name);
        for (const char *c = name; *c != '\0'; c++) {
                if (!isalnum((unsigned char)*c) && *c != '-')
                        return lines_add(&build->warnings,
                                         "Node name \"%s\" will not be discoverable via DNS due "
                                         "to invalid characters. Valid characters include all "
                                         "alpha-numerics and dashes.",
                                         name);
        }
        return 0;
}

#define DEPLOYMENT_TABLE "See https://www.consul.io/docs/internals/consensus.html#deployment-table"

static int check_role(struct build *build)
{
        const struct config *config = build->config;
        int expect = config->bootstrap_expect;

        if (expect < 0)
                return lines_add(&build->errors,
                                 "bootstrap_expect cannot be %d. Must be greater "
                                 "than or equal to zero",
                                 expect);
        // bootstrap_expect = 1 means bootstrap.
        if ((config->bootstrap || expect == 1) && !config->server)
                return lines_add(&build->errors, "'bootstrap = true' requires 'server = true'");
        if (expect > 0 && !config->server)
                return lines_add(&build->errors, "'bootstrap_expect > 0' requires 'server = true'");
        if (expect > 0 && config->dev_mode)
                return lines_add(&build->errors, "'bootstrap_expect > 0' not allowed in dev mode");
        if (expect > 0 && config->bootstrap)
                return lines_add(&build->errors, "'bootstrap_expect > 0' and 'bootstrap = true' "
                                                 "are mutually exclusive");
        if (expect == 1)
                return lines_add(
                    &build->warnings,
                    "BootstrapExpect is set to 1; this is the same as Bootstrap mode.");
        if (expect > 0 && expect % 2 == 0 &&
            lines_add(&build->warnings, "%s",
                      expect == 2 ? "bootstrap_expect = 2: A cluster with 2 servers will provide "
                                    "no failure tolerance. " DEPLOYMENT_TABLE
                                  : "bootstrap_expect is even number: A cluster with an even "
                                    "number of servers does not achieve optimum fault "
                                    "tolerance. " DEPLOYMENT_TABLE) < 0)
                return -ENOMEM;
        if (expect > 1)
                return lines_add(&build->warnings, "bootstrap_expect > 0: expecting %d servers",
                                 expect);
        if (config->bootstrap)
                return lines_add(&build->warnings, "bootstrap = true: do not enable unless "
                                                   "necessary");
        return 0;
}

static int check_meta(struct build *build)
{
        const struct config *config = build->config;

        if (config->node_meta_count > META_PAIRS_MAX)
                return lines_add(&build->errors, "node_meta invalid: " META_TOO_MANY);
        for (size_t i = 0; i < config->node_meta_count; i++) {
                const struct config_meta *meta = &config->node_meta[i];
                const char *fault = meta_fault("", meta->key, meta->value);

                if (fault != NULL)
                        return lines_add(&build->errors,
                                         "node_meta invalid: Couldn't load metadata pair ('%s', "
                                         "'%s'): %s",
                                         meta->key, meta->value, fault);
        }
        return 0;
}

static int check_alt_domain(struct build *build)
{
        const char *alt = build->config->alt_domain;
        const char *dc = build->config->datacenter;
        const char *const taken[] = {"service", "connect", "node", "query", "addr", dc};
        size_t length = strcspn(alt, ".");

        for (size_t i = 0; i < ARRAY_LEN(taken); i++) {
                if (alt[length] == '.' && strlen(taken[i]) == length &&
                    strncasecmp(alt, taken[i], length) == 0)
                        return lines_add(&build->errors,
                                         "alt_domain cannot start with "
                                         "{service,connect,node,query,addr,%s}",
                                         dc);
        }
        return 0;
}

static int check_protocols(struct build *build)
{
        int64_t raft = setting_int(build->merged, "raft_protocol", 3);
        int64_t multiplier = setting_int(build->merged, "performance.raft_multiplier", 5);

        if (raft != 3 && raft != 0)
                return lines_add(
                    &build->errors,
                    "raft_protocol version %lld is not supported by this version of Consul",
                    (long long)raft);
        if (multiplier < 1 || multiplier > 10)
                return lines_add(&build->errors,
                                 "performance.raft_multiplier cannot be %lld. "
                                 "Must be between 1 and 10",
                                 (long long)multiplier);
        return 0;
}

int config_base64_length(const char *text, size_t *bad_at)
{
        uint8_t *bytes = malloc(strlen(text) + 1);
        long length = bytes != NULL ? base64_decode(text, strlen(text), bytes, bad_at) : -1;

        free(bytes);
        return (int)length;
}

static int check_encrypt(struct build *build)
{
        size_t bad_at = 0;

        if (config_base64_length(setting_string(build->merged, "encrypt", ""), &bad_at) < 0)
                return lines_add(&build->errors,
                                 "encrypt has invalid key: illegal base64 data at input byte %zu",
                                 bad_at);
        return 0;
}

struct taken_port {
        const char *name;
        const struct sockaddr_storage *address;
};

static bool same_address(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
        return a->ss_family != AF_UNIX && memcmp(a, b, sizeof(*a)) == 0;
}

static int report_taken(struct build *build, const struct taken_port *mine,
                        const struct taken_port *theirs)
{
        char text[CONFIG_ADDRESS_TEXT_MAX];

        return lines_add(&build->errors, "%s address %s already configured for %s", mine->name,
                         config_address_text(mine->address, text), theirs->name);
}

static int check_unique_ports(struct build *build)
{
        const struct config *config = build->config;
        struct sockaddr_storage own[3];
        struct taken_port taken[3 * CONFIG_LISTEN_MAX + 3];
        const struct {
                const char *name, *address;
                int port;
        } others[] = {
            {"RPC Advertise", config->advertise_address, config->ports.server},
            {"Serf Advertise LAN", config->advertise_address, config->ports.serf_lan},
            {"Serf Advertise WAN", config->advertise_address_wan, config->ports.serf_wan},
        };
        size_t count = 0;

        for (size_t i = 0; i < config->dns_listen.count; i++)
                taken[count++] = (struct taken_port){"DNS", &config->dns_listen.addresses[i]};
        for (size_t i = 0; i < config->http_listen.count; i++)
                taken[count++] = (struct taken_port){"HTTP", &config->http_listen.addresses[i]};
        for (size_t i = 0; i < config->https_listen.count; i++)
                taken[count++] = (struct taken_port){"HTTPS", &config->https_listen.addresses[i]};
        for (size_t i = 0; i < ARRAY_LEN(others); i++) {
                if (others[i].port > 0 &&
                    socket_address_parse(others[i].address, (uint16_t)others[i].port, &own[i]) == 0)
                        taken[count++] = (struct taken_port){others[i].name, &own[i]};
        }
        for (size_t i = 1; i < count; i++) {
                for (size_t k = 0; k < i; k++) {
                        if (same_address(taken[i].address, taken[k].address))
                                return report_taken(build, &taken[i], &taken[k]);
                }
        }
        return 0;
}

// Whether an entry of a list in a block has a text or a list under a key.
static bool any_has(const json_t *merged, const char *block, const char *name, const char *key)
{
        const json_t *list = json_object_get(json_object_get(merged, block), name);

        for (size_t i = 0; i < json_array_size(list); i++) {
                const json_t *value = json_object_get(json_array_get(list, i), key);

                if (json_string_length(value) > 0 || json_array_size(value) > 0)
                        return true;
        }
        return false;
}

// These answer from the copy without asking for a service first.
static int check_catalog_copy(struct build *build)
{
        const struct config *config = build->config;
        const json_t *dataplane = json_object_get(build->merged, "dataplane");
        const char *value = setting_string(build->merged, "catalog_copy", "whole");
        const struct {
                bool is_set;
                const char *what;
        } needs[] = {
            {config->server, "a server"},
            {config->follow.url != NULL, "follow"},
            {setting_int(build->merged, "ports.health", -1) > 0, "ports.health"},
            {any_has(build->merged, "dataplane", "reflect", "service"), "dataplane.reflect"},
            {json_number_value(json_object_get(dataplane, "panic_share")) > 0,
             "dataplane.panic_share"},
            {any_has(dataplane, "bfd", "sessions", "service"),
             "a service in dataplane.bfd.sessions"},
            {any_has(build->merged, "dns_config", "zones", "services"),
             "services in dns_config.zones"},
        };

        if (strcmp(value, "whole") == 0)
                return 0;
        if (strcmp(value, "on_demand") != 0)
                return lines_add(
                    &build->errors,
                    "catalog_copy cannot be \"%s\". Must be \"whole\" or \"on_demand\"", value);
        for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
                if (needs[i].is_set &&
                    lines_add(
                        &build->errors,
                        "catalog_copy = \"on_demand\" cannot be used with %s, which needs the "
                        "whole catalog",
                        needs[i].what) < 0)
                        return -ENOMEM;
        }
        return 0;
}

int build_check(struct build *build)
{
        static int (*const checks[])(struct build *) = {
            check_datacenter,   check_data_dir,    check_node_name, check_role,
            check_meta,         check_alt_domain,  check_protocols, check_encrypt,
            check_unique_ports, check_catalog_copy};

        for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
                int ret = checks[i](build);

                if (ret < 0)
                        return ret;
        }
        return 0;
}
