#include "control/api/v1/agent/listing.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/request/context.h"
#include "control/base/bytes/memory.h"
#include "control/local/services/local.h"

#define STEP_ROWS 2048u

struct gathering {
        struct agent_listing listing;
        struct api *api;
        struct reader *reader; // outlives the API
        struct http_request *request;
        const struct listing_query *query;
        bool is_at_checks;
        char *after; // the last ID that was seen; NULL: none
        struct turn_item turn;
        struct read_job releasing;
};

static void release_rows(void *arg, const struct store *store)
{
        struct agent_listing *listing = arg;

        (void)store;
        for (size_t i = 0; i < listing->services.count; i++)
                record_release(listing->services.records[i]);
        for (size_t i = 0; i < listing->checks.count; i++)
                record_release(listing->checks.records[i]);
        free(listing->services.records);
        free(listing->checks.records);
}

void agent_listing_release(void *take_listing)
{
        struct gathering *g = take_listing;

        turn_item_cancel(&g->turn);
        free(g->after);
        if (g->listing.services.count + g->listing.checks.count > STEP_ROWS) {
                g->releasing = (struct read_job){.run = release_rows, .done = free, .arg = g};
                reader_start(g->reader, &g->releasing, 0);
                return;
        }
        release_rows(g, NULL);
        free(g);
}

static bool takes(const struct gathering *g, union store_row row)
{
        const char *name = http_request_rest(g->request);

        return g->is_at_checks ? g->query->takes_check(&row.check->check, name)
                               : g->query->takes_service(&row.service->service, name);
}

// returns  whether there may be more of the kind.
static bool gather_some(struct gathering *g)
{
        struct listed_rows *rows = g->is_at_checks ? &g->listing.checks : &g->listing.services;
        const struct record *found[STEP_ROWS];
        const size_t count = (g->is_at_checks ? local_checks_after : local_services_after)(
            g->api->agent->local, g->after, found, STEP_ROWS);
        union store_row row = {NULL};
        const char *id;

        for (size_t i = 0; i < count; i++) {
                row.record = found[i];
                if (!takes(g, row))
                        continue;
                ARRAY_RESERVE(rows->records, rows->count, rows->capacity);
                rows->records[rows->count++] = row.record;
                record_take(row.record);
        }
        free(g->after);
        g->after = NULL;
        if (count < STEP_ROWS)
                return false;
        id = g->is_at_checks ? row.check->check.id : row.service->service.id;
        g->after = memcpy(memory_get(strlen(id) + 1), id, strlen(id) + 1);
        return true;
}

static void step(void *arg)
{
        struct gathering *g = arg;

        if (!g->is_at_checks)
                g->is_at_checks = g->query->takes_service == NULL || !gather_some(g);
        if (!g->is_at_checks || (g->query->takes_check != NULL && gather_some(g))) {
                turn_queue_add(g->api->agent->turns, &g->turn);
                return;
        }
        http_request_on_cancel(g->request, NULL, NULL);
        api_read_own(g->api, g->request, &g->query->query, http_request_rest(g->request), g);
}

void agent_listing_start(struct api *api, struct http_request *request,
                         const struct listing_query *query, bool wants_text)
{
        struct gathering *g = memory_get(sizeof(*g));

        *g =
            (struct gathering){.listing.wants_text = wants_text,
                               .api = api,
                               .reader = api->agent->reader,
                               .request = request,
                               .query = query,
                               .turn = {.run = step, .arg = g, .caller = api_caller_hash(request)}};
        http_request_on_cancel(request, agent_listing_release, g);
        step(g);
}
