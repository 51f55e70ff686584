#include "dataplane/plane/arguments.h"

struct lictor_zone plane_zone_with_defaults(const struct lictor_zone *zone)
{
        struct lictor_zone full = zone != NULL ? *zone : (struct lictor_zone){0};

        // Such a zone is valid in 0.1.0, where its zeros mean zero.
        if (full.domain != NULL && full.datacenter != NULL)
                return full;
        if (full.domain == NULL)
                full.domain = "consul";
        if (full.datacenter == NULL)
                full.datacenter = "dc1";
        if (full.udp_answer_limit == 0)
                full.udp_answer_limit = 3;
        if (full.soa.refresh_s == 0 && full.soa.retry_s == 0 && full.soa.expire_s == 0) {
                full.soa.refresh_s = 3600;
                full.soa.retry_s = 600;
                full.soa.expire_s = 86400;
        }
        return full;
}

static bool meta_is_complete(const struct lictor_meta meta[], size_t count)
{
        for (size_t i = 0; i < count; i++)
                if (meta == NULL || meta[i].key == NULL || meta[i].value == NULL)
                        return false;
        return true;
}

bool plane_service_is_complete(const struct lictor_service *service)
{
        if (service == NULL || service->name == NULL)
                return false;
        for (size_t i = 0; i < service->instance_count; i++)
                if (service->instances == NULL ||
                    !meta_is_complete(service->instances[i].meta, service->instances[i].meta_count))
                        return false;
        return true;
}

bool plane_nodes_are_complete(const struct lictor_node nodes[], size_t count)
{
        for (size_t i = 0; i < count; i++)
                if (nodes == NULL || nodes[i].name == NULL ||
                    !meta_is_complete(nodes[i].meta, nodes[i].meta_count))
                        return false;
        return true;
}
