#include <string.h>

#include "control/config/internal.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

static uint64_t duration_ms(const json_t *merged, const char *path, int64_t fallback_ns)
{
        int64_t ns = setting_duration_ns(merged, path, fallback_ns);

        return ns > 0 ? (uint64_t)(ns / NS_PER_MS) : 0;
}

static uint64_t count_of(const json_t *merged, const char *path, int64_t fallback)
{
        int64_t value = setting_int(merged, path, fallback);

        return value > 0 ? (uint64_t)value : 0;
}

static double real_of(const json_t *merged, const char *path, double fallback)
{
        const json_t *value = setting_get(merged, path);

        return json_is_number(value) ? json_number_value(value) : fallback;
}

static void set_raft(struct config_cluster *cluster, const json_t *merged, bool dev_mode)
{
        cluster->raft_multiplier =
            (unsigned)setting_int(merged, "performance.raft_multiplier", dev_mode ? 1 : 5);
        cluster->raft_snapshot_threshold = count_of(merged, "raft_snapshot_threshold", 16384);
        cluster->raft_snapshot_interval_ms =
            duration_ms(merged, "raft_snapshot_interval", 30 * NS_PER_S);
        cluster->raft_trailing_logs = count_of(merged, "raft_trailing_logs", 10240);
        cluster->rpc_max_burst = real_of(merged, "limits.rpc_max_burst", 1000);
        cluster->rpc_hold_timeout_ms =
            duration_ms(merged, "performance.rpc_hold_timeout", 7 * NS_PER_S);
        cluster->leave_drain_time_ms =
            duration_ms(merged, "performance.leave_drain_time", 5 * NS_PER_S);
}

static void set_autopilot(struct config_autopilot *autopilot, const json_t *merged)
{
        autopilot->cleanup_dead_servers =
            setting_bool(merged, "autopilot.cleanup_dead_servers", true);
        autopilot->last_contact_threshold_ms =
            duration_ms(merged, "autopilot.last_contact_threshold", NS_PER_S / 5);
        autopilot->max_trailing_logs = count_of(merged, "autopilot.max_trailing_logs", 250);
        autopilot->min_quorum = (unsigned)count_of(merged, "autopilot.min_quorum", 0);
        autopilot->server_stabilization_time_ms =
            duration_ms(merged, "autopilot.server_stabilization_time", 10 * NS_PER_S);
}

static int warn_of_idle_limits(struct build *build, bool has_mode)
{
        const struct config_request_limits *limits = &build->config->request_limits;
        const bool has_rate = limits->read_rate >= 0 || limits->write_rate >= 0 ||
                              limits->read_rate_per_client >= 0 ||
                              limits->write_rate_per_client >= 0;

        if (!build->config->server &&
            (has_mode ? limits->mode != CONFIG_LIMITS_DISABLED : has_rate))
                return lines_add(
                    &build->warnings,
                    "limits.request_limits has no effect when not running in server mode");
        if (has_rate && !has_mode)
                return lines_add(&build->warnings,
                                 "limits.request_limits: rates have no effect without a mode, "
                                 "\"permissive\" or \"enforcing\"");
        return 0;
}

static int set_request_limits(struct build *build)
{
        static const char *const modes[] = {[CONFIG_LIMITS_DISABLED] = "disabled",
                                            [CONFIG_LIMITS_PERMISSIVE] = "permissive",
                                            [CONFIG_LIMITS_ENFORCING] = "enforcing"};
        const json_t *block = setting_get(build->merged, "limits.request_limits");
        struct config_request_limits *limits = &build->config->request_limits;
        const char *mode = setting_string(block, "mode", "");

        limits->read_rate = real_of(block, "read_rate", -1);
        limits->write_rate = real_of(block, "write_rate", -1);
        limits->read_rate_per_client = real_of(block, "read_rate_per_client", -1);
        limits->write_rate_per_client = real_of(block, "write_rate_per_client", -1);
        for (unsigned i = 0; i < ARRAY_LEN(modes); i++) {
                if (mode[0] == '\0' || strcmp(mode, modes[i]) == 0) {
                        limits->mode = i;
                        return warn_of_idle_limits(build, mode[0] != '\0');
                }
        }
        build->gathered = true;
        return lines_add(&build->errors, "limits.request_limits.mode: invalid mode: \"%s\"", mode);
}

int build_cluster(struct build *build)
{
        struct config_cluster *cluster = &build->config->cluster;
        const json_t *merged = build->merged;

        set_raft(cluster, merged, build->config->dev_mode);
        cluster->copies_on_demand =
            strcmp(setting_string(merged, "catalog_copy", ""), "on_demand") == 0;
        cluster->consul_rpc = setting_bool(merged, "consul_rpc", false);
        set_autopilot(&cluster->autopilot, merged);
        return set_request_limits(build);
}
