#include "control/base/bytes/ascii.h"
#include "control/dns/publisher/publisher_internal.h"
#include "control/state/query/query.h"
#include "dataplane/plane/plane.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

// An instance that carries a tag.
struct member {
        size_t tag;      // position among the dirty tags
        size_t instance; // position in p->instances
};

bool publisher_serves(enum store_health health, bool only_passing)
{
        return only_passing ? health == STORE_PASSING : health != STORE_CRITICAL;
}

// Gather a service's instances: those a query selects, or without one all that are healthy.
// @mesh  its proxies and native instances instead.
static void gather(struct publisher *p, const char *name, const struct catalog_query *query,
                   bool wan, bool mesh)
{
        const struct acl_identity *reader = publisher_reader(p, query);
        const struct service_record *service;
        struct store_iter it;

        p->instances.count = 0;
        p->records.count = 0;
        (mesh ? store_mesh_instances : store_instances)(p->store, name, &it);
        while ((service = store_next_service(&it))) {
                enum store_health health = store_instance_health(p->store, service, NULL);
                struct lictor_instance *instance;

                if (!acl_sees(reader, &service->head) || (mesh && !query_is_mesh_of(service, name)))
                        continue;
                if (query ? !query_selects(p->store, query, service, false, &health)
                          : !publisher_serves(health, p->config.only_passing))
                        continue;
                instance = dirty_list_add(&p->instances, sizeof(*instance));
                publisher_instance_fill(service, store_node_get(p->store, service->service.node),
                                        health, wan, instance);
                instance->weight = publisher_weigh(instance->weight, publisher_load_of(p, service));
                *(const struct service_record **)dirty_list_add(&p->records, sizeof(service)) =
                    service;
        }
}

int publisher_set_service(struct publisher *p, const struct lictor_service *set)
{
        int ret;

        if (set->instance_count > 0) {
                ret = lictor_service_set(p->dp, set);
                publisher_count_set(p, ret);
                if (ret != -E2BIG)
                        return ret;
                // The entry is too large. The old one may name instances that are gone.
        }
        publisher_count_remove(p, lictor_service_remove(p->dp, set->kind, set->name, set->tag));
        return 0;
}

static int order_tag(const void *key, const void *item)
{
        return text_compare_fold(key, ((const struct dirty_tag *)item)->tag);
}

static int order_members(const void *a, const void *b)
{
        const struct member *x = a;
        const struct member *y = b;

        if (x->tag != y->tag)
                return x->tag < y->tag ? -1 : 1;
        return (x->instance > y->instance) - (x->instance < y->instance);
}

// Find the gathered instances of each tag, ordered by tag.
static void sort_members(struct publisher *p, const struct dirty_tag tags[], size_t tag_count)
{
        const struct service_record *const *records = p->records.items;

        p->members.count = 0;
        for (size_t i = 0; i < p->records.count; i++) {
                const struct text_list *own = &records[i]->service.tags;

                for (uint32_t t = 0; t < own->count; t++) {
                        const struct dirty_tag *found =
                            bsearch(own->items[t], tags, tag_count, sizeof(*tags), order_tag);

                        if (found)
                                *(struct member *)dirty_list_add(&p->members,
                                                                 sizeof(struct member)) =
                                    (struct member){(size_t)(found - tags), i};
                }
        }
        if (p->members.count > 1)
                qsort(p->members.items, p->members.count, sizeof(struct member), order_members);
}

// Fill p->subset with the members of one tag, which begin at @at. returns  where the next tag's do.
static size_t fill_subset(struct publisher *p, size_t tag, size_t at)
{
        const struct lictor_instance *instances = p->instances.items;
        const struct member *members = p->members.items;
        size_t last = SIZE_MAX;

        p->subset.count = 0;
        for (; at < p->members.count && members[at].tag == tag; at++) {
                // An instance may have a tag twice, in different letter case.
                if (members[at].instance == last)
                        continue;
                last = members[at].instance;
                *(struct lictor_instance *)dirty_list_add(&p->subset, sizeof(*instances)) =
                    instances[last];
        }
        return at;
}

// Gather all instances of a service, and find those of each tag.
static void gather_tags(struct publisher *p, const struct dirty_tag tags[], size_t tag_count,
                        bool wan, struct lictor_service *set)
{
        *set = (struct lictor_service){.kind = LICTOR_SERVICE, .name = tags[0].service};
        gather(p, set->name, NULL, wan, false);
        sort_members(p, tags, tag_count);
        set->ttl_s = publisher_service_ttl_s(&p->config, set->name, true);
}

// Set the instances of one tag, or for "" all. @at, returns  as fill_subset.
static size_t fill_tag(struct publisher *p, const struct dirty_tag tags[], size_t tag, size_t at,
                       struct lictor_service *set)
{
        const struct dirty_list *chosen = &p->instances;

        set->tag = tags[tag].tag;
        if (*set->tag) {
                at = fill_subset(p, tag, at);
                chosen = &p->subset;
        }
        set->instances = chosen->items;
        set->instance_count = chosen->count;
        return at;
}

static bool has_many_instances(const struct publisher *p, const char *service)
{
        struct store_iter it;
        size_t count = 0;

        store_instances(p->store, service, &it);
        while (count < p->config.large_service && store_next_service(&it) != NULL)
                count++;
        return count == p->config.large_service;
}

static void publish_tags(struct publisher *p, const struct dirty_tag tags[], size_t tag_count)
{
        struct lictor_service set;
        size_t at = 0;

        if (has_many_instances(p, tags[0].service)) {
                large_add_service(p, tags, tag_count);
                return;
        }
        gather_tags(p, tags, tag_count, p->config.is_wan, &set);
        for (size_t i = 0; i < tag_count; i++) {
                at = fill_tag(p, tags, i, at, &set);
                publisher_set_service(p, &set);
        }
}

void publisher_publish_service(struct publisher *p, const struct dirty_tag tags[], size_t tag_count)
{
        const bool large = large_has(p, tags[0].service);
        const struct query_record *query;
        struct store_iter it;

        if (text_equal_fold(tags[0].service, "consul"))
                publisher_publish_nameservers(p);
        // large_refresh has done the rest.
        if (large) {
                large_drop_unused_tags(p, tags, tag_count);
                return;
        }
        publish_tags(p, tags, tag_count);
        store_queries_of_service(p->store, tags[0].service, &it);
        for (size_t count = 0; (query = store_next_query(&it)) != NULL; count++) {
                if (count == DIRECT_QUERIES_MAX && p->dirty.defers) {
                        backlog_add_walk(p, WALK_QUERIES_OF_SERVICE, tags[0].service);
                        return;
                }
                publisher_publish_query(p, query);
        }
}

void publisher_remove_query(struct publisher *p, const char *name)
{
        if (*name == 0)
                return;
        publisher_count_remove(p, lictor_service_remove(p->dp, LICTOR_QUERY, name, ""));
        large_forget_query(p, name);
}

void publisher_query_head(const struct publisher *p, const struct catalog_query *query,
                          struct lictor_service *set)
{
        *set = (struct lictor_service){
            .kind = LICTOR_QUERY,
            .tag = "",
            .ttl_s = query->dns_ttl_s >= 0
                         ? (uint32_t)query->dns_ttl_s
                         : publisher_service_ttl_s(&p->config, query->service, false),
        };
}

bool publisher_query_is_slow(const struct catalog_query *query)
{
        return *query->template_type != '\0' || strstr(query->raw_json, "\"Connect\":true") != NULL;
}

static void fill_query_set(struct publisher *p, const struct catalog_query *query, bool wan,
                           bool mesh, struct lictor_service *set)
{
        gather(p, query->service, query, wan, mesh);
        publisher_query_head(p, query, set);
        set->instances = p->instances.items;
        set->instance_count = p->instances.count;
}

void publisher_publish_query(struct publisher *p, const struct query_record *record)
{
        const struct catalog_query *query = &record->query;
        const char *const names[] = {query->name, query->id};
        struct lictor_service set;

        if (publisher_query_is_slow(query))
                return;
        if (large_has(p, query->service)) {
                large_add_query(p, record);
                return;
        }
        fill_query_set(p, query, p->config.is_wan, false, &set);
        for (size_t i = 0; i < 2; i++) {
                set.name = names[i];
                if (*set.name == 0)
                        continue;
                publisher_set_service(p, &set);
                // The name may have led to another query, of a large service.
                large_forget_query(p, set.name);
        }
}

static struct svc_entry *compile_query(struct publisher *p, const char *name, bool wan)
{
        const struct query_record *query = query_find(p->store, name);
        char error[QUERY_ERROR_MAX];
        struct lictor_service set;
        struct query_plan plan;
        struct svc_entry *entry;

        p->has_query_failed = query != NULL && query_plan_init(query, name, "", &plan, error) < 0;
        // A template that is asked for by its ID does not exist.
        if (p->has_query_failed && text_equal_fold(query->query.id, name)) {
                p->has_query_failed = false;
                return NULL;
        }
        if (query == NULL || p->has_query_failed)
                return NULL;
        fill_query_set(p, &plan.query, wan, plan.connect, &set);
        set.name = name;
        entry = plane_compile_service(p->dp, &set);
        query_plan_fini(&plan);
        return entry;
}

bool publisher_query_failed(const struct publisher *p)
{
        return p->has_query_failed;
}

struct svc_entry *publisher_compile(struct publisher *p, const struct publisher_name *name,
                                    bool wan)
{
        const struct dirty_tag tag = {name->name, name->tag};
        const struct node_record *record;
        struct lictor_service set;
        struct lictor_node node;

        switch (name->kind) {
        case PUBLISHER_NODE:
                record = store_node_get(p->store, name->name);
                if (record == NULL || !acl_sees(p->rights.identity, &record->head))
                        return NULL;
                publisher_node_fill(record, wan, &node);
                return plane_compile_node(p->dp, &node);
        case PUBLISHER_SERVICE:
                gather_tags(p, &tag, 1, wan, &set);
                fill_tag(p, &tag, 0, 0, &set);
                return plane_compile_service(p->dp, &set);
        case PUBLISHER_MESH:
                if (!acl_allows(p->rights.identity, ACL_SERVICE, ACL_READ, name->name))
                        return NULL;
                gather(p, name->name, NULL, wan, true);
                set = (struct lictor_service){
                    .kind = LICTOR_SERVICE,
                    .name = name->name,
                    .ttl_s = publisher_service_ttl_s(&p->config, name->name, true)};
                fill_tag(p, &tag, 0, 0, &set);
                return plane_compile_service(p->dp, &set);
        case PUBLISHER_QUERY:
                return compile_query(p, name->name, wan);
        }
        return NULL;
}
