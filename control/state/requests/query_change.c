#include "control/state/requests/query_change.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/uuid.h"
#include "control/base/text/duration.h"
#include "control/state/query/query.h"
#include "control/state/records/record_json.h"
#include "control/state/requests/decode.h"

#define INVALID_TEXT   "Invalid prepared query: "
#define LOOKUP_TEXT    "Prepared Query lookup failed: "
#define NO_MEMORY_TEXT "out of memory"

int query_id_check(const char *id, struct error *error)
{
        char text[80];
        const char *fault = uuid_lookup_fault(id, text);

        return fault == NULL
                   ? 0
                   : error_format(error, "failed prepared query lookup: index error: %s", fault);
}

// Checks the ID of a query that is to be changed.
static int look_up(const char *id, struct error *error)
{
        struct error why;

        return query_id_check(id, &why) < 0 ? error_format(error, LOOKUP_TEXT "%s", why.text) : 0;
}

static int read_ttl(const char *ttl, int32_t *ttl_s, struct error *error)
{
        int64_t ttl_ns = 0;
        char why[200];

        *ttl_s = -1;
        if (ttl[0] == '\0')
                return 0;
        if (duration_parse(ttl, &ttl_ns) < 0) {
                duration_explain(ttl, why, sizeof(why));
                return error_format(error, INVALID_TEXT "Bad DNS TTL '%.60s': %s", ttl, why);
        }
        if (ttl_ns < 0 || ttl_ns / 1000000000 > INT32_MAX)
                return error_format(error, INVALID_TEXT "DNS TTL '%lld', must be >=0",
                                    (long long)ttl_ns);
        *ttl_s = (int32_t)(ttl_ns / 1000000000);
        return 0;
}

// Which instances a query asks for: those of this datacenter, or of others after them.
static int check_selection(const json_t *service, struct error *error)
{
        const json_t *failover = json_object_get(service, "Failover");
        json_int_t nearest = json_schema_int(failover, "NearestN");

        if (json_text(service, "Service")[0] == '\0')
                return error_format(error, INVALID_TEXT "Must provide a Service name to query");
        if (nearest < 0)
                return error_format(error, INVALID_TEXT "Bad NearestN '%lld', must be >= 0",
                                    (long long)nearest);
        if (json_array_size(json_object_get(failover, "Targets")) > 0 &&
            (nearest != 0 || json_array_size(json_object_get(failover, "Datacenters")) > 0))
                return error_format(error, INVALID_TEXT "Targets cannot be populated with "
                                                        "NearestN or Datacenters");
        if (json_text(service, "SamenessGroup")[0] != '\0')
                return error_format(error,
                                    INVALID_TEXT "sameness-groups are an enterprise-only feature");
        return 0;
}

// The checks are in Consul's order, since only the first error is told.
static int check_body(const json_t *body, int32_t *ttl_s, struct error *error)
{
        const json_t *service = json_object_get(body, "Service");
        const char *type = json_text(json_object_get(body, "Template"), "Type");

        if (json_text(body, "Name")[0] == '\0' && type[0] == '\0' &&
            json_text(body, "Session")[0] == '\0')
                return error_format(error, INVALID_TEXT "Must be bound to a session");
        if (strcmp(json_text(body, "Token"), "<hidden>") == 0)
                return error_format(error, INVALID_TEXT
                                    "Bad Token '<hidden>', it looks like a query definition "
                                    "with a redacted token was submitted");
        if (check_selection(service, error) < 0)
                return -EINVAL;
        return read_ttl(json_text(json_object_get(body, "DNS"), "TTL"), ttl_s, error);
}

// Checks that Consul makes while it applies the change.
static int check_template(const struct store *store, const json_t *definition, struct error *error)
{
        const char *name = json_text(definition, "Name");
        const struct query_record *named;
        char why[QUERY_ERROR_MAX];
        int ret = query_template_check(definition, why);

        if (ret == -EINVAL)
                return error_format(error, QUERY_APPLY_TEXT "failed compiling template: %s", why);
        if (ret < 0)
                return error_format(error, NO_MEMORY_TEXT);
        if (name[0] != '\0')
                return store_query_get(store, name) == NULL
                           ? 0
                           : error_format(error,
                                          QUERY_APPLY_TEXT
                                          "name '%.200s' aliases an existing query ID",
                                          name);
        named = query_find(store, "");
        if (json_text(json_object_get(definition, "Template"), "Type")[0] == '\0' ||
            named == NULL || strcasecmp(named->query.id, json_text(definition, "ID")) == 0)
                return 0;
        return error_format(error,
                            QUERY_APPLY_TEXT "a query template with an empty name already exists");
}

int query_change_set(struct query_change *out, enum query_op op, const struct store *store,
                     const json_t *body, const char *id, struct error *error)
{
        struct catalog_query *query = &out->command.query_set.query;
        int32_t ttl_s = 0;

        *out = (struct query_change){.command = {.type = COMMAND_QUERY_SET}, .arena = ARENA_INIT};
        out->command.query_set.create = op == QUERY_CREATE;
        if (op == QUERY_CREATE && json_text(body, "ID")[0] != '\0')
                return error_format(error, "ID must be empty when creating a new prepared query");
        if (op != QUERY_CREATE && look_up(id, error) < 0)
                return -EINVAL;
        if (op == QUERY_REPLACE && store_query_get(store, id) == NULL)
                return error_format(error, "Cannot modify non-existent prepared query: '%.100s'",
                                    id);
        if (check_body(body, &ttl_s, error) < 0)
                return -EINVAL;
        out->definition = api_complete_query(body, id);
        if (out->definition == NULL)
                return error_format(error, NO_MEMORY_TEXT);
        if (check_template(store, out->definition, error) < 0)
                return -EINVAL;
        query_definition_read(out->definition, &out->arena, query);
        query->raw_json = record_json(out->definition, &out->arena);
        if (query->raw_json == NULL)
                return error_format(error, NO_MEMORY_TEXT);
        query->dns_ttl_s = ttl_s;
        return 0;
}

int query_change_delete(struct query_change *out, const char *id, struct error *error)
{
        *out =
            (struct query_change){.command = {.type = COMMAND_QUERY_DELETE, .query_delete.id = id}};
        return look_up(id, error);
}

void query_change_fini(struct query_change *change)
{
        json_decref(change->definition);
        arena_fini(&change->arena);
}
