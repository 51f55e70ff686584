#ifndef LICTOR_AGENT_DNS_DATACENTER_TABLES_H
#define LICTOR_AGENT_DNS_DATACENTER_TABLES_H

/**
 * The DNS tables of other datacenters, from which the workers answer. A table is opened for a query
 * and closed when it is idle. A source fills its store: Lictor's feed (datacenters.c), or a mirror
 * of Consul (../follow/datacenters.c).
 *
 * context  the control thread.
 */

#include "control/agent/agent.h"

#define DATACENTER_TABLES_MAX 8u
#define DATACENTER_NAME_SIZE  64u

struct datacenter_table {
        struct datacenter_tables *all;
        char name[DATACENTER_NAME_SIZE];
        struct store *store;
        struct lictor_dataplane *plane;
        struct publisher *publisher; /* from the store to the plane */
        bool is_answering;           /* its plane is among the workers' peers */
        uint64_t used_ms;            /* once closed: when that was */
        struct datacenter_table *next_closed;
};

struct datacenter_source {
        size_t size;             /* of its own structure, which begins with a table; zeroed */
        uint64_t evict_after_ms; /* a table unused for longer yields its place to a new one */
        uint64_t free_after_ms;  /* how long the store of a closed table may still be read */
        /* Begin to fill the store. returns  false on failure; stop() follows then, too. */
        bool (*start)(struct datacenter_table *table);
        /* The table does not answer any more, but still has its plane and publisher. */
        void (*stop)(struct datacenter_table *table);
        /* At each tick: say whether it is fresh, and note uses that the workers do not see. */
        void (*check)(struct datacenter_table *table);
        /* It is about to be closed for idleness. May be NULL. */
        void (*on_idle)(const struct datacenter_table *table);
};

/* The owner sets the first two members and zeroes the rest. */
struct datacenter_tables {
        struct agent *agent;
        const struct datacenter_source *source;
        struct datacenter_table *open[DATACENTER_TABLES_MAX]; /* NULL in free places */
        struct datacenter_table *closed;
};

/** An open table by its name in any letter case, or NULL. */
struct datacenter_table *datacenter_tables_find(const struct datacenter_tables *all,
                                                const char *name);

/** Find or open a table, and note the use. returns  NULL without a place or memory. */
struct datacenter_table *datacenter_tables_use(struct datacenter_tables *all, const char *name);

/** Check every table, and close those that have not been used for @idle_ms. */
void datacenter_tables_tick(struct datacenter_tables *all, uint64_t idle_ms);

/** Close all tables. */
void datacenter_tables_close(struct datacenter_tables *all);

/** Free the closed tables without waiting for free_after_ms, after the loop's last turn. */
void datacenter_tables_fini(struct datacenter_tables *all);

/** Let the workers answer from a table, or stop them. returns  whether that is a change. */
bool datacenter_table_set_answering(struct datacenter_table *table, bool is_answering);

/** Take over the agent's settings. returns  0, or a negative errno with the former ones kept. */
int datacenter_table_configure(struct datacenter_table *table);

/** Close one table. */
void datacenter_table_close(struct datacenter_table *take_table);

#endif
