#include <criterion/criterion.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_mbuf.h>

#include "dataplane/port/ethdev/port_ethdev.h"
#include "lictor/bytes.h"

#define QUEUES 2u

// A port that comes back while memory is short must do so when there is some again.
Test(ethdev_pools, a_port_comes_back_after_a_failure_to_make_its_buffers)
{
        char *eal[] = {"test", "--no-huge", "--no-pci",       "--no-shconf",
                       "-m",   "256",       "--no-telemetry", "--log-level=*:error"};
        const struct ethdev_config config = {
            .device = "net_null0", .queue_count = QUEUES, .queue_max = QUEUES};
        char text[512] = "";
        const struct port_error error = {.text = text, .size = sizeof(text)};
        struct rte_mempool *first, *other;
        struct ethdev_port *port;
        struct rte_mbuf *held[4096];

        cr_assert_geq(rte_eal_init(ARRAY_LEN(eal), eal), 0);
        cr_assert_eq(ethdev_port_open(&config, &port, &error), 0, "%s", text);
        // Buffers that never came back make the port want new ones. The second queue gets none.
        first = rte_mempool_lookup("lictor_0_0_0");
        cr_assert_not_null(first);
        cr_assert_eq(rte_pktmbuf_alloc_bulk(first, held, ARRAY_LEN(held)), 0);
        other = rte_pktmbuf_pool_create("lictor_0_1_1", 64, 0, 0, 256, 0);
        cr_assert_not_null(other, "%s", rte_strerror(rte_errno));
        cr_expect_lt(ethdev_port_reopen(port, &error), 0);
        rte_mempool_free(other);
        cr_expect_eq(ethdev_port_reopen(port, &error), 0, "%s", text);
        rte_pktmbuf_free_bulk(held, ARRAY_LEN(held));
        ethdev_port_close(port);
}
