#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/resolver.h"
#include "control/agent/dns/settings.h"
#include "control/agent/rpc_client.h"
#include "control/cluster/server/server.h"
#include "control/start/start_internal.h"
#include "control/state/fsm/propose.h"
#include "control/state/query/usage.h"
#include "control/state/store/store.h"
#include "dataplane/plane/plane.h"

#define CATCH_UP_MS 100u
/* How long a server that is alone waits for the next step towards leading before it answers. */
#define ALONE_TIMEOUT_MS 3000u

static void on_turn(uv_timer_t *timer)
{
        (void)timer;
}

int agent_start_registry(struct agent *agent, char *error, size_t error_size)
{
        agent->store = store_create();
        agent->usage = usage_tally_create(agent->store);
        agent->fsm = fsm_create(agent->store);
        (void)error;
        (void)error_size;
        return 0;
}

int agent_start_publisher(struct agent *agent, char *error, size_t error_size)
{
        struct publisher_config settings;
        int ret;

        agent_publisher_settings(agent->config, &settings);
        settings.zone.unready = true;
        ret = plane_create(&settings.zone, &agent->dataplane);
        if (ret == 0)
                ret =
                    publisher_create(agent->store, agent->dataplane, &settings, &agent->publisher);
        if (ret == 0)
                publisher_hold(agent->publisher);
        if (ret < 0)
                snprintf(error, error_size,
                         "cannot set up the zone: domain \"%s\", alt_domain \"%s\" and datacenter "
                         "\"%s\" must be DNS names: %s",
                         agent->config->domain, agent->config->alt_domain,
                         agent->config->datacenter, strerror(-ret));
        return ret;
}

// A server that forms its cluster alone leads, and is registered, before it serves.
int agent_await_registry(struct agent *agent, char *error, size_t error_size)
{
        const struct config *config = agent->config;
        uint64_t deadline_ms = uv_now(&agent->loop) + ALONE_TIMEOUT_MS, applied = 0;
        bool alone = config->dev_mode || config->bootstrap || config->bootstrap_expect == 1;
        uv_timer_t turn;

        (void)error;
        (void)error_size;
        if (agent->server == NULL || !alone)
                return 0;
        // The loop must not sleep past the deadline.
        uv_timer_init(&agent->loop, &turn);
        uv_timer_start(&turn, on_turn, 1, 1);
        // A server leads once it has applied its log.
        while (!agent->stopping && uv_now(&agent->loop) < deadline_ms &&
               !(server_leads(agent->server) && server_is_registered(agent->server) &&
                 acl_resolver_is_ready(agent->acl_resolver))) {
                uv_run(&agent->loop, UV_RUN_ONCE);
                if (store_applied_index(agent->store) > applied) {
                        applied = store_applied_index(agent->store);
                        deadline_ms = uv_now(&agent->loop) + ALONE_TIMEOUT_MS;
                }
        }
        uv_close((uv_handle_t *)&turn, NULL);
        uv_run(&agent->loop, UV_RUN_NOWAIT);
        return 0;
}

static void on_caught_up(void *arg, const char *error)
{
        struct agent *agent = arg;

        agent->catching_up = false;
        if (error != NULL || agent->stopping)
                return;
        publisher_set_ready(agent->publisher);
        uv_timer_stop(&agent->catch_up_timer);
}

// Until the store has caught up with its cluster, it cannot tell that something does not exist.
static void on_catch_up(uv_timer_t *timer)
{
        struct agent *agent = timer->data;

        publisher_flush(agent->publisher);
        // Another read may have caught up already.
        if (agent->server != NULL && server_has_caught_up(agent->server)) {
                on_caught_up(agent, NULL);
                return;
        }
        if (agent->catching_up)
                return;
        agent->catching_up = true;
        rpc_client_wait(agent, on_caught_up, agent);
}

// Publishes the rows that the store has got so far, before DNS answers anybody.
int agent_publish(struct agent *agent, char *error, size_t error_size)
{
        struct lictor_table_stats stats;

        (void)error;
        (void)error_size;
        publisher_release(agent->publisher);
        uv_timer_start(&agent->catch_up_timer, on_catch_up, CATCH_UP_MS, CATCH_UP_MS);
        on_catch_up(&agent->catch_up_timer);
        // The first call takes the longest.
        lictor_table_stats(agent->dataplane, &stats);
        return 0;
}
