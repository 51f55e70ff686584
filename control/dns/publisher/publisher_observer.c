// Lets other names than the catalog's follow the same changes, health, loads and rights.

#include "control/dns/publisher/publisher_internal.h"

void publisher_observe(struct publisher *p, struct publisher_observer observer)
{
        const struct service_record *service;
        struct store_iter it;

        p->observer = observer;
        if (observer.instance == NULL || p->held)
                return;
        store_services(p->store, &it);
        while ((service = store_next_service(&it)) != NULL)
                observer.instance(observer.arg, service);
        observer.commit(observer.arg);
}

void publisher_tell_observer(const struct publisher *p)
{
        const struct service_record *const *instances = p->dirty.instances.items;

        if (p->observer.instance == NULL)
                return;
        for (size_t i = 0; i < p->dirty.instances.count; i++)
                p->observer.instance(p->observer.arg, instances[i]);
        p->observer.commit(p->observer.arg);
}

bool publisher_describe(const struct publisher *p, const struct service_record *service,
                        struct lictor_instance *out)
{
        const enum store_health health = store_instance_health(p->store, service, NULL);

        publisher_instance_fill(service, store_node_get(p->store, service->service.node), health,
                                false, out);
        out->weight = publisher_weigh(out->weight, publisher_load_of(p, service));
        return publisher_serves(health, p->config.only_passing);
}
