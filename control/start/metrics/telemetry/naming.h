#ifndef LICTOR_TELEMETRY_NAMING_H
#define LICTOR_TELEMETRY_NAMING_H

/** Applies metrics_prefix, prefix_filter and filter_default of a telemetry block. Pure. */

#include <jansson.h>

#include "control/agent/metric.h"

/**
 * Copy the metrics that pass the filter, under their final names, in metric_order().
 * @telemetry  the block, or NULL. @count  of @metrics, then of the copy.
 * returns     one allocation that holds the names, too; NULL without memory.
 */
struct metric *metrics_name(const json_t *telemetry, const struct metric metrics[], size_t *count);

#endif
