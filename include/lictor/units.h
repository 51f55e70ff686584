#ifndef LICTOR_UNITS_H
#define LICTOR_UNITS_H

/*
 * Units of time, for all layers. Not installed. DPDK's rte_cycles.h defines NS_PER_S as well, so
 * only sources include this, and none that includes DPDK.
 */

#include <stdint.h>

#define NS_PER_US INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S  INT64_C(1000000000)

#define MS_PER_MINUTE 60000
#define S_PER_HOUR    INT64_C(3600)

#endif
