#include "control/agent/dns/max_stale.h"

#include <stdlib.h>
#include <time.h>
#include <uv.h>

#include "control/agent/agent.h"
#include "control/agent/consul_servers.h"
#include "control/agent/rpc_client.h"
#include "control/cluster/feed/feed_client.h"
#include "control/cluster/server/server.h"
#include "control/dns/publisher/publisher.h"
#include "dataplane/plane/plane.h"

#define LOOK_MIN_MS 50u
#define LOOK_MAX_MS 1000u
// An idle agent hears from its servers every second or two, and renews a younger copy on demand.
#define CUT_OFF_MIN_MS 3000u

struct dns_max_stale {
        struct agent *agent;
        uv_timer_t timer;
        uv_prepare_t prepare;
        uint64_t commits; // of the publisher, when the origin was last noted
        uint64_t age_ms;  // at the last look
};

// returns  UINT64_MAX before a client's first copy, when the zone is unready instead.
static uint64_t age_ms_of(const struct agent *agent)
{
        struct feed_client_state copy;
        struct server_contact contact;

        if (agent->server != NULL) {
                server_contact(agent->server, &contact);
                return contact.last_contact_ms;
        }
        rpc_client_copy_state(agent, &copy);
        return copy.age_ms;
}

static bool is_stale(const struct agent *agent, uint64_t age_ms)
{
        const struct config_dns *dns = &agent->config->dns;

        if (age_ms == UINT64_MAX)
                return false;
        return age_ms > dns->max_stale_ms ||
               (!dns->allow_stale &&
                (agent->server == NULL || !server_reads_at_once(agent->server)));
}

// Check about ten times within max_stale.
static uint64_t next_look_ms(const struct config_dns *dns)
{
        uint64_t tenth_ms = dns->allow_stale ? dns->max_stale_ms / 10 : 0;

        if (tenth_ms < LOOK_MIN_MS)
                return LOOK_MIN_MS;
        return tenth_ms < LOOK_MAX_MS ? tenth_ms : LOOK_MAX_MS;
}

static void note_origin(const struct agent *agent)
{
        // Current until the next look.
        const uint32_t until_s = (uint32_t)time(NULL) + LOOK_MAX_MS / 1000;
        struct feed_client_state copy;
        struct server_contact contact;

        // The table is still being filled with what the store has.
        if (store_is_busy(agent->store) || store_expects_more(agent->store))
                return;
        if (agent->server != NULL) {
                server_contact(agent->server, &contact);
                copy.index = store_applied_index(agent->store);
                copy.age_ms = contact.known_leader || contact.last_contact_ms > 0
                                  ? contact.last_contact_ms
                                  : UINT64_MAX;
        } else {
                rpc_client_copy_state(agent, &copy);
        }
        if (copy.age_ms / 1000 < until_s)
                plane_set_origin(agent->dataplane, copy.index,
                                 until_s - (uint32_t)(copy.age_ms / 1000));
}

static void on_prepare(uv_prepare_t *prepare)
{
        struct dns_max_stale *freshness = prepare->data;
        struct publisher_stats stats;

        // The age of a copy of Consul's catalog takes a walk: that is left to the timer.
        if (freshness->agent->follow != NULL ||
            consul_servers_in_use(freshness->agent->consul_servers))
                return;
        publisher_stats(freshness->agent->publisher, &stats);
        if (stats.commits != freshness->commits)
                note_origin(freshness->agent);
        freshness->commits = stats.commits;
}

static void on_timer(uv_timer_t *timer)
{
        dns_max_stale_check(timer->data);
}

void dns_max_stale_check(struct dns_max_stale *freshness)
{
        if (freshness == NULL)
                return;
        freshness->age_ms = age_ms_of(freshness->agent);
        publisher_set_stale(freshness->agent->publisher,
                            is_stale(freshness->agent, freshness->age_ms));
        note_origin(freshness->agent);
        uv_timer_start(&freshness->timer, on_timer, next_look_ms(&freshness->agent->config->dns),
                       0);
}

bool dns_max_stale_is_exceeded(const struct dns_max_stale *freshness)
{
        return freshness->age_ms > freshness->agent->config->dns.max_stale_ms &&
               freshness->age_ms > CUT_OFF_MIN_MS && freshness->age_ms != UINT64_MAX;
}

struct dns_max_stale *dns_max_stale_start(struct agent *agent)
{
        struct dns_max_stale *freshness = calloc(1, sizeof(*freshness));

        if (freshness == NULL)
                return NULL;
        freshness->agent = agent;
        uv_timer_init(&agent->loop, &freshness->timer);
        freshness->timer.data = freshness;
        uv_prepare_init(&agent->loop, &freshness->prepare);
        freshness->prepare.data = freshness;
        uv_prepare_start(&freshness->prepare, on_prepare);
        dns_max_stale_check(freshness);
        return freshness;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

static void on_timer_closed(uv_handle_t *handle)
{
        struct dns_max_stale *freshness = handle->data;

        uv_close((uv_handle_t *)&freshness->prepare, on_closed);
}

void dns_max_stale_stop(struct dns_max_stale *take_freshness)
{
        if (take_freshness == NULL)
                return;
        uv_prepare_stop(&take_freshness->prepare);
        uv_close((uv_handle_t *)&take_freshness->timer, on_timer_closed);
}
