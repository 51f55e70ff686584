// One service or one node, with all checks.

#include "control/state/summary/summary_internal.h"

void summary_put_count(struct json_writer *w, const char *key, uint64_t count)
{
        if (count > 0)
                json_writer_put_uint(w, key, count);
}

void summary_put_text(struct json_writer *w, const char *key, const char *text)
{
        if (text != NULL && *text != '\0')
                json_writer_put_string(w, key, text);
}

void summary_put_list(struct json_writer *w, const char *key, struct text_list list)
{
        json_writer_key(w, key);
        json_writer_begin_array(w);
        for (uint32_t i = 0; i < list.count; i++)
                json_writer_string(w, list.items[i]);
        json_writer_end_array(w);
}

static void put_map(struct json_writer *w, const char *key, struct text_map map)
{
        json_writer_key(w, key);
        json_writer_begin_object(w);
        for (uint32_t i = 0; i < map.count; i++)
                json_writer_put_string(w, map.pairs[i].key, map.pairs[i].value);
        json_writer_end_object(w);
}

// Writes into an open array. returns  the worst of them, or NULL.
static const struct check_record *write_checks(const struct store *store, const char *node,
                                               const char *service_id, struct json_writer *w)
{
        const struct check_record *record, *worst = NULL;
        struct store_iter it;

        store_checks_of_instance(store, node, service_id, &it);
        while ((record = store_next_check(&it)) != NULL) {
                const struct catalog_check *check = &record->check;

                json_writer_begin_object(w);
                json_writer_put_string(w, "CheckID", check->id);
                json_writer_put_string(w, "Name", check->name);
                json_writer_put_string(w, "Status", summary_status(record));
                json_writer_put_string(w, "Output", check->output);
                summary_put_text(w, "Notes", check->notes);
                summary_put_text(w, "Type", check->type);
                summary_put_text(w, "Interval", check->interval);
                summary_put_count(w, "Since", record->since_ms);
                if (*service_id == '\0')
                        json_writer_put_bool(w, "OfNode", true);
                json_writer_end_object(w);
                worst = summary_worse(SUMMARY_SERVICES, worst, record);
        }
        return worst;
}

static void write_instance(const struct store *store, enum summary_kind kind,
                           const struct catalog_service *service, struct json_writer *w)
{
        const struct check_record *worst;

        json_writer_begin_object(w);
        json_writer_put_string(w, "ID", service->id);
        json_writer_put_string(w, "Service", service->name);
        summary_put_text(w, "Kind", service->kind);
        json_writer_put_string(w, "Node", service->node);
        json_writer_put_string(w, "Address",
                               *service->address != '\0'
                                   ? service->address
                                   : store_node_get(store, service->node)->node.address);
        json_writer_put_int(w, "Port", service->port);
        summary_put_list(w, "Tags", service->tags);
        put_map(w, "Meta", service->meta);
        json_writer_key(w, "Weights");
        json_writer_begin_object(w);
        json_writer_put_int(w, "Passing", service->weight_passing);
        json_writer_put_int(w, "Warning", service->weight_warning);
        json_writer_end_object(w);
        json_writer_key(w, "Checks");
        json_writer_begin_array(w);
        worst = write_checks(store, service->node, service->id, w);
        if (kind == SUMMARY_SERVICES)
                worst = summary_worse(kind, worst, write_checks(store, service->node, "", w));
        json_writer_end_array(w);
        json_writer_put_string(w, "Status", summary_status(worst));
        json_writer_end_object(w);
}

static void put_instances(struct summary_view *view, enum summary_kind kind, const char *name,
                          struct json_writer *w)
{
        const bool is_barred = !acl_sees_any_instance(view->identity);
        const struct service_record *record;
        struct store_iter it;

        (kind == SUMMARY_SERVICES ? store_instances : store_services_of_node)(view->store, name,
                                                                              &it);
        json_writer_key(w, "Instances");
        json_writer_begin_array(w);
        while (!summary_is_settled(view, is_barred) && (record = store_next_service(&it)) != NULL) {
                if (summary_sees(view, &record->head))
                        write_instance(view->store, kind, &record->service, w);
        }
        json_writer_end_array(w);
}

void summary_write_service(struct summary_view *view, const char *name, struct json_writer *w)
{
        json_writer_put_string(w, "Name", name);
        put_instances(view, SUMMARY_SERVICES, name, w);
}

void summary_write_node(struct summary_view *view, const char *name, struct json_writer *w)
{
        const struct node_record *record = store_node_get(view->store, name);
        const struct check_record *worst;

        put_instances(view, SUMMARY_NODES, name, w);
        if (record == NULL || !summary_sees(view, &record->head)) {
                summary_put_list(w, "Checks", (struct text_list){NULL, 0});
                json_writer_put_null(w, "Node");
                return;
        }
        json_writer_key(w, "Checks");
        json_writer_begin_array(w);
        worst = write_checks(view->store, name, "", w);
        json_writer_end_array(w);
        json_writer_key(w, "Node");
        json_writer_begin_object(w);
        json_writer_put_string(w, "Name", record->node.name);
        json_writer_put_string(w, "ID", record->node.id);
        json_writer_put_string(w, "Address", record->node.address);
        put_map(w, "TaggedAddresses", record->node.tagged_addresses);
        put_map(w, "Meta", record->node.meta);
        json_writer_put_string(w, "Status", summary_status(worst));
        json_writer_end_object(w);
}
