#include "control/dns/publisher/publisher_large.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/query/query.h"
#include "dataplane/plane/plane.h"
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

// An instance as it is now; without a service it is not to be answered.
struct selection {
        const struct service_record *service;
        const struct node_record *node;
        enum store_health health;
};

void large_init(struct large *large)
{
        *large = (struct large){.entries = btree_create(),
                                .instances = btree_create(),
                                .selected = btree_create(),
                                .key = BYTE_BUFFER_INIT};
}

static void free_instance(void *take_instance)
{
        struct large_instance *instance = take_instance;

        record_release(&instance->service->head);
        record_release(&instance->node->head);
        free(instance);
}

static void free_index(struct btree *take_index, void (*free_item)(void *))
{
        struct btree_cursor c;
        void *item;

        btree_seek_prefix(take_index, NULL, 0, &c);
        while ((item = btree_cursor_next(&c, NULL, NULL)))
                free_item(item);
        btree_destroy(take_index);
}

void large_fini(struct large *take_large)
{
        free_index(take_large->entries, large_free_entry);
        free_index(take_large->instances, free_instance);
        free_index(take_large->selected, free_instance);
        dirty_list_fini(&take_large->touched);
        dirty_list_fini(&take_large->order);
        byte_buffer_fini(&take_large->key);
}

// --- Entries.

static struct large_entry *find_entry(struct large *large, const struct lictor_service *service)
{
        const size_t name_len = strlen(service->name) + 1, tag_len = strlen(service->tag);
        const uint8_t kind = (uint8_t)service->kind;
        struct byte_buffer *key = &large->key;

        key->len = 0;
        byte_buffer_append(key, &kind, 1);
        byte_buffer_append(key, service->name, name_len);
        byte_buffer_append(key, service->tag, tag_len);
        text_put_lower(key->bytes + 1, service->name);
        text_put_lower(key->bytes + 1 + name_len, service->tag);
        return btree_get(large->entries, key->bytes, key->len);
}

static struct large_entry *find_query(struct large *large, const char *name)
{
        return find_entry(large, &(struct lictor_service){LICTOR_QUERY, .name = name, .tag = ""});
}

static void touch(struct large *large, struct large_entry *entry)
{
        if (entry->touched)
                return;
        entry->touched = true;
        *(struct large_entry **)dirty_list_add(&large->touched, sizeof(entry)) = entry;
}

static struct large_entry *get_entry(struct large *large, const struct lictor_service *service)
{
        const size_t name_len = strlen(service->name) + 1, tag_len = strlen(service->tag) + 1;
        struct large_entry *entry = find_entry(large, service);
        const size_t key_len = large->key.len;
        char *texts;

        if (entry)
                return entry;
        entry = memory_get(sizeof(*entry) + key_len + name_len + tag_len);
        *entry = (struct large_entry){
            .service = *service, .number = ++large->last_number, .key_len = (uint32_t)key_len};
        memcpy(entry->key, large->key.bytes, key_len);
        texts = (char *)entry->key + key_len;
        entry->service.name = memcpy(texts, service->name, name_len);
        entry->service.tag = memcpy(texts + name_len, service->tag, tag_len);
        btree_set(large->entries, entry->key, key_len, entry);
        return entry;
}

bool large_has(struct publisher *p, const char *service)
{
        return btree_count(p->large.entries) > 0 &&
               find_entry(&p->large, &(struct lictor_service){LICTOR_SERVICE, .name = service,
                                                              .tag = ""}) != NULL;
}

// --- Members.

// Make an instance a member of an entry, once.
static void join(struct publisher *p, struct large_instance *instance, struct large_entry *entry)
{
        struct large_member *member = &instance->members[instance->member_count];

        for (uint32_t i = 0; i < instance->member_count; i++)
                if (instance->members[i].entry == entry)
                        return;
        instance->member_count++;
        *member = (struct large_member){
            .member.instance = &instance->instance, .entry = entry, .next = entry->first};
        if (entry->first)
                entry->first->previous = member;
        entry->first = member;
        entry->member_count++;
        touch(&p->large, entry);
        if (entry->paged_entry)
                large_join_paged_entry(p, member);
}

static void leave(struct large *large, struct large_member *member)
{
        struct large_entry *entry = member->entry;

        if (member->added)
                plane_paged_entry_remove(entry->paged_entry, &member->member);
        if (member->next)
                member->next->previous = member->previous;
        if (member->previous)
                member->previous->next = member->next;
        else
                entry->first = member->next;
        entry->member_count--;
        touch(large, entry);
}

// Replace what is known of an instance. returns  it, to join its entries; NULL if it has none, or
// has not changed.
static struct large_instance *renew(struct publisher *p, struct btree *index, const uint8_t *key,
                                    size_t key_len, const struct selection *now, size_t member_max)
{
        struct large_instance *old = btree_get(index, key, key_len), *instance;
        const bool own_key = index == p->large.selected;
        const uint8_t load = publisher_load_of(p, now->service);

        if (old && old->service == now->service && old->node == now->node &&
            old->health == now->health && old->load == load)
                return NULL;
        if (old) {
                btree_remove(index, key, key_len);
                for (uint32_t i = 0; i < old->member_count; i++)
                        leave(&p->large, &old->members[i]);
                free_instance(old);
        }
        if (now->service == NULL)
                return NULL;
        instance = memory_get(sizeof(*instance) + member_max * sizeof(instance->members[0]) +
                              (own_key ? key_len : 0));
        *instance = (struct large_instance){.service = now->service,
                                            .node = now->node,
                                            .key = now->service->name_key,
                                            .key_len = (uint32_t)key_len,
                                            .health = now->health,
                                            .load = load};
        if (own_key)
                instance->key = memcpy(&instance->members[member_max], key, key_len);
        record_take(&now->service->head);
        record_take(&now->node->head);
        publisher_instance_fill(now->service, now->node, now->health, p->config.is_wan,
                                &instance->instance.record);
        instance->instance.record.weight = publisher_weigh(instance->instance.record.weight, load);
        instance->instance.id = now->service->instance_key;
        instance->instance.id_length = now->service->instance_key_len;
        btree_set(index, instance->key, key_len, instance);
        return instance;
}

// Bring the entries of a service and its tags up to date.
static void update_service(struct publisher *p, const struct service_record *noted,
                           const struct service_record *service)
{
        struct selection now = {.service = service};
        struct large_instance *instance;
        const struct text_list *tags;
        struct lictor_service set;
        size_t member_max = 1;

        if (service) {
                now.node = store_node_get(p->store, service->service.node);
                now.health = store_instance_health(p->store, service, NULL);
                if (!publisher_serves(now.health, p->config.only_passing) ||
                    !acl_sees(p->rights.identity, &service->head))
                        now = (struct selection){NULL, NULL, STORE_PASSING};
        }
        if (now.service)
                member_max += service->service.tags.count;
        instance =
            renew(p, p->large.instances, noted->name_key, noted->name_key_len, &now, member_max);
        if (instance == NULL)
                return;
        tags = &service->service.tags;
        set = (struct lictor_service){
            .kind = LICTOR_SERVICE,
            .name = service->service.name,
            .tag = "",
            .ttl_s = publisher_service_ttl_s(&p->config, service->service.name, true)};
        join(p, instance, get_entry(&p->large, &set));
        for (uint32_t i = 0; i < tags->count; i++) {
                set.tag = tags->items[i];
                join(p, instance, get_entry(&p->large, &set));
        }
}

// Bring a query's entries up to date, by its name and by its ID. They do not share what they know,
// as either may come to lead to another query.
static void update_query(struct publisher *p, const struct query_record *query,
                         const struct service_record *noted, const struct service_record *service)
{
        const char *const names[] = {query->query.name, query->query.id};
        struct selection now = {.service = service};
        struct lictor_service set;

        if (publisher_query_is_slow(&query->query))
                return;
        if (service && acl_sees(publisher_reader(p, &query->query), &service->head) &&
            query_selects(p->store, &query->query, service, false, &now.health))
                now.node = store_node_get(p->store, service->service.node);
        else
                now = (struct selection){NULL, NULL, STORE_PASSING};
        publisher_query_head(p, &query->query, &set);
        for (size_t i = 0; i < 2; i++) {
                struct byte_buffer *key = &p->large.key;
                struct large_instance *instance;
                struct large_entry *entry;

                set.name = names[i];
                if (*set.name == 0)
                        continue;
                entry = get_entry(&p->large, &set);
                key->len = 0;
                byte_buffer_append(key, &entry->number, sizeof(entry->number));
                byte_buffer_append(key, noted->instance_key, noted->instance_key_len);
                instance = renew(p, p->large.selected, key->bytes, key->len, &now, 1);
                if (instance)
                        join(p, instance, entry);
                else if (entry->member_count == 0)
                        touch(&p->large, entry);
        }
}

static void update_instance(struct publisher *p, const struct service_record *noted)
{
        const struct service_record *service =
            store_service_get(p->store, noted->service.node, noted->service.id);
        const struct query_record *query;
        struct store_iter it;

        // It may belong to another service by now, which has noted it, too.
        if (service && !text_equal_fold(service->service.name, noted->service.name))
                service = NULL;
        update_service(p, noted, service);
        store_queries_of_service(p->store, noted->service.name, &it);
        while ((query = store_next_query(&it)))
                update_query(p, query, noted, service);
}

// --- What the publisher calls.

// The name of the next large service. Its tags and queries have entries of their own.
static const char *next_service(struct btree_cursor *c)
{
        const struct large_entry *entry;

        while ((entry = btree_cursor_next(c, NULL, NULL)) != NULL)
                if (entry->service.kind == LICTOR_SERVICE && *entry->service.tag == '\0')
                        return entry->service.name;
        return NULL;
}

static bool keeps_ttl(const struct publisher *p, const struct publisher_config *next,
                      const char *service, bool as_asked)
{
        return publisher_service_ttl_s(&p->config, service, as_asked) ==
               publisher_service_ttl_s(next, service, as_asked);
}

bool large_fits(const struct publisher *p, const struct publisher_config *next)
{
        const struct query_record *query;
        struct btree_cursor c;
        struct store_iter it;
        const char *name;

        btree_seek_prefix(p->large.entries, NULL, 0, &c);
        while ((name = next_service(&c)) != NULL) {
                if (!publisher_config_keeps_large(&p->config, next) ||
                    !keeps_ttl(p, next, name, true))
                        return false;
                store_queries_of_service(p->store, name, &it);
                while ((query = store_next_query(&it)) != NULL)
                        if (!keeps_ttl(p, next, query->query.service, false))
                                return false;
        }
        return true;
}

void large_note_all(struct publisher *p)
{
        const struct service_record *service;
        struct btree_cursor c;
        struct store_iter it;
        const char *name;

        btree_seek_prefix(p->large.entries, NULL, 0, &c);
        while ((name = next_service(&c)) != NULL) {
                store_instances(p->store, name, &it);
                while ((service = store_next_service(&it)) != NULL)
                        dirty_note_instance(&p->dirty, service);
        }
}

void large_refresh(struct publisher *p)
{
        const struct service_record *const *noted = p->dirty.instances.items;

        if (btree_count(p->large.entries) == 0)
                return;
        for (size_t i = 0; i < p->dirty.instances.count; i++)
                if (large_has(p, noted[i]->service.name))
                        update_instance(p, noted[i]);
        large_publish(p);
}

// The next of the instances with which an entry begins; a walk adds the others. @count  so far.
static const struct service_record *next_direct(struct publisher *p, struct store_iter *it,
                                                size_t count)
{
        const struct service_record *service = store_next_service(it);

        if (service == NULL || !p->dirty.defers || count < DIRECT_INSTANCES_MAX)
                return service;
        backlog_add_walk(p, WALK_INSTANCES, service->service.name);
        return NULL;
}

// A tag may have lost its instances while the service was small, and the change have waited since.
void large_drop_unused_tags(struct publisher *p, const struct dirty_tag tags[], size_t tag_count)
{
        for (size_t i = 0; p->dirty.defers && i < tag_count; i++) {
                const struct lictor_service set = {
                    .kind = LICTOR_SERVICE, .name = tags[i].service, .tag = tags[i].tag};

                if (find_entry(&p->large, &set) == NULL)
                        publisher_set_service(p, &set);
        }
}

void large_add_service(struct publisher *p, const struct dirty_tag tags[], size_t tag_count)
{
        struct lictor_service set = {.kind = LICTOR_SERVICE, .name = tags[0].service};
        const struct service_record *service;
        struct store_iter it;

        set.ttl_s = publisher_service_ttl_s(&p->config, set.name, true);
        // Entries that no instance has any more are to be removed from the table.
        for (size_t i = 0; i < tag_count; i++) {
                set.tag = tags[i].tag;
                touch(&p->large, get_entry(&p->large, &set));
        }
        store_instances(p->store, set.name, &it);
        for (size_t count = 0; (service = next_direct(p, &it, count)) != NULL; count++)
                update_service(p, service, service);
        large_publish(p);
}

// Forget a query's entry and its members, without a change to the table.
static struct large_entry *take_query(struct large *large, const char *name)
{
        struct large_entry *entry = find_query(large, name);

        if (entry == NULL)
                return NULL;
        btree_remove(large->entries, entry->key, entry->key_len);
        for (struct large_member *member = entry->first, *next; member; member = next) {
                // The only member of its instance.
                struct large_instance *instance =
                    (void *)((char *)member - offsetof(struct large_instance, members));

                next = member->next;
                btree_remove(large->selected, instance->key, instance->key_len);
                free_instance(instance);
        }
        return entry;
}

void large_forget_query(struct publisher *p, const char *name)
{
        struct large_entry *entry = take_query(&p->large, name);

        if (entry)
                large_free_entry(entry);
}

void large_add_query(struct publisher *p, const struct query_record *query)
{
        const char *const names[] = {query->query.name, query->query.id};
        struct large_entry *former[] = {take_query(&p->large, names[0]),
                                        take_query(&p->large, names[1])};
        const struct service_record *service;
        struct store_iter it;

        store_instances(p->store, query->query.service, &it);
        for (size_t count = 0; (service = next_direct(p, &it, count)) != NULL; count++)
                update_query(p, query, service, service);
        large_publish(p);
        // Only now, so that there is an answer all the time.
        for (size_t i = 0; i < 2; i++)
                if (former[i])
                        large_free_entry(former[i]);
}
