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

struct usage_tally {
        struct store *store;
        json_int_t by_kind[ARRAY_LEN(mesh_kinds)], billable;
        json_t *documents; // counts by kind
};

static void count_service(struct usage_tally *tally, const struct service_record *record, int step)
{
        const struct catalog_service *service = &record->service;
        const char *kind = service->kind;

        if (*kind == '\0') {
                tally->billable += strcmp(service->name, "consul") != 0 ? step : 0;
                if (*service->connect_json == '\0' || !query_is_mesh_of(record, service->name))
                        return;
                kind = "connect-native";
        }
        for (size_t i = 0; i < ARRAY_LEN(mesh_kinds); i++)
                tally->by_kind[i] += strcmp(kind, mesh_kinds[i]) == 0 ? step : 0;
}

static void count_row(struct usage_tally *tally, enum store_table table, union store_row row,
                      int step)
{
        if (row.record != NULL && table == STORE_SERVICES)
                count_service(tally, row.service, step);
        if (row.record != NULL && table == STORE_DOCUMENTS) {
                const char *kind = row.document->document.kind;

                json_object_set_new_nocheck(
                    tally->documents, kind,
                    json_integer((json_int_t)usage_count_documents(tally, kind) + step));
        }
}

static void on_changes(void *arg, uint64_t index, const struct store_change changes[], size_t count)
{
        (void)index;
        for (size_t i = 0; i < count; i++) {
                count_row(arg, changes[i].table, changes[i].before, -1);
                count_row(arg, changes[i].table, changes[i].after, 1);
        }
}

struct usage_tally *usage_tally_create(struct store *empty_store)
{
        struct usage_tally *tally = memory_get_zeroed(1, sizeof(*tally));

        tally->store = empty_store;
        tally->documents = json_object();
        if (store_listen(empty_store, on_changes, tally) < 0)
                abort();
        return tally;
}

void usage_tally_destroy(struct usage_tally *take_tally)
{
        if (take_tally == NULL)
                return;
        store_unlisten(take_tally->store, on_changes, take_tally);
        json_decref(take_tally->documents);
        free(take_tally);
}

uint64_t usage_count_documents(const struct usage_tally *tally, const char *kind)
{
        return (uint64_t)json_integer_value(json_object_get(tally->documents, kind));
}

json_t *usage_count(const struct usage_tally *tally)
{
        const struct store *s = tally->store;
        json_t *kinds = json_object();

        for (size_t i = 0; i < ARRAY_LEN(mesh_kinds); i++)
                json_object_set_new(kinds, mesh_kinds[i], json_integer(tally->by_kind[i]));
        return json_pack("{s:I, s:I, s:o, s:I, s:I}", "Services",
                         (json_int_t)store_service_name_count(s), "ServiceInstances",
                         (json_int_t)store_count(s, STORE_SERVICES), "ConnectServiceInstances",
                         kinds, "BillableServiceInstances", tally->billable, "Nodes",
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

static struct sample sample_node(const struct store *s, union store_row row)
{
        return (struct sample){"", own_health(s, row.node->node.name, "")};
}

static struct sample sample_service(const struct store *s, union store_row row)
{
        const struct catalog_service *service = &row.service->service;

        return (struct sample){service->name, own_health(s, service->node, service->id)};
}

static struct sample sample_check(const struct store *s, union store_row row)
{
        const struct catalog_check *check = &row.check->check;

        (void)s;
        return (struct sample){check->name, store_health_of(check->status)};
}

// One summary for each name in a table; null for an empty table.
static json_t *summarize(const struct store *s, enum store_table table,
                         void (*walk)(const struct store *, struct store_iter *),
                         struct sample (*sample_of)(const struct store *, union store_row))
{
        struct sample *samples = memory_get((store_count(s, table) + 1) * sizeof(*samples));
        json_t *summaries = store_count(s, table) > 0 ? json_array() : json_null();
        struct store_iter it;
        union store_row row;
        size_t count = 0;

        walk(s, &it);
        while ((row.record = btree_cursor_next(&it.cursor, NULL, NULL)) != NULL)
                samples[count++] = sample_of(s, row);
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
