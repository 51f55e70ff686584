#include "control/start/start.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "control/agent/agent_loads.h"
#include "control/agent/connect/connect.h"
#include "control/agent/consul_servers.h"
#include "control/agent/datacenters.h"
#include "control/agent/dns_freshness.h"
#include "control/agent/front/front.h"
#include "control/agent/health/health_answers.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/remote.h"
#include "control/agent/rights/own_rights.h"
#include "control/agent/tokens/tokens.h"
#include "control/api/api.h"
#include "control/api/consul/service.h"
#include "control/api/grpc/grpc_api.h"
#include "control/base/bytes/memory.h"
#include "control/base/names/names.h"
#include "control/base/process/descriptors.h"
#include "control/cluster/leader/leader.h"
#include "control/cluster/server/server.h"
#include "control/dns/dns_tcp.h"
#include "control/dns/publisher/publisher.h"
#include "control/dns/resolver.h"
#include "control/dns/shared_failover.h"
#include "control/dns/slow.h"
#include "control/dns/zones/zones.h"
#include "control/gossip/member/members.h"
#include "control/local/beats/beats.h"
#include "control/local/event/events.h"
#include "control/local/probes/probes.h"
#include "control/local/services/local.h"
#include "control/start/check.h"
#include "control/start/data_dir.h"
#include "control/start/loop_meter.h"
#include "control/start/metrics.h"
#include "control/start/notify.h"
#include "control/start/remote_serve.h"
#include "control/start/start_internal.h"
#include "control/state/store/store.h"
#include "control/wire/tls/context.h"
#include "lictor/bytes.h"
#include "raft/node/short_slice.h"

// How long the end waits for disks: less than service managers wait for the end.
#define CLOSE_TIMEOUT_MS 5000u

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
        agent->input.own_address = config->advertise_address;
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
        tokens_set_leading(agent->tokens, leading);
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
        };
        int ret;

        snprintf(error, error_size, "out of memory");
        ret = remote_start(agent);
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
            .names = agent->names,
            .probes = probes_create(&agent->loop, agent->log, agent->config),
            .log = agent->log,
            .node_id = agent->node_id,
            .catalog = agent->consul_servers != NULL ? consul_servers_catalog(agent->consul_servers)
                       : agent->front != NULL        ? NULL
                                                     : &agent->local_catalog.catalog,
            .on_load = agent_loads_set,
            .load_arg = agent,
            .check_tls = agent->config->tls.is_for_checks ? agent->tls : NULL,
            .check_server_name = agent->config->tls.server_name,
            .store = agent->store,
        };
        int ret;

        agent->probes = options.probes;
        local_store_catalog_init(&agent->local_catalog, agent->store, remote_wait, agent);
        own_rights_start(agent, &options);
        ret = local_create(&agent->local, &options);
        if (ret < 0) {
                snprintf(error, error_size, "cannot set up the local state: %s", strerror(-ret));
                return ret;
        }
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
        events_set_carrier(agent->events, agent_carry_event, agent);
        return 0;
}

static int start_names(struct agent *agent, char *error, size_t error_size)
{
        snprintf(error, error_size, "out of memory");
        return names_create(&agent->loop, &agent->names);
}

static int watch_loop(struct agent *agent, char *error, size_t error_size)
{
        int ret = loop_meter_create(&agent->loop_meter, &agent->loop);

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
        if (ret == 0)
                mesh_start(agent);
        if (ret == 0)
                ret = remote_serve(agent);
        return ret == 0 && agent->server != NULL ? consul_service_create(agent, &agent->consul)
                                                 : ret;
}

static int check_settings(struct agent *agent, char *error, size_t error_size)
{
        return start_check(agent->config, error, error_size);
}

// Parts start in the order of their dependencies; agent_stop goes the other way. DNS comes before
// HTTP, so that both answer as soon as the API does.
int agent_start(struct agent *agent, char *error, size_t error_size)
{
        static int (*const parts[])(struct agent *, char *, size_t) = {
            agent_start_tls,
            agent_enroll,
            check_settings,
            agent_write_pid_file,
            agent_start_registry,
            agent_start_publisher,
            agent_start_zones,
            agent_start_handles,
            watch_loop,
            start_names,
            tokens_create,
            grpc_ports_open,
            agent_start_members,
            start_log,
            start_leader,
            start_local,
            agent_restore_beats,
            start_events,
            agent_await_registry,
            agent_publish,
            agent_start_resolver,
            agent_start_dns,
            agent_start_beats,
            start_api,
            agent_set_limits,
            agent_start_own,
            health_answers_configure,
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
        agent->start_ms = uv_now(&agent->loop);
        agent->start_unix_s = time(NULL);
        // Offline: as the table's only writer it may read without being waited for.
        lictor_reader_register();
        lictor_reader_offline();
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

static void on_late(uv_timer_t *timer)
{
        bool *is_late = timer->data;

        *is_late = true;
        uv_stop(timer->loop);
}

// The loop's last turns free the memory of closed handles: they must run before the parts below are
// freed. returns  false if threads still wait for a disk.
static bool close_loop(struct agent *agent)
{
        bool is_busy = true, is_late = false;
        uv_timer_t late;

        if (!agent->loop_open)
                return true;
        uv_timer_init(&agent->loop, &late);
        uv_timer_start(&late, on_late, CLOSE_TIMEOUT_MS, 0);
        uv_unref((uv_handle_t *)&late);
        late.data = &is_late;
        while (is_busy && !is_late)
                is_busy = uv_run(&agent->loop, UV_RUN_DEFAULT) != 0;
        if (is_busy) {
                log_warn(agent->log, "agent",
                         "ending without what a disk that hangs has not taken");
                return false;
        }
        // Only now: Raft may connect until it has closed.
        tls_context_close(agent->tls);
        uv_close((uv_handle_t *)&late, NULL);
        uv_run(&agent->loop, UV_RUN_DEFAULT);
        uv_loop_close(&agent->loop);
        lictor_reader_unregister();
        return true;
}

static void free_parts(struct agent *agent)
{
        own_rights_free(agent->own_rights);
        health_answers_free(agent->health_answers);
        datacenters_free(agent->datacenters);
        agent->datacenters = NULL;
        zones_destroy(agent->zones);
        if (agent->publisher != NULL)
                publisher_destroy(agent->publisher);
        if (agent->dataplane != NULL)
                lictor_dataplane_destroy(agent->dataplane);
        tokens_destroy(agent->tokens);
        if (agent->fsm != NULL)
                fsm_destroy(agent->fsm);
        if (agent->store != NULL)
                store_destroy(agent->store);
        json_decref(agent->enrollment);
        free(agent->drop_report);
        free(agent->limiter);
        free(agent->descriptor_report);
}

bool agent_stop(struct agent *agent)
{
        bool is_closed;

        agent->stopping = true;
        own_rights_stop(agent->own_rights);
        health_answers_stop(agent->health_answers);
        agent_stop_own(agent);
        grpc_ports_close(agent->grpc_ports);
        consul_service_destroy(agent->consul);
        remote_serve_stop(agent->serving);
        if (agent->api != NULL)
                api_destroy(agent->api);
        connect_destroy(agent->connect);
        dns_freshness_stop(agent->dns_freshness);
        agent->dns_freshness = NULL;
        dns_resolver_stop(agent->dns_resolver);
        dns_slow_stop(agent->dns_slow);
        if (agent->runtime != NULL)
                runtime_stop(agent->runtime);
        dns_tcp_stop(agent->dns_tcp);
        shared_failover_destroy(agent->shared_failover);
        agent->shared_failover = NULL;
        events_destroy(agent->events);
        beats_destroy(agent->beats);
        local_destroy(agent->local);
        probes_destroy(agent->probes);
        if (agent->leader != NULL)
                leader_destroy(agent->leader);
        agent->leader = NULL;
        datacenters_stop(agent->datacenters);
        tokens_stop(agent->tokens);
        remote_stop(agent);
        if (agent->server != NULL)
                server_close(agent->server, NULL, NULL);
        members_destroy(agent->members);
        names_destroy(agent->names);
        agent_stop_handles(agent);
        loop_meter_destroy(agent->loop_meter);
        agent->loop_meter = NULL;
        is_closed = close_loop(agent);
        if (is_closed)
                free_parts(agent);
        if (agent->pid_file_written)
                unlink(agent->config->pid_file);
        if (agent->data_dir_lock >= 0)
                close(agent->data_dir_lock);
        log_info(agent->log, "agent", "Exit code: code=%d", agent->exit_status);
        if (is_closed)
                config_destroy(agent->config);
        return is_closed;
}
