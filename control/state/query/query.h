#ifndef CONTROL_STATE_QUERY_QUERY_H
#define CONTROL_STATE_QUERY_QUERY_H

/**
 * Prepared queries: finding one by name, filling in its template for that name, selecting
 * instances. Shared by the HTTP API, Consul's RPC and DNS. Pure.
 */

#include <jansson.h>
#include <stdbool.h>

#include "control/base/bytes/arena.h"
#include "control/state/query/nearest.h"
#include "control/state/store/store.h"

#define QUERY_ERROR_MAX 512

struct acl_identity;

/* A query that is ready to be executed. Its template is filled in, and it owns its texts. */
struct query_plan {
        json_t *definition; /* as the API shows it, without indexes */
        struct catalog_query query;
        bool connect; /* select the instances that take mesh traffic for the service */
        const struct acl_identity *identity; /* select only what it may read; NULL: anything */
        struct arena arena;
};

/**
 * Check a definition's template: type, regular expression and every text.
 * @definition  with all fields, as the API shows it.
 * @error       on failure Consul's error text.
 * returns      0, also for a query without a template; -EINVAL; -ENOMEM.
 */
int query_template_check(const json_t *definition, char error[QUERY_ERROR_MAX]);

/**
 * Fill in a template's texts.
 * @name     by which the query was asked for; it begins with the template's, in any letter case.
 * @segment  the value of ${agent.segment}.
 * @out      a new definition.
 * returns   0; -EINVAL with @error set; -ENOMEM.
 */
int query_template_render(const json_t *definition, const char *name, const char *segment,
                          json_t **out, char error[QUERY_ERROR_MAX]);

/**
 * Find a query by its ID, else by its name, else the template whose name is the longest prefix. The
 * cost does not depend on the number of queries, unless a template has an empty name.
 * returns  NULL when there is none.
 */
const struct query_record *query_find(const struct store *s, const char *id_or_name);

/** Make a definition an answer: add the record's indexes, and the members that are not set. */
void query_add_indexes(json_t *definition, const struct query_record *record);

/** Whether a query is a template. */
bool query_is_template(const struct query_record *record);

/** Whether a definition names other datacenters that are asked when nothing is selected here. */
bool query_fails_over(const json_t *definition);

/**
 * Make a query ready to be executed.
 * @asked   the name or ID by which it was asked for; a template has to be asked for by name.
 * @out     to be ended with query_plan_fini, on success only.
 * returns  0; -EINVAL with @error set; -ENOMEM.
 */
int query_plan_init(const struct query_record *record, const char *asked, const char *segment,
                    struct query_plan *out, char error[QUERY_ERROR_MAX]);
void query_plan_fini(struct query_plan *plan);

/** Find a query and make it ready. returns  also -ENOENT; @error is always set on failure. */
int query_plan_find(const struct store *s, const char *asked, const struct query_record **record,
                    struct query_plan *out, char error[QUERY_ERROR_MAX]);

/**
 * Gather the instances that a query selects, in random order. If the plan has a `near`, they are
 * sorted by the distance from that node, and one on the node itself comes first.
 * @agent_node  the node that "_agent" stands for.
 * @out         to be ended with nearest_fini.
 * returns      whether ACLs hid an instance.
 */
bool query_select(const struct store *s, const struct query_plan *plan, const char *agent_node,
                  uint64_t random, struct nearest *out);

/** Fill what the store keeps of a definition but for its JSON text; texts stay the definition's. */
void query_definition_read(const json_t *definition, struct arena *arena,
                           struct catalog_query *out);

/**
 * Whether a query selects an instance of its service.
 * @only_passing  reject instances with warnings even if the query accepts them.
 * @health        of the instance, without the checks that the query ignores.
 */
bool query_selects(const struct store *s, const struct catalog_query *query,
                   const struct service_record *service, bool only_passing,
                   enum store_health *health);

/** Whether an instance takes mesh traffic for a service, by itself or as its proxy. */
bool query_is_mesh_of(const struct service_record *record, const char *service);

#endif
