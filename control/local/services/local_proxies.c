#include "control/local/services/local_proxies.h"

#include <string.h>

#include "control/local/services/local_internal.h"
#include "control/state/store/watch.h"

void local_report_proxy(const struct local_state *local, const struct local_service_entry *entry)
{
        if (local->report_proxy != NULL && *entry->record->service.kind != '\0')
                local->report_proxy(local->report_proxy_arg, entry->record, entry->definition);
}

void local_report_proxies(struct local_state *local, local_proxy_fn report, void *arg)
{
        const struct catalog_service *service;
        size_t cursor = 0;

        local->report_proxy = report;
        local->report_proxy_arg = arg;
        while ((service = local_next_service(local, &cursor)) != NULL)
                local_report_proxy(local, local_find_service(local, service->id));
}

bool local_is_defined_by(struct local_state *local, const char *id, const json_t *definition)
{
        const struct local_service_entry *entry = local_find_service(local, id);

        return entry != NULL && entry->definition == definition;
}

void local_set_proxy(struct local_state *local, const char *id, const char *proxy_json)
{
        struct local_service_entry *entry = local_find_service(local, id);
        const struct service_record *old;
        struct catalog_service service;

        if (entry == NULL || strcmp(entry->record->service.proxy_json, proxy_json) == 0)
                return;
        old = entry->record;
        service = old->service;
        service.proxy_json = proxy_json;
        entry->record = service_record_create(&service, 0, 0);
        entry->generation = ++local->generation;
        record_release(&old->head);
        local_push_service(local, entry, NULL, NULL);
        watch_notify(local->watches, LOCAL_WATCH_SERVICE, id, strlen(id));
}
