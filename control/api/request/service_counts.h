#ifndef LICTOR_REQUEST_SERVICE_COUNTS_H
#define LICTOR_REQUEST_SERVICE_COUNTS_H

// Reads of a service's instances, counted by its name. Clients choose the names, so the number of
// series is limited; the reads beyond it are counted under "(other)".

#include <stdbool.h>
#include <stdint.h>

struct metric;
struct read;
struct service_counts;

enum service_counter { SERVICE_QUERY, SERVICE_QUERY_TAGS, SERVICE_NOT_FOUND, SERVICE_COUNTERS };

// The counters of one answer, or NULLs. They never move, so a kept answer needs no lookup.
struct service_tally {
        uint64_t *counters[SERVICE_COUNTERS];
};

// Create counts without a series; free them.
struct service_counts *service_counts_create(void);
void service_counts_destroy(struct service_counts *take_counts);

// Count the answer to a read whose kind is_counted. returns  its counters.
struct service_tally service_counts_add(struct service_counts *counts, const struct read *read,
                                        bool is_empty);
// Count an answer once more.
void service_tally_add(const struct service_tally *tally);

// Report the counts as consul.catalog.* and consul.health.*.
void service_counts_report(const struct service_counts *counts,
                           void (*add)(void *arg, const struct metric *metric), void *arg);

#endif
