#include "control/start/start.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/agent_loads.h"
#include "control/agent/auto_config/auto_config.h"
#include "control/agent/connect/connect.h"
#include "control/agent/consul_servers.h"
#include "control/agent/copies.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/agent/limits/request_limits.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/rpc_client.h"
#include "control/api/api.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/grpc/grpc_api.h"
#include "control/api/relay/serve.h"
#include "control/base/bytes/memory.h"
#include "control/base/hosts/lookup.h"
#include "control/base/process/descriptors.h"
#include "control/base/turns/turn_queue.h"
#include "control/cluster/leader/leader.h"
#include "control/cluster/server/server.h"
#include "control/local/event/events.h"
#include "control/local/probes/probes.h"
#include "control/local/services/local.h"
#include "control/start/data_dir.h"
#include "control/start/metrics/loop_meter.h"
#include "control/start/metrics/metrics.h"
#include "control/start/metrics/telemetry/telemetry.h"
#include "control/start/notify.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "control/start/validate.h"
#include "control/state/reader/reader.h"
#include "control/wire/tls/context.h"
#include "lictor/bytes.h"
#include "raft/node/short_slice.h"

static const struct agent_control control = {
    .leave = agent_leave, .reload = agent_reload, .gather_metrics = metrics_gather};

int agent_prepare(struct agent *agent, const struct agent_options *options, char *error,
                  size_t error_size)
{
        struct config *config = options->config;
        int ret;

        *agent = (struct agent){.control = &control,
                                .input = options->input,
                                .config = config,
                                .log = options->log,
                                .data_dir_lock = -1,
                                .exit_status = 1};
        // A reload must not fail because the host has got another address.
        agent->input.advertise_address = config->advertise_address;
        ret = successor_prepare(config, error, error_size);
        if (ret == 0)
                ret = data_dir_open(config->data_dir, &agent->data_dir_lock, error, error_size);
        if (ret == 0)
                ret = data_dir_node_id(config->data_dir, config->node_id, agent->node_id, error,
                                       error_size);
        if (ret == 0)
                ret = tls_files_read(&config->tls, &agent->tls_files, error, error_size);
        if (ret < 0) {
                if (agent->data_dir_lock >= 0)
                        close(agent->data_dir_lock);
                config_destroy(config);
                return ret;
        }
        return 0;
}

static void on_leadership(void *arg, bool leading)
{
        struct agent *agent = arg;

        if (agent->leader != NULL)
                leader_set(agent->leader, leading);
        acl_resolver_set_leading(agent->acl_resolver, leading);
}

static void on_renew_session(void *arg, const char *id)
{
        struct agent *agent = arg;

        if (agent->leader != NULL)
                leader_renew_session(agent->leader, id);
}

// Only servers have a log; a client sends its changes to them.
static int start_log(struct agent *agent, char *error, size_t error_size)
{
        const struct server_options options = {
            .loop = &agent->loop,
            .log = agent->log,
            .config = agent->config,
            .store = agent->store,
            .fsm = agent->fsm,
            .members = agent->members,
            .node_id = agent->node_id,
            .arg = agent,
            .leadership = on_leadership,
            .renew_session = on_renew_session,
            .failed = agent_on_failed,
            .tls = agent->tls,
            .limit = request_limits_take_forwarded,
        };
        int ret;

        snprintf(error, error_size, "out of memory");
        ret = rpc_client_start(agent);
        if (ret < 0 || !agent->config->server)
                return ret;
        ret = server_create(&agent->server, &options, error, error_size);
        if (ret == 0)
                agent->proposer = server_proposer(agent->server);
        return ret;
}

static int start_local(struct agent *agent, char *error, size_t error_size)
{
        struct local_options options = {
            .loop = &agent->loop,
            .proposer = agent->proposer,
            .hosts = agent->hosts,
            .probes = probes_create(&agent->loop, agent->log, agent->config),
            .log = agent->log,
            .node_id = agent->node_id,
            .catalog = agent->consul_servers != NULL ? consul_servers_catalog(agent->consul_servers)
                       : agent->follow != NULL       ? NULL
                                                     : &agent->local_catalog.catalog,
            .on_load = agent_loads_set,
            .load_arg = agent,
            .check_tls = agent->config->tls.is_for_checks ? agent->tls : NULL,
            .inherited = successor_state("Checks"),
            .check_server_name = agent->config->tls.server_name,
            .store = copies_node_store(agent),
            .stamps_reports = true,
        };
        int ret;

        agent->probes = options.probes;
        local_store_catalog_init(&agent->local_catalog, agent->store, rpc_client_wait, agent);
        agent_identity_start(agent, &options, health_answers_update_identity);
        ret = local_create(&agent->local, &options);
        if (ret < 0) {
                snprintf(error, error_size, "cannot set up the local state: %s", strerror(-ret));
                return ret;
        }
        if (options.inherited != NULL)
                local_hold_deadlines(agent->local, true);
        return local_configure(agent->local, agent->config, error, error_size);
}

static int start_leader(struct agent *agent, char *error, size_t error_size)
{
        const struct leader_options options = {.loop = &agent->loop,
                                               .store = agent->store,
                                               .proposer = agent->proposer,
                                               .log = agent->log};
        int ret;

        if (agent->server == NULL)
                return 0;
        ret = leader_create(&agent->leader, &options);
        if (ret < 0) {
                snprintf(error, error_size, "cannot set up the leader's timers: %s",
                         strerror(-ret));
                return ret;
        }
        leader_set(agent->leader, server_leads(agent->server));
        return 0;
}

static int start_events(struct agent *agent, char *error, size_t error_size)
{
        (void)error;
        (void)error_size;
        agent->events = events_create(agent->config->node_name, agent->local);
        events_set_log(agent->events, agent->log);
        events_set_carrier(agent->events, agent_carry_event, agent);
        return 0;
}

static int start_tokens(struct agent *agent, char *error, size_t error_size)
{
        const int ret = acl_resolver_create(agent, error, error_size);

        if (ret == 0)
                acl_resolver_inherit(agent->acl_resolver, successor_state("Tokens"));
        return ret;
}

static int start_names(struct agent *agent, char *error, size_t error_size)
{
        snprintf(error, error_size, "out of memory");
        return hosts_create(&agent->loop, &agent->hosts);
}

static int watch_loop(struct agent *agent, char *error, size_t error_size)
{
        int ret = loop_meter_create(&agent->loop_meter, &agent->loop);

        if (ret == 0)
                ret = reader_create(&agent->loop, agent->store, &agent->reader);
        if (ret < 0)
                snprintf(error, error_size, "cannot watch the event loop: %s", uv_strerror(ret));
        return ret;
}

// The long turns of the start are not measured: they say nothing about the service.
static int measure_turns(struct agent *agent, char *error, size_t error_size)
{
        (void)error;
        (void)error_size;
        loop_meter_start(agent->loop_meter);
        return 0;
}

static int start_api(struct agent *agent, char *error, size_t error_size)
{
        char reason[512] = "";
        int ret = api_create(&agent->api, agent, reason, sizeof(reason));

        if (ret < 0) {
                snprintf(error, error_size, "Failed to start HTTP: %s", reason);
                return ret;
        }
        agent_log_addresses(agent, &agent->config->http_listen, "Started HTTP server", "tcp");
        agent_log_addresses(agent, &agent->config->https_listen, "Started HTTPS server", "tcp");
        snprintf(error, error_size, "out of memory");
        ret = connect_create(agent, consul_service_call, consul_service_cancel);
        if (ret == 0) {
                auto_config_maintain(agent);
                mesh_start(agent);
                ret = api_relay_server_start(agent);
        }
        return ret == 0 && agent->server != NULL ? consul_service_create(agent, &agent->consul)
                                                 : ret;
}

static int start_health_answers(struct agent *agent, char *error, size_t error_size)
{
        return health_answers_start(agent, successor_state("DrainKeys"), error, error_size);
}

static int check_settings(struct agent *agent, char *error, size_t error_size)
{
        agent_judge_certificates(agent);
        return start_validate(agent->config, error, error_size);
}

// Parts start in the order of their dependencies; agent_stop goes the other way. DNS comes before
// HTTP, so that both answer as soon as the API does.
int agent_start(struct agent *agent, void (*settled)(const struct agent *agent), char *error,
                size_t error_size)
{
        static int (*const parts[])(struct agent *, char *, size_t) = {
            check_settings,
            agent_write_pid_file,
            agent_start_registry,
            agent_start_publisher,
            agent_start_zones,
            agent_start_handles,
            watch_loop,
            start_names,
            start_tokens,
            grpc_ports_open,
            agent_start_members,
            start_log,
            start_leader,
            start_local,
            agent_restore_heartbeats,
            start_events,
            agent_await_registry,
            agent_publish,
            agent_start_resolver,
            successor_catch_up,
            agent_start_dns,
            agent_start_heartbeats,
            start_api,
            agent_set_limits,
            agent_start_own,
            start_health_answers,
            upgrade_listen,
            successor_serve,
            telemetry_start,
            measure_turns,
        };
        int ret = uv_loop_init(&agent->loop);

        if (ret < 0) {
                snprintf(error, error_size, "cannot start the event loop: %s", uv_strerror(ret));
                return ret;
        }
        memory_return_large_blocks();
        signal(SIGPIPE, SIG_IGN);
        descriptors_raise();
        agent->loop_open = true;
        agent->turns = turn_queue_create(&agent->loop); // auto_config's tasks need it already
        agent->start_ms = uv_now(&agent->loop);
        agent->start_unix_s = time(NULL);
        // Offline: as the table's only writer it may read without being waited for.
        lictor_reader_register();
        lictor_reader_offline();
        agent_set_source(agent);
        ret = agent_start_tls(agent, error, error_size);
        if (ret == 0)
                ret = agent_auto_config(agent, error, error_size);
        if (ret == 0 && settled != NULL)
                settled(agent);
        for (size_t i = 0; ret == 0 && i < ARRAY_LEN(parts); i++)
                ret = parts[i](agent, error, error_size);
        if (ret < 0)
                return ret;
        log_info(agent->log, "agent", "Started agent: node=%s datacenter=%s",
                 agent->config->node_name, agent->config->datacenter);
        return 0;
}

int agent_run(struct agent *agent)
{
        log_info(agent->log, "agent", "Lictor agent running!");
        raft_short_slice();
        agent->started = true;
        agent_tell_ready(agent);
        if (!agent->stopping)
                uv_run(&agent->loop, UV_RUN_DEFAULT);
        return agent->exit_status;
}

void agent_shutdown(struct agent *agent, int exit_status)
{
        agent->exit_status = exit_status;
        agent->stopping = true;
        notifier_stopping(agent->notifier);
        uv_stop(&agent->loop);
}
