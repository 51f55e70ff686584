#include "control/state/fsm/virtual_ip.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/json_text.h"
#include "control/base/json/schema_fields.h"

// The pool is one document with the number of addresses given out so far, and one empty document
// for each address that has come back. Holders are counted apart from the addresses, so that
// another proxy wakes nobody who waits for a chain.
#define FREE_KIND      "virtual-ip-free"
#define HOLDERS_KIND   "virtual-ip-holders"
#define AUTHORITY_KIND "ca"
#define FIRST_OCTET    240u

// The config entries that hold an address. All servers must agree on them, as on the log's format.
static const char *const holding_kinds[] = {"service-defaults", "service-intentions",
                                            "service-resolver", "service-router",
                                            "service-splitter", NULL};

static SCHEMA(settings_schema, TEXT("DestinationServiceName"), FLAG("Native"));

static bool has_pool(const struct store *s)
{
        return store_document_get(s, VIRTUAL_IP_POOL_KIND, VIRTUAL_IP_POOL_NAME) != NULL;
}

static long add_to_counter(struct store *s, const char *kind, const char *name, int step)
{
        const struct document_record *record = store_document_get(s, kind, name);
        long count = step + (record != NULL ? strtol(record->document.json, NULL, 10) : 0);
        char text[24];

        snprintf(text, sizeof(text), "%ld", count);
        store_set_document(s, &(struct document){kind, name, text});
        return count;
}

// A service's address in the arena, "" without one.
static const char *address_of(const struct store *s, const char *name, struct arena *arena)
{
        const struct document_record *record = store_document_get(s, VIRTUAL_IP_KIND, name);
        json_t *value = record != NULL ? json_read_text(record->document.json) : NULL;
        const char *address = json_text(value, "Address");

        address = arena_text(arena, address, strlen(address));
        json_decref(value);
        return address;
}

static void assign(struct store *s, const char *name)
{
        const struct document_record *returned;
        struct store_iter it;
        char address[16], *text;
        json_t *value;

        if (store_document_get(s, VIRTUAL_IP_KIND, name) != NULL)
                return;
        store_documents(s, FREE_KIND, &it);
        returned = store_next_document(&it);
        if (returned != NULL) {
                snprintf(address, sizeof(address), "%s", returned->document.name);
                store_delete_document(s, FREE_KIND, address);
        } else {
                uint32_t n =
                    (uint32_t)add_to_counter(s, VIRTUAL_IP_POOL_KIND, VIRTUAL_IP_POOL_NAME, 1);

                snprintf(address, sizeof(address), "%u.%u.%u.%u", (FIRST_OCTET | n >> 24) & 255,
                         n >> 16 & 255, n >> 8 & 255, n & 255);
        }
        value = json_pack("{ssso*}", "Address", address, "Name", json_string(name));
        text = json_dumps(value, JSON_COMPACT);
        if (text == NULL)
                abort(); // as memory_get(): replicated state must not differ
        store_set_document(s, &(struct document){VIRTUAL_IP_KIND, name, text});
        free(text);
        json_decref(value);
}

static void release_if_unused(struct store *s, const char *name, struct arena *arena)
{
        struct store_iter it;
        const char *address;

        if (store_document_get(s, VIRTUAL_IP_KIND, name) == NULL ||
            store_document_get(s, HOLDERS_KIND, name) != NULL)
                return;
        store_instances(s, name, &it);
        if (store_next_service(&it) != NULL)
                return;
        address = address_of(s, name, arena);
        if (*address != '\0')
                store_set_document(s, &(struct document){FREE_KIND, address, "{}"});
        store_delete_document(s, VIRTUAL_IP_KIND, name);
}

// The service for which an instance takes the mesh's traffic, or "".
static const char *served_by(const struct catalog_service *service, struct arena *arena)
{
        bool is_proxy = strcmp(service->kind, "connect-proxy") == 0;
        const char *text = is_proxy ? service->proxy_json : service->connect_json, *name;
        char ignored[SCHEMA_ERROR_MAX];
        json_t *settings;

        if (!is_proxy && strstr(service->connect_json, "true") == NULL)
                return "";
        if (schema_parse(settings_schema, SCHEMA_SNAKE_CASE | SCHEMA_IGNORE_UNKNOWN, text,
                         strlen(text), false, &settings, ignored) < 0)
                return "";
        name = json_schema_bool(settings, "Native") ? service->name
                                                    : json_text(settings, "DestinationServiceName");
        name = arena_text(arena, name, strlen(name));
        json_decref(settings);
        return name;
}

// The service whose address a row holds, or "".
static const char *held_by(union store_row row, struct arena *arena)
{
        if (row.record == NULL)
                return "";
        if (row.record->kind == RECORD_SERVICE)
                return served_by(&row.service->service, arena);
        for (size_t i = 0; holding_kinds[i] != NULL; i++) {
                const struct document *entry = &row.document->document;

                if (strcmp(entry->kind, holding_kinds[i]) == 0 && strchr(entry->name, '*') == NULL)
                        return entry->name;
        }
        return "";
}

static void count_holder(struct store *s, const char *name, int step)
{
        if (*name == '\0')
                return;
        if (add_to_counter(s, HOLDERS_KIND, name, step) > 0)
                assign(s, name);
        else
                store_delete_document(s, HOLDERS_KIND, name);
}

static struct catalog_service tagged(struct catalog_service service, const char *address,
                                     struct arena *arena)
{
        const struct service_address_map old = service.tagged_addresses;
        struct service_address *items = arena_get(arena, (old.count + (size_t)1) * sizeof(*items));
        uint32_t count = 0;

        items[count++] = (struct service_address){VIRTUAL_IP_TAG, address, service.port};
        for (uint32_t i = 0; i < old.count; i++) {
                if (strcmp(old.items[i].key, VIRTUAL_IP_TAG) != 0)
                        items[count++] = old.items[i];
        }
        qsort(items, count, sizeof(*items), text_order);
        service.tagged_addresses = (struct service_address_map){items, count};
        return service;
}

int virtual_ip_set_service(struct store *s, const struct catalog_service *service,
                           struct error *error)
{
        struct arena arena = ARENA_INIT;
        const char *name = served_by(service, &arena);
        struct catalog_service copy;
        int ret;

        if (*name != '\0' && has_pool(s)) {
                assign(s, name);
                copy = tagged(*service, address_of(s, name, &arena), &arena);
                service = &copy;
        }
        ret = store_set_service(s, service, error);
        arena_fini(&arena);
        return ret;
}

bool virtual_ip_same_service(const struct catalog_service *own, const struct catalog_service *known)
{
        const char *address = service_address_get(&known->tagged_addresses, VIRTUAL_IP_TAG);
        struct arena arena = ARENA_INIT;
        struct catalog_service copy;
        bool same = catalog_service_equal(own, known);

        if (same || address == NULL)
                return same;
        copy = tagged(*own, address, &arena);
        same = catalog_service_equal(&copy, known);
        arena_fini(&arena);
        return same;
}

struct holders {
        union store_row *rows;
        size_t count, capacity;
};

static void gather(struct holders *holders, union store_row row, struct arena *arena)
{
        if (*held_by(row, arena) == '\0')
                return;
        ARRAY_RESERVE(holders->rows, holders->count, holders->capacity);
        holders->rows[holders->count++] = row;
}

// Gives addresses to all that was there before the pool. Walks end before the first write.
static void open_pool(struct store *s, struct arena *arena)
{
        struct holders holders = {0};
        struct error ignored;
        struct store_iter it;
        union store_row row;

        store_services(s, &it);
        while ((row.service = store_next_service(&it)) != NULL)
                gather(&holders, row, arena);
        for (size_t i = 0; holding_kinds[i] != NULL; i++) {
                store_documents(s, holding_kinds[i], &it);
                while ((row.document = store_next_document(&it)) != NULL)
                        gather(&holders, row, arena);
        }
        add_to_counter(s, VIRTUAL_IP_POOL_KIND, VIRTUAL_IP_POOL_NAME, 0);
        for (size_t i = 0; i < holders.count; i++) {
                row = holders.rows[i];
                count_holder(s, held_by(row, arena), 1);
                if (row.record->kind == RECORD_SERVICE)
                        virtual_ip_set_service(s, &row.service->service, &ignored);
        }
        free(holders.rows);
}

static bool may_hold(const struct store_change *change)
{
        return change->table == STORE_SERVICES || change->table == STORE_DOCUMENTS;
}

// Releases come last, as a later change of the command may hold the address again.
static void follow_changes(struct store *s, size_t count, struct arena *arena)
{
        for (size_t i = 0; i < count; i++) {
                const struct store_change change = *store_open_change(s, i);

                if (!may_hold(&change))
                        continue;
                count_holder(s, held_by(change.after, arena), 1);
                count_holder(s, held_by(change.before, arena), -1);
        }
        for (size_t i = 0; i < count; i++) {
                const struct store_change change = *store_open_change(s, i);

                if (!may_hold(&change) || change.before.record == NULL)
                        continue;
                release_if_unused(s, held_by(change.before, arena), arena);
                if (change.table == STORE_SERVICES)
                        release_if_unused(s, change.before.service->service.name, arena);
        }
}

void virtual_ip_settle(struct store *s)
{
        const struct store_change *change;
        struct arena arena = ARENA_INIT;
        bool concerned = false, opens = false;
        size_t count = 0;

        for (; (change = store_open_change(s, count)) != NULL; count++) {
                concerned = concerned || may_hold(change);
                opens = opens || (change->table == STORE_DOCUMENTS &&
                                  *held_by(change->after, &arena) != '\0');
        }
        if (concerned && has_pool(s))
                follow_changes(s, count, &arena);
        else if (opens || (concerned && store_documents_index(s, AUTHORITY_KIND) > 0))
                open_pool(s, &arena);
        arena_fini(&arena);
}
