// ACLs decide what is compiled into entries, so lookups do not know of them.

#include "control/dns/publisher/publisher_internal.h"
#include "control/state/query/query.h"

const struct acl_identity *publisher_identity(const struct publisher *p)
{
        return p->rights.identity;
}

const struct acl_identity *publisher_reader(const struct publisher *p,
                                            const struct catalog_query *query)
{
        if (p->rights.of_query == NULL || query == NULL || *query->token == '\0')
                return p->rights.identity;
        return p->rights.of_query(p->rights.arg, query->token);
}

static void note_differences(struct publisher *p, const struct acl_identity *former)
{
        const struct acl_identity *now = p->rights.identity;
        struct store_iter it;
        union store_row row;

        store_nodes(p->store, &it);
        while ((row.node = store_next_node(&it)) != NULL) {
                if (acl_sees(former, row.record) != acl_sees(now, row.record))
                        dirty_note_node(&p->dirty, row.node);
        }
        store_services(p->store, &it);
        while ((row.service = store_next_service(&it)) != NULL) {
                if (acl_sees(former, row.record) != acl_sees(now, row.record))
                        dirty_note_service(&p->dirty, row.service);
        }
}

void publisher_set_acl(struct publisher *p, const struct publisher_acl *rights)
{
        struct acl_identity *former = p->rights.identity;

        p->rights = *rights;
        acl_identity_hold(rights->identity);
        if (!p->held && publisher_defers_walks(p)) {
                backlog_add_rights(p, former);
        } else if (!p->held) {
                note_differences(p, former);
                publisher_flush(p);
        }
        p->backlog.fills_table |= former == acl_nobody() && p->backlog.is_awake;
        if (publisher_set_zone(p, &p->config.zone) < 0)
                p->stats.entries_failed++;
        acl_identity_release(former);
}

void publisher_renew_token_queries(struct publisher *p)
{
        struct store_change change = {.table = STORE_QUERIES};
        struct store_iter it;

        if (p->held || p->token_count == 0)
                return;
        if (p->dirty.defers && store_count(p->store, STORE_QUERIES) > DIRECT_ROWS_MAX) {
                backlog_add_walk(p, WALK_QUERIES, "");
                return;
        }
        store_queries(p->store, &it);
        while ((change.after.query = store_next_query(&it)) != NULL) {
                if (*change.after.query->query.token != '\0')
                        dirty_note(&p->dirty, p->store, &change);
        }
        publisher_flush(p);
}

bool publisher_refuses(const struct publisher *p, const struct acl_identity *identity,
                       const struct publisher_name *name)
{
        const struct query_record *record;

        if (name->kind == PUBLISHER_MESH)
                return !acl_allows(identity != NULL ? identity : p->rights.identity, ACL_SERVICE,
                                   ACL_READ, name->name);
        if (name->kind != PUBLISHER_QUERY || p->rights.lacks_queries)
                return false;
        record = query_find(p->store, name->name);
        return record != NULL && *record->query.token != '\0' &&
               publisher_reader(p, &record->query) == acl_nobody();
}

struct svc_entry *publisher_compile_as(struct publisher *p, struct acl_identity *identity,
                                       const struct publisher_name *name, bool wan)
{
        struct acl_identity *own = p->rights.identity;
        struct svc_entry *entry;

        if (identity != NULL)
                p->rights.identity = identity;
        entry = publisher_compile(p, name, wan);
        p->rights.identity = own;
        return entry;
}
