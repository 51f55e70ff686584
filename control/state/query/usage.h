#ifndef LICTOR_QUERY_USAGE_H
#define LICTOR_QUERY_USAGE_H

/** Counts over the whole catalog, in the form of Consul's answers. */

#include <jansson.h>
#include <stdint.h>

struct store;
struct usage_tally;

/** Count along with a store's changes. Never NULL; the second allows NULL. */
struct usage_tally *usage_tally_create(struct store *empty_store);
void usage_tally_destroy(struct usage_tally *take_tally);

/** Nodes, services, and instances by kind. returns  the caller's; NULL without memory. */
json_t *usage_count(const struct usage_tally *tally);
/** The documents of a kind. */
uint64_t usage_count_documents(const struct usage_tally *tally, const char *kind);

/** Nodes, and services and checks by name, counted by health in one pass. returns  likewise. */
json_t *usage_count_health(const struct store *s);

#endif
