#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "dataplane/port/thread.h"
#include "dataplane/runtime/dpdk_port.h"
#include "dataplane/runtime/network_change.h"
#include "dataplane/runtime/runtime_internal.h"

#define ANNOUNCE_PAUSE_MS   2u // between the networks of a port
#define FAILURES_UNTIL_TOLD 3u
#define STATISTICS_MS       2000u
// Queues that have stopped show only when there is something to send.
#define SILENCE_MS 30000u
// A driver may wait for a peer that hangs.
#define STOP_TIMEOUT_MS 3000

static uint64_t monotonic_ms(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

static void note_claim(struct runtime *rt, const struct worker_claim *claim)
{
        const uint8_t *mac = claim->mac;
        char address[INET6_ADDRSTRLEN];

        inet_ntop(claim->is_ipv4 ? AF_INET : AF_INET6, claim->address, address, sizeof(address));
        for (unsigned i = 0; i < rt->port_count; i++) {
                struct dpdk_port *p = rt->ports[i];

                if (&p->host != claim->host)
                        continue;
                p->is_claimed = true;
                pthread_mutex_lock(&rt->port_recovery.lock);
                snprintf(p->status.claim, sizeof(p->status.claim),
                         "address=%s mac=%02x:%02x:%02x:%02x:%02x:%02x", address, mac[0], mac[1],
                         mac[2], mac[3], mac[4], mac[5]);
                pthread_mutex_unlock(&rt->port_recovery.lock);
        }
}

static struct worker *worker_of(const struct runtime *rt, const struct port_queue *queue)
{
        for (unsigned w = 0; w < rt->worker_count; w++)
                for (unsigned u = 0; u < rt->workers[w].worker->unit_count; u++)
                        if (rt->workers[w].worker->units[u].queue == queue)
                                return rt->workers[w].worker;
        abort();
}

// Groups come first: a switch that snoops would withhold the answers to the announcements.
// returns  whether more may be waiting.
static bool announce(const struct runtime *rt, struct dpdk_port *p)
{
        struct port_queue *queue = dpdk_port_queue(p, 0);
        struct worker *w = worker_of(rt, queue);
        struct frame_announcement reports[FRAME_ANNOUNCEMENT_MAX];
        unsigned count;

        if (p->announce_timer.link != ANNOUNCE_TIMER_UP ||
            (p->wire != NULL && !ethdev_port_has_neighbours(p->wire)))
                return false;
        if (worker_has_errand(w))
                return true;
        count = multicast_write_reports(&p->multicast, monotonic_ms(), reports);
        if (count > 0)
                worker_give_errand(w, queue, reports, count);
        else if (p->unannounced > 0)
                p->unannounced -=
                    worker_announce(w, queue, &p->networks.set->trunk.hosts[p->unannounced - 1]);
        return count > 0 || p->unannounced > 0;
}

static void hear_multicast(struct runtime *rt)
{
        uint64_t solicited[RUNTIME_PORT_MAX] = {0};
        struct multicast_query query;

        for (unsigned w = 0; w < rt->worker_count; w++) {
                struct multicast_listener *listener = rt->workers[w].listener;

                if (listener == NULL)
                        continue;
                for (unsigned n = 0;
                     n < MULTICAST_QUERY_MAX && multicast_listener_take(listener, &query); n++)
                        multicast_ask(&rt->ports[query.port_index]->multicast, &query,
                                      monotonic_ms(), (uint32_t)worker_cycles());
                for (unsigned i = 0; i < rt->port_count; i++)
                        solicited[i] += counter_read(&listener->solicited[i]);
        }
        pthread_mutex_lock(&rt->port_recovery.lock);
        for (unsigned i = 0; i < rt->port_count; i++)
                rt->ports[i]->status.solicited = solicited[i];
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

// To wait for a device is no failure, and one that is being taken away may fail once or twice.
static void note_reopening(struct runtime *rt, struct dpdk_port *p, int code, const char *text,
                           uint64_t *count)
{
        if (code == -EAGAIN)
                return;
        p->failures = code < 0 ? p->failures + 1 : 0;
        pthread_mutex_lock(&rt->port_recovery.lock);
        snprintf(p->status.problem, sizeof(p->status.problem), "%s",
                 p->failures >= FAILURES_UNTIL_TOLD ? text : "");
        *count += code >= 0;
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

static void break_silence(struct dpdk_port *p, const struct ethdev_status *device, uint64_t now_ms)
{
        uint64_t heard = 0;

        for (unsigned i = 0; i < device->queue_count; i++)
                heard += device->received[i];
        if (heard == p->heard && now_ms < p->silent_ms)
                return;
        if (heard == p->heard && device->is_card)
                announce_timer_renew(&p->announce_timer);
        p->heard = heard;
        p->silent_ms = now_ms + SILENCE_MS;
}

static void keep_device(struct runtime *rt, struct dpdk_port *p, uint64_t now_ms)
{
        const unsigned active = ethdev_port_keep(p->wire, now_ms);
        struct ethdev_status device;

        // Switches have to learn by which member the port is reached now.
        if (active != p->status.active_members) {
                announce_timer_renew(&p->announce_timer);
                p->must_guard = true;
                p->has_destinations = false;
        }
        ethdev_port_status(p->wire, &device);
        break_silence(p, &device, now_ms);
        pthread_mutex_lock(&rt->port_recovery.lock);
        p->status.active_members = active;
        p->status.device = device;
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

static void read_statistics(struct runtime *rt, struct dpdk_port *p, uint64_t now_ms)
{
        struct ethdev_statistic statistics[ETHDEV_STATISTIC_MAX];
        const unsigned count = ethdev_port_statistics(p->wire, statistics);

        p->statistics_ms = now_ms + STATISTICS_MS;
        pthread_mutex_lock(&rt->port_recovery.lock);
        memcpy(p->statistics, statistics, count * sizeof(*statistics));
        p->statistic_count = count;
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

static void keep_wire(struct runtime *rt, struct dpdk_port *p)
{
        char text[sizeof(p->status.problem)] = "";
        const struct port_error error = {.text = text, .size = sizeof(text)};
        const bool was_up = p->announce_timer.link == ANNOUNCE_TIMER_UP;
        uint64_t now_ms = monotonic_ms();
        int ret;

        switch (announce_timer_step(&p->announce_timer, now_ms, dpdk_port_link(p), p->is_claimed)) {
        case ANNOUNCE_TIMER_ANNOUNCE:
                if (p->wire == NULL || ethdev_port_has_neighbours(p->wire))
                        p->unannounced = p->networks.set->count;
                break;
        case ANNOUNCE_TIMER_REOPEN:
                ret = dpdk_port_reopen(p, &error);
                if (ret < 0 && p->status.device.is_card)
                        announce_timer_postpone_card(&p->announce_timer, monotonic_ms());
                else if (ret < 0 && ret != -EAGAIN)
                        announce_timer_postpone(&p->announce_timer, monotonic_ms());
                note_reopening(rt, p, ret, text, &p->status.reopened);
                break;
        case ANNOUNCE_TIMER_REST:
                break;
        }
        p->is_claimed = false;
        // A switch forgets the groups of a link that goes down.
        if (!was_up && p->announce_timer.link == ANNOUNCE_TIMER_UP)
                p->has_destinations = false;
        pthread_mutex_lock(&rt->port_recovery.lock);
        p->status.is_up = p->announce_timer.link == ANNOUNCE_TIMER_UP;
        p->status.is_contested = announce_timer_is_contested(&p->announce_timer, now_ms);
        p->status.losses = p->announce_timer.losses;
        pthread_mutex_unlock(&rt->port_recovery.lock);
}

// returns  how many interfaces were made anew, or a negative errno.
static int complete_kernel(struct dpdk_port *p, const struct port_error *error)
{
        const bool is_gone =
            p->kernel != NULL && ethdev_port_link(p->kernel) == ANNOUNCE_TIMER_GONE;
        int ret = is_gone ? ethdev_port_reopen(p->kernel, error) : 0;

        if (is_gone)
                p->networks.set->states[0].is_complete = false;
        if (ret == 0 && p->must_guard) {
                ret = port_guards_open(&p->guards, p->networks.set, error);
                p->must_guard = ret < 0;
        }
        if (ret == 0)
                ret = networks_complete(&p->networks, error);
        return ret < 0 ? ret : ret + is_gone;
}

static void keep_networks(struct runtime *rt, struct dpdk_port *p)
{
        char text[sizeof(p->status.problem)] = "";
        const struct port_error error = {.text = text, .size = sizeof(text)};
        int ret;

        if (monotonic_ms() < p->kernel_presence.reopen_ms)
                return;
        ret = complete_kernel(p, &error);
        if (p->wire != NULL && ethdev_port_join_vlans(p->wire, &p->networks.set->trunk, &error) < 0)
                ret = -EPERM;
        if (ret == 0 && !p->is_kernel_incomplete)
                return;
        p->is_kernel_incomplete = ret < 0;
        if (ret < 0)
                announce_timer_postpone(&p->kernel_presence, monotonic_ms());
        note_reopening(rt, p, ret, text, &p->status.kernel_reopened);
}

static void keep_port(struct runtime *rt, struct dpdk_port *p)
{
        const uint64_t now_ms = monotonic_ms();
        const bool reads_statistics = p->wire != NULL && now_ms >= p->statistics_ms;

        if (p->wire != NULL)
                keep_device(rt, p, now_ms);
        keep_wire(rt, p);
        keep_networks(rt, p);
        runtime_keep_destinations(rt, p, reads_statistics);
        if (reads_statistics)
                read_statistics(rt, p, now_ms);
}

// returns  the milliseconds until the next look.
static long look(struct runtime *rt)
{
        long pause_ms = ANNOUNCE_TIMER_STEP_MS;
        struct worker_claim claim;

        network_changes_run(rt);
        for (unsigned i = 0; i < rt->worker_count; i++)
                if (worker_take_claim(rt->workers[i].worker, &claim))
                        note_claim(rt, &claim);
        for (unsigned i = 0; i < rt->port_count; i++)
                keep_port(rt, rt->ports[i]);
        hear_multicast(rt);
        for (unsigned i = 0; i < rt->port_count; i++)
                if (announce(rt, rt->ports[i]))
                        pause_ms = ANNOUNCE_PAUSE_MS;
        return pause_ms;
}

static struct timespec after_ms(long ms)
{
        struct timespec at;

        clock_gettime(CLOCK_MONOTONIC, &at);
        at.tv_nsec += ms % 1000 * 1000000;
        at.tv_sec += ms / 1000 + at.tv_nsec / 1000000000;
        at.tv_nsec %= 1000000000;
        return at;
}

static void *keep(void *argument)
{
        struct runtime *rt = argument;
        struct runtime_port_recovery *k = &rt->port_recovery;

        pthread_mutex_lock(&k->lock);
        while (!k->must_stop || k->changes != NULL) {
                struct timespec next;

                pthread_mutex_unlock(&k->lock);
                next = after_ms(look(rt));
                pthread_mutex_lock(&k->lock);
                if (!k->must_stop && k->changes == NULL)
                        pthread_cond_timedwait(&k->wake, &k->lock, &next);
        }
        k->has_ended = true;
        pthread_cond_signal(&k->wake);
        pthread_mutex_unlock(&k->lock);
        return NULL;
}

int runtime_port_recovery_start(struct runtime *rt, const struct port_error *error)
{
        struct runtime_port_recovery *k = &rt->port_recovery;
        pthread_condattr_t monotonic;
        int ret;

        pthread_mutex_init(&k->lock, NULL);
        pthread_condattr_init(&monotonic);
        pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
        pthread_cond_init(&k->wake, &monotonic);
        pthread_condattr_destroy(&monotonic);
        ret = thread_start(&k->thread, NULL, "port-keeper", keep, rt);
        if (ret < 0)
                return port_fail(error, ret, "dataplane: no thread to keep the ports: %s",
                                 strerror(-ret));
        k->is_running = true;
        return 0;
}

bool runtime_port_recovery_stop(struct runtime *rt)
{
        struct runtime_port_recovery *k = &rt->port_recovery;
        const struct timespec deadline = after_ms(STOP_TIMEOUT_MS);
        bool has_ended;

        if (!k->is_running)
                return true;
        pthread_mutex_lock(&k->lock);
        k->must_stop = true;
        pthread_cond_signal(&k->wake);
        while (!k->has_ended && pthread_cond_timedwait(&k->wake, &k->lock, &deadline) == 0)
                ;
        has_ended = k->has_ended;
        pthread_mutex_unlock(&k->lock);
        return has_ended && pthread_join(k->thread, NULL) == 0;
}

bool runtime_port_status(struct runtime *rt, size_t index, struct runtime_port_status *out)
{
        if (index >= rt->port_count || !rt->port_recovery.is_running)
                return false;
        pthread_mutex_lock(&rt->port_recovery.lock);
        *out = rt->ports[index]->status;
        pthread_mutex_unlock(&rt->port_recovery.lock);
        return true;
}

unsigned runtime_port_statistics(struct runtime *rt, size_t index,
                                 struct ethdev_statistic out[ETHDEV_STATISTIC_MAX])
{
        unsigned count;

        if (index >= rt->port_count || !rt->port_recovery.is_running)
                return 0;
        pthread_mutex_lock(&rt->port_recovery.lock);
        count = rt->ports[index]->statistic_count;
        memcpy(out, rt->ports[index]->statistics, count * sizeof(*out));
        pthread_mutex_unlock(&rt->port_recovery.lock);
        return count;
}
