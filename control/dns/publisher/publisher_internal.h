#ifndef CONTROL_DNS_PUBLISHER_PUBLISHER_INTERNAL_H
#define CONTROL_DNS_PUBLISHER_PUBLISHER_INTERNAL_H

/**
 * Inside the publisher. A batch of changes becomes a set of entries that may differ now (dirty);
 * each of those is compiled from the store's present state. Only the settings outlive a batch.
 */

#include <sys/queue.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/dns/publisher/publisher.h"
#include "control/state/acl/visible.h"

/* What the turn of a change does itself, when the rest may be left to steps. */
#define DIRECT_ROWS_MAX      256u  /* rows noted */
#define DIRECT_QUERIES_MAX   32u   /* queries of a small service compiled */
#define DIRECT_INSTANCES_MAX 1024u /* instances with which a large service or its query begins */

/* An array that grows and keeps its memory for the next batch. */
struct dirty_list {
        void *items;
        size_t count;
        size_t capacity; /* in items */
};

struct dirty_tag {
        const char *service;
        const char *tag; /* "" for all instances */
};

/* Texts and records are borrowed from the store until the command ends, unless they are kept. */
struct dirty {
        struct dirty_list nodes;     /* const char * */
        struct dirty_list tags;      /* struct dirty_tag */
        struct dirty_list addresses; /* struct lictor_address */
        struct dirty_list queries;   /* const char *, ids */
        struct dirty_list instances; /* const struct service_record *, for publisher_large.c */
        struct dirty_list kept;      /* const struct record *, referenced */
        struct dirty_list crowded;   /* const char *, nodes whose services are left to a walk */
        bool defers;                 /* work may be left to steps */
        bool keeps;                  /* the records noted now, as the batch outlives the command */
};

/*
 * Large services: which instances each of their entries has. An entry that is not here has none.
 * The one without a tag is here as long as the store has instances, and says that all are.
 */
struct large {
        struct btree *entries;     /* struct large_entry, by kind, name and tag */
        struct btree *instances;   /* struct large_instance, by service, node and id */
        struct btree *selected;    /* likewise of queries, by entry, node and id */
        struct dirty_list touched; /* struct large_entry *, to be published */
        struct dirty_list order;   /* struct large_member *, scratch */
        struct byte_buffer key;    /* scratch */
        uint64_t last_number;      /* of an entry */
};

/* Walks the published state and the one that replaces it side by side. */
struct takeover {
        const struct store *former;
        enum { TAKEOVER_NODES, TAKEOVER_SERVICES, TAKEOVER_QUERIES, TAKEOVER_DONE } phase;
        struct store_iter old_it, new_it;
        union store_row old, new; /* the next ones; .record is NULL at the end */
};

enum backlog_walk {
        WALK_NONE,
        WALK_NODES,
        WALK_SERVICES,
        WALK_QUERIES,
        WALK_SERVICES_OF_NODE, /* these three have a name */
        WALK_INSTANCES,
        WALK_QUERIES_OF_SERVICE,
};

struct backlog {
        STAILQ_HEAD(backlog_items, backlog_item) changes, walks;
        void (*wake)(void *arg);
        void *arg;
        bool is_awake;
        bool fills_table; /* which was unready: the zone stays so until the steps have ended */
};

struct publisher {
        struct backlog backlog;
        bool has_query_failed; // the one compiled last
        struct store *store;
        struct lictor_dataplane *dp;
        struct publisher_config config; /* owns its texts */
        struct publisher_acl rights;
        struct publisher_observer observer;
        struct publisher_stats stats;
        struct repeated *repeated; /* NULL until publisher_offer() */
        size_t open_count;         /* templates and queries that fail over */
        size_t token_count;        /* queries with a token */
        bool held;                 /* between publisher_hold and publisher_release */
        struct takeover takeover;
        struct dirty dirty;
        struct large large;
        struct btree *loads;         /* by instance; NULL until there is one */
        struct dirty_list loaded;    /* const struct service_record *, referenced: new loads */
        struct dirty_list instances; /* struct lictor_instance, scratch */
        struct dirty_list records;   /* const struct service_record *, beside instances */
        struct dirty_list members;   /* struct member, scratch of publisher_services.c */
        struct dirty_list subset;    /* struct lictor_instance, scratch */
        struct dirty_list servers;   /* struct lictor_node, scratch */
};

/** Add an item of @item_len bytes. returns  its memory, to be filled. */
void *dirty_list_add(struct dirty_list *list, size_t item_len);
void dirty_list_fini(struct dirty_list *list);

/** Note the entries that a change may affect. */
void dirty_note(struct dirty *d, const struct store *s, const struct store_change *change);

/** Note a node without its services. */
void dirty_note_node(struct dirty *d, const struct node_record *node);

/** Note one instance's service and each of its tags. */
void dirty_note_instance(struct dirty *d, const struct service_record *service);

/** Note one instance and its own address. NULL is allowed and does nothing. */
void dirty_note_service(struct dirty *d, const struct service_record *service);

/** The rows noted so far. */
static inline size_t dirty_size(const struct dirty *d)
{
        return d->nodes.count + d->instances.count + d->queries.count;
}

/** Begin and end a backlog. */
void backlog_init(struct backlog *backlog);
void backlog_fini(struct backlog *backlog);

/** Leave to steps: a change; all rows of a walk; all that @former and the present rights see
 * differently. Only while p->dirty.defers. */
void backlog_add_change(struct publisher *p, const struct store_change *change);
void backlog_add_walk(struct publisher *p, enum backlog_walk walk, const char *name);
void backlog_add_rights(struct publisher *p, const struct acl_identity *former);

/** Whether a walk over the whole catalog is to be left to steps. */
bool publisher_defers_walks(const struct publisher *p);

/** dirty_note(), after removing the names that a query no longer has. */
void publisher_note_change(struct publisher *p, const struct store_change *change);

/** Sort each set and remove duplicates. */
void dirty_finish(struct dirty *d);

/** Begin the next batch. */
void dirty_clear(struct dirty *d);

/** Whether the entries of large services fit both configurations, apart from services' TTLs. */
bool publisher_config_keeps_large(const struct publisher_config *a,
                                  const struct publisher_config *b);

/** Copy a configuration with its texts. */
void publisher_config_copy(const struct publisher_config *config, struct publisher_config *out);
void publisher_config_fini(struct publisher_config *config);

/** Fill in a node, or an instance on it. @wan  with the addresses tagged for the WAN. */
void publisher_node_fill(const struct node_record *node, bool wan, struct lictor_node *out);
void publisher_instance_fill(const struct service_record *service, const struct node_record *node,
                             enum store_health health, bool wan, struct lictor_instance *out);

/** An instance's load; 0 for NULL. */
uint8_t publisher_load_of(const struct publisher *p, const struct service_record *service);
/** A weight under a load. */
uint16_t publisher_weigh(uint16_t weight, uint8_t load);
void publisher_free_loads(struct publisher *p);

/** Publish in steps when the store's whole state is replaced. */
void publisher_inherit(struct publisher *p);

/** Compile and commit the entries noted in p->dirty. */
void publisher_publish_dirty(struct publisher *p);

/** Pass the instances noted in p->dirty to the observer. */
void publisher_tell_observer(const struct publisher *p);

/** Remove the entries of a query that was deleted or changed. */
void publisher_remove_names(struct publisher *p, const struct query_record *former);

/** Recount open_count, and update the zone where that matters. */
void publisher_recount_open(struct publisher *p);

/** Compile one entry, or remove it when the store has no answer. */
void publisher_publish_node(struct publisher *p, const char *name);
void publisher_publish_address(struct publisher *p, const struct lictor_address *address);
void publisher_publish_nameservers(struct publisher *p);
void publisher_publish_query(struct publisher *p, const struct query_record *query);
/** Whether a query asks other datacenters when it selects nothing. */
bool publisher_query_fails_over(const struct query_record *query);
// Whether the slow path compiles a query: a template depends on the name asked for, and a query for
// the mesh on other services than its own.
bool publisher_query_is_slow(const struct catalog_query *query);
void publisher_remove_query(struct publisher *p, const char *name);

/**
 * Compile the subsets of one service, and the queries that select from it.
 * @tags  all of one service; in order, no doubles in any letter case.
 */
void publisher_publish_service(struct publisher *p, const struct dirty_tag tags[],
                               size_t tag_count);

/**
 * Set an entry, or remove it when it has no instances.
 * returns  0, or the error of lictor_service_set, after which the old entry stays.
 */
int publisher_set_service(struct publisher *p, const struct lictor_service *set);

/** Fill in a query's entry without its name and instances. */
void publisher_query_head(const struct publisher *p, const struct catalog_query *query,
                          struct lictor_service *set);

/** Begin and end with no large service. Entries stay in the data plane's table, unless in pages. */
void large_init(struct large *large);
void large_fini(struct large *take_large);

/** Whether a service is kept as a large one. */
bool large_has(struct publisher *p, const char *service);

/** Whether the entries of large services also fit the next configuration. */
bool large_fits(const struct publisher *p, const struct publisher_config *next);

/** Note all instances of large services in p->dirty. */
void large_note_all(struct publisher *p);

/** Bring the entries of large services up to date with the instances noted in p->dirty. */
void large_refresh(struct publisher *p);

/** Keep a service as a large one from now on, and publish its entries. @tags  of all dirty ones. */
void large_add_service(struct publisher *p, const struct dirty_tag tags[], size_t tag_count);

/** Remove from the table those of a large service's @tags that no instance has. */
void large_drop_unused_tags(struct publisher *p, const struct dirty_tag tags[], size_t tag_count);

/** Publish a query of a large service afresh. */
void large_add_query(struct publisher *p, const struct query_record *query);
/** Forget a query's entry; it stays in the table, unless in pages. */
void large_forget_query(struct publisher *p, const char *name);

/** Count what a lictor_*_set or _remove returned. */
void publisher_count_set(struct publisher *p, int ret);
void publisher_count_remove(struct publisher *p, int ret);

/** Whether instances of that health are answered. */
bool publisher_serves(enum store_health health, bool only_passing);

/** The identity whose view an entry gives. @query  NULL for other entries. */
const struct acl_identity *publisher_reader(const struct publisher *p,
                                            const struct catalog_query *query);

/** Give the data plane a zone, with what queries and rights add. returns  as lictor_zone_set. */
int publisher_set_zone(const struct publisher *p, const struct lictor_zone *configured);

#endif
