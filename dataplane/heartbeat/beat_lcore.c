// Heartbeats on an lcore. Datagrams are copied aside and absorbed a batch at a time: among queries
// a burst holds only one or two, whose cache misses would not overlap with anything.

#include <stdlib.h>
#include <time.h>

#include "dataplane/heartbeat/beat_io.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

// Between two turns of the lane: about 0.1 ms.
#define TURN_CYCLES (1u << 18)
#define BATCH_MAX   32u

struct beat_handler {
        _Alignas(LICTOR_CACHE_LINE) struct handler handler;
        struct beat_lane *lane;
        uint64_t turn_cycles;
        bool has_work;
        unsigned count;
        struct beat_datagram batch[BATCH_MAX];
        uint8_t copies[BATCH_MAX][LICTOR_BEAT_SIZE];
};

struct beat_time beat_time_now(void)
{
        struct timespec monotonic, real;

        clock_gettime(CLOCK_MONOTONIC, &monotonic);
        clock_gettime(CLOCK_REALTIME_COARSE, &real);
        return (struct beat_time){
            .monotonic_ns = (uint64_t)monotonic.tv_sec * 1000000000 + (uint64_t)monotonic.tv_nsec,
            .unix_us = (uint64_t)real.tv_sec * 1000000 + (uint64_t)real.tv_nsec / 1000,
        };
}

__attribute__((noinline)) static void absorb_batch(struct beat_handler *h)
{
        beat_lane_set_time(h->lane, beat_time_now());
        beat_lane_absorb(h->lane, h->batch, h->count);
        h->count = 0;
}

static void absorb(struct handler *self, const uint8_t *data, uint16_t length)
{
        struct beat_handler *h = (struct beat_handler *)self;
        struct beat_datagram *datagram = &h->batch[h->count++];

        *datagram = (struct beat_datagram){data, length};
        beat_lane_prefetch(h->lane, datagram);
        if (length == LICTOR_BEAT_SIZE)
                datagram->data = memcpy(h->copies[h->count - 1], data, LICTOR_BEAT_SIZE);
        if (length != LICTOR_BEAT_SIZE || h->count == BATCH_MAX)
                absorb_batch(h);
}

__attribute__((flatten)) static uint32_t take(struct handler *self, const struct frame_host *host,
                                              struct burst *b, uint32_t offered)
{
        struct frame_host beat_host = *host;
        uint32_t taken = 0;

        // A heartbeat's frame has to pass the same checks as a query's, on another port.
        beat_host.dns_port = self->udp_port;
        for (; offered != 0; offered &= offered - 1) {
                const unsigned i = (unsigned)__builtin_ctz(offered);
                const struct port_packet *p = &b->packets[i];
                struct frame_info info;

                if (!frame_may_be_for_port(p->data, p->length, &b->infos[i], self->udp_port) ||
                    frame_classify(&beat_host, p->data, p->length, p->capacity, p->checksums,
                                   &info) != FRAME_DNS)
                        continue;
                absorb(self, p->data + info.message_offset, info.message_length);
                b->fates[i] = BURST_DROP;
                taken |= 1u << i;
        }
        return taken;
}

static unsigned turn(struct handler *self, struct worker *w)
{
        struct beat_handler *h = (struct beat_handler *)self;
        const uint64_t cycles = worker_cycles();

        (void)w;
        if (!h->has_work && cycles - h->turn_cycles < TURN_CYCLES)
                return 0;
        h->turn_cycles = cycles;
        absorb_batch(h);
        h->has_work = beat_lane_turn(h->lane);
        return h->has_work;
}

struct handler *beat_handler_create(struct beat_lane *lane, uint16_t port)
{
        struct beat_handler *h = aligned_alloc(LICTOR_CACHE_LINE, sizeof(*h));

        if (h == NULL)
                return NULL;
        *h = (struct beat_handler){
            .handler = {.take = take, .turn = turn, .absorb = absorb, .udp_port = port},
            .lane = lane};
        return &h->handler;
}
