#include "control/base/bytes/ascii.h"
#include "control/state/records/record_tables.h"
#include <string.h>

static bool same(const char *a, const char *b)
{
        return a == b || strcmp(a, b) == 0;
}

static bool same_list(const struct text_list *a, const struct text_list *b)
{
        if (a->count != b->count)
                return false;
        for (uint32_t i = 0; i < a->count; i++)
                if (!same(a->items[i], b->items[i]))
                        return false;
        return true;
}

static bool same_map(const struct text_map *a, const struct text_map *b)
{
        if (a->count != b->count)
                return false;
        for (uint32_t i = 0; i < a->count; i++)
                if (!same(a->pairs[i].key, b->pairs[i].key) ||
                    !same(a->pairs[i].value, b->pairs[i].value))
                        return false;
        return true;
}

static bool same_addresses(const struct service_address_map *a, const struct service_address_map *b)
{
        if (a->count != b->count)
                return false;
        for (uint32_t i = 0; i < a->count; i++)
                if (!same(a->items[i].key, b->items[i].key) ||
                    !same(a->items[i].address, b->items[i].address) ||
                    a->items[i].port != b->items[i].port)
                        return false;
        return true;
}

static bool same_locality(const struct locality *a, const struct locality *b)
{
        return same(a->region, b->region) && same(a->zone, b->zone);
}

static bool same_member(enum record_field_kind kind, const void *a, const void *b)
{
        switch (kind) {
        case FIELD_TEXT:
        case FIELD_PROXY:
        case FIELD_CONNECT:
        case FIELD_DEFINITION:
                return same(*(const char *const *)a, *(const char *const *)b);
        case FIELD_TEXTS:
                return same_list(a, b);
        case FIELD_TEXT_MAP:
                return same_map(a, b);
        case FIELD_ADDRESSES:
                return same_addresses(a, b);
        case FIELD_BOOL:
                return *(const bool *)a == *(const bool *)b;
        case FIELD_I32:
                return *(const int32_t *)a == *(const int32_t *)b;
        case FIELD_I64:
                return *(const int64_t *)a == *(const int64_t *)b;
        case FIELD_LOCALITY:
                return same_locality(a, b);
        case FIELD_WEIGHTS:
                break;
        }
        return true;
}

static bool same_value(const struct record_table *table, const void *a, const void *b)
{
        for (const struct record_field *f = table->fields; f < table->fields + table->count; f++)
                if (!same_member(f->kind, record_member(a, f), record_member(b, f)))
                        return false;
        return true;
}

bool catalog_node_equal(const struct catalog_node *a, const struct catalog_node *b)
{
        return same_value(&node_table, a, b);
}

bool catalog_service_equal(const struct catalog_service *a, const struct catalog_service *b)
{
        return same_value(&service_table, a, b);
}

bool catalog_check_equal(const struct catalog_check *a, const struct catalog_check *b)
{
        return same_value(&check_table, a, b);
}

bool catalog_query_equal(const struct catalog_query *a, const struct catalog_query *b)
{
        return same_value(&query_table, a, b);
}

bool catalog_session_equal(const struct catalog_session *a, const struct catalog_session *b)
{
        return same_value(&session_table, a, b);
}

const char *text_map_get(const struct text_map *map, const char *key)
{
        for (uint32_t i = 0; i < map->count; i++)
                if (strcmp(map->pairs[i].key, key) == 0)
                        return map->pairs[i].value;
        return NULL;
}

const char *service_address_get(const struct service_address_map *map, const char *key)
{
        for (uint32_t i = 0; i < map->count; i++)
                if (strcmp(map->items[i].key, key) == 0)
                        return map->items[i].address;
        return NULL;
}

bool text_list_has(const struct text_list *list, const char *text)
{
        for (uint32_t i = 0; i < list->count; i++)
                if (text_equal_fold(list->items[i], text))
                        return true;
        return false;
}
