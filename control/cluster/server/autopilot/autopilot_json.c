#include "control/cluster/server/autopilot/autopilot_json.h"

#include <errno.h>
#include <stdio.h>

#include "control/base/json/schema_fields.h"
#include "control/base/text/duration.h"
#include "control/wire/consul_codec/struct_codec.h"

#define DEFAULT_CONTACT_NS       INT64_C(200000000)
#define DEFAULT_STABILIZATION_NS INT64_C(10000000000)
#define DEFAULT_TRAILING_LOGS    250

static const struct schema_field schema[] = {
    FLAG("CleanupDeadServers"),
    DURATION("LastContactThreshold"),
    NUMBER("MaxTrailingLogs"),
    NUMBER("MinQuorum"),
    DURATION("ServerStabilizationTime"),
    TEXT("RedundancyZoneTag"),
    FLAG("DisableUpgradeMigration"),
    TEXT("UpgradeVersionTag"),
    NUMBER("CreateIndex"),
    NUMBER("ModifyIndex"),
    END,
};

static int take_tag(const json_t *body, const char *name, char out[AUTOPILOT_TAG_MAX])
{
        int len = snprintf(out, AUTOPILOT_TAG_MAX, "%s", json_text(body, name));

        return len < (int)AUTOPILOT_TAG_MAX ? 0 : -EINVAL;
}

static json_int_t number_or(const json_t *body, const char *name, json_int_t otherwise)
{
        return json_object_get(body, name) != NULL ? json_schema_int(body, name) : otherwise;
}

int autopilot_config_parse(const char *text, size_t len, struct autopilot_config *out,
                           char error[SCHEMA_ERROR_MAX])
{
        json_t *body = NULL;
        int ret = schema_parse(schema, 0, text, len, 0, &body, error);

        if (ret < 0)
                return -EINVAL;
        *out = (struct autopilot_config){
            .cleanup_dead_servers = !json_is_false(json_object_get(body, "CleanupDeadServers")),
            .disable_upgrade_migration = json_schema_bool(body, "DisableUpgradeMigration"),
            .last_contact_threshold_ns =
                number_or(body, "LastContactThreshold", DEFAULT_CONTACT_NS),
            .server_stabilization_time_ns =
                number_or(body, "ServerStabilizationTime", DEFAULT_STABILIZATION_NS),
        };
        if (json_schema_int(body, "MaxTrailingLogs") < 0 || json_schema_int(body, "MinQuorum") < 0)
                ret = -EINVAL;
        out->max_trailing_logs =
            (uint64_t)number_or(body, "MaxTrailingLogs", DEFAULT_TRAILING_LOGS);
        out->min_quorum = (uint64_t)json_schema_int(body, "MinQuorum");
        if (ret == 0)
                ret = take_tag(body, "RedundancyZoneTag", out->redundancy_zone_tag);
        if (ret == 0)
                ret = take_tag(body, "UpgradeVersionTag", out->upgrade_version_tag);
        if (ret < 0)
                snprintf(error, SCHEMA_ERROR_MAX, "a number is negative or a tag too long");
        json_decref(body);
        return ret;
}

void autopilot_config_write(const struct autopilot_config *config, struct json_writer *w)
{
        char text[DURATION_TEXT_MAX];

        json_writer_put_bool(w, "CleanupDeadServers", config->cleanup_dead_servers);
        json_writer_put_string(w, "LastContactThreshold",
                               duration_format(config->last_contact_threshold_ns, text));
        json_writer_put_uint(w, "MaxTrailingLogs", config->max_trailing_logs);
        json_writer_put_uint(w, "MinQuorum", config->min_quorum);
        json_writer_put_string(w, "ServerStabilizationTime",
                               duration_format(config->server_stabilization_time_ns, text));
        json_writer_put_string(w, "RedundancyZoneTag", config->redundancy_zone_tag);
        json_writer_put_bool(w, "DisableUpgradeMigration", config->disable_upgrade_migration);
        json_writer_put_string(w, "UpgradeVersionTag", config->upgrade_version_tag);
}

char *autopilot_config_text(const struct autopilot_config *config)
{
        struct json_writer w;
        size_t len;

        json_writer_init(&w, false);
        json_writer_begin_object(&w);
        autopilot_config_write(config, &w);
        json_writer_end_object(&w);
        return json_writer_take(&w, &len);
}

void autopilot_config_pack(const struct autopilot_config *config, uint64_t create_index,
                           uint64_t modify_index, struct byte_buffer *b)
{
        pack_put_map(b, 10);
        wire_pair_bool(b, "CleanupDeadServers", config->cleanup_dead_servers);
        wire_put_name(b, "LastContactThreshold");
        pack_put_int(b, config->last_contact_threshold_ns);
        wire_pair_uint(b, "MaxTrailingLogs", config->max_trailing_logs);
        wire_pair_uint(b, "MinQuorum", config->min_quorum);
        wire_put_name(b, "ServerStabilizationTime");
        pack_put_int(b, config->server_stabilization_time_ns);
        wire_pair_text(b, "RedundancyZoneTag", config->redundancy_zone_tag);
        wire_pair_bool(b, "DisableUpgradeMigration", config->disable_upgrade_migration);
        wire_pair_text(b, "UpgradeVersionTag", config->upgrade_version_tag);
        wire_pair_uint(b, "CreateIndex", create_index);
        wire_pair_uint(b, "ModifyIndex", modify_index);
}
