#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/api/v1/agent/listing.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/memory.h"

// The health of this agent's services by its own checks, for load balancers.

enum level { LEVEL_PASSING, LEVEL_WARNING, LEVEL_CRITICAL, LEVEL_MAINTENANCE };

static const struct {
        const char *name;
        unsigned status;
} levels[] = {
    [LEVEL_PASSING] = {"passing", 200},
    [LEVEL_WARNING] = {"warning", 429},
    [LEVEL_CRITICAL] = {"critical", 503},
    [LEVEL_MAINTENANCE] = {"maintenance", 503},
};

static enum level level_of_check(const struct catalog_check *check)
{
        if (strcmp(check->type, "maintenance") == 0)
                return LEVEL_MAINTENANCE;
        if (strcmp(check->status, "critical") == 0)
                return LEVEL_CRITICAL;
        return strcmp(check->status, "warning") == 0 ? LEVEL_WARNING : LEVEL_PASSING;
}

static bool wants_text(const struct http_request *request)
{
        const char *format = http_request_param(request, "format");
        const char *accept = http_request_header(request, "Accept");

        if (format != NULL)
                return strcmp(format, "text") == 0;
        return accept != NULL && strncasecmp(accept, "text/plain", 10) == 0;
}

// A check in the form of Consul's Go client, which differs from the catalog's.
static void write_check(struct json_writer *w, const struct catalog_check *check)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "Node", check->node);
        json_writer_put_string(w, "CheckID", check->id);
        json_writer_put_string(w, "Name", check->name);
        json_writer_put_string(w, "Status", check->status);
        json_writer_put_string(w, "Notes", check->notes);
        json_writer_put_string(w, "Output", check->output);
        json_writer_put_string(w, "ServiceID", check->service_id);
        json_writer_put_string(w, "ServiceName", check->service_name);
        if (check->service_tags.count > 0)
                api_put_list(w, "ServiceTags", &check->service_tags);
        else
                json_writer_put_null(w, "ServiceTags");
        json_writer_put_string(w, "Type", "");
        json_writer_key(w, "Definition");
        json_writer_begin_object(w);
        json_writer_put_string(w, "HTTP", "");
        json_writer_put_null(w, "Header");
        json_writer_put_string(w, "Method", "");
        json_writer_put_string(w, "Body", "");
        json_writer_put_string(w, "TLSServerName", "");
        json_writer_put_bool(w, "TLSSkipVerify", false);
        json_writer_put_string(w, "TCP", "");
        json_writer_put_string(w, "Interval", "0s");
        json_writer_put_string(w, "Timeout", "0s");
        json_writer_put_string(w, "DeregisterCriticalServiceAfter", "0s");
        json_writer_end_object(w);
        json_writer_put_uint(w, "CreateIndex", 0);
        json_writer_put_uint(w, "ModifyIndex", 0);
        json_writer_end_object(w);
}

// --- The checks of each service: its own, and those of the node, which count for all.

struct by_service {
        const struct check_record **checks; // by service ID, so those of the node first; then by ID
        size_t count, node_count;
        enum level node_level;
};

static int order_checks(const void *a, const void *b)
{
        const struct catalog_check *x = &(*(const struct check_record *const *)a)->check;
        const struct catalog_check *y = &(*(const struct check_record *const *)b)->check;
        const int order = strcmp(x->service_id, y->service_id);

        return order != 0 ? order : strcmp(x->id, y->id);
}

// The place of the first check of a service, or with @is_end of the first behind them.
static size_t find_checks(const struct by_service *all, const char *id, bool is_end)
{
        size_t low = 0, high = all->count;

        while (low < high) {
                const size_t middle = low + (high - low) / 2;

                if (strcmp(all->checks[middle]->check.service_id, id) < (int)is_end)
                        low = middle + 1;
                else
                        high = middle;
        }
        return low;
}

static enum level level_of(const struct by_service *all, const char *id)
{
        const size_t end = find_checks(all, id, true);
        enum level worst = all->node_level;

        for (size_t i = find_checks(all, id, false); i < end; i++) {
                const enum level level = level_of_check(&all->checks[i]->check);

                worst = level > worst ? level : worst;
        }
        return worst;
}

static struct by_service sort_checks(const struct listed_rows *rows)
{
        struct by_service all = {.checks = memory_get(rows->count * sizeof(rows->records[0])),
                                 .count = rows->count};

        for (size_t i = 0; i < rows->count; i++)
                all.checks[i] = (const struct check_record *)rows->records[i];
        qsort(all.checks, all.count, sizeof(all.checks[0]), order_checks);
        all.node_count = find_checks(&all, "", true);
        all.node_level = level_of(&all, "");
        return all;
}

// --- Answers.

static const struct catalog_service *service_at(const struct agent_listing *listing, size_t i)
{
        return &((const struct service_record *)listing->services.records[i])->service;
}

static void write_health(struct api_writing *writing, const struct by_service *all,
                         const struct catalog_service *service)
{
        const size_t end = find_checks(all, service->id, true);
        size_t own = find_checks(all, service->id, false), of_node = 0;
        struct json_writer *w = &writing->w;

        json_writer_begin_object(w);
        json_writer_put_string(w, "AggregatedStatus", levels[level_of(all, service->id)].name);
        json_writer_key(w, "Service");
        api_write_agent_service(&writing->view, w, service, NULL);
        json_writer_key(w, "Checks");
        json_writer_begin_array(w);
        while ((own < end || of_node < all->node_count) && api_writing_goes_on(writing, 0)) {
                const bool is_own = of_node == all->node_count ||
                                    (own < end && strcmp(all->checks[own]->check.id,
                                                         all->checks[of_node]->check.id) < 0);

                write_check(w, &all->checks[is_own ? own++ : of_node++]->check);
        }
        json_writer_end_array(w);
        json_writer_end_object(w);
}

static void write_levels(struct api_writing *writing, bool is_list)
{
        const struct agent_listing *listing = writing->given;
        enum level worst = LEVEL_PASSING;
        struct by_service all;

        if (!work_meter_add(store_meter(writing->view.store),
                            listing->services.count + listing->checks.count))
                return;
        all = sort_checks(&listing->checks);
        for (size_t i = 0; i < listing->services.count; i++) {
                const enum level level = level_of(&all, service_at(listing, i)->id);

                worst = level > worst ? level : worst;
        }
        writing->outcome.status = levels[worst].status;
        writing->outcome.detail = worst;
        writing->is_settled = true;
        if (listing->wants_text) {
                api_writing_put_bytes(writing, "text/plain", levels[worst].name,
                                      strlen(levels[worst].name));
        } else if (is_list) {
                json_writer_begin_array(&writing->w);
                for (size_t i = 0; i < listing->services.count && api_writing_goes_on(writing, 0);
                     i++)
                        write_health(writing, &all, service_at(listing, i));
                json_writer_end_array(&writing->w);
        } else {
                write_health(writing, &all, service_at(listing, 0));
        }
        free(all.checks);
}

// --- By ID.

#define REASON_SIZE 256

static void say_unknown_id(const char *id, char text[REASON_SIZE])
{
        snprintf(text, REASON_SIZE, "ServiceId %.200s not found", id);
}

static void write_by_id(struct api_writing *writing)
{
        const struct agent_listing *listing = writing->given;
        struct json_writer *w = &writing->w;
        char text[REASON_SIZE];

        if (listing->services.count > 0) {
                write_levels(writing, false);
                return;
        }
        writing->outcome.status = 404;
        say_unknown_id(writing->read.name, text);
        if (listing->wants_text) {
                json_writer_string(w, text);
                return;
        }
        json_writer_begin_object(w);
        json_writer_put_string(w, "AggregatedStatus", "critical");
        json_writer_put_null(w, "Service");
        json_writer_put_null(w, "Checks");
        json_writer_end_object(w);
}

static bool add_reason_by_id(const struct api_read *read, const struct api_outcome *outcome)
{
        char text[REASON_SIZE];

        say_unknown_id(read->base.name, text);
        http_reply_header(read->request, "X-Consul-Reason",
                          outcome->status == 404 ? text : levels[outcome->detail].name);
        return true;
}

static bool permits_gathered(const struct api_read *read)
{
        const struct agent_listing *listing = read->given;

        return listing->services.count == 0 ||
               api_require(read->request, ACL_SERVICE, ACL_READ, service_at(listing, 0)->name);
}

static bool has_id(const struct catalog_service *service, const char *id)
{
        return strcmp(service->id, id) == 0;
}

static bool concerns_id(const struct catalog_check *check, const char *id)
{
        return *check->service_id == '\0' || strcmp(check->service_id, id) == 0;
}

void api_agent_health_id(struct http_request *request, void *app)
{
        static const struct listing_query query = {{.write = write_by_id,
                                                    .head = add_reason_by_id,
                                                    .release = agent_listing_release,
                                                    .is_own = true,
                                                    .permits = permits_gathered},
                                                   has_id,
                                                   concerns_id};

        if (*http_request_rest(request) == '\0')
                http_reply_text(request, 500, "Missing serviceID");
        else
                agent_listing_start(app, request, &query, wants_text(request));
}

// --- By name.

static void say_unknown_name(const char *name, char text[REASON_SIZE])
{
        snprintf(text, REASON_SIZE, "ServiceName %.200s Not Found", name);
}

static void write_by_name(struct api_writing *writing)
{
        const struct agent_listing *listing = writing->given;
        char text[REASON_SIZE];

        if (listing->services.count > 0) {
                write_levels(writing, true);
                return;
        }
        writing->outcome.status = 404;
        say_unknown_name(writing->read.name, text);
        if (listing->wants_text) {
                api_writing_put_bytes(writing, "text/plain", text, strlen(text));
                return;
        }
        json_writer_begin_array(&writing->w);
        json_writer_end_array(&writing->w);
}

static bool add_reason_by_name(const struct api_read *read, const struct api_outcome *outcome)
{
        char text[REASON_SIZE];

        say_unknown_name(read->base.name, text);
        http_reply_header(read->request, "X-Consul-Reason",
                          outcome->status == 404 ? text : levels[outcome->detail].name);
        return true;
}

static bool has_name(const struct catalog_service *service, const char *name)
{
        return strcmp(service->name, name) == 0;
}

static bool concerns_name(const struct catalog_check *check, const char *name)
{
        return *check->service_id == '\0' || strcmp(check->service_name, name) == 0;
}

void api_agent_health_name(struct http_request *request, void *app)
{
        static const struct listing_query query = {{.write = write_by_name,
                                                    .head = add_reason_by_name,
                                                    .release = agent_listing_release,
                                                    .is_own = true},
                                                   has_name,
                                                   concerns_name};
        const char *name = http_request_rest(request);

        if (*name == '\0')
                http_reply_text(request, 500, "Missing service Name");
        else if (api_require(request, ACL_SERVICE, ACL_READ, name))
                agent_listing_start(app, request, &query, wants_text(request));
}
