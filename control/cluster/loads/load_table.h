#ifndef CONTROL_CLUSTER_LOADS_LOAD_TABLE_H
#define CONTROL_CLUSTER_LOADS_LOAD_TABLE_H

/**
 * The loads of a datacenter's instances, as soft state beside the log. An instance's agent gives
 * each value a version and repeats it; others take the highest version and forget what is not
 * repeated. An agent exchanges changes with one parent: a client with a server, a server with the
 * leader. Request and answer have the same form, in msgpack:
 *
 *      the parent's epoch; the number of its last change that the child has; then, to the end,
 *      rows of node, service ID, version, load
 *
 * Pure. Bytes may be hostile.
 */

#include <stdbool.h>

#include "control/base/bytes/byte_buffer.h"

#define LOAD_REPEAT_MS 20000u
#define LOAD_FORGET_MS 60000u
/* Rows in a message, and rows that one call of load_table_age() handles. */
#define LOAD_BURST 256u

struct load_table;

/** Told each change of a load; one that is forgotten becomes 0. It must not change the table. */
typedef void (*load_change_fn)(void *arg, const char *node, const char *service_id, uint8_t load);

/**
 * @epoch   not 0, and higher than the versions of this agent's earlier runs: the time in
 *          microseconds.
 * returns  never NULL.
 */
struct load_table *load_table_create(uint64_t epoch, load_change_fn changed, void *arg);
/** Free it without telling. */
void load_table_destroy(struct load_table *take_table);

/** The number of rows, including loads that have lately become 0. */
size_t load_table_count(const struct load_table *table);

/** Set the load of one of this agent's own instances. */
void load_table_set(struct load_table *table, const char *node, const char *service_id,
                    uint8_t load, uint64_t now_ms);

/** Repeat own rows and forget old ones. returns  whether more are due. */
bool load_table_age(struct load_table *table, uint64_t now_ms);

/** Append the next request for the parent. Unless it is answered, its rows are sent again. */
void load_table_ask(struct load_table *table, struct byte_buffer *request);

/* Limits a child to some instances. */
struct load_guard {
        bool (*allows)(const void *arg, bool is_write, const char *node, const char *service_id);
        const void *arg;
};

/** Apply a guard, which is borrowed, to load_table_serve(); NULL removes it. */
void load_table_guard(struct load_table *table, const struct load_guard *guard);

/** Take a child's request and append the answer. returns  0, or -EBADMSG without an answer. */
int load_table_serve(struct load_table *table, const uint8_t *bytes, size_t len, uint64_t now_ms,
                     struct byte_buffer *answer);

/** Take the answer to the last request. returns  1 if more is to be exchanged, 0, or -EBADMSG. */
int load_table_take_answer(struct load_table *table, const uint8_t *bytes, size_t len,
                           uint64_t now_ms);

#endif
