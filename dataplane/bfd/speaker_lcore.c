// BFD in the frames of DPDK ports. A handler sees only frames that are no questions, so the path of
// those has no instruction more.

#include "dataplane/bfd/speaker_internal.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

// Between two runs of the sessions: 0.3 to 1 ms.
#define RUN_CYCLES (1u << 20)
// A worker that has packets reads the clock only once in so many turns.
#define BUSY_TURNS 16u
// So many full bursts in a row are a backlog as long as a small receive ring.
#define OVERLOAD_TURNS 8u

enum { MAC_SIZE = 6, IPV4_TTL_AT = 8, IPV4_SOURCE_AT = 12, IPV6_HOPS_AT = 7, IPV6_SOURCE_AT = 8 };

static uint64_t source_mac(const uint8_t *frame)
{
        uint64_t mac = 0;

        memcpy(&mac, frame + MAC_SIZE, MAC_SIZE);
        return mac;
}

// A router that is heard has shown its MAC with its packets, which may be authenticated.
static void learn_neighbour(const struct bfd_table *table, const struct frame_host *host,
                            const struct port_packet *p, const struct frame_info *info)
{
        for (const struct bfd_entry *e = table->entries; e < table->entries + table->count; e++)
                if (e->peer->link.vlan == host->vlan &&
                    frame_advertises(&e->peer->link, p->data, p->length, info) &&
                    !bfd_status_of(e->peer).is_heard)
                        atomic_store_explicit(&e->peer->mac, source_mac(p->data),
                                              memory_order_relaxed);
}

// returns  whether the frame is used up. Sessions of a routing daemon beside the agent go on to the
// kernel, as does what is no datagram for BFD.
static bool take_frame(struct bfd_lane *lane, const struct frame_host *host,
                       const struct port_packet *p)
{
        struct frame_host bfd_host = *host;
        struct bfd_arrival arrival;
        struct frame_info info;
        const uint8_t *ip, *addresses;
        size_t size;

        // The frame has to pass the same checks as a query's, on another port.
        bfd_host.dns_port = BFD_PORT;
        if (frame_classify(&bfd_host, p->data, p->length, p->capacity, p->checksums, &info) !=
            FRAME_DNS)
                return false;
        ip = p->data + info.l2_length;
        size = info.ip_version == 4 ? 4 : 16;
        addresses = ip + (size == 4 ? IPV4_SOURCE_AT : IPV6_SOURCE_AT);
        arrival = (struct bfd_arrival){.link = {.vlan = host->vlan, .ip_version = info.ip_version},
                                       .hop_limit = ip[size == 4 ? IPV4_TTL_AT : IPV6_HOPS_AT],
                                       .mac = source_mac(p->data),
                                       .payload = p->data + info.message_offset,
                                       .length = info.message_length};
        memcpy(arrival.link.remote, addresses, size);
        memcpy(arrival.link.local, addresses + size, size);
        return bfd_lane_receive(lane, &arrival) != BFD_DROP_NO_SESSION;
}

static uint32_t take(struct handler *self, const struct frame_host *host, struct burst *b,
                     uint32_t offered)
{
        struct bfd_lane *lane = (struct bfd_lane *)self;
        const struct bfd_table *table = bfd_table_of(lane->speaker);
        uint32_t taken = 0;

        for (; offered != 0 && table->count > 0; offered &= offered - 1) {
                const unsigned i = (unsigned)__builtin_ctz(offered);
                const struct port_packet *p = &b->packets[i];

                if (frame_may_be_for_port(p->data, p->length, &b->infos[i], BFD_PORT) &&
                    take_frame(lane, host, p)) {
                        b->fates[i] = BURST_DROP;
                        taken |= 1u << i;
                } else {
                        learn_neighbour(table, host, p, &b->infos[i]);
                }
        }
        return taken;
}

static bool send_frame(const struct bfd_peer *peer, uint8_t *frame, uint16_t length)
{
        struct port_queue *queue = peer->unit->queue;

        return port_operations(queue)->send_copies(
                   queue, &(struct port_packet){.data = frame, .length = length}, 1) == 1;
}

static bool send_packet(struct bfd_peer *peer, const uint8_t *payload, size_t length,
                        uint64_t now_us)
{
        const uint64_t mac = atomic_load_explicit(&peer->mac, memory_order_relaxed);
        struct frame_datagram datagram = {.source_port = peer->source_port,
                                          .destination_port = BFD_PORT,
                                          .traffic_class = BFD_TRAFFIC_CLASS,
                                          .hop_limit = BFD_HOP_LIMIT,
                                          .length = (uint16_t)length,
                                          .payload = payload};
        uint8_t frame[FRAME_HEADERS_MAX + BFD_PACKET_MAX];

        memcpy(datagram.source_mac, peer->unit->host->mac, MAC_SIZE);
        memcpy(datagram.destination_mac, &mac, MAC_SIZE);
        // A silent router may be passive, or have been replaced.
        if ((mac == 0 || peer->session.remote_discriminator == 0) && now_us >= peer->solicit_us) {
                peer->solicit_us = now_us + BFD_SLOW_INTERVAL_US;
                (void)send_frame(peer, frame,
                                 frame_write_solicitation(&peer->link, datagram.source_mac, frame));
        }
        if (mac == 0 ||
            !send_frame(peer, frame, frame_write_datagram(&peer->link, &datagram, frame)))
                return false;
        counter_add(&peer->sent, 1);
        return true;
}

static unsigned turn(struct handler *self, struct worker *w)
{
        struct bfd_lane *lane = (struct bfd_lane *)self;
        const uint64_t received = counter_read(&w->counters.received);
        uint64_t cycles;

        lane->full_turns = received - lane->received >= PORT_BURST_MAX ? lane->full_turns + 1 : 0;
        lane->received = received;
        if (lane->full_turns == OVERLOAD_TURNS) {
                lane->full_turns = 0;
                counter_add(&lane->overloads, 1);
        }
        if (w->idle.empty_turns == 0 && ++lane->turns % BUSY_TURNS != 0)
                return 0;
        cycles = worker_cycles();
        if (cycles - lane->turn_cycles >= RUN_CYCLES) {
                lane->turn_cycles = cycles;
                (void)bfd_lane_run(lane, bfd_now_us());
        }
        return 0;
}

void bfd_lcores_start(struct bfd_speaker *speaker, struct runtime *rt)
{
        while (runtime_lcore(rt, speaker->lane_count) != NULL)
                speaker->lane_count++;
        for (size_t i = 0; i < speaker->lane_count; i++) {
                struct bfd_lane *lane = &speaker->lanes[i];

                lane->handler =
                    (struct handler){.take = take, .turn = turn, .is_self_contained = true};
                lane->speaker = speaker;
                lane->worker = runtime_lcore(rt, i);
                lane->send = send_packet;
                worker_add_handler(lane->worker, &lane->handler);
        }
        if (speaker->lane_count > 0)
                runtime_add_udp_port(rt, BFD_PORT);
}

bool bfd_lcores_assign(struct bfd_speaker *speaker, struct bfd_peer *peer)
{
        for (size_t i = 0; i < speaker->lane_count; i++) {
                const struct worker *w = speaker->lanes[i].worker;

                for (const struct worker_unit *u = w->units; u < w->units + w->unit_count; u++) {
                        if (u->port_index == peer->port_index) {
                                peer->owner = &speaker->lanes[i];
                                peer->unit = u;
                                return true;
                        }
                }
        }
        return false;
}
