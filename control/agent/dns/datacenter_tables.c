#include "control/agent/dns/datacenter_tables.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/dns/settings.h"
#include "control/state/store/store.h"
#include "dataplane/plane/plane.h"

static_assert(DATACENTER_TABLES_MAX <= PLANE_PEERS_MAX, "every table may be published");

static uint64_t unused_ms(const struct datacenter_table *table)
{
        return uv_now(&table->all->agent->loop) - table->used_ms;
}

static void touch(struct datacenter_table *table)
{
        table->used_ms = uv_now(&table->all->agent->loop);
}

bool datacenter_table_set_answering(struct datacenter_table *table, bool is_answering)
{
        const struct datacenter_tables *all = table->all;
        struct lictor_dataplane *planes[DATACENTER_TABLES_MAX];
        unsigned count = 0;

        if (table->is_answering == is_answering)
                return false;
        table->is_answering = is_answering;
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (all->open[i] != NULL && all->open[i]->is_answering)
                        planes[count++] = all->open[i]->plane;
        }
        // On failure drop all peers, for a closed plane must not stay one: the slow path answers.
        if (plane_set_peers(all->agent->dataplane, planes, count) < 0)
                plane_set_peers(all->agent->dataplane, NULL, 0);
        return true;
}

static struct publisher_config settings_of(const struct datacenter_table *table)
{
        const struct config *config = table->all->agent->config;
        struct publisher_config settings;

        agent_publisher_settings(config, &settings);
        settings.zone.datacenter = table->name;
        settings.is_wan = config->translate_wan_addresses;
        return settings;
}

int datacenter_table_configure(struct datacenter_table *table)
{
        const struct publisher_config settings = settings_of(table);

        return publisher_configure(table->publisher, &settings);
}

static void free_closed(struct datacenter_tables *all, uint64_t after_ms)
{
        for (struct datacenter_table **link = &all->closed; *link != NULL;) {
                struct datacenter_table *table = *link;

                if (after_ms > 0 && unused_ms(table) < after_ms) {
                        link = &table->next_closed;
                        continue;
                }
                *link = table->next_closed;
                store_destroy(table->store);
                free(table);
        }
}

void datacenter_table_close(struct datacenter_table *take_table)
{
        struct datacenter_tables *all = take_table->all;

        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (all->open[i] == take_table)
                        all->open[i] = NULL;
        }
        datacenter_table_set_answering(take_table, false);
        if (take_table->publisher != NULL) {
                all->source->stop(take_table);
                publisher_destroy(take_table->publisher);
        }
        if (take_table->plane != NULL)
                lictor_dataplane_destroy(take_table->plane);
        touch(take_table);
        take_table->next_closed = all->closed;
        all->closed = take_table;
        free_closed(all, all->source->free_after_ms);
}

// returns  a free place, if need be that of the least recently used table; or NULL.
static struct datacenter_table **make_place(struct datacenter_tables *all)
{
        struct datacenter_table **oldest = &all->open[0];

        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (all->open[i] == NULL)
                        return &all->open[i];
                if (all->open[i]->used_ms < (*oldest)->used_ms)
                        oldest = &all->open[i];
        }
        if (unused_ms(*oldest) <= all->source->evict_after_ms)
                return NULL;
        datacenter_table_close(*oldest);
        return oldest;
}

static struct datacenter_table *open_table(struct datacenter_tables *all, const char *name)
{
        struct datacenter_table **place =
            strlen(name) < DATACENTER_NAME_SIZE ? make_place(all) : NULL;
        struct datacenter_table *table = place != NULL ? calloc(1, all->source->size) : NULL;
        struct publisher_config settings;

        if (table == NULL)
                return NULL;
        *table = (struct datacenter_table){.all = all, .store = store_create()};
        memcpy(table->name, name, strlen(name) + 1);
        *place = table;
        settings = settings_of(table);
        if (plane_create(&settings.zone, &table->plane) == 0 &&
            publisher_create(table->store, table->plane, &settings, &table->publisher) == 0 &&
            all->source->start(table))
                return table;
        datacenter_table_close(table);
        return NULL;
}

struct datacenter_table *datacenter_tables_find(const struct datacenter_tables *all,
                                                const char *name)
{
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (all->open[i] != NULL && strcasecmp(all->open[i]->name, name) == 0)
                        return all->open[i];
        }
        return NULL;
}

struct datacenter_table *datacenter_tables_use(struct datacenter_tables *all, const char *name)
{
        struct datacenter_table *table = datacenter_tables_find(all, name);

        if (table == NULL)
                table = open_table(all, name);
        if (table != NULL)
                touch(table);
        return table;
}

void datacenter_tables_tick(struct datacenter_tables *all, uint64_t idle_ms)
{
        free_closed(all, all->source->free_after_ms);
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                struct datacenter_table *table = all->open[i];

                if (table == NULL)
                        continue;
                if (plane_take_used(table->plane))
                        touch(table);
                all->source->check(table);
                if (unused_ms(table) < idle_ms)
                        continue;
                if (all->source->on_idle != NULL)
                        all->source->on_idle(table);
                datacenter_table_close(table);
        }
}

void datacenter_tables_close(struct datacenter_tables *all)
{
        for (unsigned i = 0; i < DATACENTER_TABLES_MAX; i++) {
                if (all->open[i] != NULL)
                        datacenter_table_close(all->open[i]);
        }
}

void datacenter_tables_fini(struct datacenter_tables *all)
{
        free_closed(all, 0);
}
