#ifndef LICTOR_FROM_CATALOG_H
#define LICTOR_FROM_CATALOG_H

/**
 * Keeps the records of healthy, visible instances in a set of zones. A change costs the names of
 * the instances that it concerns. context  the control thread.
 */

#include "control/dns/zones/zone_set.h"

struct catalog_zones;

/** Add the records of the present instances, and follow the publisher. Both are borrowed. */
struct catalog_zones *catalog_zones_create(const struct zones_options *options,
                                           struct zone_set *set);
/** The set keeps its entries, for those who still read it. NULL is allowed. */
void catalog_zones_destroy(struct catalog_zones *catalog_zones);

/** Fill in the figures that concern registrations. */
void catalog_zones_count(const struct catalog_zones *catalog_zones, struct zones_stats *stats);
bool catalog_zones_search(const struct catalog_zones *catalog_zones,
                          const struct zones_search *search);

#endif
