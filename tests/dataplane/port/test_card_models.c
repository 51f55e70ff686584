// What DPDK's drivers, and Linux's drivers for the PFs of VFs, demand of an application.

#include "lictor/bytes.h"
#include "tests/dataplane/port/test_card.h"

#define RX_SUMS   (RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM)
#define TX_SUMS   (RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM)
#define TX_USUAL  (TX_SUMS | RTE_ETH_TX_OFFLOAD_MULTI_SEGS)
#define FAST_FREE RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE
#define RSS_TCP   (RTE_ETH_RSS_NONFRAG_IPV4_TCP | RTE_ETH_RSS_NONFRAG_IPV6_TCP)
#define RSS_L4    (RSS_TCP | RTE_ETH_RSS_NONFRAG_IPV4_UDP | RTE_ETH_RSS_NONFRAG_IPV6_UDP)
#define RSS_ALL   (RSS_L4 | RTE_ETH_RSS_IPV4 | RTE_ETH_RSS_IPV6)

#define INTEL_VECTOR_PATH                                                                          \
        .rx_offloads = RX_SUMS | RTE_ETH_RX_OFFLOAD_VLAN_FILTER, .scalar_tx_offloads = TX_USUAL,   \
        .ring_max = 4096, .burst_multiple = 4, .needs_power_of_two = true
#define INTEL_700_SERIES                                                                           \
        INTEL_VECTOR_PATH, .tx_offloads = TX_USUAL | FAST_FREE, .key_size = 52, .max_frame = 9728, \
                           .max_mtu = 9702, .ring_min = 64, .ring_align = 32, .buffer_unit = 128
#define INTEL_500_SERIES                                                                           \
        INTEL_VECTOR_PATH, .tx_offloads = TX_USUAL, .rss = RSS_ALL, .key_size = 40,                \
                           .ring_min = 32, .ring_align = 8, .buffer_unit = 1024,                   \
                           .rejects_zero_checksum = true
#define GVE                                                                                        \
        .driver = "net_gve", .true_max_mtu = 1460, .ring_min = 1024, .ring_max = 1024,             \
        .needs_mtu_call = true, .lacks_reset = true, .lacks_drop_counter = true

const struct card_model card_models[] = {
    {.driver = "mlx5_pci",
     .source = "mlx5: mlx5_dev_infos_get, mlx5_flow_isolate, mlx5_dev_set_mtu, mlx5_traffic_enable",
     .rx_offloads = RX_SUMS,
     .tx_offloads = TX_USUAL | FAST_FREE,
     .rss = RSS_ALL,
     .key_size = 40,
     .max_frame = 65536,
     .ring_max = UINT16_MAX,
     .burst_multiple = 4,
     .group_max = 127,
     .needs_power_of_two = true,
     .event = RTE_ETH_EVENT_INTR_RMV,
     .lacks_reset = true,
     .is_bifurcated = true},
    {.driver = "net_i40e",
     .source = "i40e: i40e_dev_info_get, i40e_rx_queue_config, i40e_set_tx_function_flag",
     INTEL_700_SERIES,
     .rss = RSS_L4},
    {.driver = "net_ice",
     .source = "ice: ice_dev_info_get, ice_program_hw_rx_queue (24.11), ice_set_tx_function",
     INTEL_700_SERIES,
     .rss = RSS_ALL},
    {.driver = "net_iavf",
     .source = "iavf: iavf_dev_rx_queue_setup, iavf_set_mc_addr_list, iavf_handle_pf_event_msg; "
               "Linux: i40e_vc_config_promiscuous_mode_msg, I40E_VC_MAX_MAC_ADDR_PER_VF",
     INTEL_700_SERIES,
     .rss = RSS_ALL,
     .group_max = 16,
     .ignores_all_multicast = true,
     .event = RTE_ETH_EVENT_INTR_RESET},
    {.driver = "net_ixgbe",
     .source = "ixgbe: ixgbe_dev_rx_init, ixgbe_set_tx_function, rx_udp_csum_zero_err",
     INTEL_500_SERIES,
     .max_frame = 15872,
     .max_mtu = 15854,
     .group_max = 4096},
    {.driver = "net_ixgbe_vf",
     .source = "ixgbe: ixgbevf_dev_info_get, ixgbevf_dev_stats_get, ixgbevf_mbx_process, "
               "ixgbe_update_mc_addr_list_vf",
     INTEL_500_SERIES,
     .max_frame = 9728,
     .max_mtu = 9710,
     .group_max = 30,
     .ignores_all_multicast = true,
     .lacks_drop_counter = true,
     .event = RTE_ETH_EVENT_INTR_RESET},
    {.driver = "net_bnxt",
     .source = "bnxt: bnxt_transmit_function, bnxt_dev_set_mc_addr_list_op, BNXT_MIN_PKT_SIZE, "
               "bnxt_dev_reset_and_resume",
     .rx_offloads = RX_SUMS,
     .tx_offloads = TX_USUAL | FAST_FREE,
     .scalar_tx_offloads = TX_USUAL,
     .rss = RSS_ALL,
     .key_size = 40,
     .max_frame = 9600,
     .max_mtu = 9574,
     .ring_min = 16,
     .ring_max = 4096,
     .burst_multiple = 4,
     .shortest_frame = 52,
     .group_max = 16,
     .list_ends_all_multicast = true,
     .lacks_reset = true,
     .event = RTE_ETH_EVENT_ERR_RECOVERING},
    {.driver = "net_ena",
     .source = "ena: ena_infos_get, ena_rx_queue_setup, ena_mtu_set, eth_ena_prep_pkts, "
               "ena_timer_wd_callback",
     .rx_offloads = RX_SUMS,
     .tx_offloads = TX_USUAL,
     .rss = RSS_L4,
     .key_size = 40,
     .max_frame = 9234,
     .max_mtu = 9216,
     .ring_min = 128,
     .ring_max = 1024,
     .needs_power_of_two = true,
     .needs_mtu_call = true,
     .refuses_ipv6_checksum = true,
     .event = RTE_ETH_EVENT_INTR_RESET},
    {GVE, .source = "gve (22.11): gve_dev_info_get, gve_dev_mtu_set", .tx_offloads = TX_USUAL,
     .max_frame = 65535, .max_mtu = 1500},
    {GVE, .source = "gve (24.11): gve_dev_info_get, gve_dev_mtu_set",
     .tx_offloads = RTE_ETH_TX_OFFLOAD_UDP_CKSUM, .rss = RSS_ALL, .key_size = 40, .max_frame = 1474,
     .max_mtu = 1460},
    {.driver = "net_netvsc",
     .source = "netvsc (22.11): hn_dev_info_get, hn_dev_configure; ../bus/vmbus: rte_vmbus_bus",
     .rx_offloads = RX_SUMS,
     .tx_offloads = TX_USUAL,
     .rss = RSS_ALL,
     .key_size = 40,
     .max_frame = 2048,
     .ring_min = 1,
     .ring_max = 4096,
     .lacks_mtu_call = true,
     .lacks_reset = true,
     .lacks_removal = true},
    {.driver = "net_vmxnet3",
     .source = "vmxnet3: vmxnet3_dev_info_get, vmxnet3_v4_rss_configure, vmxnet3_process_events "
               "(24.11)",
     .rx_offloads = RX_SUMS,
     .tx_offloads = RTE_ETH_TX_OFFLOAD_UDP_CKSUM,
     .rss = RSS_ALL,
     .rss_required = RSS_TCP,
     .max_frame = 16384,
     .max_mtu = 9000,
     .ring_min = 512,
     .ring_max = 4096,
     .event = RTE_ETH_EVENT_INTR_RESET},
    {.driver = "net_virtio",
     .source = "virtio: virtio_dev_info_get, virtio_dev_rx_queue_setup, virtio_recv_pkts_vec",
     .rx_offloads = RTE_ETH_RX_OFFLOAD_UDP_CKSUM,
     .tx_offloads = RTE_ETH_TX_OFFLOAD_UDP_CKSUM,
     .max_frame = 9728,
     .max_mtu = 9698,
     .ring_min = 32,
     .ring_max = 32768,
     .burst_multiple = 8,
     .lacks_reset = true,
     .lacks_drop_counter = true},
};

const size_t card_model_count = ARRAY_LEN(card_models);
