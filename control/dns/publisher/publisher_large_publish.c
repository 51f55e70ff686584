#include "control/dns/publisher/publisher_large.h"
#include "dataplane/plane/plane.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

// An entry is no longer paged when it has no more than this part of a large service's instances.
#define FEW_PART 2

void large_free_entry(void *take_entry)
{
        struct large_entry *entry = take_entry;

        plane_paged_entry_destroy(entry->paged_entry);
        free(entry);
}

void large_join_paged_entry(struct publisher *p, struct large_member *member)
{
        struct large_entry *entry = member->entry;

        member->added = plane_paged_entry_add(p->dp, entry->paged_entry, &member->member) == 0;
        entry->incomplete = entry->incomplete || !member->added;
}

static int order_members(const void *a, const void *b)
{
        const struct dns_instance *x = (*(const struct large_member *const *)a)->member.instance;
        const struct dns_instance *y = (*(const struct large_member *const *)b)->member.instance;
        const size_t len = x->id_length < y->id_length ? x->id_length : y->id_length;
        const int order = memcmp(x->id, y->id, len);

        return order != 0 ? order : (x->id_length > y->id_length) - (x->id_length < y->id_length);
}

static void publish_whole(struct publisher *p, struct large_entry *entry)
{
        struct lictor_service set = entry->service;
        struct large_member **members;

        p->large.order.count = 0;
        for (struct large_member *member = entry->first; member; member = member->next)
                *(struct large_member **)dirty_list_add(&p->large.order, sizeof(member)) = member;
        members = p->large.order.items;
        if (p->large.order.count > 1)
                qsort(members, p->large.order.count, sizeof(members[0]), order_members);
        p->instances.count = 0;
        for (size_t i = 0; i < p->large.order.count; i++)
                *(struct lictor_instance *)dirty_list_add(&p->instances,
                                                          sizeof(struct lictor_instance)) =
                    members[i]->member.instance->record;
        set.instances = p->instances.items;
        set.instance_count = p->instances.count;
        // On failure the paged entry stays, and the next change tries again.
        if (publisher_set_service(p, &set) < 0 || entry->paged_entry == NULL)
                return;
        for (struct large_member *member = entry->first; member; member = member->next)
                member->added = false;
        plane_paged_entry_destroy(entry->paged_entry);
        entry->paged_entry = NULL;
}

static int complete_paged_entry(struct publisher *p, struct large_entry *entry)
{
        int ret = 0;

        if (entry->paged_entry == NULL) {
                ret = plane_paged_entry_create(p->dp, &entry->service, &entry->paged_entry);
                entry->incomplete = true;
        }
        if (ret < 0 || !entry->incomplete)
                return ret;
        entry->incomplete = false;
        for (struct large_member *member = entry->first; member; member = member->next)
                if (!member->added)
                        large_join_paged_entry(p, member);
        return entry->incomplete ? -ENOMEM : 0;
}

static void publish_entry(struct publisher *p, struct large_entry *entry)
{
        const size_t many = p->config.large_service;
        int ret;

        if (entry->member_count <= (entry->paged_entry == NULL ? many - 1 : many / FEW_PART)) {
                publish_whole(p, entry);
                return;
        }
        ret = complete_paged_entry(p, entry);
        if (ret == 0)
                ret = plane_paged_entry_publish(p->dp, entry->paged_entry);
        publisher_count_set(p, ret);
}

// Whether the entry is still needed to say that a service is a large one.
static bool is_head(struct publisher *p, const struct large_entry *entry)
{
        struct store_iter it;

        if (entry->service.kind != LICTOR_SERVICE || *entry->service.tag)
                return false;
        store_instances(p->store, entry->service.name, &it);
        return store_next_service(&it) != NULL;
}

void large_publish(struct publisher *p)
{
        struct large_entry *const *entries = p->large.touched.items;

        for (size_t i = 0; i < p->large.touched.count; i++) {
                struct large_entry *entry = entries[i];

                entry->touched = false;
                publish_entry(p, entry);
                if (entry->member_count > 0 || is_head(p, entry))
                        continue;
                btree_remove(p->large.entries, entry->key, entry->key_len);
                large_free_entry(entry);
        }
        p->large.touched.count = 0;
}
