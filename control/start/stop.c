// An agent's end: all at once, or in an upgrade DNS last.

#include <stdlib.h>
#include <unistd.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/acl/resolver.h"
#include "control/agent/connect/connect.h"
#include "control/agent/copies.h"
#include "control/agent/dns/datacenters.h"
#include "control/agent/dns/max_stale.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/agent/rpc_client.h"
#include "control/api/api.h"
#include "control/api/consul_rpc/service.h"
#include "control/api/grpc/grpc_api.h"
#include "control/api/relay/serve.h"
#include "control/base/hosts/lookup.h"
#include "control/base/turns/turn_queue.h"
#include "control/cluster/leader/leader.h"
#include "control/cluster/server/server.h"
#include "control/dns/dns_tcp.h"
#include "control/dns/failover_cache.h"
#include "control/dns/publisher/publisher.h"
#include "control/dns/resolver.h"
#include "control/dns/slow_path.h"
#include "control/dns/zones/zones.h"
#include "control/gossip/member/members.h"
#include "control/local/event/events.h"
#include "control/local/heartbeats/heartbeats.h"
#include "control/local/probes/probes.h"
#include "control/local/services/local.h"
#include "control/start/metrics/loop_meter.h"
#include "control/start/metrics/telemetry/telemetry.h"
#include "control/start/periodic/periodic.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"
#include "control/state/query/usage.h"
#include "control/state/reader/reader.h"
#include "control/state/store/store.h"
#include "control/wire/tls/context.h"
#include "dataplane/port/handover/fd_store.h"

// How long the end waits for disks: less than service managers wait for the end.
#define CLOSE_TIMEOUT_MS 5000u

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
        upgrade_free(agent->upgrade);
        agent_identity_free(agent->agent_identity);
        health_answers_free(agent->health_answers);
        datacenters_free(agent->datacenters);
        agent->datacenters = NULL;
        zones_destroy(agent->zones);
        if (agent->publisher != NULL)
                publisher_destroy(agent->publisher);
        if (agent->dataplane != NULL)
                lictor_dataplane_destroy(agent->dataplane);
        copies_free(agent->copies);
        acl_resolver_destroy(agent->acl_resolver);
        usage_tally_destroy(agent->usage);
        if (agent->fsm != NULL)
                fsm_destroy(agent->fsm);
        if (agent->store != NULL)
                store_destroy(agent->store);
        json_decref(agent->enrollment);
        free(agent->drop_report);
        free(agent->limiter);
        free(agent->descriptor_report);
}

static void stop_requests(struct agent *agent)
{
        agent->stopping = true;
        telemetry_stop(agent);
        agent_identity_stop(agent->agent_identity);
        health_answers_freeze(agent->health_answers);
        agent_stop_own(agent);
        grpc_ports_close(agent->grpc_ports);
        consul_service_destroy(agent->consul);
        api_relay_server_stop(agent->serving);
        if (agent->api != NULL)
                api_destroy(agent->api);
        agent->api = NULL;
        task_cancel_all(&agent->scheduler);
        connect_destroy(agent->connect);
        dns_max_stale_stop(agent->dns_max_stale);
        agent->dns_max_stale = NULL;
}

static void stop_dns(struct agent *agent)
{
        health_answers_stop(agent->health_answers);
        dns_resolver_stop(agent->dns_resolver);
        dns_slow_stop(agent->dns_slow);
        if (agent->runtime != NULL)
                runtime_stop(agent->runtime);
        dns_tcp_stop(agent->dns_tcp);
}

static void on_server_closed(void *arg)
{
        struct agent *agent = arg;

        if (agent->retired)
                agent->server = NULL;
}

static void stop_registry(struct agent *agent)
{
        failover_cache_destroy(agent->failover_cache);
        agent->failover_cache = NULL;
        events_destroy(agent->events);
        heartbeats_destroy(agent->heartbeats);
        local_destroy(agent->local);
        probes_destroy(agent->probes);
        if (agent->leader != NULL)
                leader_destroy(agent->leader);
        agent->leader = NULL;
        datacenters_stop(agent->datacenters);
        acl_resolver_stop(agent->acl_resolver);
        task_cancel_all(&agent->scheduler);
        rpc_client_stop(agent);
        if (agent->server != NULL)
                server_close(agent->server, on_server_closed, agent);
        members_destroy(agent->members);
}

void agent_retire(struct agent *agent)
{
        agent->retired = true;
        uv_timer_stop(&agent->catch_up_timer);
        periodic_stop(agent);
        stop_requests(agent);
        stop_registry(agent);
}

bool agent_stop(struct agent *agent)
{
        bool is_closed;

        upgrade_stop(agent->upgrade);
        successor_end();
        if (!agent->retired)
                stop_requests(agent);
        stop_dns(agent);
        if (!agent->retired)
                stop_registry(agent);
        hosts_destroy(agent->hosts);
        agent_stop_handles(agent);
        turn_queue_close(agent->turns);
        reader_close(agent->reader);
        agent->reader = NULL;
        loop_meter_destroy(agent->loop_meter);
        agent->loop_meter = NULL;
        is_closed = close_loop(agent);
        if (is_closed)
                free_parts(agent);
        if (agent->pid_file_written && !fd_store_is_shared())
                unlink(agent->config->pid_file);
        if (agent->data_dir_lock >= 0)
                close(agent->data_dir_lock);
        log_info(agent->log, "agent", "Exit code: code=%d", agent->exit_status);
        if (is_closed)
                config_destroy(agent->config);
        return is_closed;
}
