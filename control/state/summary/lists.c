// The rows of the lists of services and of nodes.

#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/state/summary/summary_internal.h"

#define ROW_TAGS_MAX  32u
#define ROW_NODES_MAX 8u

struct tally {
        uint32_t instances[STORE_HEALTH_OTHER + 1];
        const struct check_record *worst;
};

struct service_row {
        struct tally tally;
        const struct catalog_service *first;
        const char *tags[ROW_TAGS_MAX], *nodes[ROW_NODES_MAX];
        uint32_t tag_count, node_count, bad_node_count, own_count;
        // Instances come ordered by node; these are of the latest one.
        const char *node;
        const struct check_record *node_worst;
        bool is_node_bad;
};

static void write_tally(struct json_writer *w, const struct tally *tally)
{
        summary_put_count(w, "Passing", tally->instances[STORE_PASSING]);
        summary_put_count(w, "Warning", tally->instances[STORE_WARNING]);
        summary_put_count(w, "Critical", tally->instances[STORE_CRITICAL]);
        if (tally->worst != NULL) {
                json_writer_key(w, "Worst");
                summary_write_brief_check(w, tally->worst);
        }
}

static void add_instance(struct service_row *row, const struct store *store,
                         const struct catalog_service *service)
{
        const struct check_record *own = summary_worst(store, service->node, service->id), *worst;

        if (row->first == NULL)
                row->first = service;
        if (row->node == NULL || !text_equal_fold(row->node, service->node)) {
                row->node = service->node;
                row->node_worst = summary_worst(store, service->node, "");
                row->is_node_bad = false;
                if (row->node_count < ROW_NODES_MAX)
                        row->nodes[row->node_count] = service->node;
                row->node_count++;
        }
        worst = summary_worse(SUMMARY_SERVICES, own, row->node_worst);
        row->tally.instances[summary_health(worst)]++;
        row->tally.worst = summary_worse(SUMMARY_SERVICES, row->tally.worst, worst);
        row->own_count += own != NULL;
        if (worst != NULL && !row->is_node_bad) {
                row->is_node_bad = true;
                row->bad_node_count++;
        }
        for (uint32_t i = 0; i < service->tags.count && row->tag_count < ROW_TAGS_MAX; i++) {
                if (!text_list_has(&(struct text_list){row->tags, row->tag_count},
                                   service->tags.items[i]))
                        row->tags[row->tag_count++] = service->tags.items[i];
        }
}

static bool write_service_row(struct summary_view *view, const char *name, struct json_writer *w)
{
        const bool is_barred = !acl_sees_any_instance(view->identity);
        const struct service_record *record;
        struct service_row row = {0};
        struct store_iter it;

        store_instances(view->store, name, &it);
        while (!summary_is_settled(view, is_barred) && (record = store_next_service(&it)) != NULL) {
                if (summary_sees(view, &record->head))
                        add_instance(&row, view->store, &record->service);
        }
        if (row.first == NULL)
                return false;
        json_writer_begin_object(w);
        json_writer_put_string(w, "Name", row.first->name);
        summary_put_text(w, "Kind", row.first->kind);
        if (row.tag_count > 0)
                summary_put_list(w, "Tags", (struct text_list){row.tags, row.tag_count});
        if (row.node_count > ROW_NODES_MAX) {
                json_writer_put_uint(w, "NodeCount", row.node_count);
                row.node_count = ROW_NODES_MAX;
        }
        summary_put_list(w, "Nodes", (struct text_list){row.nodes, row.node_count});
        summary_put_count(w, "BadNodes", row.bad_node_count);
        summary_put_count(w, "Own", row.own_count);
        write_tally(w, &row.tally);
        json_writer_end_object(w);
        return true;
}

static bool write_node_row(struct summary_view *view, const struct node_record *record,
                           struct json_writer *w)
{
        const struct service_record *service;
        struct tally tally = {0};
        struct store_iter it;

        if (record == NULL || !summary_sees(view, &record->head))
                return false;
        tally.worst = summary_worst(view->store, record->node.name, "");
        json_writer_begin_object(w);
        json_writer_put_string(w, "Name", record->node.name);
        json_writer_put_string(w, "Address", record->node.address);
        json_writer_put_string(w, "Status", summary_status(tally.worst));
        summary_put_text(w, "Version", text_map_get(&record->node.meta, "consul-version"));
        store_services_of_node(view->store, record->node.name, &it);
        while ((service = store_next_service(&it)) != NULL) {
                const struct check_record *worst;

                if (!summary_sees(view, &service->head))
                        continue;
                worst = summary_worst(view->store, record->node.name, service->service.id);
                tally.instances[summary_health(worst)]++;
                tally.worst = summary_worse(SUMMARY_NODES, tally.worst, worst);
        }
        write_tally(w, &tally);
        json_writer_end_object(w);
        return true;
}

bool summary_write_row(struct summary_view *view, enum summary_kind kind, const char *name,
                       struct json_writer *w)
{
        return kind == SUMMARY_SERVICES
                   ? write_service_row(view, name, w)
                   : write_node_row(view, store_node_get(view->store, name), w);
}

void summary_write_list(struct summary_view *view, enum summary_kind kind, struct json_writer *w)
{
        const bool is_barred = kind == SUMMARY_SERVICES
                                   ? !acl_sees_any_instance(view->identity)
                                   : !acl_allows_any(view->identity, ACL_NODE, ACL_READ);
        struct store_iter it;

        json_writer_put_bool(w, "Full", true);
        json_writer_key(w, "Rows");
        json_writer_begin_array(w);
        if (kind == SUMMARY_SERVICES) {
                const char *name;

                store_service_names(view->store, &it);
                while (!summary_is_settled(view, is_barred) &&
                       (name = store_next_service_name(&it)) != NULL)
                        write_service_row(view, name, w);
        } else {
                const struct node_record *node;

                store_nodes(view->store, &it);
                while (!summary_is_settled(view, is_barred) &&
                       (node = store_next_node(&it)) != NULL)
                        write_node_row(view, node, w);
        }
        json_writer_end_array(w);
        summary_put_list(w, "Removed", (struct text_list){NULL, 0});
}
