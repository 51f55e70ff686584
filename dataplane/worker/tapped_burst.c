#include "dataplane/worker/tapped_burst.h"

#include <time.h>

#include "dataplane/capture/dissect.h"

uint64_t capture_now_ns(void)
{
        struct timespec now;

        clock_gettime(CLOCK_REALTIME, &now);
        return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static uint8_t set_ipv6(const struct in6_addr *address, struct capture_endpoint *out)
{
        const bool is_mapped = IN6_IS_ADDR_V4MAPPED(address);

        memcpy(out->address, address->s6_addr + (is_mapped ? 12 : 0), is_mapped ? 4 : 16);
        return is_mapped ? 4 : 6;
}

uint8_t capture_endpoint_of(const struct sockaddr_storage *address, struct capture_endpoint *out)
{
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)address;
        const struct sockaddr_in *in = (const struct sockaddr_in *)address;

        if (address->ss_family == AF_INET6) {
                *out = (struct capture_endpoint){.port = ntohs(in6->sin6_port)};
                return set_ipv6(&in6->sin6_addr, out);
        }
        *out = (struct capture_endpoint){.port = ntohs(in->sin_port)};
        memcpy(out->address, &in->sin_addr, sizeof(in->sin_addr));
        return 4;
}

struct capture_flow capture_datagram_flow(const struct capture_tap *tap,
                                          const struct port_retained *datagram)
{
        struct capture_flow flow = {.server = tap->listener};
        struct {
                char head[CMSG_LEN(0)];
                union {
                        struct in_pktinfo ipv4;
                        struct in6_pktinfo ipv6;
                };
        } control;

        flow.ip_version = capture_endpoint_of(&datagram->client, &flow.client);
        if (datagram->control_length == 0)
                return flow;
        // A socket on all addresses has the one that was asked in its only control message.
        memcpy(&control, datagram->control, sizeof(control));
        if (datagram->control_length >= CMSG_LEN(sizeof(control.ipv6)))
                set_ipv6(&control.ipv6.ipi6_addr, &flow.server);
        else
                memcpy(flow.server.address, &control.ipv4.ipi_spec_dst, sizeof(struct in_addr));
        return flow;
}

static void keep_query(struct tapped_burst *t, unsigned i, const struct worker_unit *u,
                       struct port_packet packet)
{
        const uint16_t length = packet.length < TAPPED_QUERY_MAX ? packet.length : TAPPED_QUERY_MAX;
        struct capture_record *record = &t->records[i];

        record->query = capture_bare_message(t->queries[i], length);
        record->query.cut_length = (uint16_t)(packet.length - length);
        if (record->has_frames) {
                memcpy(t->queries[i], packet.data, length);
                dissect_frame(&record->query, &record->flow);
                if (record->flow.server.port != u->host->dns_port)
                        record->query.message_offset = record->query.message_length = 0;
        } else {
                // Datagram ports retain by copying, which leaves the packet to its burst.
                struct port_retained copy = {.buffer = t->queries[i], .buffer_size = length};

                packet.length = length;
                (void)port_operations(u->queue)->retain(u->queue, &packet, &copy);
                record->flow = capture_datagram_flow(t->taps[0], &copy);
        }
}

static void offer(const struct tapped_burst *t, unsigned i, bool to_surveys)
{
        for (unsigned k = 0; k < t->tap_count; k++)
                if ((t->taps[k]->picked >> i & 1) != 0 &&
                    t->taps[k]->options->is_survey == to_surveys)
                        capture_tap_offer(t->taps[k], &t->records[i]);
}

void tapped_burst_keep(struct tapped_burst *t, struct capture_tap *taps,
                       const struct worker_unit *u, struct burst *b)
{
        const uint8_t worker = taps->worker;
        uint64_t now_ns;

        t->open = 0;
        t->tap_count = 0;
        do {
                t->taps[t->tap_count++] = taps;
                t->open |= capture_tap_pick(taps, b->count);
                taps = atomic_load_explicit(&taps->next, memory_order_acquire);
        } while (taps != NULL && t->tap_count < WORKER_TAP_MAX);
        if (t->open == 0)
                return;
        memset(b->drop_reasons, 0, sizeof(b->drop_reasons));
        now_ns = capture_now_ns();
        for (uint32_t set = t->open; set != 0; set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);

                t->records[i] = (struct capture_record){
                    .asked_ns = now_ns, .worker = worker, .has_frames = u->host != NULL};
                keep_query(t, i, u, b->packets[i]);
                offer(t, i, true);
        }
}

// returns  false for ARP, heartbeats, the kernel's frames and all else that is no DNS and no drop.
static bool set_outcome(struct capture_record *record, const struct burst *b, unsigned i)
{
        struct capture_flow back;

        if (b->fates[i] != BURST_SEND) {
                record->path = b->fates[i] == BURST_PUNT ? CAPTURE_SLOW : CAPTURE_FAST;
                record->drop_reason = dissect_drop_name(b->drop_reasons[i]);
                return record->drop_reason != NULL;
        }
        record->answer = capture_bare_message(b->packets[i].data, b->packets[i].length);
        if (record->has_frames)
                dissect_frame(&record->answer, &back);
        return record->query.message_length > 0;
}

void tapped_burst_record(struct tapped_burst *t, const struct burst *b)
{
        const uint64_t now_ns = t->open != 0 ? capture_now_ns() : 0;

        for (uint32_t set = t->open; set != 0; set &= set - 1) {
                const unsigned i = (unsigned)__builtin_ctz(set);

                if (b->fates[i] == BURST_PUNT && b->drop_reasons[i] != DROP_SLOW_FULL)
                        continue;
                t->open &= ~(1u << i);
                t->records[i].ended_ns = now_ns;
                if (set_outcome(&t->records[i], b, i))
                        offer(t, i, false);
        }
}
