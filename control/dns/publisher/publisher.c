#include "control/dns/publisher/publisher.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher_internal.h"
#include "control/dns/publisher/publisher_repeated.h"
#include "lictor/bytes.h"
#include <stdlib.h>

#include "dataplane/plane/plane.h"

// Records that a batch keeps at most: some megabytes.
#define KEPT_MAX 16384u

static bool answers(const struct query_record *query)
{
        return query && !publisher_query_is_slow(&query->query);
}

// A name or ID may lead to another query by now: then its entry stays.
void publisher_remove_names(struct publisher *p, const struct query_record *former)
{
        const struct catalog_query *old = &former->query;

        repeated_withdraw_all(p);
        if (!answers(store_query_find(p->store, old->name)))
                publisher_remove_query(p, old->name);
        if (!answers(store_query_get(p->store, old->id)))
                publisher_remove_query(p, old->id);
}

static void publish_services(struct publisher *p)
{
        const struct dirty_tag *tags = p->dirty.tags.items;
        size_t count = p->dirty.tags.count;
        size_t end;

        for (size_t i = 0; i < count; i = end) {
                for (end = i + 1; end < count; end++)
                        if (!text_equal_fold(tags[i].service, tags[end].service))
                                break;
                publisher_publish_service(p, &tags[i], end - i);
        }
}

void publisher_publish_dirty(struct publisher *p)
{
        const struct lictor_address *addresses;
        const char *const *nodes;
        const char *const *queries;

        dirty_finish(&p->dirty);
        repeated_withdraw_dirty(p);
        publisher_tell_observer(p);
        nodes = p->dirty.nodes.items;
        for (size_t i = 0; i < p->dirty.nodes.count; i++)
                publisher_publish_node(p, nodes[i]);
        large_refresh(p);
        publish_services(p);
        addresses = p->dirty.addresses.items;
        for (size_t i = 0; i < p->dirty.addresses.count; i++)
                publisher_publish_address(p, &addresses[i]);
        queries = p->dirty.queries.items;
        for (size_t i = 0; i < p->dirty.queries.count; i++) {
                const struct query_record *query = store_query_get(p->store, queries[i]);

                if (query)
                        publisher_publish_query(p, query);
        }
        nodes = p->dirty.crowded.items;
        for (size_t i = 0; i < p->dirty.crowded.count; i++)
                backlog_add_walk(p, WALK_SERVICES_OF_NODE, nodes[i]);
        dirty_clear(&p->dirty);
        lictor_commit(p->dp);
        p->stats.commits++;
}

// 1 for a query that may have an answer outside the table.
static size_t is_open(const struct query_record *query)
{
        return query &&
                       (publisher_query_is_slow(&query->query) || publisher_query_fails_over(query))
                   ? 1
                   : 0;
}

static size_t has_token(const struct query_record *query)
{
        return query != NULL && *query->query.token != '\0' ? 1 : 0;
}

// Where tokens count, the slow path tells a query whose token is refused from a missing one.
static bool has_open_queries(const struct publisher *p)
{
        return p->open_count > 0 || (p->token_count > 0 && p->rights.of_query != NULL);
}

// Unknown queries go to the slow path only while there are such queries.
int publisher_set_zone(const struct publisher *p, const struct lictor_zone *configured)
{
        struct lictor_zone zone = *configured;

        // Settings or rights are about to differ.
        repeated_withdraw_all(p);
        zone.query_templates |= has_open_queries(p) || p->rights.lacks_queries;
        zone.unready |= p->rights.identity == acl_nobody() || p->backlog.fills_table;
        return plane_set_zone(p->dp, &zone);
}

static int set_zone(const struct publisher *p)
{
        return publisher_set_zone(p, &p->config.zone);
}

static void count_open(struct publisher *p, const struct store_change *c)
{
        const bool before = has_open_queries(p);

        if (c->table != STORE_QUERIES)
                return;
        p->open_count += is_open(c->after.query) - is_open(c->before.query);
        p->token_count += has_token(c->after.query) - has_token(c->before.query);
        // On failure the old zone stays until its next change.
        if (before != has_open_queries(p) && set_zone(p) < 0)
                p->stats.entries_failed++;
}

void publisher_flush(struct publisher *p)
{
        const struct dirty *d = &p->dirty;

        // Changes of keys, sessions and coordinates publish nothing.
        if (d->nodes.count + d->tags.count + d->addresses.count + d->queries.count > 0)
                publisher_publish_dirty(p);
}

void publisher_note_change(struct publisher *p, const struct store_change *change)
{
        if (change->table == STORE_QUERIES && change->before.query)
                publisher_remove_names(p, change->before.query);
        dirty_note(&p->dirty, p->store, change);
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        struct publisher *p = arg;
        // The parts of a large command follow each other in one turn.
        const size_t most =
            store_is_telling_parts(p->store) ? DIRECT_ROWS_MAX / 4 : DIRECT_ROWS_MAX;

        (void)index;
        if (p->held)
                return;
        for (size_t i = 0; i < count; i++)
                count_open(p, &changes[i]);
        // publisher_replace.c publishes a new state, in steps.
        if (store_is_settling(p->store))
                return;
        // Of a log that is replayed, many commands are published as one.
        p->dirty.keeps = p->config.zone.unready && store_expects_more(p->store);
        for (size_t i = 0; i < count; i++) {
                if (!p->dirty.defers || dirty_size(&p->dirty) < most)
                        publisher_note_change(p, &changes[i]);
                else if (changes[i].table <= STORE_QUERIES)
                        backlog_add_change(p, &changes[i]);
        }
        if (!p->dirty.keeps || p->dirty.kept.count >= KEPT_MAX ||
            (p->dirty.defers && dirty_size(&p->dirty) >= most / 2))
                publisher_flush(p);
        p->dirty.keeps = false;
}

bool publisher_defers_walks(const struct publisher *p)
{
        return p->dirty.defers && store_count(p->store, STORE_NODES) +
                                          store_count(p->store, STORE_SERVICES) +
                                          store_count(p->store, STORE_QUERIES) >
                                      DIRECT_INSTANCES_MAX;
}

static void note_all(struct publisher *p)
{
        struct store_change change = {.table = STORE_SERVICES};
        struct store_iter it;

        store_services(p->store, &it);
        while ((change.after.service = store_next_service(&it)))
                dirty_note(&p->dirty, p->store, &change);
        change.table = STORE_NODES;
        store_nodes(p->store, &it);
        while ((change.after.node = store_next_node(&it)))
                dirty_note_node(&p->dirty, change.after.node);
        change.table = STORE_QUERIES;
        store_queries(p->store, &it);
        while ((change.after.query = store_next_query(&it)))
                dirty_note(&p->dirty, p->store, &change);
}

// Publishes in this turn what @note notes, which must include all large services.
static void publish_afresh(struct publisher *p, void (*note)(struct publisher *p))
{
        const bool defers = p->dirty.defers;
        struct large former;

        // Entries that were not complete when the former ones go would leave a gap in answers.
        p->dirty.defers = false;
        note(p);
        former = p->large;
        large_init(&p->large);
        publisher_publish_nameservers(p);
        publisher_publish_dirty(p);
        // Only now, so that there are answers all the time.
        large_fini(&former);
        p->dirty.defers = defers;
}

static void publish_all(struct publisher *p)
{
        publish_afresh(p, note_all);
}

static void count_all_open(struct publisher *p)
{
        const struct query_record *query;
        struct store_iter it;

        p->open_count = p->token_count = 0;
        store_queries(p->store, &it);
        while ((query = store_next_query(&it))) {
                p->open_count += is_open(query);
                p->token_count += has_token(query);
        }
}

void publisher_recount_open(struct publisher *p)
{
        const bool before = has_open_queries(p);

        count_all_open(p);
        // On failure the old zone stays until its next change.
        if (before != has_open_queries(p) && set_zone(p) < 0)
                p->stats.entries_failed++;
}

int publisher_create(struct store *store, struct lictor_dataplane *dp,
                     const struct publisher_config *config, struct publisher **out)
{
        struct publisher *p = memory_get_zeroed(1, sizeof(*p));
        int ret;

        p->store = store;
        p->dp = dp;
        publisher_config_copy(config, &p->config);
        large_init(&p->large);
        backlog_init(&p->backlog);
        ret = store_listen_in_parts(store, on_changes, p);
        if (ret < 0)
                goto free_publisher;
        publisher_inherit(p);
        count_all_open(p);
        ret = set_zone(p);
        if (ret < 0)
                goto unlisten;
        publish_all(p);
        *out = p;
        return 0;
unlisten:
        store_set_heir(store, NULL);
        store_unlisten(store, on_changes, p);
free_publisher:
        large_fini(&p->large);
        publisher_config_fini(&p->config);
        free(p);
        return ret;
}

void publisher_destroy(struct publisher *p)
{
        struct dirty_list *lists[] = {&p->dirty.kept,      &p->dirty.nodes,   &p->dirty.tags,
                                      &p->dirty.addresses, &p->dirty.queries, &p->dirty.instances,
                                      &p->instances,       &p->records,       &p->members,
                                      &p->subset,          &p->servers,       &p->dirty.crowded};

        store_set_heir(p->store, NULL);
        store_unlisten(p->store, on_changes, p);
        dirty_clear(&p->dirty);
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
                dirty_list_fini(lists[i]);
        backlog_fini(&p->backlog);
        publisher_free_loads(p);
        acl_identity_release(p->rights.identity);
        large_fini(&p->large);
        publisher_config_fini(&p->config);
        repeated_withdraw_all(p);
        free(p->repeated);
        free(p);
}

void publisher_hold(struct publisher *p)
{
        p->held = true;
}

void publisher_release(struct publisher *p)
{
        if (!p->held)
                return;
        p->held = false;
        publisher_recount_open(p);
        publish_all(p);
}

void publisher_set_ready(struct publisher *p)
{
        if (!p->config.zone.unready)
                return;
        publisher_flush(p);
        p->backlog.fills_table = p->backlog.is_awake;
        p->config.zone.unready = false;
        if (set_zone(p) == 0)
                return;
        // The next call tries again.
        p->config.zone.unready = true;
        p->stats.entries_failed++;
}

int publisher_configure(struct publisher *p, const struct publisher_config *config)
{
        struct publisher_config copy;
        bool keeps_large;
        int ret;

        publisher_config_copy(config, &copy);
        copy.zone.unready = p->config.zone.unready;
        copy.zone.stale = p->config.zone.stale;
        ret = publisher_set_zone(p, &copy.zone);
        if (ret < 0) {
                publisher_config_fini(&copy);
                return ret;
        }
        keeps_large = large_fits(p, &copy);
        publisher_config_fini(&p->config);
        p->config = copy;
        if (p->held)
                return 0;
        if (!publisher_defers_walks(p)) {
                publish_all(p);
                return 0;
        }
        if (!keeps_large)
                publish_afresh(p, large_note_all);
        for (enum backlog_walk walk = WALK_NODES; walk <= WALK_QUERIES; walk++)
                backlog_add_walk(p, walk, "");
        return 0;
}

void publisher_set_stale(struct publisher *p, bool stale)
{
        if (p->config.zone.stale == stale)
                return;
        p->config.zone.stale = stale;
        // The next call tries again.
        if (set_zone(p) < 0)
                p->config.zone.stale = !stale;
}

void publisher_stats(const struct publisher *p, struct publisher_stats *out)
{
        *out = p->stats;
}
