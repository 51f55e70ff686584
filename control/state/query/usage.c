#include "control/state/query/usage.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/query/query.h"
#include "lictor/bytes.h"

static const char *const mesh_kinds[] = {"api-gateway",   "connect-native",
                                         "connect-proxy", "ingress-gateway",
                                         "mesh-gateway",  "terminating-gateway"};

json_t *usage_count(const struct store *s)
{
        json_int_t counts[ARRAY_LEN(mesh_kinds)] = {0}, billable = 0;
        const struct service_record *record;
        json_t *kinds = json_object();
        struct store_iter it;

        store_services(s, &it);
        while ((record = store_next_service(&it)) != NULL) {
                const struct catalog_service *service = &record->service;
                const char *kind = service->kind;

                if (*kind == '\0') {
                        billable += strcmp(service->name, "consul") != 0;
                        if (*service->connect_json == '\0' ||
                            !query_is_mesh_of(record, service->name))
                                continue;
                        kind = "connect-native";
                }
                for (size_t i = 0; i < ARRAY_LEN(mesh_kinds); i++)
                        counts[i] += strcmp(kind, mesh_kinds[i]) == 0;
        }
        for (size_t i = 0; i < ARRAY_LEN(mesh_kinds); i++)
                json_object_set_new(kinds, mesh_kinds[i], json_integer(counts[i]));
        return json_pack("{s:I, s:I, s:o, s:I, s:I}", "Services",
                         (json_int_t)store_service_name_count(s), "ServiceInstances",
                         (json_int_t)store_count(s, STORE_SERVICES), "ConnectServiceInstances",
                         kinds, "BillableServiceInstances", billable, "Nodes",
                         (json_int_t)store_count(s, STORE_NODES));
}

struct sample {
        const char *name; // first, for text_order()
        enum store_health health;
};

// The worst of an instance's own checks, or with "" of a node's.
static enum store_health own_health(const struct store *s, const char *node, const char *service_id)
{
        enum store_health worst = STORE_PASSING;
        const struct check_record *check;
        struct store_iter it;

        store_checks_of_instance(s, node, service_id, &it);
        while ((check = store_next_check(&it)) != NULL) {
                enum store_health health = store_health_of(check->check.status);

                if (health != STORE_HEALTH_OTHER && health > worst)
                        worst = health;
        }
        return worst;
}

static struct sample sample_node(const struct store *s, struct store_iter *it)
{
        return (struct sample){"", own_health(s, store_next_node(it)->node.name, "")};
}

static struct sample sample_service(const struct store *s, struct store_iter *it)
{
        const struct catalog_service *service = &store_next_service(it)->service;

        return (struct sample){service->name, own_health(s, service->node, service->id)};
}

static struct sample sample_check(const struct store *s, struct store_iter *it)
{
        const struct catalog_check *check = &store_next_check(it)->check;

        (void)s;
        return (struct sample){check->name, store_health_of(check->status)};
}

// One summary for each name in a table; null for an empty table.
static json_t *summarize(const struct store *s, enum store_table table,
                         void (*walk)(const struct store *, struct store_iter *),
                         struct sample (*next)(const struct store *, struct store_iter *))
{
        size_t count = store_count(s, table);
        struct sample *samples = memory_get((count + 1) * sizeof(*samples));
        json_t *summaries = count > 0 ? json_array() : json_null();
        struct store_iter it;

        walk(s, &it);
        for (size_t i = 0; i < count; i++)
                samples[i] = next(s, &it);
        qsort(samples, count, sizeof(*samples), text_order);
        for (size_t i = 0; i < count;) {
                json_int_t by_health[STORE_HEALTH_OTHER + 1] = {0}, total = 0;
                const char *name = samples[i].name;

                for (; i < count && strcmp(samples[i].name, name) == 0; i++, total++)
                        by_health[samples[i].health]++;
                json_array_append_new(
                    summaries,
                    json_pack("{s:s*, s:I, s:I, s:I, s:I}", "Name", *name != '\0' ? name : NULL,
                              "Total", total, "Passing", by_health[STORE_PASSING], "Warning",
                              by_health[STORE_WARNING], "Critical", by_health[STORE_CRITICAL]));
        }
        free(samples);
        return summaries;
}

json_t *usage_count_health(const struct store *s)
{
        return json_pack("{s:o, s:o, s:o}", "Nodes",
                         summarize(s, STORE_NODES, store_nodes, sample_node), "Services",
                         summarize(s, STORE_SERVICES, store_services, sample_service), "Checks",
                         summarize(s, STORE_CHECKS, store_checks, sample_check));
}
