#include "control/cluster/feed/feed_filter.h"

#include "control/cluster/feed/feed_codec.h"
#include "control/state/acl/visible.h"
#include "control/state/store/store_copy.h"

bool feed_filter_keeps(const void *identity, const struct record *record)
{
        const union store_row row = {record};

        // A query's token is a secret, and a template would answer for the names of hidden queries.
        // Followers have servers execute what they lack.
        if (record->kind == RECORD_QUERY &&
            (*row.query->query.token != '\0' || *row.query->query.template_type != '\0'))
                return false;
        return acl_sees(identity, record);
}

// A service or a check is hidden with its node.
bool feed_filter_keeps_any(const struct acl_identity *identity)
{
        return acl_allows_any(identity, ACL_NODE, ACL_READ) || acl_sees_any_query(identity);
}

bool feed_filter_sees_all(const struct acl_identity *identity)
{
        return acl_allows_all(identity, ACL_NODE, ACL_READ, "") &&
               acl_allows_all(identity, ACL_SERVICE, ACL_READ, "");
}

// Agents often have a token each, which differ only in what they may write.
uint64_t feed_filter_view(const struct acl_identity *identity, uint64_t key)
{
        enum { NOTHING, NO_QUERIES, NAMED_QUERIES, ALL_QUERIES };

        if (!feed_filter_keeps_any(identity))
                return NOTHING;
        if (!feed_filter_sees_all(identity))
                return acl_rights_digest(identity, key);
        if (acl_allows(identity, ACL_ACL, ACL_WRITE, ""))
                return ALL_QUERIES;
        if (acl_allows_all(identity, ACL_QUERY, ACL_READ, ""))
                return NAMED_QUERIES;
        return acl_sees_any_query(identity) ? acl_rights_digest(identity, key) : NO_QUERIES;
}

uint64_t feed_filter_rights(const struct acl_identity *identity)
{
        return identity != NULL ? acl_rights_digest(identity, 0) | 2 : 1;
}

int feed_filter_snapshot(const struct acl_identity *identity, const struct store_snapshot *snapshot,
                         store_write_fn write, void *arg)
{
        if (identity == NULL)
                return store_snapshot_encode_catalog(snapshot, write, arg);
        if (feed_filter_sees_all(identity))
                return store_snapshot_encode_with_queries(snapshot, feed_filter_keeps, identity,
                                                          write, arg);
        return store_snapshot_encode_part(
            snapshot, feed_filter_keeps_any(identity) ? feed_filter_keeps : NULL, identity, write,
            arg);
}

static bool is_sent(const struct acl_identity *identity, const struct record *record)
{
        return record != NULL && feed_filter_keeps(identity, record);
}

// A stored check keeps the old name of a renamed service; snapshots go by the service.
static bool is_check_of_sent(const struct acl_identity *identity, const struct store *store,
                             union store_row row)
{
        if (row.record == NULL || row.record->kind != RECORD_CHECK)
                return false;
        row.service = store_service_get(store, row.check->check.node, row.check->check.service_id);
        return is_sent(identity, row.record);
}

bool feed_filter_rows(const struct acl_identity *identity, const struct store *store,
                      const struct store_change changes[], size_t count, struct byte_buffer *out)
{
        const bool sees_all = feed_filter_sees_all(identity);

        for (size_t i = 0; i < count; i++) {
                struct store_change change = changes[i];
                bool was_sent = is_sent(identity, change.before.record);
                bool has_children = change.table == STORE_NODES || change.table == STORE_SERVICES;
                size_t run = 0;

                // Together, as rows depend on their neighbours where a node is renamed.
                while (sees_all && i + run < count && changes[i + run].table < STORE_QUERIES)
                        run++;
                if (run > 0) {
                        feed_rows_encode(changes + i, run, out);
                        i += run - 1;
                        continue;
                }
                if (!is_sent(identity, change.after.record))
                        change.after.record = NULL;
                else if (has_children && change.before.record != NULL && !was_sent)
                        return false; // renamed into view, with rows that have not changed
                if (change.after.record != NULL || was_sent ||
                    is_check_of_sent(identity, store, change.before))
                        feed_rows_encode(&change, 1, out);
        }
        return true;
}

uint64_t feed_filter_cluster_id(const struct acl_identity *identity, uint64_t cluster_id)
{
        return identity == NULL || cluster_id == 0 ? cluster_id
                                                   : acl_rights_digest(identity, cluster_id);
}
