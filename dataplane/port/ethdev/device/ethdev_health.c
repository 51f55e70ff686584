// Watches an open device: its events, what it loses, and whether its queues still move.

#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataplane/port/ethdev/device/ethdev_events.h"
#include "dataplane/port/ethdev/ethdev_internal.h"

// A VF has to ask its PF for statistics, and waits for the answer.
#define SAMPLE_INTERVAL_MS 1000u
#define STALLED_SAMPLES    3u

// A counter falls when its device is reset, or a member leaves its bond.
static uint64_t growth(uint64_t now, uint64_t *before)
{
        const uint64_t grown = now > *before ? now - *before : 0;

        *before = now;
        return grown;
}

// returns  how many frames the device had no room for.
static uint64_t count_losses(struct ethdev_port *p, const struct rte_eth_stats *stats)
{
        const uint64_t totals[PORT_LOSS_COUNT] = {
            [PORT_LOSS_RING_FULL] = stats->imissed,
            [PORT_LOSS_NO_BUFFERS] = stats->rx_nombuf,
            [PORT_LOSS_RECEIVE_ERROR] = stats->ierrors,
            // Virtual devices count here what they refuse, which the worker has counted already.
            [PORT_LOSS_SEND_ERROR] = p->status.is_card ? stats->oerrors : 0,
        };
        uint64_t missed = 0;

        for (unsigned i = 0; i < PORT_LOSS_COUNT; i++) {
                const uint64_t grown = growth(totals[i], &p->health.totals[i]);
                // net_tap has one receive error: a frame that is longer than its buffer.
                const bool is_oversized =
                    i == PORT_LOSS_RECEIVE_ERROR && p->backing.kind == BACKING_TAP;

                __atomic_fetch_add(is_oversized ? &p->queues[0].base.oversized : &p->status.lost[i],
                                   grown, __ATOMIC_RELAXED);
                missed += i == PORT_LOSS_RING_FULL || i == PORT_LOSS_NO_BUFFERS ? grown : 0;
        }
        return missed;
}

static uint64_t queue_growth(const uint64_t *counter, uint64_t *before)
{
        return growth(__atomic_load_n(counter, __ATOMIC_RELAXED), before);
}

// A ring that overflows because its lcore is slow or was held up shows as a backlog, or as a lack
// of polls. If the card drops frames without either, a queue that yields nothing has stopped.
// Beside queues that work it must have worked too: RSS may leave one idle while the bus is the
// limit, and resets would then never end.
static bool has_receiving_stalled(struct ethdev_port *p, uint64_t missed)
{
        struct ethdev_health *h = &p->health;
        bool is_silent[ETHDEV_QUEUE_MAX], are_all_silent = true;
        bool is_unexplained = missed > 0, has_stalled = false;

        for (unsigned i = 0; i < p->queue_count; i++) {
                const struct ethdev_progress *now = &p->queues[i].progress;
                struct ethdev_progress *before = &h->progress[i];

                is_unexplained &= queue_growth(&now->polls, &before->polls) > 0;
                is_unexplained &= queue_growth(&now->backlogs, &before->backlogs) == 0;
                is_silent[i] = queue_growth(&now->received, &before->received) == 0;
                are_all_silent &= is_silent[i];
                h->has_received[i] |= !is_silent[i];
        }
        for (unsigned i = 0; i < p->queue_count; i++) {
                const bool is_starved =
                    is_unexplained && is_silent[i] && (are_all_silent || h->has_received[i]);

                h->starved[i] = is_starved ? h->starved[i] + 1 : 0;
                has_stalled |= h->starved[i] >= STALLED_SAMPLES;
        }
        return has_stalled;
}

// A ring stays full, or the card takes frames and counts none as sent.
static bool has_sending_stalled(struct ethdev_port *p, uint64_t departed)
{
        struct ethdev_health *h = &p->health;
        bool is_blocked = false;
        uint64_t accepted = 0;

        for (unsigned i = 0; i < p->queue_count; i++) {
                const struct ethdev_progress *now = &p->queues[i].progress;
                struct ethdev_progress *before = &h->progress[i];
                const uint64_t taken = queue_growth(&now->accepted, &before->accepted);

                if (queue_growth(&now->refused, &before->refused) > 0 || taken > 0)
                        h->blocked[i] = taken > 0 ? 0 : h->blocked[i] + 1;
                is_blocked |= h->blocked[i] >= STALLED_SAMPLES;
                accepted += taken;
        }
        h->counts_departures |= departed > 0;
        h->unsent = departed > 0 ? 0 : h->unsent + (accepted > 0 && h->counts_departures);
        return is_blocked || h->unsent >= STALLED_SAMPLES;
}

static enum ethdev_fault find_stall(struct ethdev_port *p, uint64_t missed, uint64_t departed)
{
        const bool is_mute = has_sending_stalled(p, departed);

        if (has_receiving_stalled(p, missed))
                return ETHDEV_FAULT_RX_STALLED;
        return is_mute ? ETHDEV_FAULT_TX_STALLED : ETHDEV_FAULT_NONE;
}

static void forget_stalls(struct ethdev_health *h)
{
        h->unsent = 0;
        memset(h->starved, 0, sizeof(h->starved));
        memset(h->blocked, 0, sizeof(h->blocked));
}

static enum ethdev_fault sample(struct ethdev_port *p)
{
        struct rte_eth_link link = {0};
        struct rte_eth_stats stats;
        enum ethdev_fault fault;
        uint64_t missed;

        if (rte_eth_dev_is_removed(p->id))
                return ETHDEV_FAULT_REMOVED;
        if (rte_eth_stats_get(p->id, &stats) < 0)
                return ETHDEV_FAULT_NONE;
        missed = count_losses(p, &stats);
        if (!p->status.is_card)
                return ETHDEV_FAULT_NONE;
        fault = find_stall(p, missed, growth(stats.opackets + stats.oerrors, &p->health.departed));
        if (rte_eth_link_get_nowait(p->id, &link) < 0 || link.link_status != RTE_ETH_LINK_UP) {
                p->status.speed_mbps = 0;
                forget_stalls(&p->health);
                return ETHDEV_FAULT_NONE;
        }
        p->status.speed_mbps = link.link_speed != RTE_ETH_SPEED_NUM_UNKNOWN ? link.link_speed : 0;
        return fault;
}

void ethdev_health_begin(struct ethdev_port *p)
{
        struct rte_eth_stats stats = {0};

        // Not every driver begins at zero.
        (void)rte_eth_stats_get(p->id, &stats);
        p->health.totals[PORT_LOSS_RING_FULL] = stats.imissed;
        p->health.totals[PORT_LOSS_NO_BUFFERS] = stats.rx_nombuf;
        p->health.totals[PORT_LOSS_RECEIVE_ERROR] = stats.ierrors;
        p->health.totals[PORT_LOSS_SEND_ERROR] = stats.oerrors;
        p->health.departed = stats.opackets + stats.oerrors;
        p->health.fault = ETHDEV_FAULT_NONE;
        p->health.was_down = false;
        for (unsigned i = 0; i < p->queue_count; i++) {
                (void)queue_growth(&p->queues[i].progress.received,
                                   &p->health.progress[i].received);
                p->health.has_received[i] = false;
        }
        forget_stalls(&p->health);
}

// The interrupt that tells of a PF's reset is lost if the reset has cleared the VF's vectors.
static bool has_link_returned(struct ethdev_port *p)
{
        struct rte_eth_link link;
        const bool was_down = p->health.was_down;

        if (rte_eth_link_get_nowait(p->id, &link) == 0)
                p->health.was_down = link.link_status == RTE_ETH_LINK_DOWN;
        return was_down && !p->health.was_down;
}

void ethdev_health_check(struct ethdev_port *p, uint64_t now_ms)
{
        struct ethdev_health *h = &p->health;

        if (h->fault != ETHDEV_FAULT_NONE)
                return;
        h->fault = ethdev_events_fault(p->id);
        if (h->fault == ETHDEV_FAULT_NONE && ethdev_events_is_recovering(p->id)) {
                forget_stalls(h);
                return;
        }
        if (ethdev_events_take_recovery(p->id))
                ethdev_filters_forget(p);
        if (h->fault == ETHDEV_FAULT_NONE && p->card != NULL && p->card->resets_with_link &&
            has_link_returned(p))
                h->fault = ETHDEV_FAULT_RESET;
        if (h->fault == ETHDEV_FAULT_NONE &&
            (now_ms >= h->sample_ms || p->backing.kind == BACKING_TAP)) {
                h->sample_ms = now_ms + SAMPLE_INTERVAL_MS;
                h->fault = sample(p);
        }
        if (h->fault != ETHDEV_FAULT_NONE) {
                p->status.last_fault = h->fault;
                p->status.faults++;
        }
}

bool ethdev_is_usable(const struct ethdev_port *p)
{
        return p->is_started && p->health.fault == ETHDEV_FAULT_NONE &&
               !ethdev_events_is_recovering(p->id);
}

// Drivers repeat some names, which would make two metrics of one.
static unsigned add_statistic(struct ethdev_statistic out[], unsigned count, const char *name,
                              uint64_t value)
{
        if (value == 0 || count == ETHDEV_STATISTIC_MAX || strlen(name) >= sizeof(out->name))
                return count;
        for (unsigned i = 0; i < count; i++)
                if (strcmp(out[i].name, name) == 0)
                        return count;
        memcpy(out[count].name, name, strlen(name) + 1);
        out[count].value = value;
        return count + 1;
}

unsigned ethdev_port_statistics(const struct ethdev_port *port,
                                struct ethdev_statistic out[ETHDEV_STATISTIC_MAX])
{
        const int n = ethdev_is_usable(port) ? rte_eth_xstats_get_names(port->id, NULL, 0) : 0;
        struct rte_eth_xstat_name *names;
        struct rte_eth_xstat *values;
        unsigned count = 0;

        if (n <= 0)
                return 0;
        names = calloc((size_t)n, sizeof(*names));
        values = calloc((size_t)n, sizeof(*values));
        if (names != NULL && values != NULL &&
            rte_eth_xstats_get_names(port->id, names, (unsigned)n) == n &&
            rte_eth_xstats_get(port->id, values, (unsigned)n) == n)
                for (int i = 0; i < n; i++)
                        if (values[i].id < (uint64_t)n)
                                count = add_statistic(out, count, names[values[i].id].name,
                                                      values[i].value);
        free(names);
        free(values);
        return count;
}
