#include "control/agent/dns/datacenters.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/agent/acl/caller.h"
#include "control/agent/dns/datacenter_tables.h"
#include "control/cluster/feed/feed.h"
#include "control/cluster/feed/feed_client.h"
#include "control/wire/relay/relay_server.h"
#include "lictor/dataplane.h"

#define TICK_MS        1000u
#define QUERIES_MIN    5u /* queries within QUERIES_MS that make a datacenter followed */
#define QUERIES_MS     60000u
#define AGE_MAX_MS     10000u /* an older copy is not answered from */
#define CLOSED_FREE_MS 60000u /* a snapshot of a closed copy has been encoded by then */

/* The copy of a followed catalog. */
struct copy {
        struct datacenter_table table;
        struct feed_client *feed_client;
        struct feed *feed; /* to this server's clients; NULL before the first */
};

/* A datacenter that is queried but not followed yet. */
struct candidate {
        char name[DATACENTER_NAME_SIZE];
        unsigned queries;
        uint64_t since_ms, used_ms;
};

struct datacenters {
        struct datacenter_tables tables;
        struct candidate candidates[DATACENTER_TABLES_MAX];
        uv_timer_t timer;
};

// --- The feed as a source of tables.

static void check_freshness(void *arg)
{
        struct copy *copy = arg;
        const struct config_dns *dns = &copy->table.all->agent->config->dns;
        struct feed_client_state state;
        bool is_fresh;

        if (copy->feed_client == NULL)
                return;
        feed_client_state(copy->feed_client, &state);
        is_fresh = state.following && dns->allow_stale && state.age_ms <= dns->max_stale_ms &&
                   state.age_ms <= AGE_MAX_MS;
        // Clients that follow it through this server would take it for fresh.
        if (datacenter_table_set_answering(&copy->table, is_fresh) && !is_fresh &&
            copy->feed != NULL)
                feed_drop_all(copy->feed);
}

static bool start_copy(struct datacenter_table *table)
{
        struct copy *copy = (struct copy *)table;
        struct agent *agent = table->all->agent;
        const struct feed_client_options options = {
            .loop = &agent->loop,
            .log = agent->log,
            .relay = agent->relay,
            .store = table->store,
            .datacenter = agent->server != NULL ? table->name : "",
            .followed = agent->server != NULL ? NULL : table->name,
            .arg = copy,
            .synced = check_freshness,
            .lost = check_freshness};

        copy->feed_client = feed_client_create(&options);
        if (copy->feed_client != NULL)
                log_info(agent->log, "agent", "following another datacenter: datacenter=%s",
                         table->name);
        return copy->feed_client != NULL;
}

static void stop_copy(struct datacenter_table *table)
{
        struct copy *copy = (struct copy *)table;
        struct feed_client *feed_client = copy->feed_client;

        copy->feed_client = NULL;
        feed_client_destroy(feed_client);
        feed_destroy(copy->feed);
}

static void check_copy(struct datacenter_table *table)
{
        struct copy *copy = (struct copy *)table;
        struct feed_stats stats = {0};

        if (copy->feed != NULL)
                feed_stats(copy->feed, &stats);
        if (stats.followers > 0)
                table->used_ms = uv_now(&table->all->agent->loop);
        check_freshness(copy);
}

static void log_idle(const struct datacenter_table *table)
{
        log_info(table->all->agent->log, "agent",
                 "another datacenter is not in use any more: datacenter=%s", table->name);
}

static const struct datacenter_source feed_source = {.size = sizeof(struct copy),
                                                     .evict_after_ms = UINT64_MAX,
                                                     .free_after_ms = CLOSED_FREE_MS,
                                                     .start = start_copy,
                                                     .stop = stop_copy,
                                                     .check = check_copy,
                                                     .on_idle = log_idle};

// --- Deciding which to follow.

static bool may_follow(const struct datacenters *all, const char *name)
{
        const struct agent *agent = all->tables.agent;

        // With ACLs the other datacenter decides on each query, by the asking agent's token.
        return *name != '\0' && !acl_need_tokens(agent) &&
               agent->config->dns.datacenter_idle_ms > 0 && agent->config->dns.allow_stale &&
               agent->relay != NULL && strcasecmp(name, agent->config->datacenter) != 0 &&
               !agent_asks_consul(agent, name) &&
               (agent->server == NULL || agent_knows_datacenter(agent, name));
}

// Count a query, in place of the least recently used candidate. returns  whether there are enough.
static bool count_query(struct datacenters *all, const char *name)
{
        const uint64_t now_ms = uv_now(all->timer.loop);
        struct candidate *found = &all->candidates[0];

        for (unsigned i = 1; i < DATACENTER_TABLES_MAX && strcasecmp(found->name, name) != 0; i++) {
                struct candidate *next = &all->candidates[i];

                if (next->used_ms < found->used_ms || strcasecmp(next->name, name) == 0)
                        found = next;
        }
        if (strcasecmp(found->name, name) != 0 || now_ms - found->since_ms > QUERIES_MS) {
                *found = (struct candidate){.since_ms = now_ms};
                snprintf(found->name, sizeof(found->name), "%s", name);
        }
        found->used_ms = now_ms;
        if (++found->queries < QUERIES_MIN)
                return false;
        *found = (struct candidate){0};
        return true;
}

void datacenters_note(struct datacenters *datacenters, const char *name)
{
        if (datacenters != NULL && may_follow(datacenters, name) &&
            (datacenter_tables_find(&datacenters->tables, name) != NULL ||
             count_query(datacenters, name)))
                datacenter_tables_use(&datacenters->tables, name);
}

static void on_timer(uv_timer_t *timer)
{
        struct datacenter_tables *tables = timer->data;

        datacenter_tables_tick(tables, tables->agent->config->dns.datacenter_idle_ms);
}

// --- Serving clients.

static void tell_contact(void *arg, struct feed_contact *out)
{
        const struct copy *copy = arg;
        struct feed_client_state state;

        feed_client_state(copy->feed_client, &state);
        *out = (struct feed_contact){.cluster_id = state.cluster_id,
                                     .contact_ms = state.age_ms,
                                     .known_leader = state.known_leader};
}

static bool make_feed(struct copy *copy)
{
        const struct feed_options options = {.loop = &copy->table.all->agent->loop,
                                             .store = copy->table.store,
                                             .arg = copy,
                                             .contact = tell_contact};

        return copy->feed != NULL || feed_create(&copy->feed, &options) == 0;
}

void datacenters_serve(struct datacenters *datacenters, const char *name,
                       struct relay_incoming *take_incoming, const uint8_t *bytes, size_t len)
{
        struct byte_buffer nothing = BYTE_BUFFER_INIT;
        struct copy *copy = NULL;

        if (datacenters != NULL && may_follow(datacenters, name))
                copy = (struct copy *)datacenter_tables_use(&datacenters->tables, name);
        // After an empty response the client tries again.
        if (copy == NULL || !copy->table.is_answering || !make_feed(copy))
                relay_incoming_answer(take_incoming, &nothing);
        else
                feed_serve(copy->feed, take_incoming, bytes, len, NULL);
}

// --- Start and end.

void datacenters_configure(struct datacenters *datacenters)
{
        for (unsigned i = 0; datacenters != NULL && i < DATACENTER_TABLES_MAX; i++) {
                struct datacenter_table *table = datacenters->tables.open[i];

                if (table == NULL)
                        continue;
                // On failure the old settings stay.
                (void)datacenter_table_configure(table);
                check_freshness(table);
        }
}

struct datacenters *datacenters_start(struct agent *agent)
{
        struct datacenters *all = calloc(1, sizeof(*all));

        if (all == NULL)
                return NULL;
        all->tables = (struct datacenter_tables){.agent = agent, .source = &feed_source};
        uv_timer_init(&agent->loop, &all->timer);
        all->timer.data = &all->tables;
        uv_timer_start(&all->timer, on_timer, TICK_MS, TICK_MS);
        return all;
}

void datacenters_stop(struct datacenters *datacenters)
{
        if (datacenters == NULL)
                return;
        datacenter_tables_close(&datacenters->tables);
        uv_close((uv_handle_t *)&datacenters->timer, NULL);
}

void datacenters_free(struct datacenters *take_datacenters)
{
        if (take_datacenters == NULL)
                return;
        datacenter_tables_fini(&take_datacenters->tables);
        free(take_datacenters);
}

size_t datacenters_states(const struct datacenters *datacenters, struct datacenter_state out[],
                          size_t max)
{
        struct lictor_table_stats table;
        struct feed_client_state state;
        size_t count = 0;

        for (unsigned i = 0; datacenters != NULL && i < DATACENTER_TABLES_MAX; i++) {
                const struct copy *copy = (const struct copy *)datacenters->tables.open[i];

                if (copy == NULL)
                        continue;
                feed_client_state(copy->feed_client, &state);
                lictor_table_stats(copy->table.plane, &table);
                if (count < max) {
                        out[count] = (struct datacenter_state){.answered = copy->table.is_answering,
                                                               .age_ms = state.age_ms,
                                                               .entries = table.entry_count};
                        snprintf(out[count].name, sizeof(out[count].name), "%s", copy->table.name);
                }
                count++;
        }
        return count;
}
