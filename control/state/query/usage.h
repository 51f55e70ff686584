#ifndef LICTOR_QUERY_USAGE_H
#define LICTOR_QUERY_USAGE_H

/** Counts over the whole catalog, in the form of Consul's answers. Each takes one pass. */

#include <jansson.h>

struct store;

/** Nodes, services, and instances by kind. returns  the caller's; NULL without memory. */
json_t *usage_count(const struct store *s);

/** Nodes, and services and checks by name, counted by health. returns  likewise. */
json_t *usage_count_health(const struct store *s);

#endif
