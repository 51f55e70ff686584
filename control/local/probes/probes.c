#include "control/local/probes/probes.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/local/probes/next_hops.h"
#include "control/local/probes/probe_route.h"
#include "dataplane/probe/prober.h"
#include "dataplane/worker/worker.h"
#include "lictor/units.h"

#define INTERVAL_MIN_MS 10u
// Without a timeout of its own a check has its interval, but no less than this.
#define DEFAULT_TIMEOUT_MIN_MS 100u
#define NEWS_PER_TURN          1024u // of each lcore
#define OUTPUT_SIZE            256u
#define LINK_POLL_MS           100u
#define LINK_WAIT_MS           30000u // from the agent's start

struct target {
        struct probe_route route; // first: the key of the tree
        size_t references;
        struct neighbour *next_hop;
        struct probe_lane *lane;
        struct probe_target shared;
};

struct probed_check {
        struct probe probe; // first: news point to it
        LIST_ENTRY(probed_check) link;
        struct probes *probes;
        struct target *target; // not NULL: a lane has the probe
        struct probe_listener listener;
        enum check_kind kind;
        const char *target_text;
        char *obstacle; // why it is not probed, or NULL
        bool is_moving; // to be launched again when its lane returns it
        enum probe_health health;
        enum probe_outcome outcome;
};

struct probes {
        uv_loop_t *loop;
        const struct log *log;
        const struct config *config;
        struct runtime *runtime;
        LIST_HEAD(probed_checks, probed_check)
        checks; // with the stopped ones that a lane still has
        size_t probed_count;
        void *targets;
        size_t next_lcore;
        uint64_t attached_ms;
        struct next_hops *next_hops;
        struct probe_shared *shared; // NULL until the first check, and all below unset
        struct prober *probers;
        size_t lcore_count;
        int wake_fd;
        uv_poll_t wake;
        uv_timer_t link_timer;
};

static int compare_targets(const void *a, const void *b)
{
        return probe_route_compare(a, b);
}

static void release_target(struct probes *probes, struct target *target)
{
        if (--target->references > 0)
                return;
        tdelete(target, &probes->targets, compare_targets);
        neighbour_release(target->next_hop);
        free(target);
}

static void release_probe(struct probed_check *check)
{
        if (check->target != NULL) {
                probe_slot_release(&check->probes->shared->slots, check->probe.slot);
                release_target(check->probes, check->target);
        }
        free(check->obstacle);
        check->target = NULL;
        check->obstacle = NULL;
}

static void free_check(struct probed_check *check)
{
        release_probe(check);
        LIST_REMOVE(check, link);
        free(check);
}

// In the words of the control thread's checks.
static const char *describe(const struct probed_check *check, char out[OUTPUT_SIZE])
{
        static const char *const successes[] = {
            [PROBE_ICMP] = "ICMP ping", [PROBE_TCP] = "TCP connect", [PROBE_UDP] = "UDP connect"};
        static const char *const failures[] = {
            [PROBE_ICMP] = "ping", [PROBE_TCP] = "dial tcp", [PROBE_UDP] = "read udp"};
        static const char *const outcomes[] = {
            [PROBE_PASSED] = "Success",
            [PROBE_REFUSED] = "connection refused",
            [PROBE_UNREACHABLE] = "no route to host",
            [PROBE_TIMED_OUT] = "i/o timeout",
            [PROBE_UNRESOLVED] = "no route to host: the next hop does not answer",
            [PROBE_UNSENT] = "network is down",
        };

        if (check->obstacle != NULL)
                return check->obstacle;
        snprintf(out, OUTPUT_SIZE, "%s %s: %s",
                 (check->outcome == PROBE_PASSED ? successes : failures)[check->probe.flow.kind],
                 check->target_text, outcomes[check->outcome]);
        return out;
}

static void report(const struct probed_check *check, uint64_t stamp_ns)
{
        static const enum check_health healths[] = {[PROBE_PASSING] = CHECK_PASSING,
                                                    [PROBE_WARNING] = CHECK_WARNING,
                                                    [PROBE_CRITICAL] = CHECK_CRITICAL};
        char output[OUTPUT_SIZE];

        check->listener.on_edge(check->listener.arg, check->listener.owner, healths[check->health],
                                describe(check, output), stamp_ns);
}

static void relaunch(struct probed_check *check);

// returns  whether more may wait.
static bool take_news(struct probe_lane *lane)
{
        struct probe_news news;
        unsigned count;

        for (count = 0; count < NEWS_PER_TURN && probe_lane_news(lane, &news); count++) {
                struct probed_check *check = (struct probed_check *)news.probe;

                if (news.is_returned && check->is_moving) {
                        relaunch(check);
                } else if (news.is_returned) {
                        free_check(check);
                } else if (!check->probe.is_retired) {
                        check->health = news.health;
                        check->outcome = news.outcome;
                        report(check, news.stamp_ns);
                }
        }
        return count == NEWS_PER_TURN;
}

static void on_wake(uv_poll_t *poll, int status, int events)
{
        struct probes *probes = poll->data;
        eventfd_t wakes;

        (void)status;
        (void)events;
        (void)eventfd_read(probes->wake_fd, &wakes);
        for (size_t i = 0; i < probes->lcore_count; i++)
                if (take_news(&probes->probers[i].lane))
                        (void)eventfd_write(probes->wake_fd, 1);
}

static int open_wake(struct probes *probes)
{
        int ret;

        probes->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (probes->wake_fd < 0)
                return -errno;
        ret = uv_poll_init(probes->loop, &probes->wake, probes->wake_fd);
        if (ret < 0) {
                close(probes->wake_fd);
                return ret;
        }
        probes->wake.data = probes;
        uv_poll_start(&probes->wake, UV_READABLE, on_wake);
        return 0;
}

// A NIC takes seconds to bring its link up, which says nothing about the targets.
static void await_links(uv_timer_t *timer)
{
        struct probes *probes = timer->data;
        struct runtime_port_status port;
        bool is_down = false;

        for (size_t i = 0; runtime_port_status(probes->runtime, i, &port); i++)
                is_down |= !port.is_up;
        probes->shared->awaits_links =
            is_down && uv_now(probes->loop) - probes->attached_ms < LINK_WAIT_MS;
        if (probes->shared->awaits_links)
                uv_timer_start(timer, await_links, LINK_POLL_MS, 0);
}

// Called with DPDK ports only, which have at least one.
static size_t count_lcores(const struct runtime *runtime)
{
        size_t count = 1;

        while (runtime_lcore(runtime, count) != NULL)
                count++;
        return count;
}

static int start_probers(struct probes *probes)
{
        const size_t count = count_lcores(probes->runtime);
        struct probe_shared *shared = calloc(1, sizeof(*shared));
        struct prober *probers = aligned_alloc(alignof(struct prober), count * sizeof(*probers));
        int ret = -ENOMEM;

        if (shared != NULL && probers != NULL)
                ret = uv_random(NULL, NULL, shared->slots.key, sizeof(shared->slots.key), 0, NULL);
        if (ret == 0)
                ret = open_wake(probes);
        if (ret != 0) {
                free(probers);
                free(shared);
                return ret;
        }
        shared->pace.gap_ns = NS_PER_S / probes->config->probes.rate;
        shared->max_backoff_ms = probes->config->probes.max_backoff_ms;
        for (size_t i = 0; i < count; i++) {
                prober_init(&probers[i], shared, probes->wake_fd, uv_hrtime());
                worker_add_handler(runtime_lcore(probes->runtime, i), &probers[i].handler);
        }
        probes->shared = shared;
        probes->probers = probers;
        probes->lcore_count = count;
        uv_timer_init(probes->loop, &probes->link_timer);
        probes->link_timer.data = probes;
        await_links(&probes->link_timer);
        return 0;
}

// Targets go in turn to the lcores that have a queue of their port.
static int assign_lcore(struct probes *probes, struct target *target)
{
        for (size_t tried = 0; tried < probes->lcore_count; tried++) {
                const size_t index = probes->next_lcore++ % probes->lcore_count;
                const struct worker *w = runtime_lcore(probes->runtime, index);

                for (unsigned i = 0; i < w->unit_count; i++) {
                        if (w->units[i].port_index == target->route.port) {
                                target->lane = &probes->probers[index].lane;
                                target->shared.unit = &w->units[i];
                                return 0;
                        }
                }
        }
        return -ENODEV;
}

static int add_target(struct probes *probes, const struct probe_route *route, struct target *target)
{
        int ret = assign_lcore(probes, target);

        if (ret == 0)
                ret = next_hops_hold(&probes->next_hops, probes->loop, probes->log, route,
                                     &target->next_hop);
        if (ret < 0)
                return ret;
        if (tsearch(target, &probes->targets, compare_targets) == NULL)
                return -ENOMEM;
        target->shared.vlan = route->vlan;
        target->shared.next_hop = neighbour_mac(target->next_hop);
        target->shared.pace.gap_ns = NS_PER_S / probes->config->probes.target_rate;
        return 0;
}

static int lend_probe(struct probed_check *check, const struct probe_route *route)
{
        struct probes *probes = check->probes;
        struct target *const *known, *target;
        int ret = probes->shared == NULL ? start_probers(probes) : 0;

        if (ret != 0)
                return ret;
        known = tfind(route, &probes->targets, compare_targets);
        target = known != NULL ? *known : memory_get_zeroed(1, sizeof(*target));
        if (target->references++ == 0) {
                target->route = *route;
                ret = add_target(probes, route, target);
        }
        check->probe.flow = route->flow;
        if (ret == 0 && !probe_slot_claim(&probes->shared->slots, &check->probe.flow,
                                          probes->config->dataplane.dns_port, &check->probe.slot))
                ret = -EADDRNOTAVAIL;
        if (ret < 0) {
                release_target(probes, target);
                return ret;
        }
        check->target = target;
        check->probe.target = &target->shared;
        probes->probed_count++;
        probe_lane_add(target->lane, &check->probe);
        return 0;
}

static void launch(struct probed_check *check)
{
        const struct check_spec spec = {.kind = check->kind, .target = check->target_text};
        struct probe_route route;
        char error[OUTPUT_SIZE];

        if (probe_route_find(check->probes->config, &spec, &route, error, sizeof(error)) == 0) {
                const int ret = lend_probe(check, &route);

                if (ret == 0)
                        return;
                snprintf(error, sizeof(error), "the data plane cannot probe \"%s\": %s",
                         spec.target, ret == -EADDRNOTAVAIL ? "too many checks" : uv_strerror(ret));
        }
        check->obstacle = strdup(error);
        check->health = PROBE_CRITICAL;
        check->outcome = PROBE_UNSENT;
        report(check, uv_hrtime());
}

static void relaunch(struct probed_check *check)
{
        const struct probe fresh = {.interval_ms = check->probe.interval_ms,
                                    .timeout_ms = check->probe.timeout_ms,
                                    .thresholds = check->probe.thresholds};

        check->probes->probed_count -= check->target != NULL;
        release_probe(check);
        check->probe = fresh;
        check->is_moving = false;
        launch(check);
}

void probes_reroute(struct probes *probes)
{
        for (struct probed_check *c = LIST_FIRST(&probes->checks); c != NULL;
             c = LIST_NEXT(c, link)) {
                const struct check_spec spec = {.kind = c->kind, .target = c->target_text};
                struct probe_route route;
                char error[OUTPUT_SIZE];

                if (c->obstacle != NULL) {
                        relaunch(c);
                } else if (c->target != NULL && !c->probe.is_retired &&
                           (probe_route_find(probes->config, &spec, &route, error, sizeof(error)) <
                                0 ||
                            probe_route_compare(&route, &c->target->route) != 0)) {
                        c->is_moving = true;
                        probe_retire(&c->probe);
                }
        }
}

static uint32_t clamp(uint64_t value, uint32_t low, uint32_t high)
{
        return value < low ? low : value > high ? high : (uint32_t)value;
}

static void set_rules(struct probe *probe, const struct check_spec *spec)
{
        const struct check_thresholds *given = &spec->thresholds;
        // Hosts send about one ICMP error a second, and without one a closed UDP port passes.
        const uint32_t minimum_ms =
            spec->kind == CHECK_UDP ? CHECK_INTERVAL_MIN_MS : INTERVAL_MIN_MS;

        probe->interval_ms = clamp(spec->interval_ms, minimum_ms, UINT32_MAX);
        probe->timeout_ms = spec->timeout_ms > 0 ? clamp(spec->timeout_ms, 1, UINT32_MAX)
                                                 : clamp(probe->interval_ms, DEFAULT_TIMEOUT_MIN_MS,
                                                         CHECK_TIMEOUT_MS);
        probe->thresholds.passing = clamp(given->success_before_passing, 1, UINT32_MAX);
        probe->thresholds.critical = clamp(given->failures_before_critical, 1, UINT32_MAX);
        probe->thresholds.warning = given->failures_before_warning > 0
                                        ? given->failures_before_warning
                                        : probe->thresholds.critical;
}

struct probed_check *probes_start(struct probes *probes, const struct check_spec *spec,
                                  const struct probe_listener *listener)
{
        struct probed_check *check = memory_get(sizeof(*check));

        *check = (struct probed_check){.probes = probes,
                                       .listener = *listener,
                                       .kind = spec->kind,
                                       .target_text = spec->target};
        set_rules(&check->probe, spec);
        if (check->probe.interval_ms > spec->interval_ms)
                log_warn(probes->log, "agent",
                         "check has interval below minimum: check=%s minimum_interval=%ums",
                         spec->id, check->probe.interval_ms);
        LIST_INSERT_HEAD(&probes->checks, check, link);
        if (probes->runtime != NULL)
                launch(check);
        return check;
}

void probes_repeat(const struct probed_check *check)
{
        if (check != NULL && check->health != PROBE_UNKNOWN)
                report(check, uv_hrtime());
}

void probes_stop(struct probed_check *take_check)
{
        if (take_check == NULL)
                return;
        if (take_check->target == NULL) {
                free_check(take_check);
                return;
        }
        take_check->probes->probed_count--;
        take_check->is_moving = false;
        probe_retire(&take_check->probe);
}

bool probes_wanted(const struct probes *probes, const struct check_spec *spec)
{
        return probes != NULL && spec->by_dataplane &&
               (spec->kind != CHECK_ICMP || probes->config->dataplane.driver == RUNTIME_DPDK);
}

int probes_admit(const struct probes *probes, const struct check_spec *spec, char *error,
                 size_t error_size)
{
        struct probe_route route;

        return probe_route_find(probes->config, spec, &route, error, error_size);
}

bool probes_count(const struct probes *probes, struct probe_counters *out, size_t *check_count)
{
        if (probes == NULL || probes->shared == NULL)
                return false;
        *out = (struct probe_counters){0};
        for (size_t i = 0; i < probes->lcore_count; i++)
                prober_count(&probes->probers[i], out);
        *check_count = probes->probed_count;
        return true;
}

struct probes *probes_create(uv_loop_t *loop, const struct log *log, const struct config *config)
{
        struct probes *probes = memory_get(sizeof(*probes));

        *probes = (struct probes){.loop = loop, .log = log, .config = config};
        return probes;
}

void probes_attach(struct probes *probes, struct runtime *runtime)
{
        probes->runtime = runtime;
        probes->attached_ms = uv_now(probes->loop);
        for (struct probed_check *c = LIST_FIRST(&probes->checks); c != NULL;
             c = LIST_NEXT(c, link))
                launch(c);
}

static void on_closed(uv_handle_t *handle)
{
        struct probes *probes = handle->data;

        close(probes->wake_fd);
        free(probes->probers);
        free(probes->shared);
        free(probes);
}

static void on_wake_closed(uv_handle_t *handle)
{
        struct probes *probes = handle->data;

        uv_close((uv_handle_t *)&probes->link_timer, on_closed);
}

void probes_destroy(struct probes *take_probes)
{
        if (take_probes == NULL)
                return;
        for (struct probed_check *c = LIST_FIRST(&take_probes->checks), *next; c != NULL;
             c = next) {
                next = LIST_NEXT(c, link);
                free_check(c);
        }
        next_hops_close(take_probes->next_hops);
        if (take_probes->shared != NULL) {
                uv_timer_stop(&take_probes->link_timer);
                uv_close((uv_handle_t *)&take_probes->wake, on_wake_closed);
        } else {
                free(take_probes);
        }
}
