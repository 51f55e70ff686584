// -follow: starts the mirrors that read Consul (cluster/consul_mirror/follow_http), and serves DNS
// from them.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/dns/settings.h"
#include "control/agent/follow/follow_internal.h"
#include "control/agent/rpc_client.h"
#include "control/base/bytes/ascii.h"
#include "control/dns/failover_cache.h"

#define TICK_MS 250u
/* Below the minute after which proxies commonly close a silent connection. */
#define WAIT_MS 50000u

// --- Copies.

void follow_copy_start(struct follow_copy *copy, const char *datacenter, void (*synced)(void *arg))
{
        struct follow *follow = copy->follow;
        const struct mirror_options options = {.loop = &follow->agent->loop,
                                               .log = follow->agent->log,
                                               .datacenter = copy->source.datacenter,
                                               .store = copy->store,
                                               .source = http_source_of(&copy->source),
                                               .watches_left = &follow->watches_left,
                                               .wait_ms = WAIT_MS,
                                               .arg = copy,
                                               .synced = synced};

        copy->source.http = follow->http;
        snprintf(copy->source.datacenter, sizeof(copy->source.datacenter), "%s", datacenter);
        copy->mirror = mirror_create(&options);
        mirror_wake(copy->mirror);
}

void follow_copy_describe(const struct follow_copy *copy, struct follow_state *out)
{
        *out = (struct follow_state){.datacenter = copy->source.datacenter,
                                     .copy = {.age_ms = UINT64_MAX},
                                     .stats = {.error = copy->follow->error},
                                     .nodes = store_count(copy->store, STORE_NODES),
                                     .instances = store_count(copy->store, STORE_SERVICES)};
        if (copy->mirror == NULL)
                return;
        mirror_state(copy->mirror, &out->copy);
        mirror_stats(copy->mirror, &out->stats);
        out->is_answering = out->copy.age_ms <= copy->follow->agent->config->dns.max_stale_ms;
}

size_t follow_states(const struct follow *follow, struct follow_state out[FOLLOW_STATES_MAX])
{
        size_t count = 1;

        follow_copy_describe(&follow->home, &out[0]);
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (follow->others.open[i] != NULL)
                        follow_copy_describe(follow_datacenters_copy_at(follow, i), &out[count++]);
        }
        return count;
}

void follow_copy_state(const struct follow *follow, struct feed_client_state *out)
{
        struct follow_state state;

        follow_copy_describe(&follow->home, &state);
        *out = state.copy;
}

void follow_wait(struct follow *follow, feed_client_ready_fn done, void *arg)
{
        struct follow_state state;

        follow_copy_describe(&follow->home, &state);
        if (state.is_answering)
                mirror_wait(follow->home.mirror, done, arg);
        else
                done(arg, "the copy of the catalog is too old");
}

void follow_dns(struct follow *follow, struct dns_elsewhere *elsewhere,
                struct dns_failover *failover)
{
        *elsewhere = follow_datacenters_elsewhere(follow);
        *failover = follow_queries_failover(&follow->home);
}

// --- Settings.

static void on_synced(void *arg)
{
        const struct follow_copy *home = arg;

        rpc_client_on_copied(home->follow->agent);
}

void follow_apply(struct follow *follow)
{
        struct agent *agent = follow->agent;
        const struct config *config = agent->config;
        struct publisher_config settings;
        struct recursor_config recursors;

        agent_publisher_settings(config, &settings);
        agent_recursor_settings(config, &recursors);
        failover_cache_set_age(agent->failover_cache, config->dns.cache_age_ms);
        if (publisher_configure(agent->publisher, &settings) < 0 ||
            dns_resolver_configure(agent->dns_resolver, &recursors) < 0)
                log_error(agent->log, "agent.follow", "DNS keeps its former settings");
        if (strcmp(follow->home.source.datacenter, config->datacenter) != 0) {
                struct mirror *former = follow->home.mirror;

                follow_datacenters_close(follow);
                follow_copy_start(&follow->home, config->datacenter, on_synced);
                mirror_destroy(former);
        }
        follow_datacenters_configure(follow);
}

static void reload_copies(struct follow *follow)
{
        if (follow->home.mirror != NULL)
                mirror_reload(follow->home.mirror);
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (follow->others.open[i] != NULL)
                        mirror_reload(follow_datacenters_copy_at(follow, i)->mirror);
        }
}

void follow_fit_watches(struct follow *follow, bool is_multiplexed)
{
        // Behind an address with both protocols, every change would have the catalog read again.
        follow->has_seen_http1 |= !is_multiplexed;
        if (follow->is_multiplexed == !follow->has_seen_http1)
                return;
        follow->is_multiplexed = !follow->has_seen_http1;
        reload_copies(follow);
        follow->watches_left = follow->watches * (follow->is_multiplexed ? CONSUL_HTTP_STREAMS : 1);
}

int follow_configure(struct agent *agent, char *error, size_t error_size)
{
        struct config *config = agent->config;
        json_t *block = json_object_get(config->follow.settings, "follow");
        struct follow *follow = agent->follow;

        if ((follow == NULL) != (block == NULL) ||
            (follow != NULL && follow->watches != config->follow.watches))
                return error_set(
                    error, error_size,
                    "follow.watches, and whether to follow, change with a restart only");
        if (follow == NULL)
                return 0;
        if (follow->learned != NULL) {
                int ret = config_follow_adopt(config, follow->learned, error, error_size);

                if (ret < 0)
                        return ret;
                follow_apply(follow);
        }
        if (!json_equal(block, follow->block)) {
                follow->has_seen_http1 = false;
                reload_copies(follow);
                // Until the new address has shown that it speaks HTTP/2.
                follow->is_multiplexed = false;
                follow->watches_left = follow->watches;
        }
        json_decref(follow->block);
        follow->block = json_incref(block);
        follow->survey_ms = 0;
        return 0;
}

// --- Life.

static int discard(struct log_proposer *self, const struct command *command, propose_done_fn done,
                   void *arg)
{
        struct fsm_result result;

        (void)self, (void)command;
        fsm_result_init(&result);
        if (done != NULL)
                done(arg, &result);
        fsm_result_fini(&result);
        return 0;
}

struct log_proposer *follow_proposer(struct follow *follow)
{
        return &follow->proposer;
}

static void on_tick(uv_timer_t *timer)
{
        remote_settings_tick(timer->data);
        follow_datacenters_tick(timer->data);
        follow_queries_waiting(timer->data);
}

void follow_tick_soon(struct follow *follow)
{
        uv_timer_start(&follow->timer, on_tick, 0, TICK_MS);
}

struct follow *follow_create(struct agent *agent)
{
        const struct config_follow *settings = &agent->config->follow;
        struct follow *follow = calloc(1, sizeof(*follow));

        if (follow != NULL)
                follow->http = consul_http_create(&agent->loop, agent->hosts, settings);
        if (follow == NULL || follow->http == NULL) {
                free(follow);
                return NULL;
        }
        follow->agent = agent;
        follow->proposer.take = discard;
        follow->block = json_incref(json_object_get(settings->settings, "follow"));
        follow->watches = follow->watches_left = settings->watches;
        follow->home = (struct follow_copy){.follow = follow, .store = agent->store};
        follow->others =
            (struct datacenter_tables){.agent = agent, .source = &follow_datacenters_source};
        STAILQ_INIT(&follow->refused);
        TAILQ_INIT(&follow->executions);
        uv_timer_init(&agent->loop, &follow->timer);
        follow->timer.data = follow;
        follow_tick_soon(follow);
        log_info(agent->log, "agent.follow", "following Consul without joining it: url=%s",
                 settings->url);
        return follow;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void follow_destroy(struct follow *take_follow)
{
        if (take_follow == NULL)
                return;
        follow_datacenters_close(take_follow);
        mirror_destroy(take_follow->home.mirror);
        consul_get_cancel(take_follow->survey);
        consul_http_destroy(take_follow->http);
        json_decref(take_follow->block);
        json_decref(take_follow->datacenters);
        json_decref(take_follow->learned);
        uv_close((uv_handle_t *)&take_follow->timer, on_closed);
}
