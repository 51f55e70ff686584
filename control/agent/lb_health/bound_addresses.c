#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/lb_health/internal.h"
#include "control/base/bytes/memory.h"
#include "control/config/settings.h"
#include "dataplane/reflect/reflector.h"

// For the ports' links, and for large services whose walk was put off. Other changes do not wait.
#define POLL_INTERVAL_MS 100u
// A pass over the views yields to the loop after this long; it reads the clock once in a batch.
#define PASS_BUDGET_NS 2000000u
#define PASS_BATCH     8u

static void announce_when_due(struct bound_addresses *bound, uint64_t now_ms)
{
        struct runtime_port_status port;

        for (size_t i = 0; runtime_port_status(bound->agent->runtime, i, &port); i++)
                if (announce_timer_step(&bound->presences[i], now_ms,
                                        port.is_up ? ANNOUNCE_TIMER_UP : ANNOUNCE_TIMER_DOWN,
                                        false) == ANNOUNCE_TIMER_ANNOUNCE)
                        reflector_announce(bound->reflector);
}

static void on_timer(uv_timer_t *timer)
{
        struct bound_addresses *bound = timer->data;
        const uint64_t now_ms = uv_now(timer->loop);
        const uint64_t end_ns = uv_hrtime() + PASS_BUDGET_NS;

        if (bound->unread == 0)
                bound->unread = bound->count;
        while (bound->unread > 0) {
                const size_t i = bound->next < bound->count ? bound->next : 0;

                reflect_table_set_health(bound->table, i,
                                         health_view_read(bound->views[i], now_ms));
                bound->next = i + 1;
                if (--bound->unread % PASS_BATCH == 0 && uv_hrtime() >= end_ns)
                        break;
        }
        if (bound->unread > 0) {
                uv_update_time(timer->loop);
                uv_timer_start(timer, on_timer, 1, POLL_INTERVAL_MS);
        }
        announce_when_due(bound, now_ms);
}

// All changes of one turn of the loop are taken together.
static void on_changed(void *arg)
{
        struct bound_addresses *bound = arg;

        bound->unread = bound->count;
        if (bound->count > 0)
                uv_timer_start(&bound->timer, on_timer, 0, POLL_INTERVAL_MS);
        else
                uv_timer_stop(&bound->timer);
}

static void destroy_views(struct health_view **take_views, size_t count)
{
        for (size_t i = 0; i < count; i++)
                health_view_destroy(take_views[i]);
        free(take_views);
}

void bound_addresses_start(struct bound_addresses *bound, struct agent *agent,
                           struct health_source *source)
{
        bound->agent = agent;
        uv_timer_init(&agent->loop, &bound->timer);
        bound->timer.data = bound;
        source->changed = on_changed;
        source->arg = bound;
}

static int tell_ports(struct runtime *runtime, const struct config_reflect *config)
{
        struct ethdev_destination *addresses =
            memory_get_zeroed(config->count + 1, sizeof(*addresses));
        int ret;

        for (size_t i = 0; i < config->count; i++) {
                memcpy(addresses[i].address, config->bindings[i].address,
                       sizeof(addresses->address));
                addresses[i].is_ipv4 = config->bindings[i].ip_version == 4;
                addresses[i].vlan = config->bindings[i].vlan;
        }
        ret = runtime_set_bound_addresses(runtime, addresses, config->count);
        free(addresses);
        return ret;
}

// The new table has its health before the lcores see it: a reload fails no probe.
static int replace_table(struct bound_addresses *bound, const struct health_source *source,
                         const struct config_reflect *config)
{
        struct reflect_table *table = reflect_table_create(config->bindings, config->count);
        struct health_view **views;

        if (table == NULL)
                return -ENOMEM;
        views = memory_get_zeroed(config->count, sizeof(struct health_view *));
        for (size_t i = 0; i < config->count; i++) {
                const json_t *entry = json_array_get(config->entries, i);
                const struct health_selector selector = {
                    .service = setting_string(entry, "service", ""),
                    .node = setting_string(entry, "node", ""),
                    .id = setting_string(entry, "service_id", "")};

                views[i] = health_view_create(source, &selector);
                reflect_table_set_health(table, i,
                                         health_view_read(views[i], uv_now(bound->timer.loop)));
        }
        if (reflector_publish(bound->reflector, table) < 0) {
                destroy_views(views, config->count);
                return -ENOMEM;
        }
        destroy_views(bound->views, bound->count);
        bound->table = table;
        bound->views = views;
        bound->count = config->count;
        // As if the links had just come up, so that new addresses are announced.
        memset(bound->presences, 0, sizeof(bound->presences));
        return tell_ports(bound->agent->runtime, config);
}

int bound_addresses_configure(struct bound_addresses *bound, const struct health_source *source)
{
        const struct config_reflect *config = &bound->agent->config->reflect;
        int ret = 0;

        if (config->count == 0 && bound->count == 0)
                return 0;
        if (bound->reflector == NULL)
                ret = reflector_create(bound->agent->runtime, &bound->reflector);
        return ret < 0 ? ret : replace_table(bound, source, config);
}

void bound_addresses_stop(struct bound_addresses *bound, struct health_source *source)
{
        source->changed = NULL;
        destroy_views(bound->views, bound->count);
        uv_close((uv_handle_t *)&bound->timer, NULL);
}
