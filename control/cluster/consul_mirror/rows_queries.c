#include "control/cluster/consul_mirror/rows.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "control/base/json/json_text.h"
#include "control/base/text/duration.h"
#include "control/state/query/query.h"
#include "control/state/records/record_json.h"
#include "control/state/store/store_write.h"

// @out  the TTL in seconds, -1 without one. returns  0 or -EINVAL.
static int read_ttl(const json_t *definition, int32_t *out)
{
        const char *ttl = json_text(json_object_get(definition, "DNS"), "TTL");
        int64_t ns = 0;

        *out = -1;
        if (*ttl == '\0')
                return 0;
        if (duration_parse(ttl, &ns) < 0 || ns < 0 || ns / 1000000000 > INT32_MAX)
                return -EINVAL;
        *out = (int32_t)(ns / 1000000000);
        return 0;
}

// Writes a query to the store; an invalid one is left out.
static void set_query(struct store *store, json_t *definition)
{
        char error[QUERY_ERROR_MAX];
        struct arena arena = ARENA_INIT;
        struct error refusal;
        struct catalog_query query;

        json_object_del(definition, "CreateIndex");
        json_object_del(definition, "ModifyIndex");
        query_definition_read(definition, &arena, &query);
        // Sessions are not copied: Consul deletes the query when its session ends.
        query.session = "";
        query.raw_json = record_json(definition, &arena);
        if (query.raw_json != NULL && *query.id != '\0' && *query.service != '\0' &&
            read_ttl(definition, &query.dns_ttl_s) == 0 &&
            query_template_check(definition, error) == 0)
                (void)store_set_query(store, &query, &refusal);
        arena_fini(&arena);
}

static bool has_query(const json_t *list, const char *id)
{
        const json_t *query;
        size_t i;

        json_array_foreach(list, i, query)
        {
                if (strcasecmp(json_text(query, "ID"), id) == 0)
                        return true;
        }
        return false;
}

static void delete_others(struct store *store, const json_t *list)
{
        const struct query_record *record;
        bool deleted = true;
        struct store_iter it;

        // A walk of the store ends with the first change.
        while (deleted) {
                deleted = false;
                store_queries(store, &it);
                while (!deleted && (record = store_next_query(&it)) != NULL)
                        deleted = !has_query(list, record->query.id) &&
                                  store_delete_query(store, record->query.id);
        }
}

void mirror_rows_set_queries(struct store *store, json_t *list)
{
        json_t *definition;
        size_t i;

        store_begin(store, store_applied_index(store) + 1);
        delete_others(store, list);
        json_array_foreach(list, i, definition)
        {
                if (json_is_object(definition))
                        set_query(store, definition);
        }
        store_commit(store);
}
