// The generator of bench/beats. A capture cannot stand in for it: each heartbeat is accepted once.
//
//   beat_load EAL-ARGUMENTS -- GRANTS FRAMES
//
// GRANTS has lines "kind slot generation key sequence"; the kind is 0 for a check, 1 for a host.
// FRAMES has the headers for each kind, then whole questions. Each line "kind datagrams-a-second
// asks milliseconds" on stdin runs a turn and is answered by "turn DATAGRAMS ANSWERS". With asks,
// questions fill the rest of the wire.

#include <inttypes.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>

#include "lictor/beat.h"

// With shorter bursts the generator waits for the rings' indexes, and the lcore for the generator.
#define BURST         128u
#define RING          1024u
#define HEADERS_SIZE  42u
#define QUESTION_SIZE 83u
#define QUESTIONS_MAX 32768u
#define SENDERS_MAX   (1u << 21)
#define SIGNED_BYTES  (160u << 20) // for the datagrams of one turn

enum kind { CHECK, HOST, KINDS };

static const uint16_t sizes[KINDS] = {LICTOR_BEAT_SIZE, LICTOR_BEAT_HOST_SIZE};

struct senders {
        size_t count, next;
        struct lictor_beat each[SENDERS_MAX];
};

struct generator {
        struct rte_mempool *pool;
        struct rte_mbuf *burst[BURST];
        unsigned sent; // of the burst
        unsigned kind; // of the turn
        size_t question_count, next_question;
        uint8_t headers[KINDS][HEADERS_SIZE];
        uint8_t questions[QUESTIONS_MAX][QUESTION_SIZE];
        struct senders senders[KINDS];
        uint8_t beats[SIGNED_BYTES];
};

static uint64_t now_us(void)
{
        return rte_rdtsc() / (rte_get_tsc_hz() / 1000000);
}

static void read_files(struct generator *g, const char *grants_path, const char *frames_path)
{
        FILE *grants = fopen(grants_path, "re"), *frames = fopen(frames_path, "re");
        uint32_t kind, slot, generation;
        uint64_t sequence;
        char key[33];

        if (grants == NULL || frames == NULL ||
            fread(g->headers, HEADERS_SIZE, KINDS, frames) != KINDS)
                rte_exit(1, "cannot read %s or %s\n", grants_path, frames_path);
        g->question_count = fread(g->questions, QUESTION_SIZE, QUESTIONS_MAX, frames);
        while (fscanf(grants, "%u %u %u %32s %" SCNu64, &kind, &slot, &generation, key,
                      &sequence) == 5) {
                struct senders *s = &g->senders[kind % KINDS];

                if (s->count == SENDERS_MAX ||
                    lictor_beat_init(&s->each[s->count++], slot, generation, key, sequence,
                                     now_us()) < 0)
                        rte_exit(1, "too many grants, or a bad key\n");
        }
        fclose(grants);
        fclose(frames);
        if (g->senders[CHECK].count == 0 || g->senders[HOST].count == 0 || g->question_count == 0)
                rte_exit(1, "no grants or no questions\n");
}

static void open_port(struct generator *g)
{
        const struct rte_eth_conf conf = {0};

        g->pool = rte_pktmbuf_pool_create("frames", 4095, 512, 0, RTE_MBUF_DEFAULT_BUF_SIZE, 0);
        if (g->pool == NULL || rte_eth_dev_configure(0, 1, 1, &conf) < 0 ||
            rte_eth_rx_queue_setup(0, 0, RING, 0, NULL, g->pool) < 0 ||
            rte_eth_tx_queue_setup(0, 0, RING, 0, NULL) < 0 || rte_eth_dev_start(0) < 0)
                rte_exit(1, "cannot open the port\n");
        g->sent = BURST;
}

// Before the turn, so that a heartbeat costs the generator no more than a question.
static void sign(struct generator *g, uint64_t count)
{
        struct senders *s = &g->senders[g->kind];
        uint8_t bitmap[LICTOR_BEAT_BITMAP_SIZE] = {0};
        const uint64_t time_us = now_us();

        if (count > SIGNED_BYTES / sizes[g->kind])
                rte_exit(1, "too many heartbeats for one turn\n");
        for (unsigned i = 0; i < LICTOR_BEAT_HOST_CHECKS; i++)
                lictor_beat_mark(bitmap, i, LICTOR_BEAT_PASSING);
        for (uint64_t i = 0; i < count; i++) {
                struct lictor_beat *sender = &s->each[(s->next + i) % s->count];
                uint8_t *out = g->beats + i * sizes[g->kind];

                if (g->kind == HOST)
                        lictor_beat_write_host(sender, time_us, bitmap, 0, out);
                else
                        lictor_beat_write(sender, time_us, LICTOR_BEAT_PASSING, 0, out);
        }
}

static void prefetch_for_write(const char *line)
{
#if defined(__x86_64__)
        // Compilers emit it only for newer processors than the build's baseline.
        __asm__ volatile("prefetchw %0" : : "m"(*line));
#else
        __builtin_prefetch(line, 1);
#endif
}

static void fill_burst(struct generator *g, uint64_t first_beat, uint64_t beat_count)
{
        if (rte_pktmbuf_alloc_bulk(g->pool, g->burst, BURST) < 0)
                rte_exit(1, "out of buffers\n");
        // The lcore has read these lines last; fetching them back one by one would set the pace.
        for (unsigned i = 0; i < BURST; i++)
                for (int line = -1; line < 2; line++)
                        prefetch_for_write(rte_pktmbuf_mtod(g->burst[i], char *) +
                                           (ptrdiff_t)line * RTE_CACHE_LINE_SIZE);
        for (unsigned i = 0; i < BURST; i++) {
                struct rte_mbuf *m = g->burst[i];
                uint8_t *frame = rte_pktmbuf_mtod(m, uint8_t *);

                if (i < beat_count) {
                        const uint16_t size = sizes[g->kind];

                        memcpy(frame, g->headers[g->kind], HEADERS_SIZE);
                        memcpy(frame + HEADERS_SIZE, g->beats + (first_beat + i) * size, size);
                        m->data_len = (uint16_t)(HEADERS_SIZE + size);
                } else {
                        memcpy(frame, g->questions[g->next_question], QUESTION_SIZE);
                        m->data_len = QUESTION_SIZE;
                        if (++g->next_question == g->question_count)
                                g->next_question = 0;
                }
                m->pkt_len = m->data_len;
        }
        g->sent = 0;
}

static void run_turn(struct generator *g, uint64_t beat_rate, bool asks, uint64_t length_us)
{
        uint64_t start_us, beats = 0, answers = 0;

        sign(g, length_us * beat_rate / 1000000);
        start_us = now_us();
        for (uint64_t time_us = start_us; time_us - start_us < length_us; time_us = now_us()) {
                const uint64_t owed = (time_us - start_us) * beat_rate / 1000000 - beats;
                struct rte_mbuf *received[2 * BURST];
                const uint16_t n = rte_eth_rx_burst(0, 0, received, 2 * BURST);

                rte_pktmbuf_free_bulk(received, n);
                answers += n;
                if (g->sent == BURST && (asks || owed >= BURST)) {
                        fill_burst(g, beats, owed);
                        beats += owed < BURST ? owed : BURST;
                }
                g->sent += rte_eth_tx_burst(0, 0, g->burst + g->sent, (uint16_t)(BURST - g->sent));
        }
        g->senders[g->kind].next += beats;
        printf("turn %" PRIu64 " %" PRIu64 "\n", beats, answers);
        fflush(stdout);
}

int main(int argc, char *argv[])
{
        static struct generator generator;
        const int used = rte_eal_init(argc, argv);
        unsigned beat_rate, asks, length_ms;

        if (used < 0 || argc - used != 3)
                rte_exit(2, "usage: beat_load EAL-ARGUMENTS -- GRANTS FRAMES\n");
        read_files(&generator, argv[used + 1], argv[used + 2]);
        open_port(&generator);
        while (scanf("%u %u %u %u", &generator.kind, &beat_rate, &asks, &length_ms) == 4 &&
               generator.kind < KINDS)
                run_turn(&generator, beat_rate, asks != 0, length_ms * UINT64_C(1000));
        return 0;
}
