#include "control/dns/publisher/publisher_exclusions.h"

#include "control/dns/publisher/publisher_internal.h"
#include "control/state/query/query.h"

enum publisher_verdict publisher_exclusion(const struct publisher *p,
                                           const struct catalog_query *query,
                                           const struct service_record *service,
                                           struct lictor_instance *out)
{
        enum store_health health = store_instance_health(p->store, service, NULL);
        const bool is_selected =
            query == NULL || query_selects(p->store, query, service, false, &health);

        publisher_instance_fill(service, store_node_get(p->store, service->service.node), health,
                                p->config.is_wan, out);
        out->weight = publisher_weigh(out->weight, publisher_load_of(p, service));
        if (!acl_sees(publisher_reader(p, query), &service->head))
                return PUBLISHER_UNREADABLE;
        if (!publisher_serves(health, query != NULL ? query->only_passing : p->config.only_passing))
                return health == STORE_CRITICAL ? PUBLISHER_CRITICAL : PUBLISHER_NOT_PASSING;
        return is_selected ? PUBLISHER_SERVED : PUBLISHER_UNSELECTED;
}
