// No false sharing between workers. An aligned type fills whole cache lines, so an object of it at
// an aligned address shares none: the compiler checks the types, the test the addresses.

#include <assert.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "dataplane/port/ethdev/ethdev_queue.h"
#include "dataplane/runtime/runtime_internal.h"
#include "dataplane/worker/spsc_ring.h"

#define FILLS_LINES(type) static_assert(alignof(type) % LICTOR_CACHE_LINE == 0, #type)
#define STARTS_LINE(type, member)                                                                  \
        static_assert(offsetof(type, member) % LICTOR_CACHE_LINE == 0, #member)

FILLS_LINES(struct worker);
FILLS_LINES(struct port_queue);
FILLS_LINES(struct slow_item);
FILLS_LINES(struct spsc_ring);

// The writing thread changes at each of these members.
STARTS_LINE(struct worker, replied);
STARTS_LINE(struct worker, dp);
STARTS_LINE(struct worker, orders);
STARTS_LINE(struct worker, has_claim);
STARTS_LINE(struct spsc_ring, tail);
STARTS_LINE(struct spsc_ring, mask);

enum { WORKERS = 4 };

static bool starts_line(const void *object)
{
        return (uintptr_t)object % LICTOR_CACHE_LINE == 0;
}

static struct runtime *start_and_check(const struct runtime_config *config)
{
        struct runtime *rt = NULL;
        char error[512] = "";

        cr_assert_eq(runtime_start(config, NULL, &rt, error, sizeof(error)), 0, "%s", error);
        cr_assert_eq(rt->worker_count, WORKERS);
        for (unsigned i = 0; i < WORKERS; i++) {
                const struct worker *w = rt->workers[i].worker;

                cr_expect(starts_line(w) && starts_line(w->slow), "worker %u", i);
                for (unsigned u = 0; u < w->unit_count; u++)
                        cr_expect(starts_line(w->units[u].queue), "worker %u, queue %u", i, u);
        }
        return rt;
}

static const struct rte_mempool *pool_of(const struct runtime *rt, unsigned worker)
{
        return ((const struct ethdev_queue *)rt->workers[worker].worker->units[0].queue)->pool;
}

Test(runtime_layout, socket_workers_share_no_cache_line)
{
        struct sockaddr_storage loopback = {.ss_family = AF_INET};

        ((struct sockaddr_in *)&loopback)->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        runtime_stop(start_and_check(&(struct runtime_config){
            .listen = &loopback, .listen_count = 1, .socket_worker_count = WORKERS}));
}

Test(runtime_layout, lcores_share_no_cache_line_and_no_mempool)
{
        static const char *const eal[] = {"--no-huge", "--no-pci", "--no-telemetry", "-m", "128"};
        static const char *const address = "10.99.0.2/24";
        const unsigned cpu = (unsigned)sched_getcpu(), lcores[WORKERS] = {cpu, cpu, cpu, cpu};
        char folder[] = "/tmp/lictor-test-XXXXXX", vhost[96];
        const struct runtime_port_config ports[] = {
            {"net_null0,no-rx=1", .addresses = &address, .address_count = 1,
             .queue_count = WORKERS},
            {vhost, .addresses = &address, .address_count = 1, .queue_count = WORKERS},
        };
        struct runtime *rt;

        cr_assert_not_null(mkdtemp(folder));
        snprintf(vhost, sizeof(vhost), "net_vhost0,iface=%s/vhost,queues=%d", folder, WORKERS);
        rt = start_and_check(&(struct runtime_config){
            .driver = RUNTIME_DPDK,
            .eal_arguments = eal,
            .eal_argument_count = ARRAY_LEN(eal),
            .lcores = lcores,
            .lcore_count = WORKERS,
            .lcores_share_cpus = true,
            .ports = ports,
            .port_count = ARRAY_LEN(ports),
        });
        for (unsigned i = 0; i < WORKERS; i++)
                for (unsigned k = 0; k < i; k++)
                        cr_expect_neq(pool_of(rt, i), pool_of(rt, k));
        runtime_stop(rt);
        rmdir(folder);
}
