#include "control/dns/zones/zones.h"

#include "control/start/metrics/metric_list.h"
#include "control/start/start_internal.h"
#include "control/start/upgrade/upgrade.h"

// Reads the files in this thread: the loop serves nobody yet.
int agent_start_zones(struct agent *agent, char *error, size_t error_size)
{
        const struct zones_options options = {.loop = &agent->loop,
                                              .log = agent->log,
                                              .store = agent->store,
                                              .publisher = agent->publisher,
                                              .dataplane = agent->dataplane};
        struct zone_set *set = successor_take_zones();
        const int ret = set != NULL ? 0 : zone_set_load(agent->config, &set, error, error_size);

        if (ret < 0)
                return ret;
        uv_update_time(&agent->loop);
        agent->zones = zones_create(&options);
        zones_serve(agent->zones, set);
        return 0;
}

void metrics_add_zones(struct metric_list *list, const struct agent *agent)
{
        const struct zones_stats stats = zones_stats(agent->zones);

        if (stats.zones == 0)
                return;
        metric_add(list, METRIC_GAUGE, "lictor.zones.static_records",
                   "Records from zone files and the configuration.", stats.static_records);
        metric_add(list, METRIC_GAUGE, "lictor.zones.registered_records",
                   "Records made from the rules of healthy instances.", stats.registered_records);
        metric_add(list, METRIC_GAUGE, "lictor.zones.refused_rules",
                   "NAPTR rules of registered instances that cannot be served.",
                   stats.refused_rules);
        metric_add(list, METRIC_GAUGE, "lictor.zones.incomplete_names",
                   "Names with more registered records than a message holds.",
                   stats.incomplete_names);
}
