#include <string.h>

#include "control/state/query/query.h"

// Longer than any name in DNS. Names in paths may be longer, but prefixes of that length are not
// used.
#define NAME_MAX_LENGTH 512u

bool query_is_template(const struct query_record *record)
{
        return *record->query.template_type != '\0';
}

const struct query_record *query_find(const struct store *s, const char *id_or_name)
{
        const struct query_record *record = store_query_get(s, id_or_name);
        char prefix[NAME_MAX_LENGTH];
        size_t len = strlen(id_or_name);

        if (record == NULL)
                record = store_query_find(s, id_or_name);
        if (record != NULL)
                return record;
        if (len >= sizeof(prefix))
                len = sizeof(prefix) - 1;
        memcpy(prefix, id_or_name, len);
        for (; len > 0; len--) {
                prefix[len] = '\0';
                record = store_query_find(s, prefix);
                if (record != NULL && query_is_template(record))
                        return record;
        }
        return store_catch_all_query(s);
}

bool query_fails_over(const json_t *definition)
{
        const json_t *wishes = json_object_get(json_object_get(definition, "Service"), "Failover");

        return json_integer_value(json_object_get(wishes, "NearestN")) > 0 ||
               json_array_size(json_object_get(wishes, "Datacenters")) > 0 ||
               json_array_size(json_object_get(wishes, "Targets")) > 0;
}

static void add_missing(json_t *object, json_t *take_members)
{
        json_object_update_missing(object, take_members);
        json_decref(take_members);
}

// Stored definitions have these members only where they are set; answers always do.
static void add_unset_members(json_t *service)
{
        json_t *failover = json_object_get(service, "Failover"), *target;
        size_t i;

        add_missing(service, json_pack("{s:s, s:s}", "SamenessGroup", "", "Peer", ""));
        add_missing(failover, json_pack("{s:n}", "Targets"));
        json_array_foreach(json_object_get(failover, "Targets"), i, target)
        {
                add_missing(target, json_pack("{s:s, s:s}", "Peer", "", "Datacenter", ""));
        }
}

void query_add_indexes(json_t *definition, const struct query_record *record)
{
        add_unset_members(json_object_get(definition, "Service"));
        json_object_set_new(definition, "CreateIndex",
                            json_integer((json_int_t)record->head.create_index));
        json_object_set_new(definition, "ModifyIndex",
                            json_integer((json_int_t)record->head.modify_index));
}
