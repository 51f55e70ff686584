#include "dataplane/dns/compile/dns_distinct.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/dns/dns_layout.h"

#define CAPACITY_MIN (2 * DNS_PAGE_RECORDS)

const struct lictor_address *dns_member_address(const struct dns_member *member, enum dns_list list)
{
        const struct lictor_instance *instance = &member->instance->record;

        return list == DNS_LIST_A      ? &instance->ipv4
               : list == DNS_LIST_AAAA ? &instance->ipv6
                                       : &instance->any;
}

static uint32_t hash_bytes(uint32_t before, const void *bytes, size_t length)
{
        return before * 31 + (uint32_t)svc_key_hash(bytes, length);
}

static uint32_t hash_address(uint32_t before, const struct lictor_address *address)
{
        return hash_bytes(before, address->bytes, address->family == 4 ? 4 : 16);
}

static uint32_t hash_host(const char *cname)
{
        struct dns_name name;

        return dns_name_from_text(&name, cname) < 0 ? 0 : hash_bytes(0, name.wire, name.length);
}

static uint32_t hash_member(const struct dns_member *member, enum dns_list list)
{
        const struct lictor_instance *instance = &member->instance->record;
        uint32_t hash;

        if (list == DNS_LIST_CNAME)
                return hash_host(instance->cname);
        if (list < DNS_LIST_SRV)
                return hash_address(0, dns_member_address(member, list));
        hash = hash_bytes(member->srv_kind, instance->node, strlen(instance->node));
        hash = member->srv_kind == DNS_SRV_HOST
                   ? hash_bytes(hash, instance->cname, strlen(instance->cname))
                   : hash_address(hash, &instance->any);
        return list == DNS_LIST_SRV ? hash_bytes(hash, &instance->port, sizeof(instance->port))
                                    : hash;
}

static bool same_host(const char *a, const char *b)
{
        struct dns_name one, other;

        return dns_name_from_text(&one, a) == 0 && dns_name_from_text(&other, b) == 0 &&
               one.length == other.length && memcmp(one.wire, other.wire, one.length) == 0;
}

static bool same_record(const struct dns_member *a, const struct dns_member *b, enum dns_list list)
{
        const struct dns_srv one = {.instance = &a->instance->record, .kind = a->srv_kind};
        const struct dns_srv other = {.instance = &b->instance->record, .kind = b->srv_kind};

        if (list == DNS_LIST_CNAME)
                return same_host(one.instance->cname, other.instance->cname);
        if (list < DNS_LIST_SRV)
                return dns_address_compare(dns_member_address(a, list),
                                           dns_member_address(b, list)) == 0;
        return dns_srv_compare_targets(&one, &other) == 0 &&
               (list == DNS_LIST_GLUE || one.instance->port == other.instance->port);
}

static uint32_t *bucket_of(const struct dns_distinct *d, uint32_t hash)
{
        return &d->buckets[hash & (d->capacity - 1)];
}

static void mark(struct dns_distinct *d, uint32_t number)
{
        const uint32_t page = number / DNS_PAGE_RECORDS;

        if ((d->page_flags[page] & DNS_PAGE_CHANGED) != 0)
                return;
        d->page_flags[page] |= DNS_PAGE_CHANGED;
        d->changes[d->change_count++] = (struct dns_change){.page = page};
}

static void rehash(struct dns_distinct *d)
{
        for (uint32_t i = 0; i < d->size; i++) {
                uint32_t *bucket = bucket_of(d, d->items[i].hash);

                if (d->items[i].first == NULL)
                        continue;
                d->items[i].next = *bucket;
                *bucket = i + 1;
        }
}

// Make an array larger; what is new is zero. Returns false, with the array unchanged, on failure.
static bool enlarge(void *array, size_t item, size_t old_count, size_t count)
{
        void *items;
        uint8_t *larger;

        memcpy(&items, array, sizeof(items));
        larger = realloc(items, count * item);
        if (larger == NULL)
                return false;
        memset(larger + old_count * item, 0, (count - old_count) * item);
        memcpy(array, &larger, sizeof(larger));
        // cppcheck-suppress memleak ; the array is the owner's
        return true;
}

int dns_distinct_reserve(struct dns_distinct *d)
{
        const uint32_t old = d->capacity, capacity = old == 0 ? CAPACITY_MIN : 2 * old;
        const uint32_t old_pages = old / DNS_PAGE_RECORDS, pages = capacity / DNS_PAGE_RECORDS;

        if (d->gap != 0 || d->size < old)
                return 0;
        if (!enlarge(&d->items, sizeof(*d->items), old, capacity) ||
            !enlarge(&d->buckets, sizeof(*d->buckets), old, capacity) ||
            !enlarge(&d->pages, sizeof(*d->pages), old_pages, pages) ||
            !enlarge(&d->page_flags, sizeof(*d->page_flags), old_pages, pages) ||
            !enlarge(&d->changes, sizeof(*d->changes), old_pages, pages))
                return -ENOMEM;
        d->capacity = capacity;
        memset(d->buckets, 0, capacity * sizeof(*d->buckets));
        rehash(d);
        return 0;
}

void dns_distinct_fini(struct dns_distinct *d)
{
        free(d->items);
        free(d->buckets);
        free(d->pages);
        free(d->page_flags);
        free(d->changes);
        *d = (struct dns_distinct){0};
}

// The record that a member gives, or NULL.
static struct dns_item *find(const struct dns_distinct *d, enum dns_list list,
                             const struct dns_member *member, uint32_t hash)
{
        for (uint32_t at = *bucket_of(d, hash); at != 0; at = d->items[at - 1].next) {
                struct dns_item *item = &d->items[at - 1];

                if (item->hash == hash && same_record(item->first, member, list))
                        return item;
        }
        return NULL;
}

static struct dns_link *link_in(struct dns_member *member, enum dns_list list)
{
        static const uint8_t links[DNS_LIST_ALL] = {
            [DNS_LIST_A] = 0,     [DNS_LIST_CNAME] = 0,    [DNS_LIST_AAAA] = 1,
            [DNS_LIST_ANY_A] = 2, [DNS_LIST_ANY_AAAA] = 2, [DNS_LIST_SRV] = 3,
            [DNS_LIST_GLUE] = 4};

        return &member->links[links[list]];
}

static bool comes_before(const struct dns_member *a, const struct dns_member *b)
{
        const struct dns_instance *one = a->instance, *other = b->instance;
        const size_t length = one->id_length < other->id_length ? one->id_length : other->id_length;
        const int order = memcmp(one->id, other->id, length);

        return order != 0 ? order < 0 : one->id_length < other->id_length;
}

// Join the members with the same record. Only SRV records differ by the member they are made from:
// theirs are in order. Returns whether the record now is this member's.
static bool join(struct dns_item *item, enum dns_list list, struct dns_member *member)
{
        struct dns_member *before = NULL, *after = item->first;

        while (after != NULL &&
               (list == DNS_LIST_SRV ? comes_before(after, member) : before == NULL)) {
                before = after;
                after = link_in(after, list)->next;
        }
        *link_in(member, list) = (struct dns_link){after, before};
        if (after != NULL)
                link_in(after, list)->previous = member;
        if (before != NULL)
                link_in(before, list)->next = member;
        else
                item->first = member;
        return before == NULL;
}

uint32_t dns_distinct_add(struct dns_distinct *d, enum dns_list list, struct dns_member *member)
{
        const uint32_t hash = hash_member(member, list);
        struct dns_item *item = find(d, list, member, hash);
        uint32_t number = item == NULL ? 0 : (uint32_t)(item - d->items);

        if (item != NULL) {
                if (join(item, list, member))
                        mark(d, number);
                return number;
        }
        if (d->gap != 0) {
                number = d->gap - 1;
                d->gap = d->items[number].next;
        } else {
                number = d->size++;
        }
        d->count++;
        *link_in(member, list) = (struct dns_link){NULL, NULL};
        d->items[number] = (struct dns_item){member, hash, *bucket_of(d, hash)};
        *bucket_of(d, hash) = number + 1;
        mark(d, number);
        return number;
}

// Where a record's number stands in its bucket.
static uint32_t *place_of(const struct dns_distinct *d, uint32_t number)
{
        uint32_t *at = bucket_of(d, d->items[number].hash);

        while (*at != number + 1)
                at = &d->items[*at - 1].next;
        return at;
}

void dns_distinct_remove(struct dns_distinct *d, enum dns_list list, struct dns_member *member)
{
        const struct dns_link link = *link_in(member, list);
        struct dns_item *item;
        uint32_t number;

        if (link.next != NULL)
                link_in(link.next, list)->previous = link.previous;
        if (link.previous != NULL) {
                link_in(link.previous, list)->next = link.next;
                return;
        }
        item = find(d, list, member, hash_member(member, list));
        number = (uint32_t)(item - d->items);
        mark(d, number);
        item->first = link.next;
        if (link.next != NULL)
                return;
        *place_of(d, number) = item->next;
        item->next = d->gap;
        d->gap = number + 1;
        d->count--;
}

void dns_distinct_close(struct dns_distinct *d)
{
        while (d->gap != 0) {
                const uint32_t number = d->gap - 1;

                d->gap = d->items[number].next;
                while (d->size > 0 && d->items[d->size - 1].first == NULL)
                        d->size--;
                if (number >= d->size)
                        continue;
                d->size--;
                *place_of(d, d->size) = number + 1;
                // The gap's page is marked since it became one. The last page may keep a record too
                // many; when it has none left it is to be freed.
                d->items[number] = d->items[d->size];
                if (d->size % DNS_PAGE_RECORDS == 0)
                        mark(d, d->size);
        }
}
