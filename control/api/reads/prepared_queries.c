// Reads of the definitions of prepared queries.

#include "control/api/reads/selection.h"
#include "control/state/acl/visible.h"

// A hidden query without a name does not make the list count as filtered.
static void select_queries(const struct read *read, struct selection *out)
{
        const struct query_record *record;
        struct store_iter it;

        if (out->is_barred) {
                out->is_filtered = store_named_query_count(read->store) > 0 ||
                                   store_catch_all_query(read->store) != NULL;
                return;
        }
        store_queries(read->store, &it);
        while ((record = store_next_query(&it)) != NULL) {
                if (acl_sees(read->identity, &record->head))
                        selection_add(out, record);
                else if (acl_governs_query(&record->query))
                        out->is_filtered = true;
        }
}

static void select_query(const struct read *read, struct selection *out)
{
        const struct query_record *record = store_query_get(read->store, read->name);

        if (record != NULL)
                selection_add(out, record);
}

// By HTTP, a query that is deleted while its read blocks is answered as an empty list.
static bool permits_query(const struct read *read, struct error *error)
{
        const struct query_record *record = store_query_get(read->store, read->name);

        if (record == NULL
                ? !read->by_rpc
                : !acl_governs_query(&record->query) || acl_sees(read->identity, &record->head))
                return true;
        *error = *error_of(record == NULL ? ERROR_NO_QUERY : ERROR_ACL_DENIED);
        return false;
}

// clang-format off
const struct read_kind prepared_query_reads[] = {
    {"/v1/query", .method = "PreparedQuery.List",
     .rows = ROWS_QUERIES, .select = select_queries, .tables = READ_TABLE(STORE_QUERIES),
     .shows_consistency = true},
    {"/v1/query/", .method = "PreparedQuery.Get", READ_ARGUMENT(query_id),
     .rows = ROWS_QUERIES, .select = select_query, .tables = READ_TABLE(STORE_QUERIES),
     .permits = permits_query, .is_single = true, .shows_consistency = true},
    {0},
};
// clang-format on
