#include "dataplane/probe/prober.h"

#include <string.h>
#include <sys/eventfd.h>
#include <time.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

// A worker that has packets reads the clock only once in so many turns.
#define BUSY_TURNS 16u

static bool has_source(const struct frame_host *host, const struct probe_flow *flow)
{
        const bool is_ipv4 = flow->ip_version == 4;

        for (unsigned i = 0; i < (is_ipv4 ? host->ipv4_count : host->ipv6_count); i++)
                if (memcmp(is_ipv4 ? host->ipv4[i] : host->ipv6[i], flow->local,
                           is_ipv4 ? 4 : 16) == 0)
                        return true;
        return false;
}

static bool take_frame(struct probe_lane *lane, const struct frame_host *host,
                       struct port_packet *packet, uint8_t *fate)
{
        // The reader ignores the MACs, so a tag is skipped by beginning that much later.
        const size_t tag = host->vlan != 0 ? TRUNK_TAG_LENGTH : 0;
        struct probe_reply reply;
        enum probe_match match;

        if (!probe_read_reply(packet->data + tag, packet->length - tag, &reply) ||
            (host->is_confined && !has_source(host, &reply.flow)))
                return false;
        match = probe_slots_match(&lane->shared->slots, &reply);
        counter_add(&lane->counters.replies[match], 1);
        // These may belong to a socket of the kernel's, which also resets a late SYN-ACK.
        if (match == PROBE_FOREIGN || match == PROBE_BAD_COOKIE)
                return false;
        *fate = BURST_DROP;
        if (reply.flow.kind == PROBE_TCP && reply.outcome == PROBE_PASSED) {
                packet->length = trunk_push_tag(
                    packet->data, probe_write_reset(&reply, packet->data), host->vlan);
                *fate = BURST_SEND;
        }
        return true;
}

static uint32_t take(struct handler *self, const struct frame_host *host, struct burst *b,
                     uint32_t offered)
{
        struct prober *prober = (void *)self;
        uint32_t taken = 0;

        for (; offered != 0; offered &= offered - 1) {
                const unsigned i = (unsigned)__builtin_ctz(offered);
                struct port_packet *packet = &b->packets[i];

                if (packet->length >= sizeof(host->mac) &&
                    memcmp(packet->data, host->mac, sizeof(host->mac)) == 0 &&
                    take_frame(&prober->lane, host, packet, &b->fates[i]))
                        taken |= 1u << i;
        }
        return taken;
}

// Sends the leading probes that leave by the same queue. returns  how many those are.
static unsigned send_run(struct probe_lane *lane, struct probe *const probes[], unsigned count)
{
        const struct worker_unit *unit = probes[0]->target->unit;
        uint8_t bytes[PROBE_VISITS_MAX][PROBE_FRAME_MAX + TRUNK_TAG_LENGTH];
        struct port_packet frames[PROBE_VISITS_MAX];
        unsigned n = 0, sent;

        do {
                const struct probe *p = probes[n];
                const uint64_t mac =
                    atomic_load_explicit(p->target->next_hop, memory_order_relaxed);

                frames[n] = (struct port_packet){.data = bytes[n]};
                frames[n].length = probe_write_request(&p->flow, p->cookie, unit->host->mac,
                                                       (const uint8_t *)&mac, bytes[n]);
                frames[n].length = trunk_push_tag(bytes[n], frames[n].length, p->target->vlan);
                n++;
        } while (n < count && probes[n]->target->unit == unit);
        sent = port_operations(unit->queue)->send_copies(unit->queue, frames, n);
        for (unsigned i = 0; i < n; i++)
                probe_lane_sent(lane, probes[i], i < sent);
        return n;
}

static unsigned turn(struct handler *self, struct worker *w)
{
        struct prober *prober = (void *)self;
        struct probe_lane *lane = &prober->lane;
        struct probe *due[PROBE_VISITS_MAX];
        const uint64_t received = counter_read(&w->counters.received);
        unsigned count;

        probe_lane_note_load(lane, received - prober->received >= PORT_BURST_MAX);
        prober->received = received;
        if (!probe_lane_is_behind(lane)) {
                struct timespec now;

                if (w->idle.empty_turns == 0 && ++prober->turns % BUSY_TURNS != 0)
                        return 0;
                clock_gettime(CLOCK_MONOTONIC, &now);
                probe_lane_advance(lane,
                                   (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec);
        }
        count = probe_lane_collect(lane, due);
        for (unsigned done = 0; done < count;)
                done += send_run(lane, due + done, count - done);
        if (probe_lane_is_behind(lane))
                return 1;
        // One system call for all the edges of a millisecond.
        if (lane->has_news) {
                lane->has_news = false;
                (void)eventfd_write(prober->wake_fd, 1);
        }
        return 0;
}

void prober_init(struct prober *prober, struct probe_shared *shared, int wake_fd, uint64_t seed)
{
        prober->handler = (struct handler){.take = take, .turn = turn};
        prober->wake_fd = wake_fd;
        prober->turns = 0;
        prober->received = 0;
        probe_lane_init(&prober->lane, shared, seed);
}

void prober_count(const struct prober *prober, struct probe_counters *sum)
{
        const struct probe_counters *own = &prober->lane.counters;

        sum->sent += counter_read(&own->sent);
        sum->delayed += counter_read(&own->delayed);
        sum->inconclusive += counter_read(&own->inconclusive);
        sum->edges += counter_read(&own->edges);
        for (unsigned i = 0; i < PROBE_OUTCOME_COUNT; i++)
                sum->results[i] += counter_read(&own->results[i]);
        for (unsigned i = 0; i < PROBE_MATCH_COUNT; i++)
                sum->replies[i] += counter_read(&own->replies[i]);
}
