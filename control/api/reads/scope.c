#include "control/api/reads/scope.h"

#include <assert.h>

#include "control/state/mesh/central.h"

static void watch_node(const struct store *store, struct watch *watch, const char *name)
{
        store_watch_name(store, watch, STORE_WATCH_NODE, name);
}

static void watch_service(const struct store *store, struct watch *watch, const char *name)
{
        store_watch_name(store, watch, STORE_WATCH_SERVICE, name);
}

const struct read_key read_by_node = {store_node_index, watch_node};
const struct read_key read_by_service = {store_service_index, watch_service};

struct watch *watch_set_next(struct watch_set *set, struct watch_hub *hub)
{
        assert(set->count < WATCH_SET_MAX);
        set->hub = hub;
        set->watches[set->count] = (struct watch){.fire = set->fire, .arg = set->arg};
        return &set->watches[set->count++];
}

void watch_set_clear(struct watch_set *set)
{
        while (set->count > 0)
                watch_remove(set->hub, &set->watches[--set->count]);
}

static uint64_t larger(uint64_t a, uint64_t b)
{
        return a > b ? a : b;
}

uint64_t read_scope_index(const struct read_scope *scope)
{
        uint64_t index = scope->merges ? larger(central_index(scope->store), 1) : 1;

        if (scope->key != NULL && scope->key->index != NULL)
                return larger(index, scope->key->index(scope->store, scope->name));
        for (enum store_table table = 0; table < STORE_TABLE_COUNT; table++) {
                if (scope->tables & READ_TABLE(table))
                        index = larger(index, store_table_index(scope->store, table));
        }
        return index;
}

void read_scope_watch(const struct read_scope *scope, struct watch_set *set)
{
        struct watch_hub *hub = store_watches(scope->store);
        unsigned tables = scope->merges ? READ_TABLE(STORE_DOCUMENTS) : 0;

        if (scope->key != NULL && scope->key->watch != NULL)
                scope->key->watch(scope->store, watch_set_next(set, hub), scope->name);
        else
                tables |= scope->tables;
        for (enum store_table table = 0; table < STORE_TABLE_COUNT; table++) {
                if (tables & READ_TABLE(table))
                        store_watch_table(scope->store, watch_set_next(set, hub), table);
        }
}
