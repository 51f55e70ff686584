#include "control/agent/lb_health/service_health.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/acl/visible.h"
#include "lictor/bytes.h"

#define DRAINED_NAME_MAX 1024u

struct health_view {
        const struct health_source *source;
        char *service, *node, *id;
        struct watch watch; /* in the store's hub until the service changes */
        uint64_t version;
        uint64_t next_walk_ms;
        struct reflect_health health;
};

struct tally {
        size_t walked;
        size_t instances[REFLECT_STATE_COUNT];
        uint64_t weight;      /* of the instances that are up */
        uint64_t full_weight; /* if all were passing */
};

static char *copy_text(const char *text)
{
        const size_t size = strlen(text) + 1;

        return memcpy(memory_get(size), text, size);
}

static int order_names(const void *a, const void *b)
{
        return text_compare_fold(*(const char *const *)a, *(const char *const *)b);
}

bool health_source_is_known(const struct health_source *source)
{
        return source->is_ready && source->identity != acl_nobody();
}

void health_source_touch(struct health_source *source)
{
        source->version++;
        if (source->changed != NULL)
                source->changed(source->arg);
}

void health_source_set_drained(struct health_source *source, const char *const names[],
                               size_t count)
{
        char **sorted = NULL;
        bool is_same = count == source->drained_count;

        if (count > 0) {
                sorted = memory_get_zeroed(count, sizeof(char *));
                for (size_t i = 0; i < count; i++)
                        sorted[i] = copy_text(names[i]);
                qsort(sorted, count, sizeof(char *), order_names);
        }
        for (size_t i = 0; is_same && i < count; i++)
                is_same = text_equal_fold(sorted[i], source->drained[i]);
        for (size_t i = 0; i < source->drained_count; i++)
                free(source->drained[i]);
        free(source->drained);
        source->drained = sorted;
        source->drained_count = count;
        if (!is_same)
                health_source_touch(source);
}

static bool is_drained(const struct health_source *source, const struct catalog_service *instance)
{
        const char *const parts[] = {instance->name, instance->node, instance->id};
        char path[DRAINED_NAME_MAX];
        const char *name = path + 1;
        size_t length = 0;

        for (size_t i = 0; source->drained_count > 0 && i < ARRAY_LEN(parts); i++) {
                length += (size_t)snprintf(path + length, sizeof(path) - length, "/%s", parts[i]);
                if (length >= sizeof(path))
                        return false;
                if (bsearch(&name, source->drained, source->drained_count, sizeof(char *),
                            order_names) != NULL)
                        return true;
        }
        return false;
}

static bool is_in_maintenance(const struct store *store, const struct catalog_service *instance)
{
        static const char prefix[] = "_service_maintenance:";
        const struct check_record *record;
        struct store_iter it;

        store_checks_of_instance(store, instance->node, instance->id, &it);
        while ((record = store_next_check(&it)) != NULL)
                if (strncmp(record->check.id, prefix, sizeof(prefix) - 1) == 0)
                        return true;
        return store_check_get(store, instance->node, "_node_maintenance") != NULL;
}

static void count_instance(struct tally *tally, const struct health_source *source,
                           const struct service_record *record)
{
        const struct catalog_service *instance = &record->service;
        const enum store_health health = store_instance_health(source->store, record, NULL);
        const bool has_weights = instance->weight_passing > 0;
        const int32_t full_weight = has_weights ? instance->weight_passing : 1;
        int32_t weight = health == STORE_PASSING ? full_weight : 1;
        enum reflect_state state = REFLECT_UP;

        if (!acl_sees(source->identity, &record->head))
                return;
        if (health == STORE_WARNING && has_weights)
                weight = instance->weight_warning;
        if (health == STORE_CRITICAL || (health != STORE_PASSING && source->only_passing))
                state = is_in_maintenance(source->store, instance) ? REFLECT_MAINT : REFLECT_DOWN;
        else if (weight <= 0 || is_drained(source, instance))
                state = REFLECT_DRAIN;
        else
                tally->weight += (uint64_t)(weight < full_weight ? weight : full_weight);
        tally->full_weight += (uint64_t)full_weight;
        tally->instances[state]++;
}

// Whether the node has fewer instances than the service, at the cost of the shorter list.
static bool is_node_smaller(const struct health_view *view)
{
        struct store_iter of_node, of_service;

        store_services_of_node(view->source->store, view->node, &of_node);
        store_instances(view->source->store, view->service, &of_service);
        while (store_next_service(&of_service) != NULL)
                if (store_next_service(&of_node) == NULL)
                        return true;
        return false;
}

static struct tally count_instances(const struct health_view *view)
{
        const struct service_record *record;
        struct tally tally = {0};
        struct store_iter it;

        if (*view->id != '\0') {
                record = store_service_get(view->source->store, view->node, view->id);
                if (record != NULL && text_equal_fold(record->service.name, view->service))
                        count_instance(&tally, view->source, record);
                return tally;
        }
        if (*view->node != '\0' && is_node_smaller(view))
                store_services_of_node(view->source->store, view->node, &it);
        else
                store_instances(view->source->store, view->service, &it);
        for (; (record = store_next_service(&it)) != NULL; tally.walked++)
                if (text_equal_fold(record->service.name, view->service) &&
                    (*view->node == '\0' || text_equal_fold(record->service.node, view->node)))
                        count_instance(&tally, view->source, record);
        return tally;
}

static struct reflect_health health_of(const struct tally *tally)
{
        if (tally->weight > 0 && tally->full_weight > 0) {
                const uint64_t percent = 100 * tally->weight / tally->full_weight;

                // A weight of 0 % would drain the server.
                return (struct reflect_health){REFLECT_UP, (uint8_t)(percent > 0 ? percent : 1)};
        }
        if (tally->instances[REFLECT_DRAIN] > 0)
                return (struct reflect_health){.state = REFLECT_DRAIN};
        if (tally->instances[REFLECT_MAINT] > 0 && tally->instances[REFLECT_DOWN] == 0)
                return (struct reflect_health){.state = REFLECT_MAINT};
        return (struct reflect_health){.state = REFLECT_DOWN};
}

static void on_service_changed(struct watch *watch)
{
        const struct health_view *view = watch->arg;

        if (view->source->changed != NULL)
                view->source->changed(view->source->arg);
}

struct health_view *health_view_create(const struct health_source *source,
                                       const struct health_selector *selector)
{
        struct health_view *view = memory_get(sizeof(*view));

        *view = (struct health_view){.source = source,
                                     .service = copy_text(selector->service),
                                     .node = copy_text(selector->node),
                                     .id = copy_text(selector->id),
                                     .watch = {.fire = on_service_changed, .arg = view}};
        return view;
}

void health_view_destroy(struct health_view *take_view)
{
        if (take_view == NULL)
                return;
        watch_remove(store_watches(take_view->source->store), &take_view->watch);
        free(take_view->service);
        free(take_view->node);
        free(take_view->id);
        free(take_view);
}

bool health_view_matches(const struct health_view *view, const struct health_selector *selector)
{
        return text_equal_fold(view->service, selector->service) &&
               text_equal_fold(view->node, selector->node) &&
               text_equal_fold(view->id, selector->id);
}

struct reflect_health health_view_read(struct health_view *view, uint64_t now_ms)
{
        const struct health_source *source = view->source;
        const bool is_watching = watch_is_in(&view->watch);
        struct tally tally;

        if (!health_source_is_known(source))
                return (struct reflect_health){.state = REFLECT_UNKNOWN};
        if ((is_watching && view->version == source->version) || now_ms < view->next_walk_ms)
                return view->health;
        if (!is_watching)
                store_watch_name(source->store, &view->watch, STORE_WATCH_SERVICE, view->service);
        tally = count_instances(view);
        view->health = health_of(&tally);
        view->version = source->version;
        // A large service that changes all the time must not occupy the control thread.
        view->next_walk_ms = now_ms + tally.walked / HEALTH_INSTANCES_PER_MS;
        return view->health;
}
