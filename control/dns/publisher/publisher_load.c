#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/publisher/publisher_internal.h"
#include <stdlib.h>
#include <string.h>

// Loads are kept apart from the store: one may arrive before its instance.
struct load {
        uint8_t value;
        uint8_t key[]; // as a service record's instance_key
};

uint8_t publisher_load_of(const struct publisher *p, const struct service_record *service)
{
        const struct load *load = NULL;

        if (p->loads != NULL && service != NULL)
                load = btree_get(p->loads, service->instance_key, service->instance_key_len);
        return load != NULL ? load->value : 0;
}

// Rounded up, so that load alone never takes an instance out of use.
uint16_t publisher_weigh(uint16_t weight, uint8_t load)
{
        return (uint16_t)((weight * (256u - load) + 255u) / 256u);
}

void publisher_set_load(struct publisher *p, const char *node, const char *service_id,
                        uint8_t value)
{
        size_t key_len = strlen(node) + 1 + strlen(service_id);
        struct load *load = memory_get_zeroed(1, sizeof(*load) + key_len);
        const struct service_record *service = store_service_get(p->store, node, service_id);

        load->value = value;
        text_put_lower(text_put_lower(load->key, node) + 1, service_id);
        if (p->loads == NULL)
                p->loads = btree_create();
        free(btree_remove(p->loads, load->key, key_len));
        if (value > 0)
                btree_set(p->loads, load->key, key_len, load);
        else
                free(load);
        // A weight of 1 cannot be lowered.
        if (service == NULL ||
            (service->service.weight_passing <= 1 && service->service.weight_warning <= 1))
                return;
        record_take(&service->head);
        *(const struct service_record **)dirty_list_add(&p->loaded, sizeof(service)) = service;
}

static void forget_loaded(struct publisher *p)
{
        const struct service_record *const *loaded = p->loaded.items;

        for (size_t i = 0; i < p->loaded.count; i++)
                record_release(&loaded[i]->head);
        p->loaded.count = 0;
}

void publisher_flush_loads(struct publisher *p)
{
        const struct service_record *const *loaded = p->loaded.items;

        if (p->loaded.count == 0 || p->held || store_is_settling(p->store))
                return;
        for (size_t i = 0; i < p->loaded.count; i++)
                dirty_note_instance(&p->dirty, loaded[i]);
        publisher_publish_dirty(p);
        forget_loaded(p);
}

void publisher_free_loads(struct publisher *p)
{
        forget_loaded(p);
        dirty_list_fini(&p->loaded);
        if (p->loads == NULL)
                return;
        btree_strip(p->loads, free, SIZE_MAX);
        btree_destroy(p->loads);
}
