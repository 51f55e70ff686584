// The set of zones in use, and its replacement.

#include <stdlib.h>
#include <uv.h>

#include "control/base/bytes/memory.h"
#include "control/base/log/log.h"
#include "control/dns/zones/from_catalog/from_catalog.h"
#include "dataplane/plane/plane.h"
#include "dataplane/table/svc_reader.h"

struct zones {
        struct zones_options options;
        struct zone_set *set;                // or NULL
        struct catalog_zones *catalog_zones; // with the set
};

struct zones *zones_create(const struct zones_options *options)
{
        struct zones *zones = memory_get_zeroed(1, sizeof(*zones));

        zones->options = *options;
        return zones;
}

void zones_destroy(struct zones *zones)
{
        if (zones == NULL)
                return;
        plane_set_auth(zones->options.dataplane, NULL);
        catalog_zones_destroy(zones->catalog_zones);
        zone_set_destroy(zones->set);
        free(zones);
}

static void destroy_in_pool(uv_work_t *work)
{
        urcu_qsbr_synchronize_rcu();
        TSAN_ACQUIRE(SVC_READER_SYNC);
        zone_set_destroy(work->data);
}

static void on_destroyed(uv_work_t *work, int status)
{
        (void)status;
        free(work);
}

void zones_discard(struct zones *zones, struct zone_set *take_set)
{
        uv_work_t *work;

        if (take_set == NULL)
                return;
        work = memory_get(sizeof(*work));
        work->data = take_set;
        uv_queue_work(zones->options.loop, work, destroy_in_pool, on_destroyed);
}

void zones_serve(struct zones *zones, struct zone_set *take_set)
{
        catalog_zones_destroy(zones->catalog_zones);
        zones->catalog_zones =
            take_set != NULL ? catalog_zones_create(&zones->options, take_set) : NULL;
        plane_set_auth(zones->options.dataplane, take_set != NULL ? &take_set->auth : NULL);
        zones_discard(zones, zones->set);
        zones->set = take_set;
        if (take_set != NULL)
                log_info(zones->options.log, "agent.dns", "Loaded zones: zones=%zu records=%zu",
                         take_set->count, take_set->record_count);
}

struct zones_stats zones_stats(const struct zones *zones)
{
        struct zones_stats stats = {0};

        if (zones != NULL && zones->set != NULL) {
                stats.zones = zones->set->count;
                stats.static_records = zones->set->record_count;
                catalog_zones_count(zones->catalog_zones, &stats);
        }
        return stats;
}

bool zones_search(const struct zones *zones, const struct zones_search *search)
{
        return catalog_zones_search(zones->catalog_zones, search);
}
