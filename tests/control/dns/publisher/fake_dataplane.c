#include "tests/control/dns/publisher/fake_dataplane.h"
#include "dataplane/plane/plane.h"
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct line {
        char *key;
        char *text;
        const struct dns_paged_entry *owner; // NULL for what was set whole
};

struct lictor_dataplane {
        struct line lines[4096];
        size_t count;
        unsigned commits;
        unsigned writes;
        uint32_t node_ttl_s;
        bool is_unready;
};

struct text {
        char bytes[8192];
        size_t len;
};

__attribute__((format(printf, 2, 3))) static void put(struct text *t, const char *format, ...)
{
        va_list args;

        va_start(args, format);
        t->len += (size_t)vsnprintf(t->bytes + t->len, sizeof(t->bytes) - t->len, format, args);
        va_end(args);
        if (t->len >= sizeof(t->bytes))
                abort();
}

static void put_address(struct text *t, const char *label, const struct lictor_address *a)
{
        char shown[INET6_ADDRSTRLEN];

        if (a->family != 0)
                put(t, " %s=%s", label,
                    inet_ntop(a->family == 4 ? AF_INET : AF_INET6, a->bytes, shown, sizeof(shown)));
}

static void lower(char *text)
{
        for (; *text; text++)
                *text = (char)tolower((unsigned char)*text);
}

static size_t find(const struct lictor_dataplane *dp, const char *key)
{
        size_t i = 0;

        while (i < dp->count && strcmp(dp->lines[i].key, key) < 0)
                i++;
        return i;
}

static int drop(struct lictor_dataplane *dp, char *key)
{
        size_t i;

        lower(key);
        dp->writes++;
        i = find(dp, key);
        if (i == dp->count || strcmp(dp->lines[i].key, key) != 0)
                return -ENOENT;
        free(dp->lines[i].key);
        free(dp->lines[i].text);
        dp->count--;
        memmove(&dp->lines[i], &dp->lines[i + 1], (dp->count - i) * sizeof(dp->lines[0]));
        return 0;
}

static void keep(struct lictor_dataplane *dp, char *key, const char *text)
{
        size_t i;

        drop(dp, key);
        i = find(dp, key);
        if (dp->count == sizeof(dp->lines) / sizeof(dp->lines[0]))
                abort();
        memmove(&dp->lines[i + 1], &dp->lines[i], (dp->count - i) * sizeof(dp->lines[0]));
        dp->lines[i] = (struct line){strdup(key), strdup(text), NULL};
        dp->count++;
}

static void put_meta(struct text *t, const struct lictor_meta *meta, size_t count)
{
        for (size_t i = 0; i < count; i++)
                put(t, " %s:%s", meta[i].key, meta[i].value);
}

static void service_key(char *key, size_t len, enum lictor_service_kind kind, const char *name,
                        const char *tag)
{
        snprintf(key, len, "%s %s%s%s", kind == LICTOR_QUERY ? "query" : "service", name,
                 *tag ? " " : "", tag);
}

int lictor_dataplane_create(const struct lictor_zone *zone, struct lictor_dataplane **out)
{
        *out = calloc(1, sizeof(**out));
        return plane_set_zone(*out, zone);
}

void lictor_dataplane_destroy(struct lictor_dataplane *dp)
{
        for (size_t i = 0; i < dp->count; i++) {
                free(dp->lines[i].key);
                free(dp->lines[i].text);
        }
        free(dp);
}

int plane_set_zone(struct lictor_dataplane *dp, const struct lictor_zone *zone)
{
        if (strchr(zone->domain, ' '))
                return -EINVAL;
        dp->node_ttl_s = zone->node_ttl_s;
        dp->is_unready = zone->unready;
        return 0;
}

bool fake_is_unready(const struct lictor_dataplane *dp)
{
        return dp->is_unready;
}

static void put_service(struct text *t, const struct lictor_service *service)
{
        put(t, "ttl=%u", service->ttl_s);
        if (service->datacenter)
                put(t, " dc=%s", service->datacenter);
        for (size_t i = 0; i < service->instance_count; i++) {
                const struct lictor_instance *s = &service->instances[i];

                put(t, "%s %s:%u w=%u", i ? ";" : "", s->node, s->port, s->weight);
                if (s->cname)
                        put(t, " cname=%s", s->cname);
                put_address(t, "a", &s->ipv4);
                put_address(t, "aaaa", &s->ipv6);
                put_address(t, "any", &s->any);
                put(t, "%s", s->target_by_address ? " addr" : "");
                put_meta(t, s->meta, s->meta_count);
        }
}

int lictor_service_set(struct lictor_dataplane *dp, const struct lictor_service *service)
{
        struct text t = {.len = 0};
        char key[512];

        if (strchr(service->name, '.') && service->kind == LICTOR_SERVICE)
                return -EINVAL;
        put_service(&t, service);
        service_key(key, sizeof(key), service->kind, service->name, service->tag);
        keep(dp, key, t.bytes);
        return 0;
}

// Publishes its members as lictor_service_set would, in the order of their ids.
struct dns_paged_entry {
        struct lictor_service service;
        struct lictor_dataplane *dp;
        struct dns_member *members[4096];
        size_t count;
};

int plane_paged_entry_create(struct lictor_dataplane *dp, const struct lictor_service *service,
                             struct dns_paged_entry **out)
{
        if (strchr(service->name, '.') && service->kind == LICTOR_SERVICE)
                return -EINVAL;
        *out = calloc(1, sizeof(**out));
        (*out)->service = *service;
        (*out)->dp = dp;
        return 0;
}

static int order_members(const void *a, const void *b)
{
        const struct dns_instance *x = (*(struct dns_member *const *)a)->instance;
        const struct dns_instance *y = (*(struct dns_member *const *)b)->instance;
        size_t length = x->id_length < y->id_length ? x->id_length : y->id_length;
        int order = memcmp(x->id, y->id, length);

        return order != 0 ? order : (x->id_length > y->id_length) - (x->id_length < y->id_length);
}

int plane_paged_entry_add(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry,
                          struct dns_member *member)
{
        (void)dp;
        if (paged_entry->count == sizeof(paged_entry->members) / sizeof(paged_entry->members[0]))
                abort();
        paged_entry->members[paged_entry->count++] = member;
        return 0;
}

void plane_paged_entry_remove(struct dns_paged_entry *paged_entry, struct dns_member *member)
{
        size_t i = 0;

        while (paged_entry->members[i] != member)
                i++;
        paged_entry->members[i] = paged_entry->members[--paged_entry->count];
}

int plane_paged_entry_publish(struct lictor_dataplane *dp, struct dns_paged_entry *paged_entry)
{
        struct lictor_instance instances[256];
        struct lictor_service set = paged_entry->service;
        char key[512];
        int ret;

        if (paged_entry->count > sizeof(instances) / sizeof(instances[0]))
                abort();
        qsort(paged_entry->members, paged_entry->count, sizeof(paged_entry->members[0]),
              order_members);
        for (size_t i = 0; i < paged_entry->count; i++)
                instances[i] = paged_entry->members[i]->instance->record;
        set.instances = instances;
        set.instance_count = paged_entry->count;
        ret = lictor_service_set(dp, &set);
        service_key(key, sizeof(key), set.kind, set.name, set.tag);
        lower(key);
        dp->lines[find(dp, key)].owner = paged_entry;
        return ret;
}

void plane_paged_entry_destroy(struct dns_paged_entry *take_paged_entry)
{
        for (size_t i = 0; take_paged_entry != NULL && i < take_paged_entry->dp->count; i++) {
                char key[512];

                if (take_paged_entry->dp->lines[i].owner != take_paged_entry)
                        continue;
                snprintf(key, sizeof(key), "%s", take_paged_entry->dp->lines[i].key);
                drop(take_paged_entry->dp, key);
        }
        free(take_paged_entry);
}

static void put_node(struct text *t, const struct lictor_node *node)
{
        if (node->cname)
                put(t, " cname=%s", node->cname);
        put_address(t, "a", &node->ipv4);
        put_address(t, "aaaa", &node->ipv6);
        put_address(t, "any", &node->any);
        put_meta(t, node->meta, node->meta_count);
}

int lictor_node_set(struct lictor_dataplane *dp, const struct lictor_node *node)
{
        struct text t = {.len = 0};
        char key[512];

        put(&t, "ttl=%u", dp->node_ttl_s);
        put_node(&t, node);
        snprintf(key, sizeof(key), "node %s", node->name);
        keep(dp, key, t.bytes);
        return 0;
}

static struct svc_entry *entry_of(const struct text *t)
{
        struct svc_entry *entry = malloc(sizeof(*entry) + t->len + 1);

        entry->payload_offset = sizeof(*entry);
        memcpy(entry->key, t->bytes, t->len + 1);
        return entry;
}

struct svc_entry *plane_compile_service(struct lictor_dataplane *dp,
                                        const struct lictor_service *service)
{
        struct text t = {.len = 0};

        (void)dp;
        put_service(&t, service);
        return service->instance_count > 0 ? entry_of(&t) : NULL;
}

struct svc_entry *plane_compile_node(struct lictor_dataplane *dp, const struct lictor_node *node)
{
        struct text t = {.len = 0};

        put(&t, "ttl=%u", dp->node_ttl_s);
        put_node(&t, node);
        return entry_of(&t);
}

// Names that repeat are tested with the real data plane (test_repeated.c).
void plane_discard(struct lictor_dataplane *dp, struct svc_entry *take_entry)
{
        (void)dp;
        free(take_entry);
}

uint64_t svc_key_hash(const uint8_t *bytes, size_t length)
{
        return length > 0 ? bytes[0] : 0;
}

int plane_add_entry(struct lictor_dataplane *dp, struct svc_entry *take_entry)
{
        plane_discard(dp, take_entry);
        return -ENOMEM;
}

static void reverse_key(char *key, size_t len, const struct lictor_address *address)
{
        char shown[INET6_ADDRSTRLEN];

        inet_ntop(address->family == 4 ? AF_INET : AF_INET6, address->bytes, shown, sizeof(shown));
        snprintf(key, len, "reverse %s", shown);
}

int lictor_reverse_set(struct lictor_dataplane *dp, const struct lictor_address *address,
                       const char *target)
{
        char key[512];

        reverse_key(key, sizeof(key), address);
        keep(dp, key, target);
        return 0;
}

int lictor_nameservers_set(struct lictor_dataplane *dp, const struct lictor_node *servers,
                           size_t server_count)
{
        struct text t = {.len = 0};
        char key[] = "nameservers";

        for (size_t i = 0; i < server_count; i++) {
                put(&t, "%s%s", i ? "; " : "", servers[i].name);
                put_node(&t, &servers[i]);
        }
        keep(dp, key, t.bytes);
        return 0;
}

int lictor_service_remove(struct lictor_dataplane *dp, enum lictor_service_kind kind,
                          const char *name, const char *tag)
{
        char key[512];

        service_key(key, sizeof(key), kind, name, tag);
        return drop(dp, key);
}

int lictor_node_remove(struct lictor_dataplane *dp, const char *name)
{
        char key[512];

        snprintf(key, sizeof(key), "node %s", name);
        return drop(dp, key);
}

int lictor_reverse_remove(struct lictor_dataplane *dp, const struct lictor_address *address)
{
        char key[512];

        reverse_key(key, sizeof(key), address);
        return drop(dp, key);
}

void lictor_commit(struct lictor_dataplane *dp)
{
        dp->commits++;
}

const char *fake_get(const struct lictor_dataplane *dp, const char *key)
{
        size_t i = find(dp, key);

        return i < dp->count && strcmp(dp->lines[i].key, key) == 0 ? dp->lines[i].text : NULL;
}

char *fake_dump(const struct lictor_dataplane *dp)
{
        char *text = NULL;
        size_t len;
        FILE *out = open_memstream(&text, &len);

        for (size_t i = 0; i < dp->count; i++)
                fprintf(out, "%s: %s\n", dp->lines[i].key, dp->lines[i].text);
        fclose(out);
        return text;
}

unsigned fake_commits(const struct lictor_dataplane *dp)
{
        return dp->commits;
}

unsigned fake_take_writes(struct lictor_dataplane *dp)
{
        unsigned writes = dp->writes;

        dp->writes = 0;
        return writes;
}
