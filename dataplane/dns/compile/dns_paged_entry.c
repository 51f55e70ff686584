#include "dataplane/dns/compile/dns_paged_entry.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/compile/dns_compile_internal.h"

struct dns_paged_entry {
        struct svc_table *table;
        struct lictor_service service; // without instances
        struct dns_key key;
        struct dns_distinct lists[DNS_LIST_ALL];
};

// What an entry begins with; then come the addresses of its lists' pages.
struct paged_payload {
        struct dns_payload head;
        struct dns_lists lists;
        struct dns_more_lists more;
        const struct dns_paged_entry *owner; // readers ignore it
};
static_assert(offsetof(struct paged_payload, more) ==
                  sizeof(struct dns_payload) + sizeof(struct dns_lists),
              "lists follow as dns_layout.h says");

int dns_paged_entry_create(struct svc_table *t, const struct dns_zone *zone,
                           const struct lictor_service *service, struct dns_paged_entry **out)
{
        struct dns_paged_entry *r = calloc(1, sizeof(*r));
        int ret;

        if (r == NULL)
                return -ENOMEM;
        r->table = t;
        r->service = *service;
        r->service.instances = NULL;
        r->service.instance_count = 0;
        ret = dns_service_key(&r->key, zone, service);
        if (ret < 0) {
                free(r);
                return ret;
        }
        *out = r;
        return 0;
}

static bool is_own(const struct dns_paged_entry *r, const struct svc_entry *entry)
{
        return entry != NULL && (dns_payload_of(entry)->flags & DNS_PAYLOAD_PAGED) != 0 &&
               ((const struct paged_payload *)(const void *)dns_payload_of(entry))->owner == r;
}

void dns_paged_entry_destroy(struct dns_paged_entry *take_paged_entry)
{
        struct dns_paged_entry *r = take_paged_entry;
        const struct svc_entry *entry;
        struct svc_key key;

        if (r == NULL)
                return;
        key = dns_key_hashed(&r->key);
        svc_table_lookup_burst(r->table, &key, &entry, 1);
        if (is_own(r, entry))
                svc_table_remove(r->table, &key);
        for (unsigned list = 0; list < DNS_LIST_ALL; list++) {
                struct dns_distinct *d = &r->lists[list];

                for (uint32_t i = 0; i < d->capacity / DNS_PAGE_RECORDS; i++)
                        svc_page_retire(r->table, d->pages[i]);
                dns_distinct_fini(d);
        }
        free(r);
}

// Find out which records a member gives.
static int examine(const struct dns_paged_entry *r, const struct dns_zone *zone,
                   struct dns_member *member)
{
        struct lictor_service alone = r->service;
        struct dns_targets targets;
        int ret;

        alone.instances = &member->instance->record;
        alone.instance_count = 1;
        ret = dns_targets_init(&targets, zone, &alone);
        if (ret < 0)
                return ret;
        member->lists =
            (uint8_t)(targets.a.count << DNS_LIST_A | targets.aaaa.count << DNS_LIST_AAAA |
                      targets.any_a.count << DNS_LIST_ANY_A |
                      targets.any_aaaa.count << DNS_LIST_ANY_AAAA |
                      targets.srv_count << DNS_LIST_SRV | targets.srv_count << DNS_LIST_GLUE |
                      targets.host_count << DNS_LIST_CNAME);
        if (targets.srv_count > 0)
                member->srv_kind = targets.srv[0].kind;
        dns_targets_fini(&targets);
        return 0;
}

int dns_paged_entry_add(struct dns_paged_entry *r, const struct dns_zone *zone,
                        struct dns_member *member)
{
        int ret = examine(r, zone, member);

        for (unsigned list = 0; list < DNS_LIST_ALL && ret == 0; list++)
                if ((member->lists >> list & 1) != 0)
                        ret = dns_distinct_reserve(&r->lists[list]);
        if (ret < 0) {
                member->lists = 0;
                return ret;
        }
        for (unsigned list = 0; list < DNS_LIST_ALL; list++) {
                uint32_t number;

                if ((member->lists >> list & 1) == 0)
                        continue;
                number = dns_distinct_add(&r->lists[list], (enum dns_list)list, member);
                if (list == DNS_LIST_GLUE)
                        member->glue = number;
        }
        return 0;
}

void dns_paged_entry_remove(struct dns_paged_entry *r, struct dns_member *member)
{
        for (unsigned list = 0; list < DNS_LIST_ALL; list++)
                if ((member->lists >> list & 1) != 0)
                        dns_distinct_remove(&r->lists[list], (enum dns_list)list, member);
        member->lists = 0;
}

static void put_addresses(struct dns_build *build, enum dns_list list,
                          const struct dns_item items[], uint32_t count, uint32_t ttl_s)
{
        for (uint32_t i = 0; i < count; i++)
                dns_build_addresses(build, dns_member_address(items[i].first, list), 1, ttl_s);
}

static void put_blocks(struct dns_build *build, const struct dns_paged_entry *r,
                       const struct dns_zone *zone, enum dns_list list,
                       const struct dns_item items[], uint32_t count)
{
        for (uint32_t i = 0; i < count; i++) {
                const struct dns_member *member = items[i].first;
                const struct dns_srv srv = {.instance = &member->instance->record,
                                            .group = member->glue,
                                            .kind = member->srv_kind};
                struct dns_name host;

                if (list == DNS_LIST_SRV)
                        dns_put_srv(build, zone, &r->service, &srv, srv.group);
                else if (dns_name_from_text(&host, srv.instance->cname) == 0)
                        dns_put_cname(build, zone, &host, r->service.ttl_s, i);
        }
}

static int make_page(struct dns_paged_entry *r, const struct dns_zone *zone, enum dns_list list,
                     struct dns_change *change)
{
        const struct dns_distinct *d = &r->lists[list];
        const uint32_t first = change->page * DNS_PAGE_RECORDS;
        const uint32_t count =
            d->size - first < DNS_PAGE_RECORDS ? d->size - first : DNS_PAGE_RECORDS;
        struct dns_build build;
        int ret;

        dns_build_init(&build, dns_service_kind(&r->service));
        if (list < DNS_LIST_SRV)
                put_addresses(&build, list, &d->items[first], count, r->service.ttl_s);
        else
                put_blocks(&build, r, zone, list, &d->items[first], count);
        change->flags = build.head.flags;
        ret = dns_build_page(&build, count, r->table, &change->fresh);
        dns_build_fini(&build);
        return ret;
}

static uint32_t page_count(const struct dns_distinct *d)
{
        return (d->size + DNS_PAGE_RECORDS - 1) / DNS_PAGE_RECORDS;
}

static int make_pages(struct dns_paged_entry *r, const struct dns_zone *zone)
{
        int ret = 0;

        for (unsigned list = 0; list < DNS_LIST_COUNT; list++) {
                struct dns_distinct *d = &r->lists[list];

                dns_distinct_close(d);
                for (uint32_t i = 0; i < d->change_count && ret == 0; i++)
                        if (d->changes[i].page < page_count(d))
                                ret = make_page(r, zone, (enum dns_list)list, &d->changes[i]);
        }
        return ret;
}

// Let the pages made for a publication take their places.
static void keep_pages(struct dns_paged_entry *r)
{
        for (unsigned list = 0; list < DNS_LIST_COUNT; list++) {
                struct dns_distinct *d = &r->lists[list];

                for (uint32_t i = 0; i < d->change_count; i++) {
                        const struct dns_change *change = &d->changes[i];

                        svc_page_retire(r->table, d->pages[change->page]);
                        d->pages[change->page] = change->fresh;
                        d->page_flags[change->page] = change->flags;
                }
                d->change_count = 0;
        }
}

static void discard_pages(struct dns_paged_entry *r)
{
        for (unsigned list = 0; list < DNS_LIST_COUNT; list++) {
                struct dns_distinct *d = &r->lists[list];

                for (uint32_t i = 0; i < d->change_count; i++) {
                        svc_page_discard(r->table, d->changes[i].fresh);
                        d->changes[i] = (struct dns_change){.page = d->changes[i].page};
                }
        }
}

// Write the addresses of a list's pages behind the payload's @end. returns  their offset.
static uint32_t put_list(const struct dns_distinct *d, struct paged_payload *payload, size_t *end)
{
        void **at = (void **)(void *)((uint8_t *)payload + *end);
        const uint32_t count = page_count(d), offset = (uint32_t)*end;
        uint8_t flags = 0;

        if (count == 0)
                return offset;
        memcpy(at, d->pages, count * sizeof(*at));
        for (uint32_t i = 0; i < count; i++)
                flags |= (d->page_flags[i] & DNS_PAGE_CHANGED) != 0 ? 0 : d->page_flags[i];
        for (uint32_t i = 0; i < d->change_count; i++) {
                if (d->changes[i].page >= count)
                        continue;
                at[d->changes[i].page] = d->changes[i].fresh;
                flags |= d->changes[i].flags;
        }
        payload->head.flags |= flags;
        *end += count * sizeof(*at);
        return offset;
}

static void write_payload(const struct dns_paged_entry *r, struct paged_payload *payload)
{
        const struct dns_distinct *d = r->lists;
        size_t end = sizeof(*payload);

        memset(payload, 0, sizeof(*payload));
        payload->head.kind = (uint8_t)dns_service_kind(&r->service);
        payload->head.flags = DNS_PAYLOAD_MORE | DNS_PAYLOAD_PAGED;
        payload->head.lists = offsetof(struct paged_payload, lists);
        if (d[DNS_LIST_GLUE].count < d[DNS_LIST_SRV].count)
                payload->head.flags |= DNS_PAYLOAD_SHARED_GLUE;
        payload->lists.a_count = d[DNS_LIST_A].size;
        payload->lists.a_at = put_list(&d[DNS_LIST_A], payload, &end);
        payload->lists.aaaa_count = d[DNS_LIST_AAAA].size;
        payload->lists.aaaa_at = put_list(&d[DNS_LIST_AAAA], payload, &end);
        payload->lists.block_count = d[DNS_LIST_SRV].size;
        payload->lists.block_at = put_list(&d[DNS_LIST_SRV], payload, &end);
        payload->more.any_a_count = d[DNS_LIST_ANY_A].size;
        payload->more.any_a_at = put_list(&d[DNS_LIST_ANY_A], payload, &end);
        payload->more.any_aaaa_count = d[DNS_LIST_ANY_AAAA].size;
        payload->more.any_aaaa_at = put_list(&d[DNS_LIST_ANY_AAAA], payload, &end);
        payload->more.cname_count = d[DNS_LIST_CNAME].size;
        payload->more.cname_at = put_list(&d[DNS_LIST_CNAME], payload, &end);
        payload->owner = r;
        dns_build_shapes(&payload->head, &payload->lists, &payload->more);
}

static int put_entry(struct dns_paged_entry *r)
{
        const struct svc_key key = dns_key_hashed(&r->key);
        size_t length = sizeof(struct paged_payload);
        struct svc_entry *entry;
        int ret;

        for (unsigned list = 0; list < DNS_LIST_COUNT; list++)
                length += page_count(&r->lists[list]) * sizeof(void *);
        ret = svc_table_new_entry(r->table, &key, length, &entry);
        if (ret < 0)
                return ret;
        write_payload(r, (void *)((uint8_t *)entry + entry->payload_offset));
        return svc_table_put(r->table, entry);
}

int dns_paged_entry_publish(struct dns_paged_entry *r, const struct dns_zone *zone)
{
        int ret = make_pages(r, zone);

        if (ret == 0)
                ret = put_entry(r);
        if (ret == 0)
                keep_pages(r);
        else
                discard_pages(r);
        return ret;
}
