#include <stdlib.h>
#include <string.h>

#include "control/cluster/server/autopilot/autopilot_json.h"
#include "control/cluster/server/leader_loop.h"
#include "control/state/store/store.h"

void server_autopilot_config(const struct server *server, struct autopilot_config *out)
{
        const struct setting_record *row =
            store_setting_get(server->options.store, SETTING_AUTOPILOT);
        const struct config_autopilot *initial = &server->options.config->cluster.autopilot;
        char error[SCHEMA_ERROR_MAX];

        if (row != NULL &&
            autopilot_config_parse(row->setting.value, strlen(row->setting.value), out, error) == 0)
                return;
        *out = (struct autopilot_config){
            .cleanup_dead_servers = initial->cleanup_dead_servers,
            .last_contact_threshold_ns = (int64_t)initial->last_contact_threshold_ms * 1000000,
            .server_stabilization_time_ns =
                (int64_t)initial->server_stabilization_time_ms * 1000000,
            .max_trailing_logs = initial->max_trailing_logs,
            .min_quorum = initial->min_quorum,
        };
}

static void on_settled(void *arg, const struct fsm_result *result)
{
        struct leader_loop *leader_loop = arg;

        (void)result;
        leader_loop->setting_pending = false;
        leader_loop_release(leader_loop);
}

void leader_loop_settle_autopilot(struct leader_loop *leader_loop)
{
        struct command command = {.type = COMMAND_SETTING, .setting.cas = true};
        struct autopilot_config config;
        char *text;

        if (leader_loop->setting_pending ||
            store_setting_get(leader_loop->server->options.store, SETTING_AUTOPILOT) != NULL)
                return;
        server_autopilot_config(leader_loop->server, &config);
        text = autopilot_config_text(&config);
        if (text == NULL)
                return;
        command.setting.setting = (struct catalog_setting){SETTING_AUTOPILOT, text};
        leader_loop->setting_pending = true;
        leader_loop->reference_count++;
        propose_command(server_proposer(leader_loop->server), &command, on_settled, leader_loop);
        free(text);
}
