#ifndef CONTROL_DNS_PUBLISHER_PUBLISHER_H
#define CONTROL_DNS_PUBLISHER_PUBLISHER_H

/**
 * The publisher: turns changes of the store into the data plane's entries, one lictor_commit for
 * each applied command. Costs what changed, not what there is: of a large service, one instance.
 *
 * context  the control thread, which is also the data plane's writer.
 */

#include "control/state/store/store.h"
#include "lictor/dataplane.h"

struct ttl_rule {
        const char *pattern; /* a service's name, or a prefix followed by "*" */
        uint32_t ttl_s;
};

/* The settings that decide DNS answers. */
struct publisher_config {
        struct lictor_zone zone;
        const struct ttl_rule *service_ttl; /* any order: exact first, then the longest prefix */
        size_t service_ttl_count;
        bool only_passing;    /* leave out warning instances too */
        bool translate_wan;   /* queries that fail over get addresses tagged for the WAN */
        bool keeps_failover;  /* their answers may be kept for a moment (publisher_repeated.h) */
        bool is_wan;          /* the store is another datacenter's: all its names get them */
        size_t large_service; /* instances from which a change costs what it changes; 0: 64 */
};

struct publisher_stats {
        uint64_t commits;
        uint64_t entries_set;
        uint64_t entries_removed;
        uint64_t entries_refused; /* names that cannot be written in DNS */
        uint64_t entries_failed;  /* out of memory; the old entries stay */
};

struct acl_identity;
struct publisher;
struct json_t;
struct svc_entry;

/**
 * Listen to a store and publish what it holds.
 * @store   borrowed for the publisher's life.
 * @dp      borrowed likewise; created by the caller with config->zone.
 * @config  copied.
 * returns  0; -EINVAL when the domain or datacenter is no DNS name; -ENOSPC without a free
 * listener.
 */
int publisher_create(struct store *store, struct lictor_dataplane *dp,
                     const struct publisher_config *config, struct publisher **out);
/** Stop listening. The data plane keeps its entries, except those of large services. */
void publisher_destroy(struct publisher *p);

/**
 * Publish nothing until publisher_release, which publishes the whole store at once: for filling it
 * at start. Nothing else may have been published: rows that are removed meanwhile are not noticed.
 */
void publisher_hold(struct publisher *p);
void publisher_release(struct publisher *p);

/**
 * From now on leave work that would take a long turn to publisher_step(). Each name stays right by
 * itself, but many names, and the instances of a very large service, then change bit by bit.
 * @wake  called when there is such work, and not again before publisher_step() has found its end.
 */
void publisher_work_in_steps(struct publisher *p, void (*wake)(void *arg), void *arg);
/** Do one step, mostly far below a millisecond. returns  whether there is more. */
bool publisher_step(struct publisher *p);

/**
 * Publish what has been put off: while the zone is unready and the store expects more commands,
 * many are published as one. The last of them, publisher_set_ready and this end the waiting.
 */
void publisher_flush(struct publisher *p);

/**
 * End the unready state a zone was created with, which publisher_configure keeps: the store has
 * caught up with the cluster, so a name that is not found does not exist. While steps are left,
 * that takes effect with the last of them.
 */
void publisher_set_ready(struct publisher *p);

/**
 * Take new settings: give the zone to the data plane and publish every entry again, without a gap
 * in answers.
 * returns  0; -EINVAL for a bad domain or datacenter, and then nothing has changed.
 */
int publisher_configure(struct publisher *p, const struct publisher_config *config);

/** Say whether the entries are too old to answer from; at first they are not. */
void publisher_set_stale(struct publisher *p, bool stale);

/**
 * Lower an instance's SRV weight to (256 - @value) / 256 of the registered one, rounded up. The
 * load is kept until it is set to 0, whether the store has the instance or not.
 */
void publisher_set_load(struct publisher *p, const char *node, const char *service_id,
                        uint8_t value);
/** Publish the loads that were set; while the state is being replaced, a later call does. */
void publisher_flush_loads(struct publisher *p);

/* The subject of a question. */
struct publisher_name {
        enum { PUBLISHER_NODE, PUBLISHER_SERVICE, PUBLISHER_QUERY, PUBLISHER_MESH } kind;
        char name[256];
        char tag[256]; /* of a service; "" for all instances */
};

/**
 * Compile an entry for one name without publishing it; a query's template is filled in.
 * @wan     use the addresses tagged for the WAN.
 * returns  NULL when the store has no answer; freed with plane_discard.
 */
struct svc_entry *publisher_compile(struct publisher *p, const struct publisher_name *name,
                                    bool wan);
/**
 * Compile an entry likewise from the instances that a query selected in another datacenter.
 * @answer  of the API to /v1/query/NAME/execute.
 */
struct svc_entry *publisher_compile_answer(struct publisher *p, const char *name,
                                           const struct json_t *answer);

/**
 * Likewise for any name, from the answer of Consul's RPC that has its rows.
 * @rows  with "Datacenter"; of a service they have the tag, but may be unhealthy.
 */
struct svc_entry *publisher_compile_rows(struct publisher *p, const struct publisher_name *name,
                                         const struct json_t *rows, bool wan);

/* What may be published when ACLs are on. */
struct publisher_acl {
        struct acl_identity
            *identity;      /* acl_nobody(): the token does not resolve, and names fail */
        bool lacks_queries; /* the store has only some: unknown ones take the slow path */
        /* The identity of a query's own token, borrowed; it must not call the publisher.
           NULL: tokens do not count. */
        const struct acl_identity *(*of_query)(void *arg, const char *token);
        void *arg;
};

/** Take other rights, and publish the names on which they differ. @rights  copied. */
void publisher_set_acl(struct publisher *p, const struct publisher_acl *rights);
/** Their identity, borrowed until they change; NULL before the first. */
const struct acl_identity *publisher_identity(const struct publisher *p);
/** Publish the queries that have a token again, because of_query answers differently. */
void publisher_renew_token_queries(struct publisher *p);
/**
 * Whether a name fails instead of being missing: a mesh name that may not be read, or a query whose
 * own token does not resolve. @identity  NULL: the publisher's own.
 */
bool publisher_refuses(const struct publisher *p, const struct acl_identity *identity,
                       const struct publisher_name *name);
/** publisher_compile() for another identity; NULL: the publisher's own. */
struct svc_entry *publisher_compile_as(struct publisher *p, struct acl_identity *identity,
                                       const struct publisher_name *name, bool wan);

/* Is told each instance whose answers may differ, old and new record alike, then the batch's end.
 */
struct publisher_observer {
        void (*instance)(void *arg, const struct service_record *service);
        void (*commit)(void *arg);
        void *arg;
};

/** Replace the observer, and tell it all instances that are published. All zero: none. */
void publisher_observe(struct publisher *p, struct publisher_observer observer);

/** Addresses, port and weight of an instance in the store. returns  whether it is healthy enough.
 */
bool publisher_describe(const struct publisher *p, const struct service_record *service,
                        struct lictor_instance *out);

/** Counters since the publisher was created. */
void publisher_stats(const struct publisher *p, struct publisher_stats *out);

/**
 * The time to live of a service's answers. Rules are case-sensitive.
 * @as_asked  match the service's name in lower case, as in questions, not as it is spelled.
 */
uint32_t publisher_service_ttl_s(const struct publisher_config *config, const char *service,
                                 bool as_asked);

/** Whether the query compiled last gave nothing because its template could not be rendered. */
bool publisher_query_failed(const struct publisher *p);

#endif
