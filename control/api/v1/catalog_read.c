#include <string.h>

#include "control/api/request/cache.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/gossip/member/members.h"

void api_catalog_datacenters(struct http_request *request, void *app)
{
        struct member_datacenter datacenters[MEMBER_DATACENTERS_MAX];
        const struct api *api = app;
        size_t count =
            members_datacenters(api->agent->members, datacenters, MEMBER_DATACENTERS_MAX);
        struct json_writer w;

        if (!api_check_consistency(request))
                return;
        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_array(&w);
        for (size_t i = 0; i < count; i++)
                json_writer_string(&w, datacenters[i].name);
        json_writer_end_array(&w);
        api_reply_cached(api, request);
        http_reply_json(request, 200, &w);
}

void api_write_flat_instance(const struct api_view *view, struct json_writer *w,
                             const struct node_record *node, const struct service_record *record)
{
        const struct catalog_service *service = &record->service;

        json_writer_begin_object(w);
        if (node != NULL) {
                json_writer_put_string(w, "ID", node->node.id);
                json_writer_put_string(w, "Node", node->node.name);
                json_writer_put_string(w, "Address", node->node.address);
                json_writer_put_string(w, "Datacenter", node->node.datacenter);
                api_put_map(w, "TaggedAddresses", &node->node.tagged_addresses, true);
                api_put_map(w, "NodeMeta", &node->node.meta,
                            strcmp(node->node.name, view->node_name) != 0);
        }
        json_writer_put_string(w, "ServiceKind", service->kind);
        json_writer_put_string(w, "ServiceID", service->id);
        json_writer_put_string(w, "ServiceName", service->name);
        api_put_list(w, "ServiceTags", &service->tags);
        json_writer_put_string(w, "ServiceAddress", service->address);
        api_put_service_addresses(w, "ServiceTaggedAddresses", &service->tagged_addresses);
        api_put_weights(w, "ServiceWeights", service);
        api_put_map(w, "ServiceMeta", &service->meta, false);
        json_writer_put_int(w, "ServicePort", service->port);
        json_writer_put_string(w, "ServiceSocketPath", service->socket_path);
        json_writer_put_bool(w, "ServiceEnableTagOverride", service->enable_tag_override);
        api_put_proxy(w, "ServiceProxy", service->proxy_json);
        api_put_json(w, "ServiceConnect", service->connect_json, "{}");
        if (*service->locality.region == '\0' && *service->locality.zone == '\0')
                json_writer_put_null(w, "ServiceLocality");
        else
                api_put_locality(w, "ServiceLocality", &service->locality);
        api_put_indexes(w, &record->head);
        json_writer_end_object(w);
}

void api_write_service_node(const struct api_view *view, struct json_writer *w, const void *item)
{
        const struct service_record *record = item;

        api_write_flat_instance(view, w, store_node_get(view->store, record->service.node), record);
}
