#ifndef LICTOR_FROM_CATALOG_H
#define LICTOR_FROM_CATALOG_H

/**
 * Keeps the records of healthy, visible instances in a set of zones. A change costs the names of
 * the instances that it concerns. context  the control thread.
 */

#include "control/dns/zones/zone_set.h"

struct registered;

/** Add the records of the present instances, and follow the publisher. Both are borrowed. */
struct registered *registered_create(const struct zones_options *options, struct zone_set *set);
/** The set keeps its entries, for those who still read it. NULL is allowed. */
void registered_destroy(struct registered *registered);

/** Fill in the figures that concern registrations. */
void registered_count(const struct registered *registered, struct zones_stats *stats);
bool registered_search(const struct registered *registered, const struct zones_search *search);

#endif
