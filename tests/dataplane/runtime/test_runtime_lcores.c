// Many lcores on two processors, with the real table and responder. The port is DPDK's net_ring.
// The test's thread is the other end of its rings, the table's writer and the slow path.

#include <assert.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <rte_eth_ring.h>
#include <rte_ethdev.h>
#include <stdio.h>

#include "dataplane/plane/plane.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/runtime/runtime.h"
#include "dataplane/table/sanitizer.h"
#include "lictor/bytes.h"
#include "lictor/random.h"
#include "tests/dataplane/packet/frame_builder.h"

enum {
        LCORE_MAX = 8,
        QUESTIONS = 2048, // of each lcore
        WINDOW = 256,     // unanswered on a queue
        SERVICES = 64,
        NEW_NAMES = 32768, // more than an empty table has room for
        MESSAGE_AT = 42,
        TYPE_A = 1,
        TYPE_SRV = 33,
};

static_assert(WINDOW <= SLOW_PENDING_MAX, "the slow path is never full");
static_assert(LCORE_MAX * QUESTIONS <= 1 << 16, "a question's DNS id is its number");

enum kind { ASK_A, ASK_SRV, ASK_UNKNOWN, ASK_FOREIGN, KIND_COUNT };

// Foreign names take the slow path, which has no recursor.
static const uint8_t rcodes[KIND_COUNT] = {[ASK_UNKNOWN] = 3, [ASK_FOREIGN] = 2};

struct question {
        enum kind kind;
        uint8_t service;
        uint16_t version; // of the service when it was asked for
        bool is_answered;
};

struct queue {
        unsigned asked, answered, foreign;
        unsigned by_rcode[16];
};

static struct lictor_dataplane *dp;
static struct runtime *rt;
static struct rte_mempool *pool;
static struct rte_ring *to_lcore[LCORE_MAX], *from_lcore[LCORE_MAX];
static struct queue queues[LCORE_MAX];
static struct question questions[LCORE_MAX * QUESTIONS];
static uint16_t versions[SERVICES];
static uint64_t seed = 88172645463325252u;

// The address names service and version, and the port repeats the version: a torn answer shows.
static void set_service(const char *name, uint8_t service, uint16_t version)
{
        const struct lictor_address ip = {4,
                                          {10, service, (uint8_t)(version >> 8), (uint8_t)version}};
        const struct lictor_instance instance = {
            .node = "n", .ipv4 = ip, .any = ip, .port = version};
        const struct lictor_service set = {
            .name = name, .tag = "", .instances = &instance, .instance_count = 1};

        cr_assert_eq(lictor_service_set(dp, &set), 0);
}

// Replaces a service that is asked for. Other names come and go, so that the table grows meanwhile.
static void change_table(unsigned new_names)
{
        static unsigned count, added;
        const uint8_t service = count % SERVICES;
        char name[32];

        snprintf(name, sizeof(name), "s%03u", service);
        set_service(name, service, ++versions[service]);
        for (unsigned i = 0; i < new_names; i++) {
                snprintf(name, sizeof(name), "other%u", added++);
                set_service(name, SERVICES, 0);
        }
        if (count % 8 == 0) {
                snprintf(name, sizeof(name), "other%u", count);
                cr_assert_eq(lictor_service_remove(dp, LICTOR_SERVICE, name, ""), 0);
        }
        lictor_commit(dp);
        count++;
}

// net_ring is not instrumented: these two tell ThreadSanitizer that a ring hands a frame over.
static uint16_t after_receive(uint16_t port, uint16_t queue, struct rte_mbuf *mbufs[], uint16_t n,
                              uint16_t max, void *unused)
{
        (void)port, (void)queue, (void)max, (void)unused;
        for (unsigned i = 0; i < n; i++)
                TSAN_ACQUIRE(mbufs[i]);
        return n;
}

static uint16_t before_send(uint16_t port, uint16_t queue, struct rte_mbuf *mbufs[], uint16_t n,
                            void *unused)
{
        (void)port, (void)queue, (void)unused;
        for (unsigned i = 0; i < n; i++)
                TSAN_RELEASE(mbufs[i]);
        return n;
}

static struct rte_ring *ring_create(const char *direction, unsigned queue)
{
        struct rte_ring *ring;
        char name[16];

        snprintf(name, sizeof(name), "%s%u", direction, queue);
        ring = rte_ring_create(name, 2 * WINDOW, SOCKET_ID_ANY, RING_F_SP_ENQ | RING_F_SC_DEQ);
        cr_assert_not_null(ring);
        return ring;
}

static uint16_t port_create(unsigned queue_count)
{
        static const char *const eal[] = {"--no-huge", "--no-pci", "--no-telemetry", "-m", "256"};
        char text[512] = "";
        const struct port_error error = {.text = text, .size = sizeof(text)};
        int id;

        cr_assert_eq(eal_start(eal, ARRAY_LEN(eal), &error), 0, "%s", text);
        pool = rte_pktmbuf_pool_create("questions", 1024 * (LCORE_MAX + 1), 512, 0, 1024,
                                       SOCKET_ID_ANY);
        cr_assert_not_null(pool);
        for (unsigned q = 0; q < queue_count; q++) {
                to_lcore[q] = ring_create("to", q);
                from_lcore[q] = ring_create("from", q);
        }
        id = rte_eth_from_rings("test", to_lcore, queue_count, from_lcore, queue_count, 0);
        cr_assert_geq(id, 0);
        return (uint16_t)id;
}

// Alternates between the first two CPUs this process may use, or repeats its only one.
static void choose_cpus(unsigned lcores[LCORE_MAX])
{
        unsigned found = 0;
        cpu_set_t cpus;

        cr_assert_eq(sched_getaffinity(0, sizeof(cpus), &cpus), 0);
        for (unsigned cpu = 0; cpu < CPU_SETSIZE && found < 2; cpu++)
                if (CPU_ISSET(cpu, &cpus))
                        lcores[found++] = cpu;
        for (unsigned i = found; i < LCORE_MAX; i++)
                lcores[i] = lcores[i - found];
}

static void start(unsigned lcore_count)
{
        static const struct lictor_zone zone = {
            .domain = "consul", .datacenter = "dc1", .udp_answer_limit = 3, .recursion = true};
        static const char *const address = "10.99.0.2/24";
        unsigned lcores[LCORE_MAX] = {0};
        const struct runtime_port_config port = {
            .device = "net_ring_test",
            .mac = "02:00:00:00:00:02",
            .addresses = &address,
            .address_count = 1,
            .queue_count = lcore_count,
        };
        const struct runtime_config config = {
            .driver = RUNTIME_DPDK,
            .dns_port = DNS_PORT,
            .lcores = lcores,
            .lcore_count = lcore_count,
            .lcores_share_cpus = true,
            .ports = &port,
            .port_count = 1,
        };
        const uint16_t id = port_create(lcore_count);
        char error[512] = "";

        choose_cpus(lcores);
        cr_assert_eq(lictor_dataplane_create(&zone, &dp), 0);
        for (unsigned i = 0; i < SERVICES; i++)
                change_table(1);
        for (uint16_t q = 0; q < lcore_count; q++) {
                cr_assert_not_null(rte_eth_add_rx_callback(id, q, after_receive, NULL));
                cr_assert_not_null(rte_eth_add_tx_callback(id, q, before_send, NULL));
        }
        cr_assert_eq(runtime_start(&config, dp, &rt, error, sizeof(error)), 0, "%s", error);
}

static struct build frame_of(uint16_t id)
{
        const struct question *question = &questions[id];
        uint8_t message[64] = {[2] = 1, [5] = 1}; // recursion desired, one question
        uint8_t *at = message + DNS_HEADER_LENGTH;

        store_be16(message, id);
        at += 1 + snprintf((char *)at, 32, "\4%c%03u\7service\6%s",
                           question->kind == ASK_UNKNOWN ? 'u' : 's', question->service,
                           question->kind == ASK_FOREIGN ? "abroad" : "consul");
        store_be16(at, question->kind == ASK_SRV ? TYPE_SRV : TYPE_A);
        store_be16(at + 2, 1);
        return query4(message, (size_t)(at + 4 - message));
}

static void ask(unsigned q)
{
        const uint16_t id = (uint16_t)(q * QUESTIONS + queues[q].asked++);
        const uint8_t service = random_next(&seed) % SERVICES;
        struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
        struct build frame;

        cr_assert_not_null(m);
        questions[id] = (struct question){.kind = random_next(&seed) % KIND_COUNT,
                                          .service = service,
                                          .version = versions[service]};
        queues[q].foreign += questions[id].kind == ASK_FOREIGN;
        frame = frame_of(id);
        memcpy(rte_pktmbuf_mtod(m, void *), frame.bytes, frame.length);
        m->pkt_len = m->data_len = frame.length;
        TSAN_RELEASE(m);
        cr_assert_eq(rte_ring_sp_enqueue(to_lcore[q], m), 0);
}

static void check_answer(unsigned q, const uint8_t *frame, uint16_t length)
{
        const unsigned name_at = MESSAGE_AT + DNS_HEADER_LENGTH;
        const uint8_t *message = frame + MESSAGE_AT, *address = frame + length - 4;
        const uint16_t id = load_be16(message), version = load_be16(address + 2);
        const struct build asked = frame_of(id);
        struct question *question = &questions[id];
        const uint8_t rcode = rcodes[question->kind];

        cr_assert_eq(id / QUESTIONS, q, "question %u: answered on another queue", id);
        cr_assert_not(question->is_answered, "question %u: answered twice", id);
        question->is_answered = true;
        queues[q].answered++;
        queues[q].by_rcode[rcode]++;
        cr_assert(checksums_right(frame, 14));
        cr_assert_arr_eq(frame + name_at, asked.bytes + name_at, asked.length - name_at);
        cr_assert_eq(load_be16(message + 2) & 0x800f, 0x8000 | rcode, "question %u", id);
        cr_assert_eq(load_be16(message + 6), rcode == 0);
        if (rcode != 0)
                return;
        // Either answer ends with the A record; the port is 16 bytes into the SRV record.
        cr_assert(address[0] == 10 && address[1] == question->service, "question %u", id);
        cr_assert_geq(version, question->version, "question %u: a stale answer", id);
        cr_assert_leq(version, versions[question->service]);
        if (question->kind == ASK_SRV)
                cr_assert_eq(load_be16(frame + asked.length + 16), version, "question %u: torn",
                             id);
}

static void collect(unsigned q)
{
        void *object;

        while (rte_ring_sc_dequeue(from_lcore[q], &object) == 0) {
                struct rte_mbuf *m = object;

                TSAN_ACQUIRE(m);
                // The port's ARP announcements come from its own pools, and go with them.
                if (m->pool != pool)
                        continue;
                check_answer(q, rte_pktmbuf_mtod(m, const uint8_t *), m->data_len);
                rte_pktmbuf_free(m);
        }
}

static void serve_slow_path(void)
{
        struct dns_random random = {1};
        const struct dns_env env = {.zone = plane_zone(dp),
                                    .table = plane_table(dp),
                                    .random = &random,
                                    .answer_all = true};
        struct runtime_slow_query *taken[LCORE_MAX * WINDOW];
        const unsigned count = runtime_slow_take(rt, taken, ARRAY_LEN(taken));

        for (unsigned i = 0; i < count; i++) {
                dns_respond_burst(&env, &taken[i]->message, 1);
                runtime_slow_reply(rt, taken[i]);
        }
}

// A stalled machine may let slow queries pass their deadline: those are counted, not answered.
static bool exchange(unsigned q, unsigned lcore_count, const struct runtime_counters *counters)
{
        uint64_t settled;

        collect(q);
        settled = queues[q].answered + counters->punt_dropped_late;
        while (queues[q].asked < QUESTIONS && queues[q].asked < settled + WINDOW) {
                ask(q);
                change_table(NEW_NAMES / QUESTIONS / lcore_count);
        }
        cr_assert_eq(counters->punt_dropped_full + counters->send_dropped, 0);
        return settled >= QUESTIONS && counters->received >= QUESTIONS;
}

static void check_counters(unsigned q, const struct runtime_counters *counters)
{
        cr_expect_eq(counters->received, QUESTIONS);
        cr_expect_eq(counters->frames[FRAME_DNS], QUESTIONS);
        cr_expect_eq(counters->answered, queues[q].answered);
        cr_expect_eq(counters->answered + counters->punt_dropped_late, QUESTIONS);
        cr_expect_eq(counters->punted, queues[q].foreign);
        cr_expect_eq(counters->punted,
                     queues[q].by_rcode[rcodes[ASK_FOREIGN]] + counters->punt_dropped_late);
        for (unsigned rcode = 0; rcode < ARRAY_LEN(queues[q].by_rcode); rcode++)
                cr_expect_eq(counters->answered_by_rcode[rcode], queues[q].by_rcode[rcode]);
}

static void run(unsigned lcore_count)
{
        struct runtime_worker_info workers[LCORE_MAX];
        struct lictor_table_stats before, after;
        unsigned done = 0;

        start(lcore_count);
        lictor_table_stats(dp, &before);
        while (done < lcore_count) {
                poll(&(struct pollfd){.fd = runtime_slow_fd(rt), .events = POLLIN}, 1, 1);
                serve_slow_path();
                cr_assert_eq(runtime_counters_read(rt, workers, LCORE_MAX), lcore_count);
                done = 0;
                for (unsigned q = 0; q < lcore_count; q++)
                        done += exchange(q, lcore_count, &workers[q].counters);
        }
        runtime_counters_read(rt, workers, LCORE_MAX);
        for (unsigned q = 0; q < lcore_count; q++) {
                collect(q);
                check_counters(q, &workers[q].counters);
        }
        runtime_stop(rt);
        lictor_table_stats(dp, &after);
        cr_expect_gt(after.slot_count, before.slot_count, "the table did not grow");
        lictor_dataplane_destroy(dp);
}

Test(runtime_lcores, four_answer_each_question_once_while_the_table_changes)
{
        run(4);
}

Test(runtime_lcores, eight_answer_each_question_once_while_the_table_changes)
{
        run(8);
}
