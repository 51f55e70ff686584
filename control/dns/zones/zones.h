#ifndef CONTROL_DNS_ZONES_ZONES_H
#define CONTROL_DNS_ZONES_ZONES_H

/**
 * dns_config.zones: zone files, static records, and the names that registrations ask for
 * (docs/zones.md). A set of zones is built apart and replaces the one in use as a whole.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct auth_record;
struct config;
struct service_record;
struct zone_set;
struct zones;

/**
 * Read a configuration's zones.
 * @out     NULL when it has none.
 * returns  0, or a negative errno with an error that names file and line.
 * context  any thread; waits for disks, and takes time in proportion to the records.
 */
int zone_set_load(const struct config *config, struct zone_set **out, char *error,
                  size_t error_size);
/** No reader may be left. NULL is allowed. */
void zone_set_destroy(struct zone_set *take_set);

/* All borrowed. What follows is for the control thread. */
struct zones_options {
        struct uv_loop_s *loop;
        struct log *log;
        struct store *store;
        struct publisher *publisher;
        struct lictor_dataplane *dataplane;
};

/** Begin without any zone. */
struct zones *zones_create(const struct zones_options *options);
/** After the workers have ended, before the publisher does. NULL is allowed. */
void zones_destroy(struct zones *zones);

/** Add the registrations' names to a set and answer from it. @take_set  NULL: no zones. */
void zones_serve(struct zones *zones, struct zone_set *take_set);
/** Free a set off the loop, once no worker reads it. NULL is allowed. */
void zones_discard(struct zones *zones, struct zone_set *take_set);

struct zones_stats {
        uint64_t zones;
        uint64_t static_records;
        uint64_t registered_records;
        uint64_t refused_rules;    /* of the instances that are registered now */
        uint64_t incomplete_names; /* with more registered records than a message holds */
};

/** All zero without zones, and for NULL. */
struct zones_stats zones_stats(const struct zones *zones);

/* A search for the instances, healthy or not, whose rules ask for a name or a wildcard above it. */
struct zones_search {
        const struct auth_zone *zone;
        const uint8_t *name; /* in that zone; in wire format and lower case */
        uint16_t type;
        void *arg;
        /* The records of one instance follow each other. */
        void (*found)(void *arg, const struct service_record *instance,
                      const struct auth_record *record);
        /* Called for each refused rule, whatever name it was for. */
        void (*refused)(void *arg, const struct service_record *instance, const char *error);
};

/** Read the rules anew. returns  false if there are too many for one turn of the loop. */
bool zones_search(const struct zones *zones, const struct zones_search *search);

#endif
