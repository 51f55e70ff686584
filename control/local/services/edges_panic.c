#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/btree/btree.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/local/services/local_internal.h"

// When most of a service fails at once, the fault is more likely the prober's or a switch's. Edges
// that would take more than dataplane.panic_share of its instances out of answers are held until
// there is room, or until the check is alive again.
//
// Agents decide alone and see each other's removals late. So in one round each uses only its part
// of the room that is left, in proportion to its living instances.
//
// Failures of this period and the last are "at once", and none ages while edges are held. Instances
// that are down for longer or for another reason count neither as failed nor towards the total.

#define PERIOD_MS        30000u
#define ROUND_MS         500u
#define TOLD_INTERVAL_MS 1000u

// The instances of one service.
struct panic_group {
        size_t own, own_down;
        struct edge_queue failed; // those of own_down that use up the share, oldest first
        uint64_t since_index;     // other nodes' failures count after this index
        size_t settled_failed;    // the lowest failed.count in this round
        size_t others, follow_datacenters_failed; // on other nodes, when the round began
        uint64_t round_end_ms, review_ms;
        size_t reviewed_failed; // all that had failed at the last review
        struct edge_queue held;
        struct edge_link panicking;
        bool is_told;
        size_t name_len;
        char name[]; // in lower case
};

static struct panic_group *get_group(struct local_edges *edges, const char *name)
{
        size_t len = strlen(name);
        struct panic_group *known, *group = memory_get_zeroed(1, sizeof(*group) + len + 1);
        uint8_t *key = (uint8_t *)group->name;

        text_put_lower(key, name);
        known = btree_get(edges->groups, key, len);
        if (known != NULL) {
                free(group);
                return known;
        }
        group->name_len = len;
        edge_queue_init(&group->held);
        edge_queue_init(&group->failed);
        btree_set(edges->groups, key, len, group);
        return group;
}

static void release_held(struct local_state *local, struct panic_group *group, size_t max)
{
        for (size_t i = 0; i < max && group->held.count > 0; i++) {
                struct check_edge *edge = edge_queue_take(&group->held);

                edge_queue_add(&local->edges.waiting, &edge->pending, edge);
                edges_want_turn(local);
        }
}

static void set_down(struct service_edge *instance, bool is_down)
{
        struct panic_group *group = instance->group;

        if (!is_down)
                edge_queue_leave(&instance->failed);
        if (instance->is_down == is_down)
                return;
        instance->is_down = is_down;
        group->own_down = is_down ? group->own_down + 1 : group->own_down - 1;
        if (group->settled_failed > group->failed.count)
                group->settled_failed = group->failed.count;
}

void edges_uncount_instance(struct local_state *local, struct local_service_entry *service)
{
        struct panic_group *group = service->edge.group;

        if (group == NULL)
                return;
        set_down(&service->edge, false);
        service->edge.group = NULL;
        if (--group->own > 0)
                return;
        release_held(local, group, SIZE_MAX);
        edge_queue_leave(&group->panicking);
        btree_remove(local->edges.groups, (const uint8_t *)group->name, group->name_len);
        free(group);
}

static bool has_critical_check(const struct local_service_entry *service)
{
        for (const struct local_check_entry *entry = service->checks; entry != NULL;
             entry = entry->next_of_service)
                if (store_health_of(entry->view.check.status) == STORE_CRITICAL)
                        return true;
        return false;
}

void edges_count_instance(struct local_state *local, struct local_service_entry *service)
{
        const char *name;

        if (local->edges.groups == NULL || service == NULL)
                return;
        name = service->record->service.name;
        if (service->edge.group != NULL && !text_equal_fold(service->edge.group->name, name)) {
                release_held(local, service->edge.group, SIZE_MAX);
                edges_uncount_instance(local, service);
        }
        if (service->edge.group == NULL) {
                service->edge.group = get_group(&local->edges, name);
                service->edge.group->own++;
        }
        set_down(&service->edge, has_critical_check(service));
}

void edges_next_period(struct local_state *local)
{
        struct local_edges *edges = &local->edges;

        edges->period++;
        edges->previous_index = edges->period_index;
        if (local->options.store != NULL)
                edges->period_index = store_applied_index(local->options.store);
}

static void on_period(uv_timer_t *timer)
{
        edges_next_period(timer->data);
}

void edges_set_panic_share(struct local_state *local, double share)
{
        struct local_edges *edges = &local->edges;
        bool limits = share > 0 && share < 1;

        edges->panic_share = share;
        if (limits && edges->groups == NULL) {
                edges->groups = btree_create();
                uv_timer_start(&edges->period_timer, on_period, PERIOD_MS, PERIOD_MS);
                for (size_t i = 0; i < local->service_count; i++)
                        edges_count_instance(local, local->services[i]);
        } else if (!limits && edges->groups != NULL) {
                for (size_t i = 0; i < local->service_count; i++)
                        edges_uncount_instance(local, local->services[i]);
                btree_destroy(edges->groups);
                edges->groups = NULL;
                uv_timer_stop(&edges->period_timer);
        }
}

static void forget_old_failures(const struct local_edges *edges, struct panic_group *group)
{
        group->since_index = edges->previous_index;
        while (group->failed.count > 0) {
                struct service_edge *oldest = edge_queue_first(&group->failed);

                if (edges->period - oldest->failed_period <= 1)
                        break;
                edge_queue_leave(&oldest->failed);
        }
}

// A check that is unchanged since its creation has never passed, or stands for maintenance.
static bool has_failed_since(const struct store *store, const struct catalog_service *instance,
                             uint64_t index)
{
        const struct check_record *record;
        bool has_failed = false;
        struct store_iter it;

        store_checks_of_instance(store, instance->node, instance->id, &it);
        while ((record = store_next_check(&it)) != NULL) {
                if (store_health_of(record->check.status) != STORE_CRITICAL)
                        continue;
                if (record->head.modify_index <= index ||
                    record->head.modify_index == record->head.create_index)
                        return false;
                has_failed = true;
        }
        return has_failed;
}

static size_t total_of(const struct panic_group *group)
{
        return group->own - group->own_down + group->failed.count + group->others;
}

static void begin_round(const struct local_state *local, struct panic_group *group)
{
        const struct store *store = local->options.store;
        const struct service_record *instance;
        struct store_iter it;

        if (group->panicking.queue == NULL)
                forget_old_failures(&local->edges, group);
        group->round_end_ms = local->now_ms + ROUND_MS;
        group->settled_failed = group->failed.count;
        group->others = group->follow_datacenters_failed = 0;
        if (store == NULL)
                return;
        store_instances(store, group->name, &it);
        while ((instance = store_next_service(&it)) != NULL) {
                if (strcasecmp(instance->service.node, local->node->node.name) == 0)
                        continue;
                if (store_instance_health(store, instance, NULL) != STORE_CRITICAL) {
                        group->others++;
                } else if (has_failed_since(store, &instance->service, group->since_index)) {
                        group->others++;
                        group->follow_datacenters_failed++;
                }
        }
}

// How many more instances this agent may remove now.
static size_t room_of(const struct local_state *local, struct panic_group *group)
{
        size_t total, allowed, down, part, used;

        if (local->now_ms >= group->round_end_ms)
                begin_round(local, group);
        total = total_of(group);
        down = group->settled_failed + group->follow_datacenters_failed;
        // In binary 0.29 * 100 is just below 29.
        allowed = (size_t)(local->edges.panic_share * (double)total + 1e-6);
        // One failure is no reason to doubt the prober, however small the service.
        if (allowed == 0)
                allowed = 1;
        if (down >= allowed || down >= total)
                return 0;
        part = ((allowed - down) * (total - group->others - group->settled_failed) + total - down -
                1) /
               (total - down);
        used = group->failed.count - group->settled_failed;
        return part > used ? part - used : 0;
}

static void begin_panic(struct local_state *local, struct panic_group *group)
{
        struct local_edges *edges = &local->edges;
        uint64_t others;

        edge_queue_add(&edges->panicking, &group->panicking, group);
        group->review_ms = group->round_end_ms;
        group->reviewed_failed = group->failed.count + group->follow_datacenters_failed;
        edges->figures.panics++;
        edges->panic_told.interval_ms = TOLD_INTERVAL_MS;
        group->is_told = log_limit_allow(&edges->panic_told, local->now_ms, &others);
        if (group->is_told)
                log_warn(local->options.log, "agent",
                         "Too many instances fail at once, the rest keep their last state: "
                         "service=%s critical=%zu instances=%zu panic_share=%g others=%llu",
                         group->name, group->failed.count + group->follow_datacenters_failed,
                         total_of(group), edges->panic_share, (unsigned long long)others);
}

bool edges_hold(struct local_state *local, struct check_edge *edge)
{
        struct local_service_entry *service = edge->entry->service;
        struct panic_group *group = service != NULL ? service->edge.group : NULL;

        if (group == NULL || edge->health != CHECK_CRITICAL || edge->is_confirmed ||
            service->edge.is_down)
                return false;
        if (room_of(local, group) > 0) {
                service->edge.failed_period = local->edges.period;
                edge_queue_add(&group->failed, &service->edge.failed, &service->edge);
                return false;
        }
        edge->stamp_ns = 0; // its delay is intended
        edge_queue_add(&group->held, &edge->pending, edge);
        if (group->panicking.queue == NULL)
                begin_panic(local, group);
        return true;
}

// Nothing is released while instances recover: the room that the first ones make is not to be
// filled with those whose heartbeat is a moment behind.
static void review(struct local_state *local, struct panic_group *group)
{
        size_t down_before = group->reviewed_failed, room;

        if (local->now_ms < group->review_ms)
                return;
        room = room_of(local, group);
        group->review_ms = local->now_ms + ROUND_MS;
        group->reviewed_failed = group->failed.count + group->follow_datacenters_failed;
        if (group->reviewed_failed >= down_before)
                release_held(local, group, room);
}

void edges_review_held(struct local_state *local)
{
        struct edge_queue *panicking = &local->edges.panicking;
        size_t count = panicking->count < EDGE_TICK_BURST ? panicking->count : EDGE_TICK_BURST;

        for (size_t i = 0; i < count; i++) {
                struct panic_group *group = edge_queue_take(panicking);

                if (group->held.count > 0) {
                        edge_queue_add(panicking, &group->panicking, group);
                        review(local, group);
                } else if (group->is_told) {
                        log_info(local->options.log, "agent",
                                 "Answers follow all checks again: service=%s", group->name);
                }
        }
}

size_t edges_held_count(const struct local_state *local)
{
        size_t count = 0;

        for (const struct edge_link *at = TAILQ_FIRST(&local->edges.panicking.links); at != NULL;
             at = TAILQ_NEXT(at, link))
                count += ((const struct panic_group *)at->owner)->held.count;
        return count;
}
