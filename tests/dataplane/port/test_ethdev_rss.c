#include <criterion/criterion.h>
#include <rte_ethdev.h>

#include "dataplane/port/ethdev/ethdev_rss.h"
#include "lictor/bytes.h"

Test(ethdev_rss, a_device_passes_with_udp_ports_of_both_families_on_all_queues)
{
        static const struct {
                uint64_t offered;
                unsigned reached;
                enum ethdev_rss verdict;
        } cases[] = {
            {UINT64_MAX, 4, ETHDEV_RSS_PORTS},
            {RTE_ETH_RSS_UDP, 4, ETHDEV_RSS_PORTS},
            {UINT64_MAX, 3, ETHDEV_RSS_SOME_QUEUES},
            {RTE_ETH_RSS_IP | RTE_ETH_RSS_TCP, 4, ETHDEV_RSS_ADDRESSES},
            {RTE_ETH_RSS_IP | RTE_ETH_RSS_NONFRAG_IPV4_UDP, 4, ETHDEV_RSS_ADDRESSES},
            {0, 4, ETHDEV_RSS_NONE},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_eq(
                    ethdev_rss_judge(ethdev_rss_fields(cases[i].offered), cases[i].reached, 4),
                    cases[i].verdict, "case %zu", i);
}
