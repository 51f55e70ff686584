#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/config/blocks/dataplane_ports.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/worker/idle.h"

int config_strings_copy(const json_t *list, const char *const **out, size_t *count)
{
        const char **copy = calloc(json_array_size(list) + 1, sizeof(*copy));

        if (copy == NULL)
                return -ENOMEM;
        *out = copy;
        for (size_t i = 0; i < json_array_size(list); i++) {
                copy[i] = strdup(json_string_value(json_array_get(list, i)));
                if (copy[i] == NULL)
                        return -ENOMEM;
                ++*count;
        }
        return 0;
}

static int set_lcores(struct build *build, struct runtime_config *dataplane)
{
        const json_t *list = setting_get(build->merged, "dataplane.lcores");
        long cpus = sysconf(_SC_NPROCESSORS_CONF);
        size_t count = json_array_size(list);
        unsigned *lcores;

        if (json_is_string(list)) {
                dataplane->has_auto_lcores = strcmp(json_string_value(list), "auto") == 0;
                if (dataplane->has_auto_lcores)
                        return 0;
                return lines_add(
                    &build->errors,
                    "dataplane.lcores cannot be \"%s\". Must be \"auto\" or a list of CPUs",
                    json_string_value(list));
        }
        if (count > RUNTIME_LCORE_MAX)
                return lines_add(&build->errors, "dataplane.lcores: at most %u are supported",
                                 RUNTIME_LCORE_MAX);
        if (dataplane->driver == RUNTIME_DPDK && count == 0)
                return lines_add(&build->errors,
                                 "dataplane.lcores is empty: the dpdk driver "
                                 "needs at least one CPU to poll on, e.g. [1] or \"auto\"");
        lcores = calloc(count + 1, sizeof(*lcores));
        if (lcores == NULL)
                return -ENOMEM;
        dataplane->lcores = lcores;
        dataplane->lcore_count = count;
        for (size_t i = 0; i < count; i++) {
                int64_t cpu = json_integer_value(json_array_get(list, i));

                if (cpu < 0 || cpu >= cpus)
                        return lines_add(&build->errors,
                                         "dataplane.lcores: CPU %lld does not "
                                         "exist; this machine has 0 to %ld",
                                         (long long)cpu, cpus - 1);
                for (size_t k = 0; k < i; k++) {
                        if (lcores[k] == (unsigned)cpu)
                                return lines_add(&build->errors,
                                                 "dataplane.lcores: CPU %lld is listed twice",
                                                 (long long)cpu);
                }
                lcores[i] = (unsigned)cpu;
        }
        return 0;
}

static int set_wake_budget(struct build *build, struct runtime_config *dataplane)
{
        const json_t *value = setting_get(build->merged, "dataplane.max_idle_wake_us");
        const long long budget_us = json_integer_value(value);

        if (value == NULL)
                return 0;
        if (budget_us < 1 || budget_us > IDLE_BUDGET_MAX_US)
                return lines_add(
                    &build->errors,
                    "dataplane.max_idle_wake_us cannot be %lld. Must be between 1 and %u",
                    budget_us, IDLE_BUDGET_MAX_US);
        if (dataplane->driver != RUNTIME_DPDK)
                return lines_add(&build->errors,
                                 "dataplane.max_idle_wake_us needs \"driver\": \"dpdk\"");
        dataplane->max_idle_wake_us = (unsigned)budget_us;
        return 0;
}

static int set_choices(struct build *build, struct runtime_config *dataplane)
{
        const char *driver = setting_string(build->merged, "dataplane.driver", "socket");
        const char *idle = setting_string(build->merged, "dataplane.idle", "adaptive");
        int64_t workers = setting_int(build->merged, "dataplane.socket_workers", 1);

        if (strcmp(driver, "dpdk") == 0)
                dataplane->driver = RUNTIME_DPDK;
        else if (strcmp(driver, "auto") == 0)
                dataplane->driver = RUNTIME_AUTO;
        else if (strcmp(driver, "socket") != 0 &&
                 lines_add(
                     &build->errors,
                     "dataplane.driver cannot be \"%s\". Must be \"socket\", \"auto\" or \"dpdk\"",
                     driver) < 0)
                return -ENOMEM;
        if (dataplane->driver == RUNTIME_DPDK && eal_why_absent() != NULL &&
            lines_add(&build->errors, "dataplane.driver cannot be \"dpdk\": %s", eal_why_absent()) <
                0)
                return -ENOMEM;
        if (strcmp(idle, "poll") == 0)
                dataplane->idle = RUNTIME_IDLE_POLL;
        else if (strcmp(idle, "adaptive") != 0 &&
                 lines_add(&build->errors,
                           "dataplane.idle cannot be \"%s\". Must be \"adaptive\" or \"poll\"",
                           idle) < 0)
                return -ENOMEM;
        if (workers < 1 || workers > RUNTIME_LISTEN_MAX)
                return lines_add(&build->errors,
                                 "dataplane.socket_workers cannot be %lld. Must "
                                 "be between 1 and %u",
                                 (long long)workers, RUNTIME_LISTEN_MAX);
        dataplane->socket_worker_count = (unsigned)workers;
        return 0;
}

static int set_eal(const struct build *build, struct runtime_config *dataplane)
{
        const char *const off = "--no-telemetry";
        json_t *all = json_array();
        const json_t *given = setting_get(build->merged, "dataplane.eal");
        bool adds_off = !setting_bool(build->merged, "dataplane.dpdk_telemetry", true);
        int ret = 0;

        for (size_t i = 0; i < json_array_size(given); i++) {
                // EAL may refuse an option that is given twice.
                adds_off &= strcmp(json_string_value(json_array_get(given, i)), off) != 0;
                ret |= json_array_append(all, json_array_get(given, i));
        }
        if (adds_off)
                ret |= json_array_append_new(all, json_string(off));
        ret = ret != 0 ? -ENOMEM
                       : config_strings_copy(all, &dataplane->eal_arguments,
                                             &dataplane->eal_argument_count);
        json_decref(all);
        return ret;
}

int build_dataplane(struct build *build)
{
        struct config *config = build->config;
        struct runtime_config *dataplane = &config->dataplane;
        int ret = set_choices(build, dataplane);

        if (ret == 0)
                ret = set_lcores(build, dataplane);
        if (ret == 0)
                ret = set_wake_budget(build, dataplane);
        if (ret == 0)
                ret = build_dataplane_ports(build, dataplane);
        if (ret == 0)
                ret = set_eal(build, dataplane);
        dataplane->dns_port = (uint16_t)(config->ports.dns > 0 ? config->ports.dns : 0);
        dataplane->listen = config->dns_listen.addresses;
        dataplane->listen_count = config->dns_listen.count;
        return ret;
}

void config_strings_free(const char *const *strings, size_t count)
{
        for (size_t i = 0; i < count; i++)
                free((void *)(uintptr_t)strings[i]);
        free((void *)(uintptr_t)strings);
}

void config_dataplane_fini(struct runtime_config *dataplane)
{
        config_ports_fini(dataplane);
        free((void *)(uintptr_t)dataplane->lcores);
        config_strings_free(dataplane->eal_arguments, dataplane->eal_argument_count);
}
