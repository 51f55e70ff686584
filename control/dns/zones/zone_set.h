#ifndef CONTROL_DNS_ZONES_ZONE_SET_H
#define CONTROL_DNS_ZONES_ZONE_SET_H

/** Inside the module: the zones of one configuration, and records on their way into its table. */

#include <jansson.h>

#include "control/base/btree/btree.h"
#include "control/base/bytes/arena.h"
#include "control/dns/zones/zones.h"
#include "dataplane/dns/auth/auth.h"

struct zone {
        struct auth_zone auth;
        const json_t *settings;  /* its element of dns_config.zones */
        const char *name, *view; /* from these */
        uint32_t ttl_s;
};

struct zone_set {
        struct auth auth;
        json_t *settings; /* a copy of dns_config.zones */
        size_t record_count;
        size_t count;
        struct zone zones[];
};

/*
 * Records as byte strings: the owner's auth_key(), the type, the data. Sorting these brings names
 * and RRsets together, NAPTR and SRV records by rank, and duplicates side by side.
 */
struct record_list {
        struct btree_entry *items; /* value: room that the caller asked for */
        size_t count, capacity;
        struct arena arena;
        uint8_t *chunk; /* in the arena */
        size_t chunk_left;
};

/** Append a record. @below  bytes of @owner before the apex. returns  the item's value. */
void *record_list_add(struct record_list *list, uint16_t layer, const uint8_t *owner, size_t below,
                      const struct auth_record *record, size_t value_size);
void record_list_fini(struct record_list *list);

/** Of such a string: the length of its owner's key; the record, which borrows from it. */
uint16_t record_owner_length(const uint8_t *bytes);
struct auth_record record_unpack(const uint8_t *bytes, size_t length, uint32_t ttl_s);

/* The value of a static record in its list. */
struct record_source {
        const char *file;
        unsigned line;
        uint32_t ttl_s;
};

/* One zone while it is loaded. Its functions return 0, or a negative errno with the error set. */
struct zone_load {
        struct zone_set *set;
        struct zone *zone;
        struct record_list records;
        bool has_soa, has_servers;
        char *error;
        size_t error_size;
};

/** Add the records of a master file, or of a text that errors call @name. */
int zone_read_file(struct zone_load *load, const char *path);
int zone_read_text(struct zone_load *load, const char *name, const char *text);

/** Check the records against each other, and put them into the table. */
int zone_compile(struct zone_load *load);

#endif
