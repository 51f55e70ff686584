#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/dns/datacenters.h"
#include "control/agent/dns/max_stale.h"
#include "control/agent/dns/misses.h"
#include "control/agent/dns/query_failover.h"
#include "control/agent/dns/settings.h"
#include "control/agent/follow/follow.h"
#include "control/agent/mesh/mesh.h"
#include "control/agent/rpc_client.h"
#include "control/base/bytes/memory.h"
#include "control/dns/dns_tcp.h"
#include "control/dns/failover_cache.h"
#include "control/dns/publisher/publisher.h"
#include "control/dns/resolver.h"
#include "control/dns/slow_path.h"
#include "control/local/probes/probes.h"
#include "control/start/blocked_signals.h"
#include "control/start/reports/placement_report.h"
#include "control/start/reports/port_report.h"
#include "control/start/start_internal.h"
#include "dataplane/plane/plane.h"

// What a turn of the loop spends on the publisher's steps.
#define PUBLISH_TURN_NS 1000000u

void agent_log_addresses(const struct agent *agent, const struct config_listen *listen,
                         const char *message, const char *network)
{
        char text[CONFIG_ADDRESS_TEXT_MAX];

        for (size_t i = 0; i < listen->count; i++)
                log_info(agent->log, "agent", "%s: address=%s network=%s", message,
                         config_address_text(&listen->addresses[i], text), network);
}

static void free_handle(uv_handle_t *take_handle)
{
        free(take_handle);
}

static void publish_some(uv_idle_t *idle)
{
        const struct agent *agent = idle->data;
        const uint64_t end_ns = uv_hrtime() + PUBLISH_TURN_NS;
        bool more = !agent->stopping;

        while (more && uv_hrtime() < end_ns)
                more = publisher_step(agent->publisher);
        if (!more)
                uv_close((uv_handle_t *)idle, free_handle);
}

static void on_publisher_backlog(void *arg)
{
        struct agent *agent = arg;
        uv_idle_t *idle;

        if (agent->stopping)
                return;
        idle = memory_get(sizeof(*idle));
        uv_idle_init(&agent->loop, idle);
        idle->data = agent;
        uv_idle_start(idle, publish_some);
}

int agent_start_resolver(struct agent *agent, char *error, size_t error_size)
{
        struct dns_resolver_config settings = {.dataplane = agent->dataplane,
                                               .publisher = agent->publisher};
        struct dns_failover failover;
        int ret;

        publisher_work_in_steps(agent->publisher, on_publisher_backlog, agent);
        agent_recursor_settings(agent->config, &settings.recursors);
        settings.recursors.log = agent->log;
        dns_via_relay(agent, &settings.elsewhere);
        query_failover_dns(agent, &failover);
        mesh_dns(agent, &settings.virtual_ips);
        if (agent->follow != NULL)
                follow_dns(agent->follow, &settings.elsewhere, &failover);
        ret = failover_cache_create(&agent->loop, &failover, &agent->failover_cache);
        if (ret == 0) {
                failover_cache_set_age(agent->failover_cache, agent->config->dns.cache_age_ms);
                settings.failover = failover_cache_source(agent->failover_cache);
        }
        dns_misses_of(agent, &settings.misses);
        if (settings.misses.fetch != NULL)
                plane_set_partial(agent->dataplane);
        settings.renewal = (struct dns_renewal){agent, rpc_client_wait};
        agent->dns_max_stale = dns_max_stale_start(agent);
        agent->datacenters = datacenters_start(agent);
        if (agent->dns_max_stale == NULL || agent->datacenters == NULL)
                ret = -ENOMEM;
        if (ret == 0)
                ret = plane_set_policy(agent->dataplane, &agent->config->dns.policy);
        if (ret == 0)
                ret = dns_resolver_start(&agent->loop, &settings, &agent->dns_resolver);
        if (ret < 0)
                snprintf(error, error_size, "Failed to start DNS: %s", strerror(-ret));
        return ret;
}

int agent_start_dns(struct agent *agent, char *error, size_t error_size)
{
        const struct dns_tcp_config settings = {
            .addresses = agent->config->dns_listen.addresses,
            .address_count = agent->config->dns_listen.count,
            .resolver = agent->dns_resolver,
        };
        char reason[900] = "";
        const char *driver;
        int ret;

        ret = dns_tcp_start(&agent->loop, &settings, &agent->dns_tcp, reason, sizeof(reason));
        if (ret < 0) {
                snprintf(error, error_size, "Failed to start DNS: %s", reason);
                return ret;
        }
        blocked_signals_begin();
        ret = runtime_start(&agent->config->dataplane, agent->dataplane, &agent->runtime, reason,
                            sizeof(reason));
        blocked_signals_end();
        if (ret < 0) {
                snprintf(error, error_size, "Failed to start the data plane: %s", reason);
                return ret;
        }
        dns_tcp_guard(agent->dns_tcp, agent->runtime);
        probes_attach(agent->probes, agent->runtime);
        ret = dns_slow_start(&agent->loop, agent->runtime, agent->dns_resolver, &agent->dns_slow);
        if (ret < 0)
                snprintf(error, error_size, "cannot watch the slow path: %s", strerror(-ret));
        for (size_t i = 0; (driver = runtime_port_driver(agent->runtime, i)) != NULL; i++)
                log_info(agent->log, "agent", "Serving port: device=%s driver=%s dns_port=%u",
                         agent->config->dataplane.ports[i].device, driver,
                         (unsigned)agent->config->dataplane.dns_port);
        port_report_choices(agent->runtime, agent->log);
        placement_report(agent->runtime, agent->log);
        agent_log_addresses(agent, &agent->config->dns_listen, "Started DNS server", "udp");
        agent_log_addresses(agent, &agent->config->dns_listen, "Started DNS server", "tcp");
        return ret;
}
