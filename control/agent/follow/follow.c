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

void front_copy_start(struct front_copy *copy, const char *datacenter, void (*synced)(void *arg))
{
        struct front *front = copy->front;
        const struct mirror_options options = {.loop = &front->agent->loop,
                                               .log = front->agent->log,
                                               .datacenter = copy->source.datacenter,
                                               .store = copy->store,
                                               .source = http_source_of(&copy->source),
                                               .watches_left = &front->watches_left,
                                               .wait_ms = WAIT_MS,
                                               .arg = copy,
                                               .synced = synced};

        copy->source.http = front->http;
        snprintf(copy->source.datacenter, sizeof(copy->source.datacenter), "%s", datacenter);
        copy->mirror = mirror_create(&options);
        mirror_wake(copy->mirror);
}

void front_copy_describe(const struct front_copy *copy, struct front_state *out)
{
        *out = (struct front_state){.datacenter = copy->source.datacenter,
                                    .copy = {.age_ms = UINT64_MAX},
                                    .stats = {.error = copy->front->error},
                                    .nodes = store_count(copy->store, STORE_NODES),
                                    .instances = store_count(copy->store, STORE_SERVICES)};
        if (copy->mirror == NULL)
                return;
        mirror_state(copy->mirror, &out->copy);
        mirror_stats(copy->mirror, &out->stats);
        out->is_answering = out->copy.age_ms <= copy->front->agent->config->dns.max_stale_ms;
}

size_t front_states(const struct front *front, struct front_state out[FRONT_STATES_MAX])
{
        size_t count = 1;

        front_copy_describe(&front->home, &out[0]);
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (front->others[i] != NULL)
                        front_copy_describe(others_copy_at(front, i), &out[count++]);
        }
        return count;
}

void front_copy_state(const struct front *front, struct follower_state *out)
{
        struct front_state state;

        front_copy_describe(&front->home, &state);
        *out = state.copy;
}

void front_wait(struct front *front, follower_ready_fn done, void *arg)
{
        struct front_state state;

        front_copy_describe(&front->home, &state);
        if (state.is_answering)
                mirror_wait(front->home.mirror, done, arg);
        else
                done(arg, "the copy of the catalog is too old");
}

void front_dns(struct front *front, struct dns_elsewhere *elsewhere, struct dns_failover *failover)
{
        *elsewhere = others_elsewhere(front);
        *failover = execute_failover(&front->home);
}

// --- Settings.

static void on_synced(void *arg)
{
        const struct front_copy *home = arg;

        remote_on_copied(home->front->agent);
}

void front_apply(struct front *front)
{
        struct agent *agent = front->agent;
        const struct config *config = agent->config;
        struct publisher_config settings;
        struct recursor_config recursors;

        agent_publisher_settings(config, &settings);
        agent_recursor_settings(config, &recursors);
        shared_failover_set_age(agent->shared_failover, config->dns.cache_age_ms);
        if (publisher_configure(agent->publisher, &settings) < 0 ||
            dns_resolver_configure(agent->dns_resolver, &recursors) < 0)
                log_error(agent->log, "agent.follow", "DNS keeps its former settings");
        if (strcmp(front->home.source.datacenter, config->datacenter) != 0) {
                struct mirror *former = front->home.mirror;

                others_close(front);
                front_copy_start(&front->home, config->datacenter, on_synced);
                mirror_destroy(former);
        }
        others_configure(front);
}

static void reload_copies(struct front *front)
{
        if (front->home.mirror != NULL)
                mirror_reload(front->home.mirror);
        for (unsigned i = 0; i < CONFIG_FOLLOW_DATACENTERS_MAX; i++) {
                if (front->others[i] != NULL)
                        mirror_reload(others_copy_at(front, i)->mirror);
        }
}

void front_fit_watches(struct front *front, bool is_multiplexed)
{
        // Behind an address with both protocols, every change would have the catalog read again.
        front->has_seen_http1 |= !is_multiplexed;
        if (front->is_multiplexed == !front->has_seen_http1)
                return;
        front->is_multiplexed = !front->has_seen_http1;
        reload_copies(front);
        front->watches_left = front->watches * (front->is_multiplexed ? CONSUL_HTTP_STREAMS : 1);
}

int front_configure(struct agent *agent, char *error, size_t error_size)
{
        struct config *config = agent->config;
        json_t *block = json_object_get(config->follow.settings, "follow");
        struct front *front = agent->front;

        if ((front == NULL) != (block == NULL) ||
            (front != NULL && front->watches != config->follow.watches))
                return error_set(
                    error, error_size,
                    "follow.watches, and whether to follow, change with a restart only");
        if (front == NULL)
                return 0;
        if (front->learned != NULL) {
                int ret = config_follow_adopt(config, front->learned, error, error_size);

                if (ret < 0)
                        return ret;
                front_apply(front);
        }
        if (!json_equal(block, front->block)) {
                front->has_seen_http1 = false;
                reload_copies(front);
                // Until the new address has shown that it speaks HTTP/2.
                front->is_multiplexed = false;
                front->watches_left = front->watches;
        }
        json_decref(front->block);
        front->block = json_incref(block);
        front->survey_ms = 0;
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

struct log_proposer *front_proposer(struct front *front)
{
        return &front->proposer;
}

static void on_tick(uv_timer_t *timer)
{
        survey_tick(timer->data);
        others_tick(timer->data);
        execute_waiting(timer->data);
}

void front_tick_soon(struct front *front)
{
        uv_timer_start(&front->timer, on_tick, 0, TICK_MS);
}

struct front *front_create(struct agent *agent)
{
        const struct config_follow *settings = &agent->config->follow;
        struct front *front = calloc(1, sizeof(*front));

        if (front != NULL)
                front->http = consul_http_create(&agent->loop, agent->names, settings);
        if (front == NULL || front->http == NULL) {
                free(front);
                return NULL;
        }
        front->agent = agent;
        front->proposer.take = discard;
        front->block = json_incref(json_object_get(settings->settings, "follow"));
        front->watches = front->watches_left = settings->watches;
        front->home = (struct front_copy){.front = front, .store = agent->store};
        STAILQ_INIT(&front->refused);
        TAILQ_INIT(&front->executions);
        uv_timer_init(&agent->loop, &front->timer);
        front->timer.data = front;
        front_tick_soon(front);
        log_info(agent->log, "agent.follow", "following Consul without joining it: url=%s",
                 settings->url);
        return front;
}

static void on_closed(uv_handle_t *handle)
{
        free(handle->data);
}

void front_destroy(struct front *take_front)
{
        if (take_front == NULL)
                return;
        others_close(take_front);
        mirror_destroy(take_front->home.mirror);
        consul_get_cancel(take_front->survey);
        consul_http_destroy(take_front->http);
        json_decref(take_front->block);
        json_decref(take_front->datacenters);
        json_decref(take_front->learned);
        uv_close((uv_handle_t *)&take_front->timer, on_closed);
}
