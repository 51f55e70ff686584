// Whole frames through the worker's pipeline with no I/O: random A and SRV questions, half and
// half, for 100 k one-instance services (or as many as the argument says), bursts of frames in and
// frames to send out. Writes one JSON object a line on standard output, and what a person wants to
// see on standard error.
//
// The frames rotate through more buffers than the first-level cache holds, and new ones are written
// into all of them before each round, so that a burst finds its frames as far away as a NIC leaves
// them. Rounds are short: being scheduled away spoils few of them, and the median none.

#include "bench/micro/traffic.h"
#include "dataplane/dns/dns_zone.h"
#include "dataplane/table/svc_table.h"
#include "dataplane/worker/burst.h"

enum { ROUNDS = 1500, BUFFERS = 1024, SERVICES = 100000, CAPACITY = 2048, HOLES_MAX = 30 };

struct bench {
        struct svc_table *table;
        struct dns_zone *zone;
        struct dns_random random;
        struct traffic traffic;
        uint64_t draw;
        struct runtime_counters counters;
        struct burst burst;
        struct guard *guard;
        struct dns_message messages[BUFFERS];
        struct frame_info infos[BUFFERS];
        uint16_t lengths[BUFFERS];
        _Alignas(64) uint8_t buffers[BUFFERS * BUFFER_STRIDE];
};

static struct slices slices;

static uint8_t *frame_at(struct bench *b, size_t i)
{
        return b->buffers + i * BUFFER_STRIDE + BUFFER_HEADROOM;
}

static void receive(struct bench *b)
{
        for (size_t i = 0; i < BUFFERS; i++)
                b->lengths[i] = put_frame(frame_at(b, i), random_next(&b->draw), &b->traffic);
}

static struct dns_env env_of(struct bench *b)
{
        return (struct dns_env){.zone = b->zone,
                                .table = b->table,
                                .random = &b->random,
                                .now_s = NOW_S,
                                .transport = DNS_UDP};
}

// The stages apart from each other, then all of a burst at once as the worker runs them.

static void classify(struct bench *b)
{
        const struct frame_checksums unknown = {0};

        for (size_t i = 0; i < BUFFERS; i++)
                if (frame_classify(&host, frame_at(b, i), b->lengths[i], CAPACITY, unknown,
                                   &b->infos[i]) != FRAME_DNS)
                        die("classifying every frame as a question");
}

static void respond(struct bench *b)
{
        const struct dns_env env = env_of(b);

        for (size_t i = 0; i < BUFFERS; i += SVC_BURST_MAX) {
                dns_respond_burst(&env, &b->messages[i], SVC_BURST_MAX);
                svc_reader_quiescent();
        }
}

static void finish(struct bench *b)
{
        for (size_t i = 0; i < BUFFERS; i++)
                b->lengths[i] =
                    frame_finish_changed(&host, frame_at(b, i), &b->infos[i], b->messages[i].length,
                                         b->messages[i].sum_change);
}

static void answer(struct bench *b)
{
        const struct dns_env env = env_of(b);

        for (size_t i = 0; i < BUFFERS; i += PORT_BURST_MAX) {
                b->burst.count = PORT_BURST_MAX;
                for (size_t k = 0; k < PORT_BURST_MAX; k++)
                        b->burst.packets[k] = (struct port_packet){.data = frame_at(b, i + k),
                                                                   .length = b->lengths[i + k],
                                                                   .capacity = CAPACITY};
                burst_serve_frames(&b->burst, &host, &env, false, NULL, b->guard, &b->counters);
                if (b->burst.send_count != PORT_BURST_MAX)
                        die("answering every frame");
                for (size_t k = 0; k < PORT_BURST_MAX; k++)
                        b->lengths[i + k] = b->burst.packets[k].length;
                svc_reader_quiescent();
        }
}

static void set_messages(struct bench *b)
{
        for (size_t i = 0; i < BUFFERS; i++)
                b->messages[i] = (struct dns_message){
                    .data = frame_at(b, i) + b->infos[i].message_offset,
                    .length = b->infos[i].message_length,
                    .capacity = b->infos[i].message_max,
                };
}

static void time_stage(struct bench *b, void (*stage)(struct bench *b), bool timed)
{
        const uint64_t start = cycles_now();

        stage(b);
        if (timed)
                slices_add(&slices, cycles_now() - start);
}

// Cycles a frame of one stage; those before it run too, but out of the count.
static struct cycles measure_stage(struct bench *b, unsigned stage)
{
        for (unsigned round = 0; round < ROUNDS; round++) {
                receive(b);
                time_stage(b, classify, stage == 0);
                if (stage > 0) {
                        set_messages(b);
                        time_stage(b, respond, stage == 1);
                }
                if (stage > 1)
                        time_stage(b, finish, true);
        }
        return slices_result(&slices, BUFFERS);
}

static struct cycles measure_all(struct bench *b)
{
        for (unsigned round = 0; round < 2 * ROUNDS; round++) {
                receive(b);
                time_stage(b, answer, true);
        }
        return slices_result(&slices, BUFFERS);
}

static uint64_t time_round(struct bench *b, struct guard *guard)
{
        uint64_t start;

        b->guard = guard;
        receive(b);
        start = cycles_now();
        answer(b);
        return cycles_now() - start;
}

// The figures would say nothing if answers were wrong: a receiver must accept every frame.
static void check_answers(struct bench *b)
{
        const struct frame_checksums unknown = {0};

        receive(b);
        answer(b);
        for (size_t i = 0; i < BUFFERS; i++) {
                uint8_t *frame = frame_at(b, i);
                const uint8_t *ip = frame + IP_AT;
                struct frame_host client = {.mtu = 1500, .ipv4_count = 1, .ipv6_count = 1};
                struct frame_info info;

                memcpy(client.mac, frame, 6);
                memcpy(client.ipv4, ip + 16, 4);
                memcpy(client.ipv6, ip + 24, 16);
                client.dns_port = load_be16(ip + (b->traffic.is_ipv6 ? 40 : 20) + 2);
                if (frame_classify(&client, frame, b->lengths[i], CAPACITY, unknown, &info) !=
                        FRAME_DNS ||
                    load_be16(frame + info.message_offset + 6) != 1)
                        die("sending right answers");
        }
}

// All limits, set so high that all is counted and answered. Each hole denies half a client network.
static struct guard_rules *compile_limits(struct bench *b, unsigned holes)
{
        struct prefix prefixes[2 + HOLES_MAX] = {
            {flat_address_of(host.ipv4[0], true), PREFIX_MAPPED_BITS + 8, true},
            {flat_address_of(host.ipv6[0], false), 8, true}};
        const struct guard_settings settings = {.prefixes = prefixes,
                                                .prefix_count = 2 + holes,
                                                .client_rate = GUARD_RATE_MAX,
                                                .response_rate = GUARD_RATE_MAX,
                                                .amplification = 4,
                                                .ipv4_prefix = 24,
                                                .ipv6_prefix = 56,
                                                .cookies = true};
        struct guard_seed seed = {0};
        struct guard_rules *rules;

        for (unsigned i = 0; i < holes; i++) {
                uint8_t address[4] = {10, 0, 0, 128};

                store_be16(address + 1, (uint16_t)(i * NETWORKS / holes));
                prefixes[2 + i] =
                    (struct prefix){flat_address_of(address, true), PREFIX_MAPPED_BITS + 25, false};
        }
        for (size_t i = 0; i < ARRAY_LEN(seed.hash); i++)
                seed.hash[i] = random_next(&b->draw);
        rules = guard_rules_compile(&settings, &seed);
        if (rules == NULL)
                die("compiling the limits");
        return rules;
}

static const struct limits_case {
        const char *stage;
        unsigned holes;
        bool is_ipv6;
        unsigned cookie_size;
} limits_cases[] = {
    {.stage = "limits"},
    {.stage = "limits, 30 denied prefixes", .holes = HOLES_MAX},
    {.stage = "limits, IPv6", .is_ipv6 = true},
    {.stage = "limits, new cookies", .cookie_size = COOKIE_CLIENT_SIZE},
    {.stage = "limits, valid cookies", .cookie_size = COOKIE_SIZE},
};

// What the limits add. Rounds with and without them take turns, as the machine's speed drifts by
// more than that.
static struct cycles measure_limits(struct bench *b, const struct limits_case *c)
{
        static struct guard guard = {.now_s = NOW_S};
        struct guard_rules *rules = compile_limits(b, c->holes);
        const struct traffic usual = b->traffic;

        guard.rules = rules;
        b->traffic = (struct traffic){usual.names, c->is_ipv6, c->cookie_size, &rules->settings};
        b->guard = &guard;
        check_answers(b);
        for (unsigned round = 0; round < ROUNDS; round++) {
                uint64_t with, without;

                time_round(b, &guard);
                with = time_round(b, &guard);
                without = time_round(b, NULL);
                slices_add(&slices, with > without ? with - without : 0);
        }
        b->traffic = usual;
        free(rules);
        return slices_result(&slices, BUFFERS);
}

static void print_case(const struct bench *b, const char *stage, struct cycles cycles)
{
        printf("{\"bench\":\"frames\",\"names\":%" PRIu64
               ",\"stage\":\"%s\",\"cycles\":%.1f,\"cycles_p05\":%.1f}\n",
               b->traffic.names, stage, cycles.median, cycles.p05);
        fprintf(stderr, "%10" PRIu64 " names  %-26s %7.1f cycles a frame (p05 %.1f)\n",
                b->traffic.names, stage, cycles.median, cycles.p05);
}

int main(int argc, char **argv)
{
        static const char *const stages[] = {"classify", "respond", "finish"};
        static const struct lictor_zone zone = {.domain = "consul",
                                                .datacenter = "dc1",
                                                .soa = {3600, 600, 86400, 0},
                                                .udp_answer_limit = 3};
        static struct bench bench = {.draw = 88172645463325252u};

        bench.traffic.names = argc > 1 ? strtoull(argv[1], NULL, 10) : SERVICES;
        svc_reader_register();
        if (dns_zone_create(&zone, &bench.zone) < 0 || svc_table_create(0, &bench.table) < 0)
                die("creating the table");
        add_services(bench.table, bench.zone, 0, bench.traffic.names);
        check_answers(&bench);
        print_case(&bench, "all", measure_all(&bench));
        for (size_t i = 0; i < ARRAY_LEN(limits_cases); i++)
                print_case(&bench, limits_cases[i].stage, measure_limits(&bench, &limits_cases[i]));
        for (unsigned i = 0; i < ARRAY_LEN(stages); i++)
                print_case(&bench, stages[i], measure_stage(&bench, i));
        svc_table_destroy(bench.table);
        dns_zone_destroy(bench.zone);
        svc_reader_unregister();
        return 0;
}
